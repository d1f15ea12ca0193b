package loadtest

import (
	"context"

	"raftbank/client"
)

// Target is a system under test.
type Target interface {
	// Connect opens the n-th client, with connections of its own.
	Connect(ctx context.Context, n int) (Session, error)
	// Usage returns the resources that the system's servers have used since they started, summed
	// over all servers and keyed by the Usage constants. A counter that any server does not report
	// is omitted. A partial result may come with an error that explains it.
	Usage(ctx context.Context) (map[string]uint64, error)
}

// Session is one client of a Target. Its methods may be called concurrently.
type Session interface {
	// Transfer sends transfers and returns their outcomes. Each Latency ends when its own transfer
	// does. An error means that the run cannot continue; other failures are outcomes in the Tally.
	Transfer(ctx context.Context, ts []client.Transfer) (client.Tally, error)
	// Read makes a strong read of one balance. An error counts as an unanswered read.
	Read(ctx context.Context, a client.Account) error
	Close() error
}

// The keys of the result of Target.Usage.
const (
	UsageCPU  = "cpu_us"     // CPU time in microseconds
	UsageRSS  = "rss_bytes"  // resident memory now
	UsageDisk = "disk_bytes" // bytes written to disk, as the kernel counts them
	UsageLog  = "log_bytes"  // bytes appended to the log
	UsageSync = "log_syncs"  // fsync and fdatasync calls

	UsageStored = "stored_bytes"   // size of the stored state, without the log
	UsagePeak   = "peak_rss_bytes" // the most resident memory of any one server; not a sum

	UsageNameMisses = "name_misses" // names that the clients did not find in their caches
)

// usageNames lists the counters that SumUsage adds up.
var usageNames = []string{UsageCPU, UsageRSS, UsageDisk, UsageLog, UsageSync}

// TallyOf builds a Tally for a Session that gets a separate result for each transfer.
func TallyOf(results []client.Result) client.Tally {
	var t client.Tally
	for i := range results {
		r := &results[i]
		if r.Outcome != client.Committed {
			t.Others = append(t.Others, client.Other{Index: i, Result: *r})
			continue
		}
		if n := len(t.Committed); n > 0 && t.Committed[n-1].Kind == r.Kind && t.Committed[n-1].Latency == r.Latency {
			t.Committed[n-1].Count++
			continue
		}
		t.Committed = append(t.Committed, client.Commits{Kind: r.Kind, Count: 1, Latency: r.Latency})
	}
	return t
}

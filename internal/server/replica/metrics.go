package replica

import (
	"maps"

	"raftbank/internal/core/ledger"
	"raftbank/internal/server/raftgroup"
)

// Metrics is a snapshot of a replica's state for monitoring. It shares no memory with the replica.
type Metrics struct {
	raftgroup.Status
	NotServing string // why the replica is not serving, or ""
	Applied    uint64
	Alarms     map[string]bool
	Peers      []raftgroup.Peer
	Queued     int // items that are queued or proposed, and not applied yet
	Bytes      int // size of those items
	Prepared   int
	OldestMs   int64 // see OldestPreparedMs
	DueHolds   int   // holds that are due to expire but have not ended, up to maxExpiring
	Outcomes   []OutcomeCount
	Counters   map[string]uint64
	Throttled  map[string]uint64 // requests that were delayed or refused, by quota
	Marks      ledger.Marks
	Placement  PlacementMetrics
	// These are as in serverapi.ServerStatus.
	StateBytes, StateLimitBytes uint64
	TimeAheadNs, ClockJumpNs    int64
	Revocations                 int
	StalledReadMs               int64
}

// OutcomeCount is the number of transfers and holds with one outcome that this replica has applied
// since the process started.
type OutcomeCount struct {
	Cross   bool // cross-shard
	Outcome string
	Reason  string // empty unless aborted
	Count   uint64
}

// tally counts finished transfers by ledger.Reason. Commits are counted under ReasonNone.
type tally [256]uint64

// Metrics returns the replica's current metrics.
func (r *Replica) Metrics() *Metrics {
	f := &Metrics{
		Status: r.Group.Status(), NotServing: r.Group.NotServing(), Alarms: r.Group.Alarms(), Peers: r.Group.Peers(), Prepared: r.state.PreparedCount(),
		DueHolds: len(r.state.DueHolds(r.Group.Time(), maxExpiring)), Counters: r.counters(), Marks: r.state.Marks(),
		TimeAheadNs: r.timeAheadNs(), ClockJumpNs: r.jumpNs, Placement: r.placementMetrics(),
	}
	f.StateBytes, f.StateLimitBytes = r.state.Footprint().Total(), r.options.Limits.StateBytes
	f.Revocations = r.state.RevocationsInUse(r.tokenKeys())
	f.StalledReadMs = int64(r.Group.StalledReadTicks()) * tickMs
	f.Throttled = maps.Clone(r.queries.throttles.counts)
	f.Applied, _ = r.state.Applied()
	f.Queued, f.Bytes = r.queue.size()
	f.OldestMs = r.OldestPreparedMs()
	for kind := range r.outcomeCounts {
		for reason, n := range r.outcomeCounts[kind] {
			switch e := (OutcomeCount{Cross: kind == 1, Outcome: ledger.Aborted.String(), Reason: ledger.Reason(reason).String(), Count: n}); {
			case ledger.Reason(reason) == ledger.ReasonNone:
				e.Outcome, e.Reason = ledger.Committed.String(), ""
				f.Outcomes = append(f.Outcomes, e)
			case n > 0:
				f.Outcomes = append(f.Outcomes, e)
			}
		}
	}
	return f
}

// counters returns a copy of the counters of the replica and its group, which start at 0 with the
// process.
func (r *Replica) counters() map[string]uint64 {
	all := maps.Clone(r.Group.Counters)
	if r.lead.participant != nil {
		all["certificates_ignored"] = r.lead.participant.Ignored
	}
	return all
}

// size returns the number and size of the items in all open and proposed entries.
func (q *queue) size() (items, bytes int) {
	for _, ps := range [][]*proposal{q.proposed, q.open} {
		for _, p := range ps {
			bytes += p.bytes
			for i := range p.waiters {
				items += int(p.waiters[i].count)
			}
		}
	}
	return items, bytes
}

// countOutcomes counts the transfers that a command has committed or aborted.
func (r *Replica) countOutcomes(kind ledger.CommandKind, results []ledger.Result) {
	t := &r.outcomeCounts[1]
	switch kind {
	case ledger.CmdTransfer:
		t = &r.outcomeCounts[0]
	case ledger.CmdPrepare, ledger.CmdFinish, ledger.CmdFinishVotes, ledger.CmdPoison, ledger.CmdCancel:
	default:
		return
	}
	for i := range results {
		res := &results[i]
		if res.Code == ledger.ResultState && res.State >= ledger.Committed && res.TimeNs == 0 { // TimeNs is set for a duplicate
			t[res.Reason]++
		}
	}
}

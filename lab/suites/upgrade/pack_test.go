//go:build upgrade

package upgrade

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/opsclient"
	"raftbank/lab/fixtures/process"
)

// A payment takes four or five rows, depending on the length of the benchmark's random id prefix.
var packPayments = flag.Int("pack-payments", 200_000, "shop payments of TestUpgradeThenPack; the default fills one history file")

// packBound is for filling a large bank, and for packing it.
const packBound = 30 * time.Minute

// TestUpgradeThenPack upgrades a shop's bank of format level 2, which then packs its history
// under load. Reads of the past must not change. The test logs their times and the load's latency.
func TestUpgradeThenPack(t *testing.T) {
	u := unpackedShop(t)
	reads := u.oldReads()
	before, plainBytes := u.timeReads(reads), u.historyBytes()

	u.restartAll(u.new)
	t.Logf("load before packing: %s", u.plainLoad())
	if packed, _ := u.packing(); packed > 0 || u.historyBytes() < plainBytes {
		t.Fatal("files were packed before the upgrade was finished")
	}
	u.run(0, "upgrade finish", "The upgrade is finished")
	took, err := process.Await(packBound, "the old files are packed", func() (bool, string) {
		t.Logf("load while packing:  %s", u.plainLoad())
		packed, waiting := u.packing()
		return waiting == 0, fmt.Sprintf("%d files are packed, and %d wait", packed, waiting)
	})
	u.must(err)
	packed, _ := u.packing()
	t.Logf("packed %d files in %s; server 1's history went from %d to %d MiB", packed, took.Round(time.Second), plainBytes>>20, u.historyBytes()>>20)
	if packed < uint64(len(u.All())) || u.historyBytes() >= plainBytes {
		t.Error("the history was not packed")
	}

	u.restartAll(u.new)
	for i, after := range u.timeReads(reads) {
		t.Logf("%-24s %12s before, %12s after: %.2f", reads[i].name, before[i].took, after.took, float64(after.took)/float64(before[i].took))
		if after.answer != before[i].answer {
			t.Errorf("%s has changed:\n%.1000s\n%.1000s", reads[i].name, before[i].answer, after.answer)
		}
	}
	u.run(0, "check conservation")
	u.run(0, "get-transfer first -o json", `"outcome":"committed"`, "First")
}

// unpackedShop starts a bank of format level 2, and fills it with a shop's payments.
func unpackedShop(t *testing.T) *upgrade {
	u := newUpgrade(t, unpackLevel(t, "2-shop"), oneCluster(t, 1, 3000, 1e12))
	// On a busy machine, a past closing takes longer than the default deadline.
	u.must(u.Client.Close())
	var err error
	u.Client, err = client.OpenWith(clienthook.Topology(u.Topology), "", client.Options{Deadline: runBound})
	u.must(err)
	u.startAll()
	u.bench(fmt.Sprint("--workload shop --batch 1000 --in-flight 4 --deadline 1m --transfers ", *packPayments))
	return u
}

// bench runs the benchmark against the bank, and returns its output.
func (u *upgrade) bench(flags string) string {
	u.t.Helper()
	o, err := process.Command(u.new, "", packBound, append(strings.Fields("bench "+flags), "--config", u.Config)...)
	u.must(err)
	if o.Code != 0 {
		u.t.Fatal(o)
	}
	return o.Out
}

// plainLoad pays between the founding accounts, which the shop's statements do not show. It returns
// the latencies.
func (u *upgrade) plainLoad() string {
	lines := strings.Split(u.bench("--rate 5000 --batch 10 --in-flight 16 --warmup 0s -o plain --duration "+pace.String()), "\n")
	var figures []string
	values := strings.Fields(lines[1])
	for i, name := range strings.Fields(lines[0]) {
		if name == "tps" || name == "p50_us" || name == "p99_us" {
			figures = append(figures, name+" "+values[i])
		}
	}
	return strings.Join(figures, ", ")
}

// packing returns how many files all servers have packed, and how many they have yet to pack.
func (u *upgrade) packing() (packed, waiting uint64) {
	status, err := opsclient.Wrap(u.Client).Status(u.t.Context())
	u.must(err)
	for _, s := range status.Cluster(1).Servers {
		if !s.Up {
			u.t.Fatalf("server %d is down:\n%s", s.Server, u.LastWords(s.Server))
		}
		packed, waiting = packed+s.Counters["history_files_packed"], waiting+s.Counters["history_files_to_pack"]
	}
	return packed, waiting
}

// historyBytes returns the size of server 1's history files.
func (u *upgrade) historyBytes() (size int64) {
	names, err := filepath.Glob(filepath.Join(u.DataDir(1), "state*", "history-*.seg"))
	u.must(err)
	for _, name := range names {
		info, err := os.Stat(name)
		u.must(err)
		size += info.Size()
	}
	return size
}

// oldRead is a read of the past, whose answer no later payment changes.
type oldRead struct {
	name string
	read func() any
}

// oldReads returns reads that reach into the older half of the history.
func (u *upgrade) oldReads() []oldRead {
	ctx := u.t.Context()
	statement := func(name string, to time.Time) (lines []client.HistoryLine) {
		account, err := u.Client.Find(ctx, name)
		u.must(err)
		for o, more := (client.HistoryOptions{Limit: client.MaxHistoryLines, To: to}), true; more; {
			page, err := u.Client.History(ctx, account, o)
			u.must(err)
			if page.Error != nil {
				u.t.Fatal(page.Error)
			}
			lines, o.Cursor, more = append(lines, page.Lines...), page.Next, page.Next != ""
		}
		return lines
	}
	shop := statement("bench-shop-1:eur", time.Time{})
	old := shop[len(shop)/2 : len(shop)-1] // the last line is the opening
	middle := time.Unix(0, old[0].TimeNs)
	return []oldRead{
		{"500 old ids", func() any {
			var found [][]any
			for i := range 500 {
				id, err := client.ParseID(old[i*len(old)/500].ID)
				u.must(err)
				r, err := u.Client.GetTransfer(ctx, id)
				u.must(err)
				if r.Outcome != client.Committed {
					u.t.Fatalf("an old payment is %+v", r)
				}
				found = append(found, []any{r.ID, r.Parts, r.Text})
			}
			return found
		}},
		{"20 customers' statements", func() any {
			var lines []client.HistoryLine
			for i := range 20 {
				lines = append(lines, statement(fmt.Sprintf("bench-user-%d:eur", i+1), time.Time{})...)
			}
			return lines
		}},
		{"a shop's old statement", func() any { return statement("bench-shop-2:eur", middle) }},
		{"a past closing", func() any {
			var balances []string
			for after, more := "", true; more; more = after != "" {
				page, next, err := u.Client.ClosingAt(ctx, middle, after)
				u.must(err)
				for _, a := range page {
					balances = append(balances, a.Account+" "+a.Balance)
				}
				after = next
			}
			return balances
		}},
	}
}

// timedAnswer is an answer in JSON, and the shortest time of the reads begun within 200 ms.
type timedAnswer struct {
	answer string
	took   time.Duration
}

func (u *upgrade) timeReads(reads []oldRead) []timedAnswer {
	answers := make([]timedAnswer, len(reads))
	for i, r := range reads {
		a := &answers[i]
		a.took = packBound
		for first := time.Now(); time.Since(first) < 200*time.Millisecond; {
			began := time.Now()
			v := r.read()
			a.took = min(a.took, time.Since(began).Round(time.Microsecond))
			text, err := json.Marshal(v)
			u.must(err)
			a.answer = string(text)
		}
		if len(a.answer) < 1000 {
			u.t.Fatalf("%s: too short an answer: %s", r.name, a.answer)
		}
	}
	return answers
}

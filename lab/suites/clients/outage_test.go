//go:build clients

package clients

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/process"
)

var timedOutages = flag.Bool("timed-outages", false, "take out every cluster in every way, for 20 s each, and print the latencies")

// An outage takes out some servers of a cluster.
type outage struct {
	name    string
	servers int
	freeze  bool // instead of killing them
}

var outages = []outage{{"killed", 3, false}, {"frozen", 3, true}, {"one server left", 2, false}}

// TestSDKDuringOutages checks that an application keeps serving the other clusters' customers, if
// its client server skips the id check. It counts answers, and only prints times.
func TestSDKDuringOutages(t *testing.T) {
	app := startApplication(t)
	var reading sync.WaitGroup
	ctx, stopReading := context.WithCancel(t.Context())
	reading.Go(func() { app.followFeed(ctx, t) })
	defer reading.Wait()
	defer stopReading()

	duration := 3 * time.Second
	if *timedOutages {
		duration = 21 * time.Second
		usual := app.run(t, duration, 0)
		usual.all.Wait()
		t.Log("without an outage:", usual.medians())
	}
	for i, o := range outages {
		for cluster := shard.ID(1); cluster <= 3; cluster++ {
			if *timedOutages || int(cluster) == i+1 {
				app.survive(t, o, cluster, duration)
			}
		}
	}
	stopReading()
	reading.Wait()
	app.checkLedger(t)
}

// survive runs the application through one outage.
func (a *application) survive(t *testing.T, o outage, cluster shard.ID, duration time.Duration) {
	servers := process.ServersOf(cluster)[:o.servers]
	path := fmt.Sprint("/v1/accounts/", a.Topology.Cluster(cluster).Range.First)
	r := a.run(t, duration, cluster)
	<-r.underWay
	if o.freeze {
		a.signal(t, syscall.SIGSTOP, servers)
	} else {
		check(t, a.Kill(servers...))
	}
	r.healthy.Wait() // the outage lasts until the workers have done everything that does not need it
	a.awaitText(t, path, failedFast)
	if o.freeze {
		a.signal(t, syscall.SIGCONT, servers)
	} else {
		check(t, a.Start(servers...))
	}
	restored := time.Now()
	a.awaitText(t, path, `"balance"`)
	resumed := time.Since(restored)
	r.all.Wait()
	t.Logf("%s %s: %s; it serves again %v after its servers were started", cluster, o.name, r.medians(), resumed.Round(time.Millisecond))
	a.must(t, "POST", "/v1/audits", "")
	for _, c := range a.customers {
		a.awaitText(t, "/v1/accounts/"+c.name, `"pending_in":"0","pending_out":"0"`)
	}
}

// measuredFrom is ten seconds into an outage, which begins a second into its round.
const measuredFrom = 11 * time.Second

// medians returns the median latency of each caller's healthy payments.
func (r *round) medians() (text []string) {
	for _, caller := range slices.Sorted(maps.Keys(r.latencies)) {
		all := slices.Sorted(slices.Values(r.latencies[caller]))
		text = append(text, fmt.Sprint(caller, "=", all[len(all)/2].Round(100*time.Microsecond)))
	}
	return text
}

// checkLedger compares every answer with the feed and the balances.
func (a *application) checkLedger(t *testing.T) {
	for a.readFeed(t, 0) {
	}
	balances := map[string]int{}
	for _, p := range a.payments {
		want := 0
		if p.committed {
			want = 1
			balances[p.from.name]--
			balances[p.to.name]++
		}
		if a.events[p.id] != want {
			t.Errorf("%s has %d events, want %d", p.id, a.events[p.id], want)
		}
	}
	for _, c := range a.customers {
		wantJSON(t, c.name, a.must(t, "GET", "/v1/accounts/"+c.name, ""), fmt.Sprintf(`{"balance":"%d"}`, openingCents+balances[c.name]))
	}
	wantJSON(t, "the audit", a.must(t, "POST", "/v1/audits", ""), `{"ok":true}`)
	t.Logf("%d payments agree with the ledger", len(a.payments))
}

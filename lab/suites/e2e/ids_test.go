//go:build e2e

package e2e

import (
	"flag"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

var idCount = flag.Int("ids", 30, "how many ids TestReusedIDs reuses in each way, and how many payments it times in each phase")

// TestReusedIDs sends one payment per cluster under each id, through one client server. Then it
// pays on the other clusters with --skip-id-check, while the last one is stopped or killed.
func TestReusedIDs(t *testing.T) {
	for _, clusters := range []int{3, 6} {
		t.Run(fmt.Sprint(clusters, " clusters"), func(t *testing.T) {
			b := newIDBank(t, clusters)
			b.reuse("in-turn", false)
			b.reuse("at-once", true)
			if v := decode[opsapi.IDCheck](t, b.want(0, "check ids -o json")); v.Payments != uint64(b.paid) || len(v.Reused) != 0 {
				t.Fatalf("want %d payments and no reused id: %+v", b.paid, v)
			}

			// The last cluster stalls. Only a client that skips the id check pays on the others.
			last := process.ServersOf(shard.ID(clusters))
			unchecked := b.startClientServer(b.freePort(), "--skip-id-check")
			require.Equal(t, "committed", payWithin(b.front, "on-the-last", clusters-1).outcome())
			b.timePayments(b.front, "healthy")
			b.signal(last, syscall.SIGSTOP)
			b.timePayments(unchecked, "stopped")
			b.want(4, "transfer 1 2 1 --id by-a-new-client", "cannot check whether the id is in use", fmt.Sprint("C", clusters))

			// The check passes again once that cluster continues.
			b.signal(last, syscall.SIGCONT)
			b.serving(last...)
			b.want(0, "transfer 1 2 1 --id by-a-new-client")
			require.Equal(t, "id_conflict", payWithin(b.front, "on-the-last", 0).outcome())
			paidTwice := payWithin(b.front, "paid-twice", clusters-1)
			require.Equal(t, "committed", paidTwice.outcome())
			b.must(b.Kill(last...))
			b.timePayments(unchecked, "killed")

			// Without the check an id can pay twice, which check ids reports.
			require.Equal(t, "committed", payWithin(unchecked, "paid-twice", 0).outcome())
			b.must(b.Start(last...))
			b.serving(last...)
			reused := decode[opsapi.IDCheck](t, b.want(0, "check ids -o json")).Reused
			require.Len(t, reused, 1)
			require.Equal(t, paidTwice.Key, reused[0].ID.String())
			require.EqualValues(t, 2, reused[0].Payments)
		})
	}
}

// idBank is a bank with three servers and 100 accounts per cluster, and a client server.
type idBank struct {
	*bank
	front clientServer
	paid  int // payments that have committed, until the first outage
}

func newIDBank(t *testing.T, clusters int) *idBank {
	b := &idBank{bank: &bank{t: t}}
	ports, err := freeport.Take(3*clusters + 1)
	b.must(err)
	topology := &shard.Topology{OpeningBalance: 1 << 40}
	for i := range clusters {
		c := shard.Cluster{Shard: shard.ID(i + 1), Range: shard.Range{First: shard.Account(100*i + 1), Last: shard.Account(100*i + 100)}}
		for _, n := range process.ServersOf(c.Shard) {
			c.Servers = append(c.Servers, shard.Server{ID: shard.ServerID(n), Addr: fmt.Sprintf("127.0.0.1:%d", ports[n])})
		}
		topology.Clusters = append(topology.Clusters, c)
	}
	b.Bank, err = process.NewBank(binary, t.TempDir(), topology)
	b.must(err)
	t.Cleanup(func() { b.must(b.Close()) })
	b.must(b.Start(b.All()...))
	b.serving(b.All()...)
	b.front = b.startClientServer(ports[0])
	return b
}

// payWithin sends a payment within the cluster at an index, and retries until it has an outcome.
func payWithin(s clientServer, id string, cluster int) httpAnswer {
	body := fmt.Sprintf(`{"parts":[{"from":"%d","to":"%d","amount":"1"}]}`, 100*cluster+1, 100*cluster+2)
	return s.insist("PUT", "transfers/"+id, body)
}

func (a httpAnswer) conflicts() bool {
	return a.status == http.StatusConflict && a.Code == "id_conflict"
}

// reuse pays on every cluster under each of a number of ids. Exactly one payment per id must commit,
// and a retry must get the same status.
func (b *idBank) reuse(name string, atOnce bool) {
	clusters := len(b.Topology.Clusters)
	for n := range *idCount {
		id, answers := fmt.Sprint(name, "-", n), make([]httpAnswer, clusters)
		var running sync.WaitGroup
		for i := range clusters {
			cluster := (n + i) % clusters
			running.Go(func() { answers[cluster] = payWithin(b.front, id, cluster) })
			if !atOnce {
				running.Wait()
			}
		}
		running.Wait()
		others := slices.DeleteFunc(slices.Clone(answers), httpAnswer.conflicts)
		if len(others) != 1 || others[0].status != http.StatusOK || !atOnce && answers[n%clusters].conflicts() {
			b.t.Fatalf("%s: want one 200 and otherwise 409 id_conflict: %v", id, answers)
		}
		if cluster := n / clusters % clusters; payWithin(b.front, id, cluster).status != answers[cluster].status {
			b.t.Fatalf("%s: a retry did not get the first answer, %v", id, answers[cluster])
		}
	}
	b.paid += *idCount
	b.t.Logf("%s: %d ids paid once each, and %d payments got 409 id_conflict", name, *idCount, *idCount*(clusters-1))
}

// timePayments pays under new ids on all clusters but the last. It only logs the latencies, since
// they depend on the machine.
func (b *idBank) timePayments(s clientServer, phase string) {
	took := make([]time.Duration, *idCount)
	for n := range took {
		start := time.Now()
		a := payWithin(s, fmt.Sprint(phase, "-", n), n%(len(b.Topology.Clusters)-1))
		require.Equal(b.t, "committed", a.outcome())
		took[n] = time.Since(start).Round(10 * time.Microsecond)
	}
	first := took[0]
	slices.Sort(took)
	b.t.Logf("last cluster %s: %d payments, first %v, p50 %v, p99 %v", phase, len(took), first, took[len(took)/2], took[len(took)*99/100])
}

func (b *idBank) signal(servers []int, s syscall.Signal) {
	for _, n := range servers {
		b.must(b.Server(n).Signal(s))
	}
}

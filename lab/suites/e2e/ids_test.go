//go:build e2e

package e2e

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

var idCount = flag.Int("ids", 30, "how many ids TestReusedIDs reuses in each way, and how many payments it times in each phase")

// TestReusedIDs sends one payment per cluster under each id, through one client server. Then it
// pays on the other clusters while the last one is stopped, and while it is killed.
func TestReusedIDs(t *testing.T) {
	for _, clusters := range []int{3, 6} {
		t.Run(fmt.Sprint(clusters, " clusters"), func(t *testing.T) {
			b := newIDBank(t, clusters)
			b.reuse("in-turn", false)
			b.reuse("at-once", true)
			if v := decode[client.IDCheck](t, b.want(0, "check ids -o json")); v.Payments != uint64(b.paid) || len(v.Reused) != 0 {
				t.Fatalf("want %d payments and no reused id: %+v", b.paid, v)
			}

			last := process.ServersOf(shard.ID(clusters))
			b.timePayments("healthy")
			b.signal(last, syscall.SIGSTOP)
			b.timePayments("stopped")
			b.want(0, "transfer 1 2 1 --id by-a-new-client")
			b.signal(last, syscall.SIGCONT)
			b.awaitCheck("continued")
			b.must(b.Kill(last...))
			b.timePayments("killed")

			// The documented exception: the first payment's cluster does not answer.
			b.wantPaid(b.pay("on-the-last", 0))
			b.must(b.Start(last...))
			b.serving(last...)
			o := b.want(0, "check ids -o json")
			if v := decode[client.IDCheck](t, o); !slices.ContainsFunc(v.Reused, func(r client.ReusedID) bool { return r.ID == b.onTheLast && r.Payments == 2 }) {
				t.Errorf("the id %s has paid twice, but is not listed:\n%s", b.onTheLast, o)
			}
		})
	}
}

// idBank is a bank with three servers and 100 accounts per cluster, and a client server.
type idBank struct {
	*bank
	url       string
	http      *http.Client
	paid      int       // payments that have committed, until the first outage
	onTheLast client.ID // the key of the id "on-the-last", which has paid on the last cluster
}

// idAnswer is the answer to a payment.
type idAnswer struct {
	status int
	body   string
}

func (a idAnswer) conflicts() bool {
	return a.status == http.StatusConflict && strings.Contains(a.body, `"id_conflict"`)
}

func newIDBank(t *testing.T, clusters int) *idBank {
	b := &idBank{bank: &bank{t: t}, http: &http.Client{Timeout: runBound, Transport: &http.Transport{MaxIdleConnsPerHost: clusters}}}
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
	server, err := process.Start(binary, filepath.Join(b.Dir, "http.log"), nil, "client", "--serve", "--port", fmt.Sprint(ports[0]), "--config", b.Config)
	b.must(err)
	t.Cleanup(func() { server.Stop(syscall.SIGTERM) })
	t.Cleanup(b.http.CloseIdleConnections)
	b.url = fmt.Sprintf("http://127.0.0.1:%d/v1/transfers/", ports[0])
	for i := range clusters { // a cluster that has served the client server is not skipped
		_, err = process.Await(runBound, "a first payment", func() (bool, string) {
			a := b.pay(fmt.Sprint("first-", i), i)
			return a.status == http.StatusOK, a.body
		})
		b.must(err)
	}
	b.onTheLast = decode[struct{ Key client.ID }](t, process.Output{Out: b.wantPaid(b.pay("on-the-last", clusters-1))}).Key
	b.paid = clusters + 1
	return b
}

// pay sends a payment within the cluster at an index.
func (b *idBank) pay(id string, cluster int) idAnswer {
	body := fmt.Sprintf(`{"parts":[{"from":"%d","to":"%d","amount":"1"}]}`, 100*cluster+1, 100*cluster+2)
	r, err := http.NewRequest(http.MethodPut, b.url+id, strings.NewReader(body))
	if err != nil {
		return idAnswer{body: err.Error()}
	}
	r.Header.Set("Content-Type", "application/json")
	a, err := b.http.Do(r)
	if err != nil {
		return idAnswer{body: err.Error()}
	}
	defer a.Body.Close()
	text, err := io.ReadAll(a.Body)
	if err != nil {
		return idAnswer{body: err.Error()}
	}
	return idAnswer{a.StatusCode, string(text)}
}

func (b *idBank) wantPaid(a idAnswer) string {
	b.t.Helper()
	if a.status != http.StatusOK {
		b.t.Fatalf("want 200, got %d: %s", a.status, a.body)
	}
	return a.body
}

// reuse pays on every cluster under each of a number of ids. Exactly one payment per id must commit,
// and a retry must get the same status.
func (b *idBank) reuse(name string, atOnce bool) {
	clusters := len(b.Topology.Clusters)
	for n := range *idCount {
		id, answers := fmt.Sprint(name, "-", n), make([]idAnswer, clusters)
		var running sync.WaitGroup
		for i := range clusters {
			cluster := (n + i) % clusters
			running.Go(func() { answers[cluster] = b.pay(id, cluster) })
			if !atOnce {
				running.Wait()
			}
		}
		running.Wait()
		others := slices.DeleteFunc(slices.Clone(answers), idAnswer.conflicts)
		if len(others) != 1 || others[0].status != http.StatusOK || !atOnce && answers[n%clusters].conflicts() {
			b.t.Fatalf("%s: want one 200 and otherwise 409 id_conflict: %v", id, answers)
		}
		if cluster := n / clusters % clusters; b.pay(id, cluster).status != answers[cluster].status {
			b.t.Fatalf("%s: a retry did not get the first answer, %v", id, answers[cluster])
		}
	}
	b.paid += *idCount
	b.t.Logf("%s: %d ids paid once each, and %d payments got 409 id_conflict", name, *idCount, *idCount*(clusters-1))
}

// timePayments pays under new ids on all clusters but the last. It only logs the latencies, since
// they depend on the machine.
func (b *idBank) timePayments(phase string) {
	took := make([]time.Duration, *idCount)
	for n := range took {
		start := time.Now()
		b.wantPaid(b.pay(fmt.Sprint(phase, "-", n), n%(len(b.Topology.Clusters)-1)))
		took[n] = time.Since(start).Round(10 * time.Microsecond)
	}
	first := took[0]
	slices.Sort(took)
	b.t.Logf("last cluster %s: %d payments, first %v, p50 %v, p99 %v", phase, len(took), first, took[len(took)/2], took[len(took)*99/100])
}

// awaitCheck waits until the client server asks the last cluster again, although it sends no
// payment there. Until then, an id that has paid there pays again.
func (b *idBank) awaitCheck(name string) {
	last, n := len(b.Topology.Clusters)-1, 0
	b.serving(process.ServersOf(shard.ID(last + 1))...)
	_, err := process.Await(runBound, "the id check on the cluster that has returned", func() (bool, string) {
		n++
		id := fmt.Sprint(name, "-", n)
		b.want(0, fmt.Sprintf("transfer %d %d 1 --id %s", 100*last+1, 100*last+2, id))
		a := b.pay(id, 0)
		return a.conflicts(), a.body
	})
	b.must(err)
}

func (b *idBank) signal(servers []int, s syscall.Signal) {
	for _, n := range servers {
		b.must(b.Server(n).Signal(s))
	}
}

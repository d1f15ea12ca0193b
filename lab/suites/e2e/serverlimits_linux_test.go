//go:build e2e

package e2e

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/opsclient"
	"raftbank/internal/server/daemon"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

// TestLimitsOfAServer tries the limits that a server under the cap keeps across requests.
func TestLimitsOfAServer(t *testing.T) {
	ports, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	metrics := fmt.Sprint("127.0.0.1:", ports[0])
	b := cappedClusters(t, 1, "--metrics", metrics)
	b.revokesUpToTheLimit()
	b.pacesCancellations()
	b.queuesAudits()
	b.boundsMetricsConnections(metrics)
	_, text := call(http.DefaultClient, "", "GET", "http://"+metrics+"/metrics", "")
	if os.Getenv("GOMEMLIMIT") == "" && !strings.Contains(text, "go_gc_gomemlimit_bytes 8.05306368e+08") {
		t.Error("the garbage collector's limit is not 768 MiB")
	}
	b.want(0, "transfer 1 2 1")
	b.want(0, "check conservation")
}

// TestLimitOfPreparedTransfers prepares transfers to a cluster that is down. A server under the cap
// has no memory for the default limit, so it must refuse earlier, and go on serving.
func TestLimitOfPreparedTransfers(t *testing.T) {
	const limit, batch = 262_144, 4096
	b := cappedClusters(t, 2)
	b.want(0, "transfer 1 101 1")
	_, err := b.Settled()
	b.must(err)
	b.must(b.Kill(2))
	ask := b.connect()
	for sent := 0; sent < limit+10*batch; sent += batch {
		m := &wire.PrepareRequest{}
		for range batch {
			r := ledger.Transfer{ID: ledger.TransferID(client.NewID()), Debit: 1, Credit: 101, Amount: ledger.Units(1)}.Record()
			m.Records, m.Digests = append(m.Records, r), append(m.Digests, ledger.DigestOf(r))
		}
		// A slow machine may be busy for other reasons for a while.
		_, err := process.Await(runBound, fmt.Sprint("the expected reply after ", sent, " transfers"), func() (bool, string) {
			r := ask(m)
			if sent < limit {
				return r.Status == wire.StatusOK, r.Text
			}
			return r.Status == wire.StatusBusy && strings.Contains(r.Text, "too many prepared transfers"), r.Text
		})
		b.must(err)
	}
	if n := b.Status().Shards[0].Servers[0].Prepared; n != limit {
		t.Errorf("%d transfers are prepared, want %d", n, limit)
	}
	b.want(0, "transfer 1 2 1")
}

func (b *bank) revokesUpToTheLimit() {
	revoke := func(n int) error {
		return opsclient.Wrap(b.Client).RevokeToken(b.t.Context(), fmt.Sprintf("%064d", n), time.Now().Add(time.Hour))
	}
	const workers = 100
	for round := range 3 {
		var wg sync.WaitGroup
		for worker := range workers {
			wg.Go(func() {
				for n := worker; n < ledger.MaxRevoked; n += workers {
					err := revoke(round*ledger.MaxRevoked + n)
					if round == 0 && err != nil || round > 0 && !strings.Contains(fmt.Sprint(err), "limit of 1000 revoked tokens") {
						b.t.Errorf("revocation %d: %v", round*ledger.MaxRevoked+n+1, err)
						return
					}
				}
			})
		}
		wg.Wait()
	}
	if err := revoke(0); err != nil {
		b.t.Errorf("repeating a revocation at the limit: %v", err)
	}
}

// connect opens a connection to server 1, and returns a function that sends a request on it once.
// The Go client would hide a refusal by retrying.
func (b *bank) connect() func(wire.Message) *wire.Reply {
	nc, err := net.Dial("tcp", b.Topology.Servers()[0].Addr)
	b.must(err)
	b.t.Cleanup(func() { _ = nc.Close() })
	in := bufio.NewReader(nc)
	exchange := func(m wire.Message) wire.Message {
		b.must(nc.SetDeadline(time.Now().Add(runBound)))
		_, err := nc.Write(wire.Append(nil, m))
		b.must(err)
		for {
			answer, err := wire.ReadFrame(in)
			b.must(err)
			// While a request waits, the leader sends keepalives, which are OK replies to request 0.
			if r, ok := answer.(*wire.Reply); !ok || r.Request != 0 {
				return answer
			}
		}
	}
	exchange(clientHello())
	return func(m wire.Message) *wire.Reply {
		*wire.HeaderOf(m) = wire.Header{Request: 1, Shard: 1, Placement: b.Topology.Map().Version()}
		return exchange(m).(*wire.Reply)
	}
}

// pacesCancellations sends 10,000 unknown ids. Each request has its own connection, because one
// connection gets only half of the rate.
func (b *bank) pacesCancellations() {
	start, accepted := time.Now(), 0
	for range 100 {
		m := &wire.CancelRequest{}
		for range wire.MaxCancels {
			m.IDs = append(m.IDs, ledger.TransferID(client.NewID()))
		}
		if r := b.connect()(m); r.Status == wire.StatusOK {
			accepted += len(m.IDs)
		} else if accepted < 1000 || !strings.Contains(r.Text, "at most 1000 unknown ids per second") {
			b.t.Fatalf("after %d cancellations: %v %s", accepted, r.Status, r.Text)
		}
	}
	took := time.Since(start)
	b.t.Logf("%d of 10000 cancellations accepted in %s", accepted, took)
	// The first request starts the first window. A window lasts 20 ticks, of which the first two can
	// follow at once: one that is due and one that was delayed.
	if windows := 1 + int((took+100*time.Millisecond)/time.Second); accepted > 1000*windows {
		b.t.Errorf("%d cancellations were accepted in %s", accepted, took)
	}
}

// queuesAudits starts 200 audits at once. Those that get no turn in 1 s must say so.
func (b *bank) queuesAudits() {
	ctx, stop := context.WithTimeout(b.t.Context(), time.Second)
	defer stop()
	var wg sync.WaitGroup
	for range 200 {
		wg.Go(func() {
			if a, err := b.Client.Audit(ctx); err != nil || a.OK == nil && a.Error == nil || a.OK != nil && !*a.OK {
				b.t.Errorf("one of many audits: %+v, %v", a, err)
			}
		})
	}
	wg.Wait()
	b.want(0, "audit")
}

// boundsMetricsConnections opens 30 times the limit. Each is served, and only the limit stay open.
func (b *bank) boundsMetricsConnections(addr string) {
	served := func(nc net.Conn) bool {
		_ = nc.SetDeadline(time.Now().Add(runBound))
		_, _ = fmt.Fprint(nc, "HEAD /livez HTTP/1.1\r\nHost: localhost\r\n\r\n") // the read fails too
		r, err := http.ReadResponse(bufio.NewReader(nc), &http.Request{Method: "HEAD"})
		return err == nil && r.StatusCode == http.StatusOK
	}
	var all []net.Conn
	for i := range 30 * daemon.MetricsConnections {
		nc, err := net.Dial("tcp", addr)
		b.must(err)
		defer func() { _ = nc.Close() }()
		all = append(all, nc)
		if !served(nc) {
			b.t.Fatalf("metrics connection %d was not served", i+1)
		}
	}
	open := 0
	for _, nc := range all {
		if served(nc) {
			open++
		}
	}
	if open != daemon.MetricsConnections {
		b.t.Errorf("%d metrics connections stayed open, want %d", open, daemon.MetricsConnections)
	}
}

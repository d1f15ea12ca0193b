package httpapi

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/tokens"
)

// exhaust uses up a limiter's quota.
func exhaust(l *limiter) { l.charge("", l.quota.Free()) }

// useShare charges a token as much as it may hold of an unused quota.
func useShare(l *limiter, token string) { l.charge(token, l.quota.Size()/2) }

func used(l *limiter) int { return l.quota.Size() - l.quota.Free() }

func TestLimiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := memoryLimiter("tests", 4<<20, time.Second)
		throttled := 0
		l.throttled = func() { throttled++ }
		take := func(token string, mib int) (grant, *Problem) { return l.take(t.Context(), token, mib<<20) }
		results := make(chan *Problem, 1)
		wait := func(token string, mib int) {
			go func() { _, p := take(token, mib); results <- p }()
			synctest.Wait()
		}

		// Token a waits beyond its share and is refused. That does not delay token b.
		first, _ := take("a", 2)
		wait("a", 1)
		start := time.Now()
		_, p := take("b", 1)
		require.Nil(t, p)
		require.Zero(t, time.Since(start))
		p = <-results
		require.NotNil(t, p)
		require.Contains(t, p.Detail, "token a has used its share")

		// A small request waits behind a large one, until that is refused for exceeding the total.
		wait("c", 2)
		start = time.Now()
		<-time.After(time.Second / 2)
		small, p := take("d", 1)
		require.Nil(t, p)
		require.Equal(t, time.Second, time.Since(start))
		p = <-results
		require.NotNil(t, p)
		require.Contains(t, p.Detail, "the limit is 4 MiB")

		// A release admits the request that is waiting.
		small.release()
		wait("c", 2)
		first.release()
		require.Nil(t, <-results)
		require.Equal(t, 3<<20, used(l))
		require.Empty(t, l.waiting)

		// The four requests that waited count as throttled.
		require.Equal(t, 4, throttled)
	})
}

func TestRefusalsAreCountedByQuota(t *testing.T) {
	counts := map[string]int{}
	api := New(Options{Bank: newBank(t), Listen: loopback, Throttled: func(quota string) func() {
		return func() { counts[quota]++ }
	}})
	for range 35 {
		_, _ = api.limits.readers.take(t.Context(), "greedy", 1)
	}
	if len(counts) != 1 || counts["event_readers"] != 3 {
		t.Errorf("got %v, want 3 for event_readers", counts)
	}
}

// TestTokenAtItsShareDoesNotStopOthers checks each quota that payments depend on.
func TestTokenAtItsShareDoesNotStopOthers(t *testing.T) {
	api := New(Options{Bank: newBank(t), Listen: loopback, Verify: func(token string) (tokens.Holder, error) {
		return tokens.Holder{Name: token, Rights: []string{"read", "transfer"}, Until: time.Now().Add(time.Hour)}, nil
	}})
	for _, x := range []struct {
		limiter            *limiter
		method, path, body string
	}{
		{api.limits.requests, "PUT", "/v1/transfers/a", five},
		{api.limits.uploads, "POST", "/v1/batches", batchLine("a", "1", "2")},
		{api.limits.responses, "POST", "/v1/batches", batchLine("a", "1", "2")},
	} {
		share := x.limiter.charge("greedy", x.limiter.quota.Size()/2+1)
		for token, want := range map[string]int{"greedy": 429, "other": 200} {
			if status, text, _ := send(t, api, request(x.method, x.path, x.body, "Authorization: Bearer "+token)); status != want {
				t.Errorf("%s: token %s got %d, want %d: %s", x.limiter.refusal, token, status, want, text)
			}
		}
		share.release()
	}
}

// Revoking a stolen token must also end the streams that are already open.
func TestStreamEndsWhenItsTokenIsRevoked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api, sign, _ := newProtectedAPI(t, &feed{})
		good, start := api.verify, time.Now()
		api.verify = func(token string) (tokens.Holder, error) {
			if time.Since(start) > time.Minute {
				return tokens.Holder{}, client.ErrUnauthorised
			}
			return good(token)
		}
		send(t, api, request("GET", "/v1/events", "", "Authorization: Bearer "+sign("read", time.Hour)))
		if took := time.Since(start); took < time.Minute || took > time.Minute+2*tokenRecheckInterval {
			t.Errorf("the stream ended after %s, but the token was revoked after a minute", took)
		}
	})
}

// Unfinished uploads take memory, so a token may use only its share of their quota.
func TestUploadsAreLimitedPerToken(t *testing.T) {
	api, sign, _ := newProtectedAPI(t, newBank(t))
	useShare(api.limits.uploads, "tester")
	r := request("POST", "/v1/batches", five, "Authorization: Bearer "+sign("transfer", time.Hour))
	if _, text, p := send(t, api, r); p == nil || p.Code != codeBusy {
		t.Errorf("got %s, want code %s", text, codeBusy)
	}
}

type fakeConn struct {
	net.Conn
	closed bool
}

func (c *fakeConn) Close() error {
	c.closed = true
	return nil
}

// Idle connections must not lock other callers out, and a connection with a request in progress
// must stay open.
func TestConnectionLimitClosesTheOldestIdleConnections(t *testing.T) {
	c := newConnTracker()
	c.limit = maxConns // whatever the open file limit of this machine is
	busy := &fakeConn{}
	c.state(busy, http.StateNew)
	c.state(busy, http.StateActive)
	var idle []*fakeConn
	for range maxConns + 99 {
		conn := &fakeConn{}
		c.state(conn, http.StateNew)
		c.state(conn, http.StateActive)
		c.state(conn, http.StateIdle)
		idle = append(idle, conn)
	}
	if busy.closed {
		t.Error("a connection with a request was closed")
	}
	for i, conn := range idle {
		if conn.closed != (i < 100) {
			t.Fatalf("of %d idle connections, number %d is closed: %t", len(idle), i, conn.closed)
		}
		c.state(conn, http.StateClosed)
	}
	if len(c.all) != 1 || c.idle.Len() != 0 {
		t.Errorf("%d connections are left, %d of them idle; want 1 and 0", len(c.all), c.idle.Len())
	}
}

// An orderly TLS close sends close_notify, which blocks if the peer does not read.
func TestClosingATLSConnectionDoesNotBlock(t *testing.T) {
	other := httptest.NewTLSServer(nil) // started only for its certificate
	defer other.Close()
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		go func() { _ = tls.Client(far, &tls.Config{InsecureSkipVerify: true}).Handshake() }()
		stalledConn := tls.Server(near, other.TLS)
		if err := stalledConn.Handshake(); err != nil {
			t.Fatal(err)
		}
		c, start := newConnTracker(), time.Now()
		c.state(stalledConn, http.StateNew)
		for range maxConns {
			c.state(&fakeConn{}, http.StateNew)
		}
		if took := time.Since(start); took > 0 {
			t.Errorf("closing a TLS connection blocked for %s", took)
		}
	})
}

// waitingBatches is a Bank whose batches block until wait is closed.
type waitingBatches struct {
	instantBank
	wait chan struct{}
}

func (b waitingBatches) TransferBatch(ctx context.Context, ts []client.Transfer) ([]client.Result, error) {
	<-b.wait
	return b.instantBank.TransferBatch(ctx, ts)
}

func batchOfSize(bytes int) string {
	line := `{"id":"` + idA + `",` + five[1:] + "\n"
	return line + strings.Repeat(" ", bytes-len(line))
}

// TestSmallBatchesRunTogether checks that small batches run concurrently. It imitates 32 processes
// that share a token, each sending four batches of 100 payments.
func TestSmallBatchesRunTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := waitingBatches{wait: make(chan struct{})}
		api := New(Options{Bank: b, Listen: loopback,
			Verify: func(token string) (tokens.Holder, error) {
				return tokens.Holder{Name: token, Rights: []string{"transfer"}}, nil
			},
			Throttled: func(quota string) func() {
				return func() { t.Errorf("a batch was delayed or refused by the quota %s", quota) }
			},
		})
		for range 32 * 4 {
			go func() {
				if _, text, p := send(t, api, request("POST", "/v1/batches", batchOfSize(100*250), "Authorization: Bearer shop")); p != nil {
					t.Error(text)
				}
			}()
		}
		synctest.Wait()
		close(b.wait)
		synctest.Wait()
	})
}

func TestBatchesOfOneTokenLeaveRoomForOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := waitingBatches{wait: make(chan struct{})}
		api := New(Options{Bank: b, Listen: loopback, Verify: func(token string) (tokens.Holder, error) {
			return tokens.Holder{Name: token, Rights: []string{"read", "transfer"}, Until: time.Now().Add(time.Hour)}, nil
		}})
		post := func(token string) *Problem {
			_, _, p := send(t, api, request("POST", "/v1/batches", batchOfSize(fullRunningBytes/batchWeight), "Authorization: Bearer "+token))
			return p
		}
		for range api.limits.uploads.quota.Size() / fullUploadBytes {
			go post("greedy")
		}
		synctest.Wait()
		refusal := make(chan *Problem, 1)
		go func() { refusal <- post("other") }()
		synctest.Wait()
		close(b.wait)
		if p := <-refusal; p != nil {
			t.Errorf("one token has used the whole quota: %v", p)
		}
	})
}

// TestBatchesWaitForTheirTurn sends more batches than are processed at once. They are refused only
// if their turn does not come.
func TestBatchesWaitForTheirTurn(t *testing.T) {
	const maxBatches, extra = 8, 3
	for stall, wantRefused := range map[time.Duration]int{time.Second: 0, 31 * time.Second: extra} {
		synctest.Test(t, func(t *testing.T) {
			b := waitingBatches{wait: make(chan struct{})}
			api := New(Options{Bank: b, Listen: loopback})
			problems := make(chan *Problem)
			for range maxBatches + extra {
				go func() {
					_, _, p := send(t, api, request("POST", "/v1/batches", batchOfSize(fullRunningBytes/batchWeight)))
					problems <- p
				}()
			}
			time.AfterFunc(stall, func() { close(b.wait) })
			refused := 0
			for range maxBatches + extra {
				if p := <-problems; p != nil {
					refused++
				}
			}
			if refused != wantRefused {
				t.Errorf("after a stall of %s, %d batches were refused, want %d", stall, refused, wantRefused)
			}
		})
	}
}

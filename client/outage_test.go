package client

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// outagesOfC2 are the ways in which the second cluster goes down. All times in this file are on
// synctest's fake clock.
var outagesOfC2 = map[string]func(*network){
	"killed":     func(n *network) { n.down[4], n.down[5], n.down[6] = true, true, true },
	"frozen":     func(n *network) { n.mute[4], n.mute[5], n.mute[6] = true, true, true },
	"one server": func(n *network) { n.down[4], n.down[5], n.bank.Leaders[2] = true, true, 0 },
}

// takeOutC2 starts an outage, and returns when the client has known of it for more than a deadline.
func takeOutC2(t *testing.T, n *network, c *Client, outage func(*network)) {
	must(c.Balance(t.Context(), 11))
	n.set(func() { outage(n) })

	// The first read waits for its whole deadline.
	began := time.Now()
	_, err := c.Balance(t.Context(), 11)
	took := time.Since(began)
	require.ErrorIs(t, err, ErrUnavailable)
	require.GreaterOrEqual(t, took, 2900*time.Millisecond)
	<-time.After(time.Second)
}

func restoreC2(n *network) {
	n.set(func() {
		clear(n.down)
		clear(n.mute)
		n.bank.Leaders[2] = 4
	})
}

func wantBlamesC2(t *testing.T, what string, err error) {
	t.Helper()
	e := apiError(t, err, CodeUnavailable)
	require.Equal(t, 2, e.Shard, what)
	require.True(t, e.Retryable, what)
	require.Contains(t, e.Message, "C2", what)
	require.NotContains(t, e.Message, "C1", what)
}

func TestFailFastDoesNotWaitForAClusterThatIsDown(t *testing.T) {
	for name, outage := range outagesOfC2 {
		t.Run(name, func(t *testing.T) {
			inBubble(t, Options{FailFast: true}, func(t *testing.T, n *network, c *Client) {
				ctx := t.Context()
				takeOutC2(t, n, c, outage)

				// Every call that needs C2 fails, and names it.
				began := time.Now()
				across := Transfer{ID: ID{1}, From: 1, To: 11, Amount: Units(10)}
				_, err := c.Transfer(ctx, across)
				wantBlamesC2(t, "a transfer", err)
				_, err = c.Transfer(ctx, Transfer{ID: ID{2}, From: 2, To: 3, Amount: Units(1)})
				wantBlamesC2(t, "the id check", err)
				_, err = c.Balance(ctx, 11)
				wantBlamesC2(t, "a read", err)
				_, err = c.FindAll(ctx, "a:eur", "b:eur", "c:eur", "d:eur", "e:eur", "f:eur")
				wantBlamesC2(t, "a lookup of names", err)
				wantBlamesC2(t, "an audit", must(c.Audit(ctx)).Error)
				_, err = c.AuditAt(ctx, began.Add(-time.Hour), AuditAtOptions{})
				wantBlamesC2(t, "an audit of the past", err)
				r, _ := c.Cancel(ctx, across.ID)
				require.Equal(t, Unknown, r.Outcome)
				require.Equal(t, 2, r.Shard)

				// Whatever needs only C1 still works.
				results, _ := c.TransferBatch(ctx, []Transfer{{From: 12, To: 13, Amount: Units(1)}, {From: 2, To: 3, Amount: Units(1)}})
				require.True(t, results[0].FailedFast)
				require.Equal(t, Committed, results[1].Outcome)
				must(c.Resolve(ctx, results[1].Transfer.ID))
				must(c.Transfer(ctx, results[1].Transfer)) // a retry, whose id is now the caller's
				page := must(c.Events(ctx, ""))
				require.Len(t, page.Events, 1)
				require.Len(t, page.Silent, 1)
				require.Equal(t, Units(10), must(c.Balance(ctx, 1)).Available, "the failed transfer has reserved money")

				// None of these calls has waited.
				require.Zero(t, time.Since(began))

				// The client notices the end of the outage by itself.
				<-time.After(time.Minute)
				restoreC2(n)
				<-time.After(2 * time.Second) // without traffic
				_, err = c.Transfer(ctx, across)
				require.NoError(t, err, "the same id after the outage")
			})
		})
	}
}

func TestClientWaitsForAClusterByDefault(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		takeOutC2(t, n, c, outagesOfC2["killed"])
		time.AfterFunc(time.Second, func() { restoreC2(n) })
		mustTransfer(t, c, 1, 11, 1)
	})
}

func TestRepeatedElectionsDoNotFailFast(t *testing.T) {
	inBubble(t, Options{FailFast: true}, func(t *testing.T, n *network, c *Client) {
		for range 5 {
			n.set(func() { n.bank.Leaders[2] = 0 })
			time.AfterFunc(2500*time.Millisecond, func() { restoreC2(n) })
			mustTransfer(t, c, 1, 11, 1)
		}
	})
}

func TestSlowClusterIsNotDown(t *testing.T) {
	for name, instead := range map[string]func(*wire.Reply){
		"overloaded":      func(r *wire.Reply) { *r = wire.Reply{Request: r.Request, Status: wire.StatusBusy} },
		"only keepalives": func(r *wire.Reply) { *r = wire.Reply{Status: wire.StatusOK, Leader: 4} },
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, Options{FailFast: true}, func(t *testing.T, n *network, c *Client) {
				n.set(func() {
					n.editReply = func(to shard.ServerID, r *wire.Reply) error {
						if to == 4 {
							instead(r)
						}
						return nil
					}
				})

				// The transfers fail, but each is attempted.
				for range 20 {
					r := tryTransfer(t, c, 1, 11, 1)
					require.False(t, r.FailedFast)
					require.NotEqual(t, Committed, r.Outcome)
				}
			})
		})
	}
}

// waitForC2 answers as C1 does while account 1 has a transfer in doubt with C2.
func waitForC2(_ shard.ServerID, r *wire.Reply) error {
	switch {
	case len(r.Balances) > 0 && r.Balances[0].Account == 1:
		*r = wire.Reply{Request: r.Request, Status: wire.StatusBusy}
		r.Awaited = 2
	case len(r.Results) > 0 && r.Results[0].Reason == ledger.ReasonInsufficientFunds:
		r.Results[0] = wire.Result{Code: ledger.ResultDefer, Reason: ledger.ReasonTimedOut}
		r.Awaited = 2
	}
	return nil
}

func TestTransferInDoubtBlamesTheOtherCluster(t *testing.T) {
	for failFast, wait := range map[bool]time.Duration{true: 0, false: 5 * time.Second} {
		inBubble(t, Options{FailFast: failFast}, func(t *testing.T, n *network, c *Client) {
			takeOutC2(t, n, c, outagesOfC2["killed"])
			n.set(func() { n.editReply = waitForC2 })
			began := time.Now()
			_, err := c.Balance(t.Context(), 1)
			wantBlamesC2(t, "a read", err)
			_, err = c.Transfer(t.Context(), Transfer{From: 1, To: 2, Amount: Units(11)})
			wantBlamesC2(t, "a transfer that needs the money in doubt", err)

			// Without FailFast, the calls wait for their deadlines.
			took := time.Since(began)
			require.GreaterOrEqual(t, took, wait, "%t", failFast)
			require.LessOrEqual(t, took, wait*11/10, "%t", failFast)
		})
	}
}

func TestUnreachableLeaderIsNamed(t *testing.T) {
	for name, cut := range map[string]func(*network){
		"refuses connections": func(n *network) { n.down[1] = true },
		"silent":              func(n *network) { n.mute[1] = true },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNetwork()
				var reported atomic.Int64
				n.hook.Health = func(_ shard.ID, _ bool, leader shard.ServerID) { reported.Store(int64(leader)) }
				c := n.open(t, Options{FailFast: true})
				defer c.Close()

				// While the leader is cut off, both the results and the health hook name it.
				n.set(func() { cut(n) })
				for range 20 {
					r := tryTransfer(t, c, 1, 2, 1)
					require.True(t, strings.HasPrefix(r.Detail, "the leader of C1 is server 1 (127.0.0.1:9001), but this client cannot reach it"), r.Detail)
					require.Equal(t, int64(1), reported.Load())
					<-time.After(170 * time.Millisecond) // meets every phase of the probes
				}
				restoreC2(n) // also ends the faults of C1
				<-time.After(2 * time.Second)
				require.Zero(t, reported.Load(), "the leader is still reported as unreachable")
			})
		})
	}
}

// Only a payment with the caller's id needs a cluster that takes no part in it.
func TestWhatTheIDCheckLetsThroughAnOutage(t *testing.T) {
	inBubble(t, Options{FailFast: true}, func(t *testing.T, n *network, c *Client) {
		n.set(n.bank.UseTickets)
		n.set(func() { n.bank.RaiseTo(ledger.Level) })
		ctx := t.Context()
		takeOutC2(t, n, c, outagesOfC2["killed"])

		// Holds are placed and released, but a capture waits.
		must(c.PlaceHold(ctx, Hold{ID: ID{1}, From: 1, To: 2, Amount: Units(3), End: time.Now().AddDate(30, 0, 0)}))
		_, err := c.CaptureHold(ctx, Capture{ID: ID{2}, Hold: ID{1}, From: 1, Amount: Units(1)})
		wantBlamesC2(t, "a capture", err)
		must(c.ReleaseHoldFrom(ctx, ID{1}, 1))

		// Generated ids pay, and so does a caller that skips the check.
		must(c.Transfer(ctx, Transfer{From: 3, To: 4, All: true}))
		must(c.Transfer(clienthook.SkippingIDCheck(ctx), Transfer{ID: ID{3}, From: 5, To: 6, Amount: Units(1)}))
		must(c.TransferBatch(clienthook.SkippingIDCheck(ctx), []Transfer{{ID: ID{4}, From: 5, To: 6, Amount: Units(1)}}))
	})
}

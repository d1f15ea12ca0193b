package client

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/opsapi"
)

// inBubble runs f in a synctest bubble, which has a fake clock, with an in-memory network and a
// client. It closes the client afterwards.
func inBubble(t *testing.T, o Options, f func(t *testing.T, n *network, c *Client)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		c := n.open(t, o)
		defer c.Close()
		f(t, n, c)
	})
}

// mustTransfer sends a transfer, and ends the test unless it commits.
func mustTransfer(t *testing.T, c *Client, from, to, amount uint64) Result {
	t.Helper()
	r := tryTransfer(t, c, from, to, amount)
	require.Equal(t, Committed, r.Outcome, "%d from %d to %d: %v", amount, from, to, r.Err())
	return r
}

// mustDecline sends a transfer, and ends the test unless it is refused for lack of funds.
func mustDecline(t *testing.T, c *Client, from, to, amount uint64) Result {
	t.Helper()
	r := tryTransfer(t, c, from, to, amount)
	require.ErrorIs(t, r.Err(), ErrInsufficientFunds)
	return r
}

// tryTransfer sends a transfer whose outcome the caller checks. Any goroutine may call it.
func tryTransfer(t *testing.T, c *Client, from, to, amount uint64) Result {
	t.Helper()
	r, err := c.Transfer(t.Context(), Transfer{From: Account(from), To: Account(to), Amount: Units(amount)})
	assert.NotErrorIs(t, err, ErrClosed)
	return r
}

func apiError(t *testing.T, err error, code string) *Error {
	t.Helper()
	var e *Error
	require.ErrorAs(t, err, &e)
	require.Equal(t, code, e.Code, "%v", err)
	return e
}

func TestOutcomes(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		for _, x := range []struct {
			from, to, amount uint64
			kind             Kind
			outcome          Outcome
			reason           Reason
			account          Account
		}{
			{1, 2, 3, Intra, Committed, "", 0},
			{1, 11, 3, Cross, Committed, "", 0},
			{1, 2, 100, Intra, Aborted, ReasonInsufficientFunds, 1},
			{12, 1, 11, Cross, Aborted, ReasonInsufficientFunds, 12},
			{1, 21, 1, "", Aborted, ReasonNoAccount, 21},
			{1, 1, 1, Intra, Aborted, ReasonSameAccount, 0},
			{1, 2, 0, Intra, Aborted, ReasonBadAmount, 0},
		} {
			r := tryTransfer(t, c, x.from, x.to, x.amount)
			which := fmt.Sprintf("%d -> %d %d", x.from, x.to, x.amount)
			require.Equal(t, x.kind, r.Kind, which)
			require.Equal(t, x.outcome, r.Outcome, which)
			require.Equal(t, x.reason, r.Reason, which)
			require.Equal(t, x.account, r.Account, which)
			require.False(t, r.Transfer.ID.IsZero(), "%d -> %d %d: no id was drawn", x.from, x.to, x.amount)
		}

		// Only the first two transfers have moved money out of account 1, which had 10.
		b, err := c.Balance(t.Context(), 1)
		require.NoError(t, err)
		require.Equal(t, "4", b.Balance)
		require.Equal(t, "leader", b.Role)
	})
}

func TestSameIDIsAppliedOnce(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		x := Transfer{ID: NewID(), From: 1, To: 11, Amount: Units(2)}

		// Every attempt reports the commit, but the money moves once.
		for range 3 {
			r, _ := c.Transfer(t.Context(), x)
			require.Equal(t, Committed, r.Outcome)
		}
		b, _ := c.Balance(t.Context(), 1)
		require.Equal(t, "8", b.Balance)

		// Another amount under the same id is a conflict.
		x.Amount = Units(3)
		r, _ := c.Transfer(t.Context(), x)
		require.Equal(t, Aborted, r.Outcome)
		require.Equal(t, ReasonIDConflict, r.Reason)

		// A caller that answers ErrRefused with a new id would pay again.
		require.ErrorIs(t, r.Err(), ErrIDConflict)
		require.NotErrorIs(t, r.Err(), ErrRefused)
		apiError(t, r.Err(), CodeRefused)
	})
}

// A refused id stays refused, and a retry reports the funds that were available at the first
// attempt. The payee's shard knows only the reason, and may answer first.
func TestRetryReportsTheOriginalRefusal(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		for _, x := range []Transfer{{From: 1, To: 2}, {From: 3, To: 13}, {From: 14, To: 4}} {
			x.ID, x.Amount = NewID(), Units(15)
			r, _ := c.Transfer(t.Context(), x)
			require.Equal(t, Aborted, r.Outcome, "%s -> %s", x.From, x.To)
			require.Equal(t, "aborted: account "+x.From.String()+" has 10 available, 15 requested", r.Err().Error(), "%s -> %s", x.From, x.To)

			// Retries get the first answer, even once the payer has enough.
			for range 2 {
				mustTransfer(t, c, uint64(World), uint64(x.From), 3)
				<-time.After(30 * time.Millisecond) // on the fake clock; FINISH is sent within 20 ms
				const want = "aborted: refused on 2023-11-14 at 22:13 UTC, when only 10 was available; use a new id to try again"
				r, _ := c.Transfer(t.Context(), x)
				require.Equal(t, Aborted, r.Outcome, "%s -> %s again", x.From, x.To)
				require.Equal(t, want, r.Err().Error(), "%s -> %s again", x.From, x.To)
			}

			// So does Resolve.
			r, err := c.Resolve(t.Context(), x.ID)
			which := fmt.Sprintf("%s -> %s resolved", x.From, x.To)
			require.ErrorIs(t, err, ErrInsufficientFunds, which)
			require.Equal(t, Units(10), r.Available, which)
			require.False(t, r.Already.IsZero(), which)
		}
	})
}

// Result.Already is set for a retry, but not for the first attempt. The first retry comes before
// FINISH has arrived, when the shards of a cross-shard transfer have only their YES votes.
func TestRetryReportsTheEarlierCommit(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		for _, x := range []Transfer{{From: 1, To: 2}, {From: 3, To: 13}} {
			x.ID, x.Amount = NewID(), Units(5)
			for i := range 4 {
				r, _ := c.Transfer(t.Context(), x)
				require.Equal(t, Committed, r.Outcome, "%s -> %s, time %d", x.From, x.To, i+1)
				require.Equal(t, i == 0, r.Already.IsZero(), "%s -> %s, time %d", x.From, x.To, i+1)
				if i > 0 {
					<-time.After(30 * time.Millisecond) // on the fake clock; FINISH is sent within 20 ms
				}
			}
		}
	})
}

func TestConcurrentCallers(t *testing.T) {
	inBubble(t, Options{MaxInFlight: 7}, func(t *testing.T, n *network, c *Client) {
		// Each of ten accounts has 10, and tries twenty times to pay 1.
		results := make([]Result, 200)
		var wg sync.WaitGroup
		for i := range uint64(len(results)) {
			wg.Go(func() { results[i] = tryTransfer(t, c, i%10+1, (i*7)%10+11, 1) })
		}
		wg.Wait()

		// Exactly half of the transfers commit.
		committed := 0
		for _, r := range results {
			if r.Outcome == Committed {
				committed++
			} else {
				require.ErrorIs(t, r.Err(), ErrInsufficientFunds)
			}
		}
		require.Equal(t, 100, committed)

		// No money was created or lost.
		out, err := c.auditor().CheckConservation(t.Context())
		require.NoError(t, err)
		require.NotNil(t, out.OK)
		require.True(t, *out.OK)
		require.Equal(t, "200", out.Total)
	})
}

func TestClusterThatIsDownIsReportedAsUnavailable(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() { n.down[1], n.down[2], n.down[3] = true, true, true })

		// A transfer names the cluster and its addresses.
		r := tryTransfer(t, c, 1, 11, 1)
		require.Equal(t, Unavailable, r.Outcome)
		require.Equal(t, 1, r.Shard)
		require.Equal(t, "no server of C1 answers (127.0.0.1:9001, 9002, 9003)", r.Detail)
		apiError(t, r.Err(), "unavailable")

		// A read can be retried, and says how to start a server.
		_, err := c.Balance(t.Context(), 1)
		e := apiError(t, err, "unavailable")
		require.Equal(t, "start a server with raftbank server 1, or a whole bank on this machine with raftbank start", e.Hint)
		require.True(t, e.Retryable)
		require.Equal(t, 1, e.Shard)

		// A read from one server names that server.
		_, err = private{c}.BalanceAt(t.Context(), c.view, 2, 1)
		e = apiError(t, err, "unavailable")
		require.True(t, strings.HasPrefix(e.Message, "server 2 of C1 (127.0.0.1:9002) does not answer"), e.Message)

		// The other cluster still works.
		mustTransfer(t, c, 11, 12, 1)
	})
}

// A read from one server connects only to that server. Here it is a follower, which names the leader.
func TestLeaderIsReachedAtOnceAfterAReadFromAFollower(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		follower, err := private{c}.BalanceAt(t.Context(), c.view, 2, 1)
		require.NoError(t, err)
		require.Equal(t, "follower", follower.Role)

		began := time.Now()
		_, err = c.Balance(t.Context(), 1)
		require.NoError(t, err)
		require.Zero(t, time.Since(began))
	})
}

func TestUnknownAndResolve(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		mustTransfer(t, c, 2, 12, 1) // everything is connected

		// C2 never answers, so the outcome is unknown.
		n.set(func() { n.mute[4], n.mute[5], n.mute[6] = true, true, true })
		begin := time.Now()
		r := tryTransfer(t, c, 1, 11, 1)
		require.Equal(t, Unknown, r.Outcome)
		require.Equal(t, 2, r.Shard)

		// The call waited for the deadline of 3 s and the grace period of 1 s.
		took := time.Since(begin)
		require.GreaterOrEqual(t, took, 3900*time.Millisecond)
		require.LessOrEqual(t, took, 4200*time.Millisecond)
		e := apiError(t, r.Err(), "unknown")
		require.Equal(t, "outcome unknown; to find out, run: raftbank resolve "+r.Transfer.ID.String(), e.Message)

		// C1 lists the transfer as in doubt. The list is incomplete without C2.
		doubt, err := c.inspector().InDoubt(t.Context())
		require.NoError(t, err)
		require.Len(t, doubt.Transfers, 1)
		require.NotNil(t, doubt.Error)
		s := doubt.Shards
		require.Len(t, s, 2)
		require.NotNil(t, s[0].Leader)
		require.Equal(t, 1, s[0].Total)
		require.Nil(t, s[1].Server)

		// Once C2 answers, Resolve aborts the transfer.
		n.set(func() { clear(n.mute) })
		res, err := c.Resolve(t.Context(), r.Transfer.ID)
		require.ErrorIs(t, err, ErrTimedOut)
		require.Equal(t, Aborted, res.Outcome)
		require.Equal(t, Account(1), res.Transfer.From)
	})
}

func TestTransferEndsWithItsContext(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		// A transfer that was sent has an unknown outcome.
		n.set(func() { n.mute[1] = true })
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		r, err := c.Transfer(ctx, Transfer{From: 1, To: 2, Amount: Units(1)})
		require.ErrorIs(t, err, ErrUnknownOutcome)
		require.Equal(t, 100*time.Millisecond, r.Latency)

		// One that was never sent is only unavailable.
		done, stop := context.WithCancel(t.Context())
		stop()
		n.set(func() { n.down[4], n.down[5], n.down[6] = true, true, true })
		r, err = c.Transfer(done, Transfer{From: 11, To: 12, Amount: Units(1)})
		require.ErrorIs(t, err, ErrUnavailable)
		require.Equal(t, Unavailable, r.Outcome)
	})
}

func TestTransferCommitsSoonAfterALeaderChange(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		mustTransfer(t, c, 1, 2, 1)

		// The leader dies, and the election takes 700 ms.
		n.set(func() { n.down[1], n.bank.Leaders[1] = true, 0 })
		time.AfterFunc(700*time.Millisecond, func() { n.set(func() { n.bank.Leaders[1] = 3 }) })
		r := tryTransfer(t, c, 1, 2, 1)
		require.Equal(t, Committed, r.Outcome)
		require.GreaterOrEqual(t, r.Latency, 700*time.Millisecond)
		require.LessOrEqual(t, r.Latency, 800*time.Millisecond)
	})
}

func TestResolveAndCancel(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		// An unused id is not found.
		id := NewID()
		_, err := c.Resolve(t.Context(), id)
		require.ErrorIs(t, err, ErrNotFound, "resolve of nothing")

		// It can be cancelled, which refuses a later transfer.
		r, err := c.Cancel(t.Context(), id)
		require.NoError(t, err)
		require.Equal(t, Aborted, r.Outcome)
		require.Equal(t, ReasonCancelled, r.Reason)
		r, _ = c.Transfer(t.Context(), Transfer{ID: id, From: 1, To: 2, Amount: Units(1)})
		require.Equal(t, Aborted, r.Outcome)
		require.Equal(t, ReasonCancelled, r.Reason)

		// A committed transfer cannot be cancelled.
		x := mustTransfer(t, c, 1, 11, 1)
		r, err = c.Cancel(t.Context(), x.Transfer.ID)
		require.ErrorIs(t, err, ErrCommitted)
		require.Equal(t, Committed, r.Outcome)
		require.Equal(t, Cross, r.Kind)

		// The zero id is invalid.
		_, err = c.Resolve(t.Context(), ID{})
		require.Error(t, err, "a zero id was accepted")
	})
}

func TestStatusAndExplain(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		// A follower that is down is no error.
		n.set(func() { n.down[6] = true })
		st, err := c.inspector().Status(t.Context())
		require.NoError(t, err)
		require.Len(t, st.Shards, 2)
		require.NotNil(t, st.Shards[1].Leader)
		require.Equal(t, 4, *st.Shards[1].Leader)
		require.Nil(t, st.Error)

		// It is listed with its address and a note.
		s := st.Shards[1].Servers[2]
		require.False(t, s.Up)
		require.Equal(t, 6, s.Server)
		require.Equal(t, "127.0.0.1:9006", s.Addr)
		require.NotEmpty(t, s.Note)

		// Explain shows which servers have recorded each step of a transfer.
		x := mustTransfer(t, c, 1, 11, 2)
		<-time.After(30 * time.Millisecond) // on the fake clock; FINISH is sent within 20 ms
		e, err := c.inspector().Explain(t.Context(), x.Transfer.ID)
		require.NoError(t, err)
		require.Len(t, e.Servers, 6)
		require.False(t, e.Servers[5].Up)
		require.Equal(t, "committed", e.Servers[0].State)
		var lines []string
		for _, ev := range e.Events {
			b, _ := json.Marshal(ev.Servers)
			lines = append(lines, ev.Cluster+" "+ev.Kind+" "+string(b))
		}
		want := "C1 prepare [1,2,3]; C1 commit [1,2,3]; C2 prepare [4,5]; C2 commit [4,5]"
		require.Equal(t, want, strings.Join(lines, "; "), "timeline")

		// An unknown transfer has no steps.
		e, _ = c.inspector().Explain(t.Context(), NewID())
		require.Empty(t, e.Events)
		require.Equal(t, "none", e.Servers[0].State)
	})
}

// editCheckReplies lets change edit each server's reply to CheckConservation.
func editCheckReplies(n *network, change func(to shard.ServerID, v *opsapi.ServerCheck)) {
	n.set(func() {
		n.editReply = func(to shard.ServerID, r *wire.Reply) error {
			var v opsapi.ServerCheck
			if len(r.Body) == 0 || json.Unmarshal(r.Body, &v) != nil || len(v.Totals) == 0 {
				return nil
			}
			change(to, &v)
			r.Body, _ = json.Marshal(v)
			return nil
		}
	})
}

func TestCheckConservation(t *testing.T) {
	hash := func(index uint64, state string) opsapi.HashAt {
		return opsapi.HashAt{Index: index, State: state, Chain: "c"}
	}
	for _, x := range []struct {
		name   string
		change func(n *network)
		want   string // "true", "false" or "null"
		note   string
	}{
		{"at rest", func(n *network) {}, "true", ""},
		{"one down", func(n *network) { n.set(func() { n.down[2] = true }) }, "true", "1 servers do not answer and were not checked"},
		{"no majority", func(n *network) { n.set(func() { n.down[2], n.down[3] = true, true }) }, "null", "cannot compare totals: a cluster has no majority"},
		{"cluster down", func(n *network) { n.set(func() { n.down[4], n.down[5], n.down[6] = true, true, true }) }, "null",
			"no server of C2 answers (127.0.0.1:9004, 9005, 9006)"},
		{"no leader", func(n *network) { n.set(func() { n.bank.Leaders[1] = 0 }) }, "null", "cannot compare totals: C1 has no leader"},
		{"prepared", func(n *network) {
			editCheckReplies(n, func(to shard.ServerID, v *opsapi.ServerCheck) { v.Prepared = 1 })
		}, "null", "cannot compare totals while transfers are running"},
		{"wrong total", func(n *network) {
			editCheckReplies(n, func(to shard.ServerID, v *opsapi.ServerCheck) {
				if to == 1 {
					v.Totals[0].Customers = "99"
				}
			})
		}, "false", "customer accounts hold 199, but the company accounts show 200"},
		{"overdraft", func(n *network) {
			editCheckReplies(n, func(to shard.ServerID, v *opsapi.ServerCheck) {
				if to == 5 {
					v.Negative = 2
				}
			})
		}, "false", "server 5 of C2: 2 accounts have exceeded their credit line at index 1"},
		{"hashes differ", func(n *network) {
			editCheckReplies(n, func(to shard.ServerID, v *opsapi.ServerCheck) {
				v.Hash = hash(1, map[bool]string{true: "x", false: "s"}[to == 3])
			})
		}, "false", "servers 1 and 3 of C1 differ at index 1: state s and x"},
		{"a lagging server, equal at a common index", func(n *network) {
			editCheckReplies(n, func(to shard.ServerID, v *opsapi.ServerCheck) {
				v.Hashes = []opsapi.HashAt{hash(64, "y")}
				v.Hash = hash(70, "s")
				if to == 3 {
					v.Hash, v.Applied = hash(66, "z"), 66
				}
			})
		}, "true", ""},
		{"a lagging server, different at a common index", func(n *network) {
			editCheckReplies(n, func(to shard.ServerID, v *opsapi.ServerCheck) {
				v.Hashes = []opsapi.HashAt{hash(64, "y")}
				v.Hash = hash(70, "s")
				if to == 3 {
					v.Hash, v.Hashes = hash(66, "z"), []opsapi.HashAt{hash(64, "q")}
				}
			})
		}, "false", "servers 1 and 3 of C1 differ at index 64: state y and q"},
	} {
		t.Run(x.name, func(t *testing.T) {
			inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
				x.change(n)
				out, err := c.auditor().CheckConservation(t.Context())
				require.NoError(t, err)
				ok, _ := json.Marshal(out.OK)
				require.Equal(t, x.want, string(ok))
				require.Equal(t, x.note, out.Note)
				require.NotEqual(t, x.want == "true", out.Error != nil)
			})
		})
	}
}

func TestTraceAndCrash(t *testing.T) {
	// A trace lists the client's steps.
	inBubble(t, Options{Trace: true}, func(t *testing.T, n *network, c *Client) {
		var got []string
		for _, s := range mustTransfer(t, c, 1, 11, 1).Steps {
			got = append(got, s.Actor+": "+s.Text)
		}
		s := strings.Join(got, "; ")
		require.Contains(t, s, "client: PREPARE to C1 (server 1)")
		require.True(t, strings.HasSuffix(s, "client: committed"), s)
	})

	// Wherever the client crashes, recovery leaves no transfer prepared.
	for point := 1; point <= 8; point++ {
		crashed := make(chan struct{})
		var once sync.Once
		synctest.Test(t, func(t *testing.T) {
			crashed = make(chan struct{})
			n := newNetwork()
			n.hook = clienthook.Hook{CrashPoint: point, Crash: func() { once.Do(func() { close(crashed) }) }}
			c := n.open(t, Options{})
			defer c.Close()
			amount := uint64(1)
			if point == 6 {
				amount = 100
			}
			go tryTransfer(t, c, 1, 11, amount)
			<-crashed
			n.set(n.bank.Recover)
			n.set(func() {
				assert.Zero(t, n.bank.Prepared(), "point %d", point)
			})
		})
	}
}

// TestSilentClusterOfAnotherBank has a configuration with a cluster that the running bank lacks.
func TestSilentClusterOfAnotherBank(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() {
			n.helloAs[1], n.helloAs[2], n.helloAs[3] = 7, 8, 9
			for server := range shard.ServerID(6) {
				n.down[4+server] = true
			}
		})
		_, err := c.Balance(t.Context(), 1)
		apiError(t, err, "usage")
		_, err = c.Balance(t.Context(), 11)
		require.Contains(t, apiError(t, err, "unavailable").Hint, "--config FILE")
	})
}

func TestWrongServerAtAddress(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		// Server 7 answers at the address of server 1.
		n.set(func() { n.helloAs[1] = 7 })
		_, err := private{c}.BalanceAt(t.Context(), c.view, 1, 1)
		e := apiError(t, err, "usage")
		require.Contains(t, e.Message, "the configurations differ: 127.0.0.1:9001 is server 7 of C1, not server 1 of C1")

		// The cluster's other servers can still be used.
		n.set(func() { n.bank.Leaders[1] = 2 })
		mustTransfer(t, c, 1, 2, 1)
	})
}

func TestClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		c := n.open(t, Options{})
		mustTransfer(t, c, 1, 11, 1)

		// Close the client while a transfer waits for a silent cluster.
		n.set(func() { n.mute[1], n.mute[2], n.mute[3] = true, true, true })
		done := make(chan Result, 1)
		go func() { done <- tryTransfer(t, c, 1, 2, 1) }()
		synctest.Wait()
		c.Close()
		require.Equal(t, Unknown, (<-done).Outcome, "a transfer in flight at Close")

		// Closing again is harmless, and later calls fail.
		c.Close()
		_, err := c.Transfer(t.Context(), Transfer{From: 1, To: 2, Amount: Units(1)})
		require.ErrorIs(t, err, ErrClosed)
		_, err = c.inspector().Status(t.Context())
		require.ErrorIs(t, err, ErrClosed)
		require.Zero(t, n.bank.State(2).PreparedCount(), "Close lost a FINISH")
	})
}

func TestOpenFindsTheBank(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n.down[1] = true
		o := Options{dial: n.dial}
		c, err := OpenWith(t.Context(), "127.0.0.1:9001, 127.0.0.1:9002", o)
		require.NoError(t, err)
		defer c.Close()
		n.set(func() { n.bank.Leaders[1] = 2 })
		_, err = c.Transfer(t.Context(), Transfer{From: 1, To: 11, Amount: Units(1)})
		require.NoError(t, err)
		for servers, want := range map[string]error{"127.0.0.1:9001": ErrUnavailable, " , ": &Error{Code: CodeUsage}} {
			_, err := OpenWith(t.Context(), servers, o)
			require.ErrorIs(t, err, want, "%q", servers)
		}
	})
}

func TestInvalidHooksAreRejected(t *testing.T) {
	for _, h := range []clienthook.Hook{{CrashPoint: 9, Crash: func() {}}, {CrashPoint: 1}, {Topology: &shard.Topology{}}} {
		_, err := Open(clienthook.With(t.Context(), h), "")
		require.Error(t, err, "hook %+v was accepted", h)
	}
}

func TestRefusalSupportsErrorsIsAndAs(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		_, err := c.Transfer(t.Context(), Transfer{From: 1, To: 2, Amount: Units(15)})
		var e *Error
		require.ErrorIs(t, err, ErrInsufficientFunds)
		require.ErrorIs(t, err, ErrRefused)
		require.NotErrorIs(t, err, ErrNoAccount)
		require.NotErrorIs(t, err, ErrUnavailable)
		require.ErrorAs(t, err, &e)
		require.Equal(t, Account(1), e.Account)
		require.Equal(t, Units(10), e.Available)
		require.Equal(t, Units(15), e.Asked)
		require.NotEmpty(t, e.ID)
	})
}

func TestNewIDIsOrdered(t *testing.T) {
	last := NewID()
	for range 1000 {
		next := NewID()
		require.Positive(t, bytes.Compare(next[:], last[:]))
		last = next
	}
}

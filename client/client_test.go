package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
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

func mustTransfer(t *testing.T, c *Client, from, to, amount uint64) Result {
	t.Helper()
	r, err := c.Transfer(t.Context(), Transfer{From: Account(from), To: Account(to), Amount: Units(amount)})
	if errors.Is(err, ErrClosed) {
		t.Error(err)
	}
	return r
}

func apiError(t *testing.T, err error, code string) *Error {
	t.Helper()
	var e *Error
	if !errors.As(err, &e) || e.Code != code {
		t.Fatalf("got error %v (%T), want an Error with code %s", err, err, code)
	}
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
			r := mustTransfer(t, c, x.from, x.to, x.amount)
			if r.Kind != x.kind || r.Outcome != x.outcome || r.Reason != x.reason || r.Account != x.account {
				t.Errorf("%d -> %d %d: got %s %s %s account %s", x.from, x.to, x.amount, r.Kind, r.Outcome, r.Reason, r.Account)
			}
			if r.Transfer.ID.IsZero() {
				t.Errorf("%d -> %d %d: no id was drawn", x.from, x.to, x.amount)
			}
		}
		b, err := c.Balance(t.Context(), 1)
		if err != nil || b.Balance != "4" || b.Role != "leader" {
			t.Errorf("balance of 1: got %+v, %v, want 4", b, err)
		}
	})
}

func TestSameIDIsAppliedOnce(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		x := Transfer{ID: NewID(), From: 1, To: 11, Amount: Units(2)}
		for range 3 {
			if r, _ := c.Transfer(t.Context(), x); r.Outcome != Committed {
				t.Fatalf("got %s %s, want committed", r.Outcome, r.Reason)
			}
		}
		if b, _ := c.Balance(t.Context(), 1); b.Balance != "8" {
			t.Errorf("balance is %s, want 8", b.Balance)
		}
		x.Amount = Units(3)
		if r, _ := c.Transfer(t.Context(), x); r.Outcome != Aborted || r.Reason != ReasonIDConflict {
			t.Errorf("other content: got %s %s, want aborted id_conflict", r.Outcome, r.Reason)
		}
	})
}

// A refused id stays refused, and a retry reports the funds that were available at the first
// attempt. The payee's shard knows only the reason, and may answer first.
func TestRetryReportsTheOriginalRefusal(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		for _, x := range []Transfer{{From: 1, To: 2}, {From: 3, To: 13}, {From: 14, To: 4}} {
			x.ID, x.Amount = NewID(), Units(15)
			if r, _ := c.Transfer(t.Context(), x); r.Outcome != Aborted || r.Err().Error() != "aborted: account "+x.From.String()+" has 10 available, 15 requested" {
				t.Errorf("%s -> %s: got %s, %v", x.From, x.To, r.Outcome, r.Err())
			}
			for range 2 {
				mustTransfer(t, c, 5, uint64(x.From), 2)
				<-time.After(30 * time.Millisecond) // on the fake clock; FINISH is sent within 20 ms
				const want = "aborted: refused on 2023-11-14 at 22:13 UTC, when only 10 was available; use a new id to try again"
				if r, _ := c.Transfer(t.Context(), x); r.Outcome != Aborted || r.Err().Error() != want {
					t.Errorf("%s -> %s again: got %s, %v, want %q", x.From, x.To, r.Outcome, r.Err(), want)
				}
			}
			if r, err := c.Resolve(t.Context(), x.ID); !errors.Is(err, ErrInsufficientFunds) || r.Available != Units(10) || r.Already.IsZero() {
				t.Errorf("%s -> %s resolved: %+v, %v", x.From, x.To, r, err)
			}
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
				if r.Outcome != Committed || r.Already.IsZero() != (i == 0) {
					t.Errorf("%s -> %s, time %d: %s, already %s", x.From, x.To, i+1, r.Outcome, r.Already)
				}
				if i > 0 {
					<-time.After(30 * time.Millisecond) // on the fake clock; FINISH is sent within 20 ms
				}
			}
		}
	})
}

func TestConcurrentCallers(t *testing.T) {
	inBubble(t, Options{MaxInFlight: 7}, func(t *testing.T, n *network, c *Client) {
		var wg sync.WaitGroup
		for i := range uint64(200) {
			wg.Go(func() { mustTransfer(t, c, i%10+1, (i*7)%10+11, 1) })
		}
		wg.Wait()
		out, err := c.CheckConservation(t.Context())
		if err != nil || out.OK == nil || !*out.OK || out.Total != "200" {
			t.Errorf("check: %+v, %v; want OK with a total of 200", out, err)
		}
	})
}

func TestClusterThatIsDownIsReportedAsUnavailable(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() { n.down[1], n.down[2], n.down[3] = true, true, true })
		r := mustTransfer(t, c, 1, 11, 1)
		if r.Outcome != Unavailable || r.Shard != 1 || r.Detail != "no server of C1 answers (127.0.0.1:9001, 9002, 9003)" {
			t.Errorf("got %s %d %q, want unavailable because no server of C1 answers", r.Outcome, r.Shard, r.Detail)
		}
		apiError(t, r.Err(), "unavailable")
		_, err := c.Balance(t.Context(), 1)
		e := apiError(t, err, "unavailable")
		if e.Hint != "start a server with raftbank server 1, or a whole bank on this machine with raftbank start" || !e.Retryable || e.Shard != 1 {
			t.Errorf("got %+v, want a retryable error for C1 with the hint to start a server", e)
		}
		_, err = c.BalanceAt(t.Context(), 2, 1)
		if e := apiError(t, err, "unavailable"); !strings.HasPrefix(e.Message, "server 2 of C1 (127.0.0.1:9002) does not answer") {
			t.Errorf("got %q, want it to say that server 2 does not answer", e.Message)
		}
		if r := mustTransfer(t, c, 11, 12, 1); r.Outcome != Committed {
			t.Errorf("the other cluster: got %s, want committed", r.Outcome)
		}
	})
}

func TestUnknownAndResolve(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		mustTransfer(t, c, 2, 12, 1) // everything is connected
		n.set(func() { n.mute[4], n.mute[5], n.mute[6] = true, true, true })
		begin := time.Now()
		r := mustTransfer(t, c, 1, 11, 1)
		if r.Outcome != Unknown || r.Shard != 2 {
			t.Fatalf("got %s %d %q, want an unknown outcome on shard 2", r.Outcome, r.Shard, r.Detail)
		}
		if took := time.Since(begin); took < 3900*time.Millisecond || took > 4200*time.Millisecond {
			t.Errorf("it took %s, want the deadline of 3 s and the grace of 1 s", took)
		}
		if e := apiError(t, r.Err(), "unknown"); e.Message != "outcome unknown; to find out, run: raftbank resolve "+r.Transfer.ID.String() {
			t.Errorf("got %q", e.Message)
		}
		doubt, err := c.InDoubt(t.Context())
		if err != nil || len(doubt.Transfers) != 1 || doubt.Error == nil {
			t.Errorf("in doubt: %+v, %v", doubt, err)
		}
		if s := doubt.Shards; len(s) != 2 || s[0].Leader == nil || s[0].Total != 1 || s[1].Server != nil {
			t.Errorf("in doubt, by cluster: %+v", s)
		}
		n.set(func() { clear(n.mute) })
		res, err := c.Resolve(t.Context(), r.Transfer.ID)
		if !errors.Is(err, ErrTimedOut) || res.Outcome != Aborted || res.Transfer.From != 1 {
			t.Errorf("resolve: %+v, %v", res, err)
		}
	})
}

func TestTransferEndsWithItsContext(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() { n.mute[1] = true })
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		r, err := c.Transfer(ctx, Transfer{From: 1, To: 2, Amount: Units(1)})
		if !errors.Is(err, ErrUnknownOutcome) || r.Latency != 100*time.Millisecond {
			t.Errorf("got %s after %s, %v; want ErrUnknownOutcome after 100ms", r.Outcome, r.Latency, err)
		}
		done, stop := context.WithCancel(t.Context())
		stop()
		n.set(func() { n.down[4], n.down[5], n.down[6] = true, true, true })
		if r, err := c.Transfer(done, Transfer{From: 11, To: 12, Amount: Units(1)}); !errors.Is(err, ErrUnavailable) || r.Outcome != Unavailable {
			t.Errorf("got %s, %v, want unavailable: nothing was ever sent", r.Outcome, err)
		}
	})
}

func TestTransferCommitsSoonAfterALeaderChange(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		mustTransfer(t, c, 1, 2, 1)
		n.set(func() { n.down[1], n.bank.Leaders[1] = true, 0 })
		time.AfterFunc(700*time.Millisecond, func() { n.set(func() { n.bank.Leaders[1] = 3 }) })
		r := mustTransfer(t, c, 1, 2, 1)
		if r.Outcome != Committed || r.Latency < 700*time.Millisecond || r.Latency > 800*time.Millisecond {
			t.Errorf("got %s after %s, want committed soon after the new leader", r.Outcome, r.Latency)
		}
	})
}

func TestResolveAndCancel(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		id := NewID()
		if _, err := c.Resolve(t.Context(), id); !errors.Is(err, ErrNotFound) {
			t.Errorf("resolve of nothing: %v, want ErrNotFound", err)
		}
		if r, err := c.Cancel(t.Context(), id); err != nil || r.Outcome != Aborted || r.Reason != ReasonCancelled {
			t.Errorf("cancel: %+v, %v; want aborted with ReasonCancelled", r, err)
		}
		r, _ := c.Transfer(t.Context(), Transfer{ID: id, From: 1, To: 2, Amount: Units(1)})
		if r.Outcome != Aborted || r.Reason != ReasonCancelled {
			t.Errorf("transfer after cancel: %s %s", r.Outcome, r.Reason)
		}
		x := mustTransfer(t, c, 1, 11, 1)
		if r, err := c.Cancel(t.Context(), x.Transfer.ID); !errors.Is(err, ErrCommitted) || r.Outcome != Committed || r.Kind != Cross {
			t.Errorf("cancel of what is committed: %+v, %v", r, err)
		}
		if _, err := c.Resolve(t.Context(), ID{}); err == nil {
			t.Error("a zero id was accepted")
		}
	})
}

func TestReplicas(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() { n.down[2] = true })
		b, err := c.Replicas(t.Context(), 1)
		if err != nil || !b.Strong || b.Balance != "10" || b.Available != "10" || len(b.Replicas) != 3 {
			t.Fatalf("got %+v, %v; want a strong balance of 10 and 3 replicas", b, err)
		}
		if !b.Replicas[0].Up || b.Replicas[0].Role != "leader" || b.Replicas[1].Up || b.Replicas[2].Role != "follower" {
			t.Errorf("got %+v, want a leader, a server that is down and a follower", b.Replicas)
		}
		n.set(func() { n.bank.Leaders[1] = 0 })
		b, err = c.Replicas(t.Context(), 1)
		if err != nil || b.Strong || b.Error == nil || b.Balance != "10" {
			t.Errorf("without a leader: %+v, %v", b, err)
		}
		if b.Error.Message != "C1 has no leader (2 of 3 servers answer)" {
			t.Errorf("got %q, want it to say that C1 has no leader", b.Error.Message)
		}
		_, err = c.Replicas(t.Context(), 21)
		if e := apiError(t, err, "refused"); e.Message != "account 21 does not exist: this bank holds 1-20" {
			t.Errorf("got %q, want it to say that account 21 is outside 1-20", e.Message)
		}
	})
}

func TestStatusAndExplain(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() { n.down[6] = true })
		st, err := c.Status(t.Context())
		if err != nil || len(st.Shards) != 2 || st.Shards[1].Leader == nil || *st.Shards[1].Leader != 4 || st.Error != nil {
			t.Fatalf("got %+v, %v; want 2 shards, with server 4 leading the second", st, err)
		}
		if s := st.Shards[1].Servers[2]; s.Up || s.Server != 6 || s.Addr != "127.0.0.1:9006" || s.Note == "" {
			t.Errorf("got %+v, want server 6 down, with its address and a note", s)
		}
		x := mustTransfer(t, c, 1, 11, 2)
		<-time.After(30 * time.Millisecond) // on the fake clock; FINISH is sent within 20 ms
		e, err := c.Explain(t.Context(), x.Transfer.ID)
		if err != nil || len(e.Servers) != 6 || e.Servers[5].Up || e.Servers[0].State != "committed" {
			t.Fatalf("got %+v, %v", e, err)
		}
		var lines []string
		for _, ev := range e.Events {
			b, _ := json.Marshal(ev.Servers)
			lines = append(lines, ev.Cluster+" "+ev.Kind+" "+string(b))
		}
		want := "C1 prepare [1,2,3]; C1 commit [1,2,3]; C2 prepare [4,5]; C2 commit [4,5]"
		if got := strings.Join(lines, "; "); got != want {
			t.Errorf("timeline:\n got %s\nwant %s", got, want)
		}
		if e, _ := c.Explain(t.Context(), NewID()); len(e.Events) > 0 || e.Servers[0].State != "none" {
			t.Errorf("of an unknown transfer: %+v", e)
		}
	})
}

// editCheckReplies lets change edit each server's reply to CheckConservation.
func editCheckReplies(n *network, change func(to shard.ServerID, v *ServerCheck)) {
	n.set(func() {
		n.editReply = func(to shard.ServerID, r *wire.Reply) error {
			var v ServerCheck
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
	hash := func(index uint64, state string) HashAt { return HashAt{Index: index, State: state, Chain: "c"} }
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
			editCheckReplies(n, func(to shard.ServerID, v *ServerCheck) { v.Prepared = 1 })
		}, "null", "cannot compare totals while transfers are running"},
		{"wrong total", func(n *network) {
			editCheckReplies(n, func(to shard.ServerID, v *ServerCheck) {
				if to == 1 {
					v.Totals[0].Customers = "99"
				}
			})
		}, "false", "customer accounts hold 199, but the company accounts show 200"},
		{"overdraft", func(n *network) {
			editCheckReplies(n, func(to shard.ServerID, v *ServerCheck) {
				if to == 5 {
					v.Negative = 2
				}
			})
		}, "false", "server 5 of C2: 2 accounts have exceeded their credit line at index 1"},
		{"hashes differ", func(n *network) {
			editCheckReplies(n, func(to shard.ServerID, v *ServerCheck) {
				v.Hash = hash(1, map[bool]string{true: "x", false: "s"}[to == 3])
			})
		}, "false", "servers 1 and 3 of C1 differ at index 1: state s and x"},
		{"a lagging server, equal at a common index", func(n *network) {
			editCheckReplies(n, func(to shard.ServerID, v *ServerCheck) {
				v.Hashes = []HashAt{hash(64, "y")}
				v.Hash = hash(70, "s")
				if to == 3 {
					v.Hash, v.Applied = hash(66, "z"), 66
				}
			})
		}, "true", ""},
		{"a lagging server, different at a common index", func(n *network) {
			editCheckReplies(n, func(to shard.ServerID, v *ServerCheck) {
				v.Hashes = []HashAt{hash(64, "y")}
				v.Hash = hash(70, "s")
				if to == 3 {
					v.Hash, v.Hashes = hash(66, "z"), []HashAt{hash(64, "q")}
				}
			})
		}, "false", "servers 1 and 3 of C1 differ at index 64: state y and q"},
	} {
		t.Run(x.name, func(t *testing.T) {
			inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
				x.change(n)
				out, err := c.CheckConservation(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				ok, _ := json.Marshal(out.OK)
				if string(ok) != x.want || out.Note != x.note {
					t.Errorf("got ok %s, note %q, want %s, %q", ok, out.Note, x.want, x.note)
				}
				if (out.Error != nil) == (x.want == "true") {
					t.Errorf("got error %+v", out.Error)
				}
			})
		})
	}
}

func TestTraceAndCrash(t *testing.T) {
	inBubble(t, Options{Trace: true}, func(t *testing.T, n *network, c *Client) {
		var got []string
		for _, s := range mustTransfer(t, c, 1, 11, 1).Steps {
			got = append(got, s.Actor+": "+s.Text)
		}
		if s := strings.Join(got, "; "); !strings.Contains(s, "client: PREPARE to C1 (server 1)") || !strings.HasSuffix(s, "client: committed") {
			t.Errorf("steps: %s", s)
		}
	})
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
			go mustTransfer(t, c, 1, 11, amount)
			<-crashed
			n.set(n.bank.Recover)
			n.set(func() {
				if p := n.bank.Prepared(); p != 0 {
					t.Errorf("point %d: %d transfers stay prepared", point, p)
				}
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
		if e := apiError(t, err, "unavailable"); !strings.Contains(e.Hint, "--config FILE") {
			t.Errorf("got %+v, want a hint about --config", e)
		}
	})
}

func TestWrongServerAtAddress(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() { n.helloAs[1] = 7 })
		_, err := c.BalanceAt(t.Context(), 1, 1)
		e := apiError(t, err, "usage")
		if !strings.Contains(e.Message, "the configurations differ: 127.0.0.1:9001 is server 7 of C1, not server 1 of C1") {
			t.Errorf("got %q, want it to say that the address belongs to server 7", e.Message)
		}
		n.set(func() { n.bank.Leaders[1] = 2 })
		if r := mustTransfer(t, c, 1, 2, 1); r.Outcome != Committed {
			t.Errorf("got %s, want committed", r.Outcome)
		}
	})
}

func TestClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		c := n.open(t, Options{})
		if r := mustTransfer(t, c, 1, 11, 1); r.Outcome != Committed {
			t.Fatal(r.Outcome)
		}
		n.set(func() { n.mute[1], n.mute[2], n.mute[3] = true, true, true })
		done := make(chan Result, 1)
		go func() { done <- mustTransfer(t, c, 1, 2, 1) }()
		synctest.Wait()
		c.Close()
		if r := <-done; r.Outcome != Unknown {
			t.Errorf("a transfer in flight at Close: got %s, want unknown", r.Outcome)
		}
		c.Close()
		if _, err := c.Transfer(t.Context(), Transfer{From: 1, To: 2, Amount: Units(1)}); !errors.Is(err, ErrClosed) {
			t.Errorf("got %v, want ErrClosed", err)
		}
		if _, err := c.Status(t.Context()); !errors.Is(err, ErrClosed) {
			t.Errorf("got %v, want ErrClosed", err)
		}
		if p := n.bank.State(2).PreparedCount(); p != 0 {
			t.Error("Close lost a FINISH")
		}
	})
}

func TestOpenFindsTheBank(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n.down[1] = true
		o := Options{dial: n.dial}
		c, err := OpenWith(t.Context(), "127.0.0.1:9001, 127.0.0.1:9002", o)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		n.set(func() { n.bank.Leaders[1] = 2 })
		if _, err := c.Transfer(t.Context(), Transfer{From: 1, To: 11, Amount: Units(1)}); err != nil {
			t.Error(err)
		}
		for servers, want := range map[string]error{"127.0.0.1:9001": ErrUnavailable, " , ": &Error{Code: CodeUsage}} {
			if _, err := OpenWith(t.Context(), servers, o); !errors.Is(err, want) {
				t.Errorf("%q: %v, want %v", servers, err, want)
			}
		}
	})
}

func TestInvalidHooksAreRejected(t *testing.T) {
	for _, h := range []clienthook.Hook{{CrashPoint: 9, Crash: func() {}}, {CrashPoint: 1}, {Topology: &shard.Topology{}}} {
		if _, err := Open(clienthook.With(t.Context(), h), ""); err == nil {
			t.Errorf("hook %+v was accepted", h)
		}
	}
}

func TestRefusalSupportsErrorsIsAndAs(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		_, err := c.Transfer(t.Context(), Transfer{From: 1, To: 2, Amount: Units(15)})
		var e *Error
		if !errors.Is(err, ErrInsufficientFunds) || !errors.Is(err, ErrRefused) || errors.Is(err, ErrNoAccount) || errors.Is(err, ErrUnavailable) ||
			!errors.As(err, &e) || e.Account != 1 || e.Available != Units(10) || e.Asked != Units(15) || e.ID == "" {
			t.Errorf("%v: %+v", err, e)
		}
	})
}

func TestNewIDIsOrdered(t *testing.T) {
	last := NewID()
	for range 1000 {
		next := NewID()
		if bytes.Compare(next[:], last[:]) <= 0 {
			t.Fatalf("%s after %s, want increasing ids", next, last)
		}
		last = next
	}
}

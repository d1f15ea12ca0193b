package txn

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// coordinatorOf returns a coordinator for parts such as "1>1001". Accounts 1, 1001 and 2001 are on
// shards 1, 2 and 3.
func coordinatorOf(recovery bool, parts ...string) *Coordinator {
	var op ledger.Operation
	for _, part := range parts {
		t := ledger.Transfer{ID: ledger.TransferID{1}, Amount: ledger.Units(5)}
		if _, err := fmt.Sscanf(part, "%d>%d", &t.Debit, &t.Credit); err != nil {
			panic(err)
		}
		op = append(op, t.Record())
	}
	op = ledger.Link(op...)
	routing, _ := ledger.Route(threeShards, op)
	if recovery {
		return NewRecovery(op, &routing, ledger.ReasonCancelled)
	}
	return NewCoordinator(op, &routing)
}

// answerOf builds a shard's answer from its name in a script, such as "yes" in "C1 yes":
//
//	yes            a certified YES
//	no             a certified refusal for insufficient funds
//	old-no         an earlier refusal, of which the shard knows only the reason and time
//	committed      a certified COMMITTED
//	conflict       the id belongs to a different transfer
//	none           the shard does not know the id
//	bare-yes       a YES without a certificate; likewise bare-no and bare-committed
//	other-content  a YES for a different digest, which must not count
//	bystander      an ABORTED certified by a non-participant, which must not count
func answerOf(c *Coordinator, s shard.ID, what string) *Answer {
	v := Vote{ID: c.Operation().ID(), Digest: c.Digest()}
	b := &Block{Shard: s}
	a := &Answer{Vote: &v, Block: b}
	switch what {
	case "yes":
		a.State, v.Fact = ledger.Prepared, ledger.FactYes
	case "committed":
		a.State, v.Fact = ledger.Committed, ledger.FactCommitted
	case "no":
		a.State, a.Reason = ledger.Aborted, ledger.ReasonInsufficientFunds
		a.Account, a.Available = 1, ledger.Units(3)
		v.Fact, v.Reason = ledger.FactAborted, a.Reason
	case "old-no":
		a.State, a.Reason, a.TimeNs = ledger.Aborted, ledger.ReasonInsufficientFunds, 7
		v.Fact, v.Reason = ledger.FactAborted, a.Reason
	case "bare-no":
		return &Answer{State: ledger.Aborted, Reason: ledger.ReasonCancelled}
	case "conflict":
		a.Code, v.Fact, v.Reason = ledger.ResultConflict, ledger.FactAborted, ledger.ReasonIDConflict
	case "bare-yes":
		return &Answer{State: ledger.Prepared}
	case "bare-committed":
		return &Answer{State: ledger.Committed}
	case "other-content":
		a.State, v.Fact, v.Digest = ledger.Prepared, ledger.FactYes, ledger.Digest{9}
	case "bystander":
		a.State, v.Fact, b.Shard = ledger.Aborted, ledger.FactAborted, 9
	case "none":
		return &Answer{State: ledger.None}
	default:
		panic("unknown answer " + what)
	}
	b.Votes = []Vote{v}
	return a
}

func showActions(actions []Action) string {
	var b strings.Builder
	names := map[ActionKind]string{
		ActTransfer: "TRANSFER", ActPrepare: "PREPARE", ActInquire: "INQUIRE(poison)", ActFinish: "FINISH", ActDone: "done",
	}
	for _, a := range actions {
		b.WriteString(names[a.Kind])
		if a.Shard != 0 {
			fmt.Fprintf(&b, " -> %s", a.Shard)
		}
		for _, k := range a.Blocks {
			fmt.Fprintf(&b, " %s:%s", k.Shard, k.Votes[0].Fact)
		}
		if a.Kind == ActInquire {
			fmt.Fprintf(&b, " %s", a.Reason)
		}
		b.WriteString("\n")
	}
	return b.String()
}

// TestCoordinator runs testdata/coordinator.txt. Each case creates a coordinator:
//
//	new                        for a transfer from C1 to C2
//	new intra                  for a transfer within C1
//	new recovery               to recover a transfer from C1 to C2
//	new parts=(1>1001,1>2001)  for a transfer with these parts
//
// Each further line is an event:
//
//	C1 yes                     a shard answers (see answerOf)
//	sent                       a copy of the transfer is handed to a connection
//	refused                    a copy is rejected before it reaches a log
//	expire                     the deadline passes, or the grace period after it
//	giveup                     the caller stops waiting
//	split                      C4 takes over accounts 501-1000 from C1
func TestCoordinator(t *testing.T) {
	_, err := os.Stat("testdata/coordinator.txt")
	require.NoError(t, err)
	datadriven.RunTest(t, "testdata/coordinator.txt", func(t *testing.T, d *datadriven.TestData) string {
		parts := []string{"1>1001"}
		if d.HasArg("intra") {
			parts = []string{"1>2"}
		}
		d.MaybeScanArgs(t, "parts", &parts)
		c := coordinatorOf(d.HasArg("recovery"), parts...)
		out := showActions(c.Start(nil))
		for line := range strings.SplitSeq(strings.TrimSpace(d.Input), "\n") {
			f := strings.Fields(line)
			switch {
			case len(f) == 0:
			case f[0] == "sent":
				c.Sent()
			case f[0] == "refused":
				c.Refused()
			case f[0] == "expire":
				out += showActions(c.Expire(nil))
			case f[0] == "split":
				routing, _ := ledger.Route(fourShards, c.Operation())
				out += "split\n" + showActions(c.Reroute(nil, &routing, fourShards))
			case f[0] == "giveup":
				out += showActions(c.GiveUp(nil))
			default:
				s := shard.ID(f[0][1] - '0')
				out += showActions(c.OnAnswer(nil, s, answerOf(c, s, f[1])))
			}
		}
		decision, reason := c.Decision()
		return out + fmt.Sprintf("%s %s\n", decision, reason)
	})
}

// A decision never changes, and a commit requires a certified YES from every participant or a
// certified COMMITTED from one.
func TestCoordinatorDecidesSafelyInAnyOrder(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := coordinatorOf(false, rapid.SampledFrom([][]string{{"1>1001"}, {"1>1001", "1>2001"}, {"1>2", "1001>2", "2001>2"}}).Draw(rt, "parts")...)
		c.Start(nil)
		c.Sent()
		yes := map[shard.ID]bool{}
		committed := false
		first := Undecided
		for range rapid.IntRange(1, 12).Draw(rt, "answers") {
			// A random shard gives a random answer, or the deadline passes.
			s := shard.ID(rapid.IntRange(1, 4).Draw(rt, "shard"))
			what := rapid.SampledFrom([]string{
				"yes", "yes", "no", "committed", "none", "bare-yes", "bare-committed", "bare-no", "other-content",
				"bystander", "conflict", "expire", "old-no",
			}).Draw(rt, "what")
			before, _ := c.Decision()
			switch {
			case what == "expire":
				c.Expire(nil)
			default:
				c.OnAnswer(nil, s, answerOf(c, s, what))
			}
			if before == Undecided && slices.Contains(c.Participants(), s) {
				yes[s] = yes[s] || what == "yes"
				committed = committed || what == "committed"
			}

			// The decision must be safe after every event.
			d, _ := c.Decision()
			if first == Undecided {
				first = d
			}
			require.Equal(rt, first, d, "the decision has changed")
			if d == DecidedCommitted && !committed {
				for _, participant := range c.Participants() {
					require.True(rt, yes[participant], "committed without the YES of %s", participant)
				}
			}
			require.NotEqual(rt, DecidedUnavailable, d, "unavailable although a copy had left")
		}
	})
}

// The explanation has a time only if the transfer was decided before this coordinator asked, and
// not if one of its own copies may have decided it. Only the payer's shard knows the account of an
// earlier refusal, so the coordinator waits for that shard until the deadline.
func TestEarlierDecisionIsReportedWithItsTime(t *testing.T) {
	old := &Answer{State: ledger.Committed, TimeNs: 7}
	for _, x := range []struct {
		name    string
		prepare func(c *Coordinator)
		want    int64
	}{
		{"the first copy", func(c *Coordinator) { c.Sent() }, 7},
		{"a second copy", func(c *Coordinator) { c.Sent(); c.Sent() }, 0},
		{"an inquiry", func(c *Coordinator) { c.Sent(); c.Expire(nil) }, 0},
	} {
		c := coordinatorOf(false, "1>11")
		c.Start(nil)
		x.prepare(c)
		c.OnAnswer(nil, 1, old)
		d, _ := c.Decision()
		require.Equal(t, DecidedCommitted, d, x.name)
		require.Equal(t, x.want, c.Explanation().TimeNs, x.name)
	}

	refused := Answer{State: ledger.Aborted, Reason: ledger.ReasonInsufficientFunds, TimeNs: 7}
	payers := refused
	payers.Account, payers.Available = 1, ledger.Units(3)
	for _, answered := range []bool{true, false} {
		c := coordinatorOf(false, "1>1001")
		c.Start(nil)
		c.Sent()
		c.Sent()

		// The payee's shard alone does not end the wait.
		c.OnAnswer(nil, 2, &refused)
		d, _ := c.Decision()
		require.Equal(t, Undecided, d)

		// The payer's answer or the deadline does.
		want := Explanation{TimeNs: 7}
		if answered {
			want = Explanation{Account: 1, Available: ledger.Units(3), TimeNs: 7}
			c.OnAnswer(nil, 1, &payers)
		} else {
			c.Expire(nil)
		}
		d, reason := c.Decision()
		require.Equal(t, DecidedAborted, d, "answered %t", answered)
		require.Equal(t, ledger.ReasonInsufficientFunds, reason, "answered %t", answered)
		require.Equal(t, want, *c.Explanation(), "answered %t", answered)
	}
}

func TestDeadlinePoisonsNoForcedRequestOfOneShard(t *testing.T) {
	for _, c := range []struct {
		payee        shard.Account
		forced, sent bool
		want         Decision
		first        ActionKind
	}{
		{payee: 2, forced: true, sent: true, want: DecidedUnknown, first: ActDone},
		{payee: shard.Fees, forced: true, sent: true, want: DecidedUnknown, first: ActDone},
		{payee: 2, forced: true, want: DecidedUnavailable, first: ActDone},
		{payee: 2, sent: true, want: Undecided, first: ActInquire},
		{payee: 1001, forced: true, sent: true, want: Undecided, first: ActInquire},
	} {
		x := ledger.Transfer{ID: ledger.TransferID{1}, Debit: 1, Credit: c.payee, Amount: ledger.Units(5)}
		x.Terms.Force = c.forced
		op := ledger.Link(x.Record())
		routing, _ := ledger.Route(threeShards, op)
		coordinator := NewCoordinator(op, &routing)
		coordinator.Start(nil)
		if c.sent {
			coordinator.Sent()
		}
		actions := coordinator.Expire(nil)
		got, _ := coordinator.Decision()
		require.Equal(t, c.want, got, "%+v", c)
		require.Equal(t, c.first, actions[0].Kind, "%+v", c)
	}
}

package txn

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"pgregory.net/rapid"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

func coordinatorRecord() ledger.Operation {
	return ledger.Operation{ledger.Transfer{
		ID: ledger.TransferID{1}, Debit: 1, Credit: 1001, Amount: ledger.Units(5),
	}.Record()}
}

// answerOf builds what a shard says: yes, no, committed, none, conflict, bare-no (without a
// certificate), other-content or bystander (certificates that must not count).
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
		a.State, v.Fact, b.Shard = ledger.Aborted, ledger.FactAborted, 3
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

// TestCoordinator runs testdata/coordinator.txt: new [intra|recovery], then sent, refused, expire,
// giveup and "C1 yes" (what a shard says), one a line.
func TestCoordinator(t *testing.T) {
	if _, err := os.Stat("testdata/coordinator.txt"); err != nil {
		t.Fatal(err)
	}
	datadriven.RunTest(t, "testdata/coordinator.txt", func(t *testing.T, d *datadriven.TestData) string {
		parts := []shard.ID{1, 2}
		if d.HasArg("intra") {
			parts = parts[:1]
		}
		c := NewCoordinator(coordinatorRecord(), parts)
		if d.HasArg("recovery") {
			c = NewRecovery(coordinatorRecord(), parts, ledger.ReasonCancelled)
		}
		out := showActions(c.Start(nil))
		for _, line := range strings.Split(strings.TrimSpace(d.Input), "\n") {
			f := strings.Fields(line)
			switch {
			case len(f) == 0:
			case f[0] == "sent":
				c.Sent()
			case f[0] == "refused":
				c.Refused()
			case f[0] == "expire":
				out += showActions(c.Expire(nil))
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

// TestCoordinatorAnyOrder: whatever arrives in whatever order, the decision never changes, and
// success needs a certified YES of every participant or a certified COMMITTED of one.
func TestCoordinatorAnyOrder(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := NewCoordinator(coordinatorRecord(), []shard.ID{1, 2})
		c.Start(nil)
		c.Sent()
		yes := map[shard.ID]bool{}
		committed := false
		first := Undecided
		for range rapid.IntRange(1, 12).Draw(rt, "answers") {
			s := shard.ID(rapid.IntRange(1, 3).Draw(rt, "shard"))
			what := rapid.SampledFrom([]string{
				"yes", "yes", "no", "committed", "none", "bare-yes", "bare-committed", "bare-no", "other-content",
				"bystander", "conflict", "expire",
			}).Draw(rt, "what")
			before, _ := c.Decision()
			switch {
			case what == "expire":
				c.Expire(nil)
			default:
				c.OnAnswer(nil, s, answerOf(c, s, what))
			}
			if before == Undecided && s <= 2 {
				yes[s] = yes[s] || what == "yes"
				committed = committed || what == "committed"
			}
			d, _ := c.Decision()
			if first == Undecided {
				first = d
			}
			if d != first {
				rt.Fatalf("the decision changed from %s to %s", first, d)
			}
			if d == DecidedCommitted && !committed && !(yes[1] && yes[2]) {
				rt.Fatalf("success without every YES: %v", yes)
			}
			if d == DecidedUnavailable {
				rt.Fatal("unavailable although a copy had left")
			}
		}
	})
}

// TestEarlierDecision: what was decided before the coordinator asked has its time, and what its own copies may have done has
// none. Of an old refusal only the payer's shard knows the account: its answer is awaited, but for no longer than the deadline.
func TestEarlierDecision(t *testing.T) {
	r := ledger.Operation{ledger.Transfer{ID: ledger.TransferID{1}, Debit: 1, Credit: 11, Amount: ledger.Units(5)}.Record()}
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
		c := NewCoordinator(r, []shard.ID{1})
		x.prepare(c)
		c.OnAnswer(nil, 1, old)
		if d, _ := c.Decision(); d != DecidedCommitted || c.Explanation().TimeNs != x.want {
			t.Errorf("%s: %s, decided at %d, want %d", x.name, d, c.Explanation().TimeNs, x.want)
		}
	}

	refused := Answer{State: ledger.Aborted, Reason: ledger.ReasonInsufficientFunds, TimeNs: 7}
	payers := refused
	payers.Account, payers.Available = 1, ledger.Units(3)
	for _, answered := range []bool{true, false} {
		c := NewCoordinator(r, []shard.ID{1, 2})
		c.Sent()
		c.Sent()
		c.OnAnswer(nil, 2, &refused)
		if d, _ := c.Decision(); d != Undecided {
			t.Fatalf("%s by the payee's shard alone", d)
		}
		want := Explanation{TimeNs: 7}
		if answered {
			want = Explanation{Account: 1, Available: ledger.Units(3), TimeNs: 7}
			c.OnAnswer(nil, 1, &payers)
		} else {
			c.Expire(nil)
		}
		if d, reason := c.Decision(); d != DecidedAborted || reason != ledger.ReasonInsufficientFunds || *c.Explanation() != want {
			t.Errorf("%s %s, %+v, want %+v", d, reason, *c.Explanation(), want)
		}
	}
}

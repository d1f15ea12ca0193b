package sim

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/lab/fixtures/skip"
)

// Runs with Options.Cards must pass all checks, and must exercise each of the main card features.
func TestSeedsWithCardsAdjustClearAndMeetCaps(t *testing.T) {
	skip.Slow(t)
	totals := Counts{}
	for seed := range uint64(3) {
		r := Run(Options{Seed: seed, DurationMs: shortMs, Splits: seed == 2, Cards: true}, nil)
		totals.Add(r.Counts)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s at %d ms: %s\nrepeat: %s --trace", seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
	}
	for _, what := range []string{"adjustments", "partial approvals", "holds lowered by a clearing", "refused for a cap"} {
		if totals["cards"][what] == 0 {
			t.Errorf("the count %q is zero, want at least 1; all counts: %v", what, totals["cards"])
		}
	}
}

// No shard stores account 999,999, so an adjustment of its hold can only be refused.
func TestCheckerExpectsARefusalOfAnAdjustmentWithoutAShard(t *testing.T) {
	b := newSteadyBank(t, millisecond)
	op := ledger.Operation{ledger.Transfer{ID: b.load.newID(), Kind: ledger.KindIncrease, Debit: 999_999, Credit: 1}.Record()}
	b.check.cards.reportedAmountIsRight(op, &session.Result{Decision: txn.DecidedAborted})
	b.requireNoViolation()
	b.check.cards.reportedAmountIsRight(op, &session.Result{Decision: txn.DecidedCommitted})
	if !b.fired[CheckCards] {
		t.Error("the checker accepted a commit on an account of no shard, want a violation")
	}
}

// A hold that allows partial approval is not registered as a content. A client that resolves its id
// as committed must not cause a violation.
func TestCheckerAcceptsTheResolutionOfAPartialApproval(t *testing.T) {
	b := newSteadyBank(t, millisecond)
	op := ledger.Operation{ledger.Transfer{ID: b.load.newID(), Kind: ledger.KindHold, UpTo: true, Debit: 1, Credit: 2}.Record()}
	b.check.cards.placedAt[op.ID()] = 1
	b.load.handleResolveOrCancel(b.clients[0], &submission{kind: askResolve, id: op.ID()}, &session.Result{Decision: txn.DecidedCommitted, Operation: op})
	b.requireNoViolation()
}

// A wallet has 6 when a hold of up to 75 is deferred. A later item of the same entry may take them.
func TestRefusalOfADeferredPartialApproval(t *testing.T) {
	for name, c := range map[string]struct {
		taken     int64
		justified bool
	}{"nothing is left": {6, true}, "one unit is left": {5, false}} {
		t.Run(name, func(t *testing.T) {
			const number = 1
			b := newSteadyBank(t, millisecond)
			shortages := &shortages{w: b.world, real: map[refShortage]bool{}}
			truth := &shardTruth{ref: newRefShard(1)}
			truth.ref.onShortage = func(short refShortage) { shortages.record(truth, short) }
			wallet := newRefAccount(1)
			wallet.in.SetInt64(6)
			wallet.preparedCount = 1
			truth.ref.accounts[keyOf(number, 0)] = wallet
			hold := ledger.Operation{ledger.Transfer{
				ID: b.load.newID(), Kind: ledger.KindHold, UpTo: true, Debit: number, Credit: 2, Amount: ledger.Units(75), UserData: 1000,
			}.Record()}
			require.Equal(t, ledger.ResultDefer, truth.ref.submitUpTo(hold, 0).code)

			wallet.out.SetInt64(c.taken)
			shortages.recheckAfterEntry(truth)
			shortages.refusalIsJustified(&ledger.Outcome{Reason: ledger.ReasonInsufficientFunds, Account: number}, hold)
			require.Equal(t, c.justified, !b.fired[CheckRefusal])
		})
	}
}

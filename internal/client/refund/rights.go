package refund

import (
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// ErrNeedsAccounts is wrapped by the error of an attempt that Restrict has stopped. It does not use
// up the request's id.
var ErrNeedsAccounts = errors.New("this refund requires the right accounts")

// NeedsChart reports whether Attempt.Restrict can have any effect on the request.
func (plan *Plan) NeedsChart() bool {
	parts := plan.payment.Parts
	return slices.ContainsFunc(plan.scope, func(i int) bool {
		return parts[i].To.OfBank() && slices.ContainsFunc(parts, func(p Part) bool { return p.From == parts[i].To || p.company() })
	})
}

// Restrict limits the attempt to what a caller without the right accounts may refund: no company
// part, and nothing from an account that has passed money on (ledger.Chart.PassedOn). A refund that
// the bank has already accepted still gets its outcome, or its caller might pay again.
func (a *Attempt) Restrict(chart *ledger.Chart) {
	p := a.plan.payment
	for _, i := range a.plan.scope {
		if p.Parts[i].company() || chart.PassedOn(p.operation(), p.Parts[i].To) {
			a.forbidden = append(a.forbidden, i)
		}
	}
}

// mayBegin returns why the caller may not send a new copy with some amounts. As in Plan.Payers, a
// part counts even if its share rounds to zero.
func (a *Attempt) mayBegin(amounts []ledger.Amount) error {
	for _, i := range a.forbidden {
		if part := &a.plan.payment.Parts[i]; part.company() || positive(part.left()) || positive(amounts[i]) {
			return a.needsAccounts(i)
		}
	}
	return nil
}

// mayResend returns why the caller may not send a stored copy. The vote of another shard is no
// permission, because only a keeper checks the payment. answers are those of the shards in asked.
func (a *Attempt) mayResend(m shard.Map, amounts []ledger.Amount, asked []shard.ID, answers []wire.Result) error {
	for _, i := range a.forbidden {
		keeper := slices.Index(asked, a.plan.payment.operation().Keeper(m, i))
		if positive(amounts[i]) && answers[keeper].StoredState() == ledger.None {
			return a.needsAccounts(i)
		}
	}
	return nil
}

func (a *Attempt) needsAccounts(part int) error {
	p := a.plan.payment
	why := "paid a company account that passed money on to one that is not refundable"
	if p.Parts[part].company() {
		why = "is between two company accounts"
	}
	return fmt.Errorf("%w, because part %d of the payment %s", ErrNeedsAccounts, slices.Index(p.visible(), part)+1, why)
}

package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// refundPlan is a request for a refund together with its payment.
type refundPlan struct {
	*Refund
	payment *payment
	scope   []int    // indexes of the parts to which the request applies; never empty
	byPart  []Amount // Amounts by the indexes of all parts; nil for Amount and All
}

// planRefund selects the parts to which a request applies, and checks the caller's rights to them.
func (c *Client) planRefund(ctx context.Context, q *Refund, p *payment) (*refundPlan, error) {
	plan := &refundPlan{Refund: q, payment: p}
	if q.Amounts != nil {
		if len(q.Amounts) != len(p.visible) {
			return nil, badRefund("the number of amounts, %d, differs from the number of the payment's parts, %d; use 0 to leave a part out", len(q.Amounts), len(p.visible))
		}
		plan.byPart = make([]Amount, len(p.parts))
	}
	for n, i := range p.visible {
		named := q.Amounts != nil
		if named && q.Amounts[n].IsZero() {
			continue
		}
		received, err := Gateway{Bank: c, Owner: q.Owner}.Owns(ctx, p.parts[i].To)
		switch {
		case err != nil:
			return nil, err
		case named && !received:
			return nil, ErrNotPayee
		case named && p.keepers[i] == 0:
			return nil, refusedRefund(ReasonNotRefundable, fmt.Sprintf("part %d is between two of the bank's own accounts and cannot be refunded", n+1))
		case !received || p.keepers[i] == 0:
			continue
		case named:
			plan.byPart[i] = q.Amounts[n]
		}
		plan.scope = append(plan.scope, i)
	}
	if plan.scope == nil {
		return nil, ErrNotPayee
	}
	for _, i := range plan.scope {
		// Rights do not depend on the amount, so a part counts even if its share rounds to zero. A
		// part with nothing left can never pay again, so a retry needs no more than the first request.
		if q.Allow == nil || p.left[i].IsZero() {
			continue
		}
		if err := q.Allow(p.parts[i].To); err != nil {
			return nil, err
		}
	}
	return plan, nil
}

// payer is the account that gets Amount back.
func (plan *refundPlan) payer() pocket { return plan.payment.parts[plan.scope[0]].payer() }

// left returns what is left of each part, and zero for the parts outside the scope.
func (plan *refundPlan) left() []Amount {
	left := make([]Amount, len(plan.payment.parts))
	for _, i := range plan.scope {
		left[i] = plan.payment.left[i]
	}
	return left
}

// leftForPayer returns the largest Amount that can still be refunded.
func (plan *refundPlan) leftForPayer() Amount {
	return amountOf(paidBy(plan.payment.parts, plan.left(), plan.payer()))
}

// amounts returns what to pay back of each part. A request for more than is left gets amounts that
// the bank refuses, which records the refusal under the refund's id like any other.
func (plan *refundPlan) amounts() []Amount {
	parts, left := plan.payment.parts, plan.left()
	switch {
	case plan.byPart != nil:
		return plan.byPart
	case plan.All && slices.ContainsFunc(left, func(a Amount) bool { return !a.IsZero() }):
		return left
	case plan.payment.exchange && (plan.All || plan.Amount == plan.paid()):
		for _, i := range plan.scope {
			left[i] = parts[i].Amount
		}
		return left
	case !plan.All && plan.Amount.Cmp(plan.leftForPayer()) <= 0:
		return splitRefund(parts, left, plan.payer(), plan.Amount)
	}
	// Any of the payer's parts will do, but one that a customer received needs no further rights.
	i := plan.scope[max(0, slices.IndexFunc(plan.scope, func(i int) bool { return parts[i].payer() == plan.payer() && !parts[i].To.OfBank() }))]
	tooMuch := make([]Amount, len(parts))
	tooMuch[i] = cmp.Or(plan.Amount, parts[i].Amount)
	return tooMuch
}

// paid returns what the payer paid in the parts of the scope.
func (plan *refundPlan) paid() Amount {
	amounts := make([]Amount, len(plan.payment.parts))
	for _, i := range plan.scope {
		amounts[i] = plan.payment.parts[i].Amount
	}
	return amountOf(paidBy(plan.payment.parts, amounts, plan.payer()))
}

// operation returns the records of a refund of some amounts.
func (plan *refundPlan) operation(amounts []Amount) (ledger.Operation, error) {
	var paid ledger.Operation
	var asked []ledger.Amount
	for i, p := range plan.payment.parts {
		asked = append(asked, ledger.Amount(amounts[i]))
		paid = append(paid, ledger.Transfer{
			ID: ledger.TransferID(plan.Payment), Debit: shard.Account(p.From), Credit: shard.Account(p.To),
			Amount: ledger.Amount(p.Amount), Currency: p.Currency.code(),
		}.Record())
	}
	op, no := ledger.NewRefund(ledger.TransferID(plan.ID), ledger.Link(paid...), asked)
	if no != ledger.ReasonNone {
		refused := Result{Reason: reasonOf(no), Transfer: Transfer{Amount: slices.MaxFunc(amounts, Amount.Cmp)}}
		return nil, refusedRefund(refused.Reason, refused.reason(Account.String, Amount.String))
	}
	if plan.All {
		op = op.AsReversal()
	}
	text, err := plan.Note.text()
	return op.WithText(text), err
}

// sameRequest reports whether stored records are those of an earlier copy of the request, and returns
// their amounts by part of the payment. These may differ from what the request comes to now, because
// they were derived from what was left then.
func (plan *refundPlan) sameRequest(op ledger.Operation) (amounts []Amount, same bool) {
	if of, ok := op.RefundOf(); !ok || ID(of) != plan.Payment {
		return nil, false
	}
	parts := plan.payment.parts
	amounts = make([]Amount, len(parts))
	for n, i := range op.RefundedLegs() {
		t := ledger.TransferOf(&op[n])
		if !slices.Contains(plan.scope, i) || parts[i].From != Account(t.Credit) || parts[i].To != Account(t.Debit) {
			return nil, false
		}
		amounts[i] = Amount(t.Amount)
	}
	switch reversal := op.IsReversal(); {
	case reversal || plan.All:
		return amounts, reversal == plan.All
	case plan.byPart != nil:
		return amounts, slices.Equal(amounts, plan.byPart)
	}
	return amounts, amountOf(paidBy(parts, amounts, plan.payer())) == plan.Amount
}

// excess describes a refund that was refused because too little was left.
type excess struct {
	part  int    // the part that is exceeded, from 1 as the caller sees them; 0 for the whole payment
	asked Amount // zero for a reversal
}

// excess returns what is left in the terms of the request: of the first exceeded part for Amounts,
// and otherwise for the payer.
func (plan *refundPlan) excess() (left Amount, e *excess) {
	p := plan.payment
	if plan.byPart == nil {
		return plan.leftForPayer(), &excess{asked: plan.Amount}
	}
	i := plan.scope[max(0, slices.IndexFunc(plan.scope, func(i int) bool { return plan.byPart[i].Cmp(p.left[i]) > 0 }))]
	e = &excess{asked: plan.byPart[i]}
	if len(p.visible) > 1 {
		e.part = slices.Index(p.visible, i) + 1
	}
	return p.left[i], e
}

// reason words the refusal. e is nil if the request is not known, as in the result of Resolve.
func (e *excess) reason(left Amount, amount func(Amount) string) string {
	subject := "the payment"
	if e != nil && e.part != 0 {
		subject = fmt.Sprintf("part %d of the payment", e.part)
	}
	switch {
	case e == nil:
		return "the refund is larger than what is left of the payment"
	case left.IsZero():
		return subject + " has already been refunded in full"
	case e.asked.Cmp(left) <= 0:
		return fmt.Sprintf("another refund was made at the same time; %s has %s left to refund", subject, amount(left))
	}
	return fmt.Sprintf("%s has %s left to refund, %s requested", subject, amount(left), amount(e.asked))
}

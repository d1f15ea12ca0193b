package bank

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"raftbank/client"
)

// contendedTries bounds how often a reversal is sent when other refunds keep changing what is left.
const contendedTries = 3

// PaidLine is the payment of a line of a file, with the progress of its reversal.
type PaidLine struct {
	Key      client.ID
	From, To client.Account
	Left     client.Amount // not refunded yet
	Refusals uint64        // of its reversals, as far as they have been seen
	// Reversal is the last committed refund, if ReadLeft has found that nothing is left.
	Reversal *client.RefundInfo
}

// customer returns the account that selects the payment if several have its key, or 0.
func (p *PaidLine) customer() client.Account {
	if a := (client.Part{From: p.From, To: p.To}).Customer(); !a.OfBank() {
		return a
	}
	return 0
}

// reversalID returns the id of the next attempt to reverse the payment. It is derived, so that a
// reversal that is repeated after a restore has the same key in the events. A refusal uses up its
// id, so each one leads to another.
func (p *PaidLine) reversalID() ID {
	sum := sha256.Sum256(fmt.Appendf(nil, "raftbank reverse --file 1\x00%s\x00%s\x00%d", p.Key, p.From, p.Refusals))
	key := client.ID(sum[:16])
	copy(key[:6], p.Key[:]) // keeps the ids of a batch together in the id index
	return ID{Text: key.String(), Key: key}
}

// ReadLeft updates what is left of a payment.
func (f Files) ReadLeft(ctx context.Context, p *PaidLine) error {
	if err := f.who.needBankWide(rightRead); err != nil {
		return err
	}
	refunds, err := f.bank.client.Refunds(ctx, client.RefundQuery{Payment: p.Key, From: p.customer()})
	if err == nil && len(refunds.Refundable) == 1 {
		p.Left = refunds.Refundable[0]
	}
	for _, r := range refunds.Refunds {
		if p.Left.IsZero() && r.Outcome == client.Committed {
			p.Reversal = &r
		}
	}
	return err
}

// FirstReversed returns the index of the first payment that Reverse was called for, and of which
// nothing is left, or -1. Payments without a reversal take no request of their own.
func (f Files) FirstReversed(ctx context.Context, payments []PaidLine) (int, error) {
	ids := make([]client.ID, len(payments))
	for i := range payments {
		ids[i] = payments[i].reversalID().Key
	}
	known, err := f.transfers().Probe(ctx, ids...)
	for i := range known {
		if !IsUsed(known[i]) {
			continue
		}
		if err := f.ReadLeft(ctx, &payments[i]); err != nil {
			return -1, err
		}
		if payments[i].Left.IsZero() {
			return i, nil
		}
	}
	return -1, err
}

// MarkUndone records that a batch is being reversed, which should stop the retries of a line that it
// has refused. id is the line's first id, or that of position 0 for the batch as a whole.
func (f Files) MarkUndone(ctx context.Context, id client.ID) error {
	return f.markReversal(ctx, undoneMarker(id))
}

// markReversal writes markers of a reversal, in order.
func (f Files) markReversal(ctx context.Context, markers ...client.ID) error {
	if err := f.who.needBankWide(rightRefund); err != nil {
		return err
	}
	for _, id := range markers {
		if _, err := f.bank.client.Cancel(ctx, id); err != nil {
			return err
		}
	}
	return nil
}

// UndoneAt returns when MarkUndone was called for each of some ids, or zero times.
func (f Files) UndoneAt(ctx context.Context, ids []client.ID) ([]time.Time, error) {
	markers := make([]client.ID, len(ids))
	for i, id := range ids {
		markers[i] = undoneMarker(id)
	}
	return f.markedAt(ctx, markers)
}

func undoneMarker(id client.ID) client.ID {
	sum := sha256.Sum256(fmt.Appendf(nil, "raftbank reverse --file undone\x00%s", id))
	return client.ID(sum[:16])
}

// MayReverse returns a *ForbiddenError unless the caller may reverse a payment with some terms.
func (f Files) MayReverse(p *PaidLine, terms Terms, chart *client.Chart) error {
	if err := cmp.Or(f.who.needBankWide(rightRefund), f.who.maySet(terms)); err != nil || !p.To.OfBank() {
		return err
	}
	refundable := func(a client.CompanyAccount) bool { return a.Account == p.To && a.Refundable }
	if !p.From.OfBank() && slices.ContainsFunc(chart.Accounts, refundable) {
		return f.who.mayRefundFromCompany()
	}
	return f.who.need(rightAccounts)
}

// Reverse refunds all that is left of a payment, and updates it. It is safe to repeat. The result
// and the error are those of the last attempt, as in Bank.Refund.
func (f Files) Reverse(ctx context.Context, p *PaidLine, note client.Note, terms Terms) (result client.Result, err error) {
	if err := f.who.needBankWide(rightRefund); err != nil {
		return result, err
	}
	order := RefundOrder{Payment: p.Key.String(), Amount: Amount{All: true}, Note: note, Terms: terms}
	if a := p.customer(); a != 0 {
		order.From = a.String()
	}
	for range contendedTries {
		if result, err = f.attempt(ctx, p, order); err == nil {
			p.Left = client.Amount{}
			break
		}
		if result.Outcome != client.Aborted {
			break
		}
		// Another command may have refunded the payment meanwhile, and so also have taken the funds.
		was := p.Left
		if f.ReadLeft(ctx, p) != nil || p.Left.IsZero() || p.Left == was && result.Reason != client.ReasonRefundExceeded {
			break
		}
	}
	return result, err
}

// attempt sends a reversal under the first of its ids that no earlier refusal has used up.
func (f Files) attempt(ctx context.Context, p *PaidLine, order RefundOrder) (client.Result, error) {
	for {
		order.ID = p.reversalID()
		answer, err := f.bank.Refund(ctx, f.who, order)
		result := *cmp.Or(answer.Result, &client.Result{})
		if result.Outcome == client.Committed { // also if another run has reversed it with another reference
			return result, nil
		}
		if result.Outcome != client.Aborted {
			return result, err
		}
		p.Refusals++
		if result.Already.IsZero() && result.Reason != client.ReasonIDConflict {
			return result, err
		}
	}
}

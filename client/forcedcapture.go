package client

import (
	"context"
	"fmt"

	"raftbank/internal/core/ledger"
)

// checkForced returns a usage error unless q is a complete forced capture.
func (q *Capture) checkForced() error {
	var problem string
	switch {
	case !q.Force:
		problem = "only a forced capture can set ReleaseRest; call ReleaseHold after the capture"
	case q.Hold.IsZero() || q.From == 0 || q.To == 0:
		problem = "a forced capture requires the hold's id, the payer and the payee"
	case q.Hold == q.ID:
		problem = "a capture cannot have the id of its hold"
	case q.From.OfBank():
		problem = "a capture can be paid only from a customer account, not from a company account"
	case len(q.And) >= ledger.MaxForcedCaptureParts:
		problem = fmt.Sprintf("the forced capture has %d parts; the limit is %d", len(q.And)+1, ledger.MaxForcedCaptureParts)
	default:
		return nil
	}
	return &Error{Code: CodeUsage, Phase: "route", Message: problem}
}

// sendForced carries out a forced capture. It never looks the hold up, so all copies of a request
// have the same records.
func (q *Capture) sendForced(ctx context.Context, c *Client, res *Result) error {
	t := &Transfer{ID: q.ID, From: q.From, To: q.To, Amount: q.Amount, And: q.And, Note: q.Note, EffectiveDate: q.EffectiveDate, Force: q.Force,
		Conditions: q.Conditions}
	if t.ID.IsZero() {
		t.ID = NewID()
	}
	if err := q.checkForced(); err != nil {
		return failUnsent(res, t, err)
	}
	if err := checkCompanyCurrency(ctx, c, t, ledger.KindTransfer); err != nil {
		return failUnsent(res, t, err)
	}
	op, err := c.operation(ctx, nil, t, ledger.KindTransfer)
	if err == nil {
		err = c.Books().admitOperation(ctx, op)
	}
	if err != nil {
		return failUnsent(res, t, err)
	}
	k := c.calls.Get().(*call)
	k.Op = withoutText(op).WithHoldLink(ledger.HoldLink{Hold: ledger.TransferID(q.Hold), ReleaseRest: q.ReleaseRest}).WithText(op.Text())
	k.drawn, k.checked = q.ID.IsZero(), false
	return c.execute(ctx, k, t, res)
}

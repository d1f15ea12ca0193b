package client

import (
	"context"
	"slices"

	"raftbank/api"
	"raftbank/internal/client/holdstate"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Adjustment asks to change the amount of a hold. Set exactly one of Increase and Decrease.
type Adjustment struct {
	ID   ID // the adjustment's own id, as in Transfer
	Hold ID
	From Account // the hold's payer, as in Capture
	// Increase is set aside in full, or refused.
	Increase Amount
	// Decrease is given back. If it is all that is left or more, the hold ends.
	Decrease Amount
	// Force lets an increase skip the checks of funds and freezes. It needs the right accounts.
	Force bool
	Note  Note
}

// AdjustHold increases or decreases a hold, at most once per id. Result.Applied is the amount by
// which the hold has changed. A decrease waits for captures in progress if it would otherwise
// release money that they need.
//
// Errors: as those of Transfer; ErrHoldAmbiguous; ErrNoHold if the hold has ended, or was declined or
// cancelled; ErrUnavailable with CauseHoldNotPlaced if it has not arrived: retry with the same id.
func (c *Client) AdjustHold(ctx context.Context, q Adjustment) (res Result, err error) {
	if err := q.Note.checkID(q.ID); err != nil {
		return Result{err: err}, err
	}
	t, kind := Transfer{ID: q.ID, Amount: q.Increase, Force: q.Force, Note: q.Note}, ledger.KindIncrease
	if q.Increase.IsZero() {
		t.Amount, kind = q.Decrease, ledger.KindDecrease
	}
	h, err := q.hold(ctx, c)
	if err != nil {
		_ = failUnsent(&res, &t, err) // res keeps it
		err = recordRefusal(ctx, c, &res)
		return res, err
	}
	t.From, t.To = h.from, h.to
	t.Currency, t.UserData = Currency(h.currency.String()), h.row+1
	err = c.submit(ctx, &t, kind, &res)
	if err == nil {
		res.Applied, res.Available = res.Available, Amount{}
	}
	return res, err
}

// hold checks the request and finds its hold.
func (q *Adjustment) hold(ctx context.Context, c *Client) (holdRef, error) {
	switch {
	case q.Increase.IsZero() == q.Decrease.IsZero():
		return holdRef{}, &Error{Code: CodeUsage, Phase: "route", Message: "an adjustment requires exactly one of increase and decrease, with a positive amount"}
	case q.Force && q.Increase.IsZero():
		return holdRef{}, &Error{Code: CodeUsage, Phase: "route", Message: "only an increase can be forced"}
	case q.Hold.IsZero() || q.Hold == q.ID:
		return holdRef{}, &Error{Code: CodeUsage, Phase: "route", Message: "an adjustment requires the id of its hold, and another id of its own"}
	case q.From.OfBank():
		return holdRef{}, &Error{Code: CodeUsage, Phase: "route", Message: "a company account has no holds"}
	}
	if h, ok := c.accounts.hold(q.Hold, q.From); ok {
		return h, nil
	}
	info, err := c.SelectHold(ctx, HoldQuery{ID: q.Hold, From: q.From, Capture: q.ID, Unplaced: true})
	if err = holdstate.Adjustable(info, err); err != nil {
		return holdRef{}, err
	}
	h := holdRef{q.Hold, info.Payer(), info.Payee(), shard.CurrencyOf(Currency(info.Currency)), info.Row}
	c.accounts.noteHold(h)
	return h, nil
}

// AdjustedHold is a hold and its adjustments, read at the same instant.
type AdjustedHold struct {
	Hold        HoldInfo
	Adjustments []AdjustmentInfo // the newest 100 accepted adjustments, oldest first
	More        bool             // there are older ones, which the payer's statement lists
}

// HoldAdjustments returns a payer's hold with its adjustments.
//
// Errors: ErrClosed, ErrNoAccount, ErrNoHold, ErrUnavailable.
func (c *Client) HoldAdjustments(ctx context.Context, id ID, from Account) (AdjustedHold, error) {
	if err := c.checkHoldOf(id, from); err != nil {
		return AdjustedHold{}, err
	}
	q := query.Holds.With(query.HoldsArgs{ID: ledger.TransferID(id), Limit: serverapi.MaxAdjustments})
	page, err := askHome(ctx, c, from, q)
	if err != nil {
		return AdjustedHold{}, err
	}
	if len(page.Holds) == 0 || page.Holds[0].Payer() != from {
		return AdjustedHold{}, noHold(id)
	}
	slices.Reverse(page.Adjustments)
	return AdjustedHold{Hold: page.Holds[0], Adjustments: page.Adjustments, More: page.MoreAdjustments}, nil
}

// resolveAdjustment completes the result of Resolve or Cancel for an adjustment that was accepted.
func (c *Client) resolveAdjustment(ctx context.Context, res *Result) error {
	t, err := withCurrentTable(c, func(c *Client) (api.ShardTransfer, error) {
		home, _ := c.routes.Shard(shard.Account(res.Transfer.From))
		return c.askTransfer(ctx, home, 0, res.Transfer.ID)
	})
	if err != nil {
		return err
	}
	id, _ := ParseID(t.Hold) // SelectHold refuses a zero id
	h, err := c.SelectHold(ctx, HoldQuery{ID: id, From: res.Transfer.From})
	res.Hold = &h
	res.Applied, res.Available = res.Available, Amount{}
	return err
}

package client

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"time"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// Hold is a request to set aside money in a customer's account, From, for a payee, To. The payee
// can capture it until the hold expires or is released. A hold does not promise that its payee can
// be paid: if that account is frozen, or is closed later, only the capture is refused.
type Hold struct {
	ID       ID // the idempotency key, as in Transfer
	From, To Account
	Amount   Amount
	Currency Currency  // empty means the accounts' currency
	End      time.Time // the expiry, in whole seconds; what is left is then released
	Note     Note
	// For gives the expiry as a duration from now, if End is zero. A later request with the same id
	// and the same For is then a retry, although its expiry differs. If End is set as well, it is the
	// expiry, and For only identifies retries.
	For time.Duration
	// UpTo sets aside as much of Amount as is available, including the credit line, and is refused only
	// if that is nothing. Result.Applied has the amount. It cannot be combined with Force.
	UpTo bool
	// Force places the hold even without sufficient funds or on a frozen account, as in Transfer, and
	// for a closed payee.
	Force bool
}

// PlaceHold sets money aside. The payer's balance stays the same, and its available amount
// decreases. Repeating the call changes nothing, and succeeds even if the hold has ended since.
// FindHold shows whether it is still active.
//
// PlaceHold returns ErrIDConflict if another hold has the id, even if only the expiry or duration
// differs: use ExtendHold to change that. It returns ErrAccountClosed for a new hold whose payee is
// closed. Both checks skip another cluster that is down, or does not answer within 0.3 s. Two holds
// can then get the same id; see ErrHoldAmbiguous.
//
// Errors: as those of Transfer.
func (c *Client) PlaceHold(ctx context.Context, h Hold) (res Result, err error) {
	if err := h.Note.checkID(h.ID); err != nil {
		return Result{err: err}, err
	}
	err = c.placeHold(ctx, &h, &res)
	return res, err
}

func (c *Client) placeHold(ctx context.Context, h *Hold, res *Result) error {
	if err := h.expiry(); err != nil {
		return err
	}
	end := h.End.Unix()
	t := Transfer{ID: h.ID, From: h.From, To: h.To, Amount: h.Amount, Currency: h.Currency, UserData: uint64(end), Note: h.Note, Force: h.Force}
	t.upTo = h.UpTo
	if h.UpTo && h.Force {
		return failUnsent(res, &t, &Error{Code: CodeUsage, Phase: "route", Message: "a hold of up to an amount cannot be forced"})
	}
	if h.From.OfBank() {
		return failUnsent(res, &t, &Error{Code: CodeUsage, Phase: "route", Message: "a hold can be placed only on a customer account, not on a company account"})
	}
	payeeClosed := !h.Force && isFoundClosed(ctx, c, t.To) // first, since it caches what checkPayee needs
	if err := checkPayee(ctx, c, &t); err != nil {
		_ = failUnsent(res, &t, err) // res keeps it
		return recordRefusal(ctx, c, res)
	}
	var err error
	if t.Currency, err = c.currencyOf(ctx, t.Currency, t.From, t.To); err != nil {
		return failUnsent(res, &t, err)
	}
	if payeeClosed {
		t.ID = cmp.Or(t.ID, NewID())
		if err := blockHold(ctx, c, &t); err != nil {
			return failUnsent(res, &t, err)
		}
	}
	err = c.submit(ctx, &t, ledger.KindHold, res)
	if res.Reason == ReasonIDConflict && !res.reused {
		err = c.placeAgain(ctx, &t, h.For, res)
	}
	if err == nil {
		res.Applied, res.Available = cmp.Or(res.Available, t.Amount), Amount{}
		c.accounts.noteHold(holdRef{t.ID, t.From, t.To, shard.CurrencyOf(t.Currency), res.row})
	} else if payeeClosed && (res.Reason == ReasonNoAccount || res.Reason == ReasonCancelled) {
		res.Reason, res.Account, res.Already = ReasonAccountClosed, t.To, time.Time{}
		err = res.Err()
	} else if res.Reason == ReasonCancelled {
		res.why = cancelledHoldText
		err = res.Err()
	} else if res.Reason == ReasonNoHold {
		res.why = c.explainNoHold(ctx, t.ID, t.From, int64(t.UserData))
		err = res.Err()
	}
	return err
}

// holdRef has what a capture or an adjustment needs to refer to a hold. It never changes. The id
// and the payer together identify the hold; the id alone does not.
type holdRef struct {
	id       ID
	from, to Account
	currency shard.Currency
	row      uint64
}

// Capture is a request to pay from a hold.
type Capture struct {
	ID     ID // the capture's own id, as in Transfer
	Hold   ID
	To     Account // the payee; zero means the hold's payee
	Amount Amount
	And    []Part // further parts, such as a fee; all take effect, or none does
	Note   Note
	// From is the hold's payer. It is required only if the hold's id is ambiguous, but a capture
	// that sets it is faster and does not wait for unrelated clusters.
	From Account
	// EffectiveDate is as in Transfer.
	EffectiveDate string
	// Force pays like a forced Transfer from From to To, which are then required, even if the hold is
	// too small, has ended or does not exist. The hold is lowered by Amount, as far as it goes.
	Force bool
	// ReleaseRest makes a forced capture end its hold, or cancel it if it has not been placed yet.
	// A retry must repeat it. After any other capture, call ReleaseHold instead.
	ReleaseRest bool
	// Conditions are as in Transfer.
	Conditions []Condition
}

// CaptureHold pays some or all of a hold. A hold can be captured several times, and ends when
// nothing is left.
//
// Errors: as those of Transfer; ErrNoHold, ErrHoldExceeded, ErrHoldAmbiguous.
func (c *Client) CaptureHold(ctx context.Context, q Capture) (res Result, err error) {
	if err := q.Note.checkID(q.ID); err != nil {
		return Result{err: err}, err
	}
	if q.Force || q.ReleaseRest {
		err = q.sendForced(ctx, c, &res)
		err = res.checkReference(err)
		return res, err
	}
	h, ok := c.accounts.hold(q.Hold, q.From)
	if !ok {
		info, err := c.SelectHold(ctx, HoldQuery{ID: q.Hold, From: q.From, Capture: q.ID, Amount: q.Amount, PayTo: q.To})
		if !q.ID.IsZero() {
			err = private{c}.RefuseMissing(ctx, q.ID, err)
		}
		if err != nil {
			return Result{}, err
		}
		h = holdRef{q.Hold, info.Payer(), info.Payee(), shard.CurrencyOf(Currency(info.Currency)), info.Row}
		c.accounts.noteHold(h)
	}
	q.To = cmp.Or(q.To, h.to)
	t := Transfer{ID: q.ID, From: h.from, To: q.To, Amount: q.Amount, Currency: Currency(h.currency.String()), UserData: h.row + 1, And: q.And, Note: q.Note,
		EffectiveDate: q.EffectiveDate, Conditions: q.Conditions}
	err = c.submit(ctx, &t, ledger.KindCapture, &res)
	if res.Reason == ReasonNoHold && res.Already.IsZero() {
		res.why = c.explainNoHold(ctx, q.Hold, h.from, 0)
		err = res.Err()
	}
	err = res.checkReference(err)
	return res, err
}

// ReleaseHold ends a hold, which makes the rest of it available to the payer again. It waits for
// captures that are in progress. Repeating the call changes nothing.
//
// Errors: as those of Transfer; ErrNoHold, ErrHoldAmbiguous.
func (c *Client) ReleaseHold(ctx context.Context, id ID) (HoldInfo, error) {
	return c.ReleaseHoldFrom(ctx, id, 0)
}

// ReleaseHoldFrom is ReleaseHold for the hold of one payer. If from is zero, the id alone must
// identify the hold.
//
// Errors: as those of ReleaseHold.
func (c *Client) ReleaseHoldFrom(ctx context.Context, id ID, from Account) (HoldInfo, error) {
	info, err := c.SelectHold(ctx, HoldQuery{ID: id, From: from})
	if err != nil || info.Status != "held" {
		return info, err
	}
	from = info.Payer()
	r := ledger.Transfer{ID: ledger.TransferID(id), Debit: shard.Account(from), Kind: ledger.KindRelease}.Record()
	// A release is idempotent, so it can be sent as a plain request that is retried until it is
	// answered.
	if _, err := withCurrentTable(c, func(c *Client) (*session.Result, error) {
		home, _ := c.routes.Shard(shard.Account(from))
		return c.view.Ask(ctx, session.Call{Shard: home, Build: func(h wire.Header) wire.Message {
			return &wire.TransferRequest{Header: h, Records: []ledger.Record{r}}
		}}, "release")
	}); err != nil {
		return info, err
	}
	info, err = c.SelectHold(ctx, HoldQuery{ID: id, From: from})
	if err == nil && info.Status == "held" {
		err = &Error{Code: CodeUnavailable, Phase: "release", ID: id.String(), Retryable: true, Message: fmt.Sprintf("hold %s cannot be released yet: a capture is in progress", id)}
	}
	return info, err
}

// Holds returns a page of the active holds of which an account is the payer, newest first. Pass 0
// as before for the first page, and then the returned next, which is 0 on the last page.
//
// Errors: ErrClosed, ErrNoAccount, ErrUnavailable.
func (c *Client) Holds(ctx context.Context, a Account, before uint64) (holds []HoldInfo, next uint64, err error) {
	if _, ok := c.routes.Shard(shard.Account(a)); !ok {
		return nil, 0, c.noCustomerAccount(a, "a company account has no holds")
	}
	q := query.AccountPage{Account: shard.Account(a)}
	if before > 0 {
		q.Cursor = strconv.FormatUint(before, 10)
	}
	page, err := askHome(ctx, c, a, query.Holds.With(query.HoldsArgs{AccountPage: q}))
	return page.Holds, page.Next, err
}

package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Refund asks to pay back all or part of a committed payment. Set exactly one of Amount, Amounts
// and All.
type Refund struct {
	ID      ID // of this refund; zero: NewID draws one
	Payment ID
	// Amount is what the payer gets back. If the payment has several parts, the payer is that of the
	// first, and every part, such as a fee, is refunded in proportion to what is left of it.
	Amount Amount
	// Amounts has one amount for each part of the payment. A zero leaves that part out.
	Amounts []Amount
	All     bool // refunds what is left of every part
	Note    Note
	From    Account // as in RefundQuery

	// Owner is for programs that execute other people's requests. If it is set, the payment consists
	// only of the parts that RefundQuery.Owner selects, and Amount and All apply only to the parts
	// that this owner received.
	Owner string
	// Allow, if set, is called before anything is sent with each account that may have to pay. Its
	// error is returned as it is.
	Allow func(from Account) error
}

// ErrNotPayee means that an owner tried to refund a part of a payment that it did not receive.
var ErrNotPayee = errors.New("only the payee of a payment can refund it")

// Refund pays back all or part of a committed payment. The refunds of a part never add up to more
// than that part, however many run at once. A refund is a transfer with its own id: a retry gets the
// first outcome, and Result.Transfer has the parts that were paid back. A payment in several
// currencies can only be refunded whole.
// Errors: as those of Transfer and Refunds; ErrRefundExceeded, with what is left in
// Error.Available; ErrNotPayee; the error of Allow.
func (c *Client) Refund(ctx context.Context, q Refund) (res Result, err error) {
	start, drawn := time.Now(), q.ID.IsZero()
	if drawn {
		q.ID = NewID()
	}
	if err = c.refund(ctx, &q, &res); err != nil && res.Outcome == "" {
		res.Transfer = Transfer{ID: q.ID, Amount: q.Amount, Note: q.Note}
		err = unsent(&res, &res.Transfer, err)
		if res.Outcome == Aborted && res.Reason != ReasonIDConflict {
			res.why = err.Error()
		}
	}
	if res.RefundOf, res.Latency = q.Payment, time.Since(start); drawn {
		res.Already = time.Time{}
	}
	return res, err
}

// Reverse refunds what is left of every part of a payment: it is Refund with All. A retry with the
// same id reports what the first call paid back.
// Errors: as those of Refund; ErrRefundExceeded if nothing is left.
func (c *Client) Reverse(ctx context.Context, q Refund) (Result, error) {
	q.All = true
	return c.Refund(ctx, q)
}

func (c *Client) refund(ctx context.Context, q *Refund, res *Result) error {
	if err := q.check(); err != nil {
		return err
	}
	// The payment is read before the refund's id is looked up. If the id is unused then, what is left
	// does not yet count a copy of this request that runs at the same time.
	p, err := c.findPayment(ctx, q.query())
	if err != nil {
		return err
	}
	plan, err := c.planRefund(ctx, q, p)
	if err != nil {
		return err
	}
	amounts, err := c.storedAmounts(ctx, plan, nil)
	if err != nil {
		return err
	}
	if amounts == nil {
		amounts = plan.amounts()
	}
	if err = c.sendRefund(ctx, plan, amounts, res); res.Outcome != Aborted {
		return err
	}
	// A copy of this request may have got there first, with amounts from another moment. The refusal
	// need not be a conflict: it can come from a cluster that the copy does not reach.
	switch other, lookup := c.storedAmounts(ctx, plan, amounts); {
	case errors.Is(lookup, ErrIDConflict):
	case lookup != nil:
		res.Outcome, res.Reason, res.Detail = Unknown, "", "this attempt was refused, but a copy of the refund may have committed: "+lookup.Error()
		return res.Err()
	case other != nil:
		*res = Result{}
		return c.sendRefund(ctx, plan, other, res)
	}
	return err
}

func (q *Refund) query() RefundQuery {
	return RefundQuery{Payment: q.Payment, From: q.From, Owner: q.Owner, Refund: q.ID}
}

// check validates a request without asking the bank.
func (q *Refund) check() error {
	given := 0
	for _, set := range []bool{!q.Amount.IsZero(), q.Amounts != nil, q.All} {
		if set {
			given++
		}
	}
	switch {
	case given != 1:
		return badRefund("a refund needs exactly one of a positive amount, amounts by part, and all")
	case q.Amounts != nil && !slices.ContainsFunc(q.Amounts, func(a Amount) bool { return !a.IsZero() }):
		return badRefund("at least one of the amounts must be positive")
	}
	return q.Note.Check()
}

// storedAmounts returns the amounts, by part of the payment, that an earlier copy of the request has
// stored, or nil if the clusters that the refund can reach have no records under its id. Two copies
// that ran at once may have stored different amounts, of which at most one can commit. It
// ignores a copy with the amounts in refused.
// Errors: ErrIDConflict; a usage error below ledger.LevelFacts; ErrUnavailable; ErrClosed.
func (c *Client) storedAmounts(ctx context.Context, plan *refundPlan, refused []Amount) ([]Amount, error) {
	return follow(c, func(c *Client) ([]Amount, error) { return c.readAmounts(ctx, plan, refused) })
}

func (c *Client) readAmounts(ctx context.Context, plan *refundPlan, refused []Amount) (stored []Amount, err error) {
	request := statusRequest([]ledger.TransferID{ledger.TransferID(plan.ID)})
	state, conflict := ledger.None, false
	for _, s := range c.refundShards(plan) {
		r, err := c.ask(ctx, session.Call{Shard: s, Build: request}, "prepare")
		if err != nil {
			return nil, err
		}
		if r.Reply.Level() < ledger.LevelFacts {
			return nil, errRefundsNeedUpgrade()
		}
		for _, answer := range r.Reply.Results {
			if answer.Content == nil || len(answer.Content.Records) == 0 {
				continue
			}
			switch amounts, same := plan.sameRequest(answer.Content.Records); {
			case !same:
				conflict = true
			case slices.Equal(amounts, refused):
			case stored == nil || answer.State == ledger.Committed || state == ledger.Aborted && answer.State != ledger.Aborted:
				stored, state = amounts, answer.State
			}
		}
	}
	if stored == nil && conflict {
		return nil, refusedRefund(ReasonIDConflict, "this id belongs to another transfer, or to a refund of another amount; use a new id")
	}
	return stored, nil
}

// refundShards returns the clusters that a refund can reach.
func (c *Client) refundShards(plan *refundPlan) (shards []shard.ID) {
	for _, p := range pick(plan.payment.parts, plan.scope) {
		for _, a := range []Account{p.From, p.To} {
			if s, customer := c.routes.Shard(shard.Account(a)); customer && !slices.Contains(shards, s) {
				shards = append(shards, s)
			}
		}
	}
	return shards
}

// sendRefund submits a refund of some amounts, and words a refusal in the terms of the request.
func (c *Client) sendRefund(ctx context.Context, plan *refundPlan, amounts []Amount, res *Result) error {
	op, err := plan.operation(amounts)
	if err != nil {
		return err
	}
	t := transferOf(op)
	t.Note = plan.Note
	k := c.calls.Get().(*call)
	k.op = op
	if err := c.execute(ctx, k, &t, res); res.Reason != ReasonRefundExceeded {
		return err
	}
	same := plan.query()
	same.From = plan.payment.parts[plan.scope[0]].Customer() // never another payment with this id
	if len(plan.scope) == 1 && res.Account != 0 {
		plan.payment.left[plan.scope[0]] = res.Available
	} else if now, err := c.findPayment(ctx, same); err == nil { // a keeper reports only one part
		plan.payment = now
	}
	res.Account = 0
	res.Available, res.excess = plan.excess()
	return res.Err()
}

// Messages that a refusal has whether the client or the bank finds it.
const (
	noPaymentText     = "there is no committed payment with this id"
	notRefundableText = "holds, refunds and payments between the bank's own accounts cannot be refunded"
)

func refusedRefund(reason Reason, message string) *Error {
	return &Error{Code: CodeRefused, Phase: "route", Reason: reason, Message: message}
}

func badRefund(format string, args ...any) *Error {
	return &Error{Code: CodeUsage, Phase: "route", Message: fmt.Sprintf(format, args...)}
}

func errRefundsNeedUpgrade() *Error {
	return badRefund("refunds are possible only after an upgrade: run %s, then send the refund again; its id is still unused", finishUpgrade)
}

// Refunder is what Gateway.Refund needs from a client. *Client implements it.
type Refunder interface {
	Refuser
	Refund(ctx context.Context, q Refund) (Result, error)
}

// Refund is Client.Refund for the payment that the caller names by its id or key, which replaces
// q.Payment. An owner names a payment that it did not send by the key in its statement, and gets the
// same answer for another owner's payment as for one that does not exist. That answer uses up the
// refund's id, as in RefuseMissing.
// Errors: as those of Client.Refund, TextID and RefuseMissing.
func (g Gateway) Refund(ctx context.Context, c Refunder, payment string, q Refund) (r Result, err error) {
	if q.Payment, err = TextID("transfer", g.Owner, payment); err != nil {
		return r, err
	}
	q.Owner = g.Owner
	r, err = c.Refund(ctx, q)
	if key, ok := asKey(payment, q.Payment); ok && errors.Is(err, ErrNoPayment) {
		q.Payment = key
		r, err = c.Refund(ctx, q)
	}
	if errors.Is(err, ErrNoPayment) && r.RefusedLocally() {
		err = RefuseMissing(ctx, c, r.Transfer.ID, err)
	}
	return r, err
}

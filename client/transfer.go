package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/client/route"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// Transfer carries out one transfer and returns its outcome. The error is nil if and only if the money moved; the Result
// is complete either way, but for a closed client. ctx's end gives ErrUnknownOutcome, or ErrUnavailable if surely nothing was
// appended.
// Errors: *Error: ErrRefused and the errors of single reasons, ErrUnavailable, ErrUnknownOutcome; ErrClosed.
func (c *Client) Transfer(ctx context.Context, t Transfer) (res Result, err error) {
	if t.All {
		err = c.transferAll(ctx, &t, &res)
	} else {
		err = c.carryOut(ctx, &t, ledger.KindTransfer, &res)
	}
	return res, err
}

// carryOut draws an id if there is none, and has a transfer or an operation like it carried out. Its outcome goes to res, which is empty: it is large, and not copied.
func (c *Client) carryOut(ctx context.Context, t *Transfer, kind ledger.Kind, res *Result) error {
	drawn := t.ID.IsZero()
	if drawn {
		t.ID = NewID()
	}
	k := c.calls.Get().(*call)
	op, err := c.operation(ctx, k.record[:0], t, kind)
	if err == nil {
		err = c.Books().admitOperation(ctx, op)
	}
	if err != nil {
		return unsent(res, t, err)
	}
	// Holds have a check of their own, and the first round of a transfer of everything available has
	// checked the id for the second.
	k.Op, k.drawn, k.checked = op, drawn, kind == ledger.KindHold || t.All && !op.AwaitsAmount()
	return c.execute(ctx, k, t, res)
}

// execute sends the records of a call from the pool, which are those of t, and waits for the outcome.
func (c *Client) execute(ctx context.Context, k *call, t *Transfer, res *Result) error {
	op, drawn := k.Op, k.drawn
	k.origin = c.originOf(drawn || k.checked)
	r, err := c.view.Do(ctx, &k.Call)
	if err != nil {
		res.Transfer, res.err = *t, err
		return err
	}
	c.fill(res, r)
	res.Transfer, res.Latency, res.Steps, res.row = *t, time.Since(k.Start), stepsOf(&k.Call), r.Row
	if drawn {
		res.Already = time.Time{} // an earlier copy of this very call, if any, decided it
	} else if res.Reason == ReasonIDConflict && !res.reused {
		c.recognise(ctx, op, res)
	}
	c.completeRefusal(ctx, op, res)
	if res.text != txn.TextSame {
		c.checkText(ctx, res)
	}
	c.release(k)
	return res.Err()
}

// Resolve settles a transfer whose outcome is unknown, or tells its outcome if it is settled. A transfer that is prepared
// and undecided is aborted, as recovery would. The outcome is that of Result.Transfer.
// Errors: as those of Transfer; ErrNotFound if no shard knows the id (all shards answered): Cancel makes sure that it never
// applies.
func (c *Client) Resolve(ctx context.Context, id ID) (Result, error) {
	res, err := c.settle(ctx, (*session.Engine).Resolve, id)
	if err != nil {
		return res, err
	}
	return res, res.Err()
}

func (c *Client) settle(ctx context.Context, do func(*session.Engine, ledger.TransferID) session.OpID, id ID) (Result, error) {
	if id.IsZero() {
		return Result{}, &Error{Code: CodeUsage, Message: "the transfer id is zero"}
	}
	k := &conn.Call{Begin: func(e *session.Engine) session.OpID { return do(e, ledger.TransferID(id)) }}
	r, err := c.view.Do(ctx, k)
	if err != nil {
		return Result{Transfer: Transfer{ID: id}}, err
	}
	if r.Cause == route.CauseUnauthorised { // nobody was asked: this says nothing of the transfer
		return Result{Transfer: Transfer{ID: id}}, &Error{Code: CodeUnauthorised, Cause: CauseUnauthorised, Message: r.Detail, ID: id.String()}
	}
	res := Result{}
	c.fill(&res, r)
	res.Latency, res.Steps = time.Since(k.Start), stepsOf(k)
	res.Transfer = transferOf(r.Operation)
	res.Transfer.ID = id
	if payment, ok := r.Operation.RefundOf(); ok {
		res.RefundOf = ID(payment)
	}
	if r.NotFound {
		res.Outcome = NotFound
		return res, fmt.Errorf("transfer %s: %w", id, ErrNotFound)
	}
	c.completeRefusal(ctx, r.Operation, &res)
	if res.Outcome == Committed && r.Cross && !res.Transfer.Note.empty() { // it may be a copy that does not count
		res.Transfer.Note, _ = c.storedNote(ctx, &res) // the outcome is reported in any case
	}
	if res.Outcome == Committed && len(r.Operation) > 0 && r.Operation.PlacesHold() {
		h, err := c.SelectHold(ctx, HoldQuery{ID: id, From: res.Transfer.From})
		if err != nil {
			return Result{Transfer: Transfer{ID: id}}, err
		}
		res.Hold = &h
	}
	if res.Outcome == Committed && len(r.Operation) > 0 && r.Operation.AdjustsHold() {
		if err := c.resolveAdjustment(ctx, &res); err != nil {
			return Result{Transfer: Transfer{ID: id}}, err
		}
	}
	return res, nil
}

// unsent fills in the result of a transfer that failed before it was sent, and returns err.
func unsent(res *Result, t *Transfer, err error) error {
	res.Transfer, res.err = *t, err
	if e := (*Error)(nil); errors.As(err, &e) {
		e.ID = t.ID.String()
		switch e.Code {
		case CodeRefused:
			res.Outcome, res.Reason, res.Account = Aborted, e.Reason, e.Account
		case CodeUnavailable:
			res.Outcome, res.Shard, res.Cause, res.Detail, res.Hint = Unavailable, e.Shard, e.Cause, e.Message, e.Hint
		}
	}
	return err
}

// fill makes an empty result what the engine's says. Transfer, Latency and Steps are left to fill in.
func (c *Client) fill(res *Result, r *session.Result) {
	res.Outcome, res.Reason, res.Cause = outcomeOf(r.Decision), conn.ReasonOf(r.Reason), conn.CauseOf(r.Cause)
	res.Account, res.Available, res.Shard, res.Detail = Account(r.Account), Amount(r.Available), int(r.Shard), r.Detail
	res.reused = r.Reused
	res.malformed = res.Outcome == Aborted && len(r.Operation) > 0 && ledger.Check(r.Operation) != ledger.ReasonNone
	switch {
	case res.Outcome == Committed:
		res.Kind, res.CommittedAt = kindWhen(r.Cross), decidedAt(r.CommitNs).UTC()
	case res.Reason != ReasonTooManyShards && res.Reason != ReasonPayersApart: // those are never sent
		res.Kind = c.latest().kindOf(r.Operation)
	}
	res.Already = decidedAt(r.TimeNs)
	if len(r.Operation) > 1 {
		res.text = r.Text
	}
	if res.Reason == ReasonNoAccount && res.Account.OfBank() { // it is where the other one is, which is nowhere
		for i := range r.Operation.Parts() {
			if a := r.Operation[i].Accounts(); slices.Contains(a[:], shard.Account(res.Account)) {
				res.Account = Account(a[0] + a[1] - shard.Account(res.Account))
				break
			}
		}
	}
	if res.Outcome == Unavailable {
		res.Hint = cmp.Or(c.view.StartHint(r), "check the servers: raftbank status")
	}
}

// decidedAt is a leader's clock; the zero time if there is none.
func decidedAt(ns int64) time.Time {
	if ns == 0 {
		return time.Time{}
	}
	return time.Unix(0, ns)
}

func (c *Client) kindOf(op ledger.Operation) Kind {
	routing, no := ledger.Route(c.routes, op.Eventual())
	if no != ledger.ReasonNone {
		return ""
	}
	return kindWhen(routing.Cross())
}

func outcomeOf(d txn.Decision) Outcome {
	switch d {
	case txn.DecidedCommitted:
		return Committed
	case txn.DecidedAborted:
		return Aborted
	case txn.DecidedUnavailable:
		return Unavailable
	case txn.DecidedUnknown:
		return Unknown
	case txn.Undecided:
	}
	panic("unreachable: an operation ended undecided")
}

// Err returns what kept the transfer from being committed, as an error for people and programs; nil if it is committed.
func (r *Result) Err() error {
	if r.Outcome == Committed || r.err != nil {
		return r.err
	}
	e := &Error{
		Shard: r.Shard, Phase: r.phase(), ID: r.Transfer.ID.String(), Cause: r.Cause, Detail: r.Detail,
		Reason: r.Reason, Account: r.subject(), Available: r.Available, Asked: r.Transfer.Amount,
	}
	switch r.Outcome {
	case Aborted:
		e.Code, e.Message = CodeRefused, "aborted: "+r.Why()
		e.Detail = r.ReasonIn(Account.String, Amount.String)
		if r.excess != nil {
			e.Asked = r.excess.asked
		}
	case Unavailable:
		e.Code, e.Message, e.Hint, e.Retryable = CodeUnavailable, "not applied: "+r.Detail, r.Hint, true
		if r.Cause == CauseNoServer {
			e.Message = r.Detail
		}
		conn.Judge(e)
	case Unknown:
		e.Code, e.Hint, e.Retryable = CodeUnknown, "raftbank resolve "+e.ID, true
		e.Message = "outcome unknown; to find out, run: " + e.Hint
		if r.Hint != "" {
			e.Hint, e.Message = r.Hint, "outcome unknown: "+r.Detail+"; "+r.Hint
		}
		if r.Unfit() { // the same command would end in the same way
			e.Message = "outcome unknown: " + r.Detail
			conn.Judge(e)
		}
	default:
		panic("unreachable: outcome of a result")
	}
	return e
}

// refusalUnconfirmed makes the outcome of a refused request unknown, because what has its id may be a
// copy of it. It may also be another payment, whose outcome Resolve would report.
func (r *Result) refusalUnconfirmed(detail string) {
	r.Outcome, r.Reason, r.Detail, r.Hint = Unknown, "", detail, "to find out, repeat the request with the same id"
}

// Unfit reports whether the client could not settle the transfer since its topology is not the bank's, or its token not good. Err
// says more.
func (r *Result) Unfit() bool {
	return r.Cause == CauseOtherConfiguration || r.Cause == CauseOtherBank || r.Cause == CauseUnauthorised || r.Cause == CauseOldServer
}

func (r *Result) phase() string {
	switch r.Kind {
	case Cross:
		return "prepare"
	case Intra:
		return "transfer"
	}
	return "route"
}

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

// Transfer sends one transfer and waits for its outcome. The error is nil if and only if the
// transfer has committed, except for ErrReferenceDiffers. The Result describes the outcome in either
// case, unless the client is closed or the request is invalid.
//
// If ctx ends first, the error is ErrUnknownOutcome, or ErrUnavailable if the transfer was
// definitely not applied, and it also matches ctx.Err(). After either, retry with the same id, which
// Result.Transfer.ID has.
// A transfer with the caller's own id needs every cluster; see Options.SkipIDCheck.
//
// Errors: for a refusal, both ErrRefused and the error of its reason, such as ErrInsufficientFunds;
// ErrIDConflict, ErrReferenceDiffers, ErrUnavailable, ErrUnknownOutcome, ErrClosed, a usage error.
func (c *Client) Transfer(ctx context.Context, t Transfer) (res Result, err error) {
	if err := t.Note.checkID(t.ID); err != nil {
		return Result{Transfer: t, err: err}, err
	}
	if t.All {
		err = c.transferAll(ctx, &t, &res)
	} else {
		err = c.submit(ctx, &t, ledger.KindTransfer, &res)
	}
	err = res.checkReference(err)
	return res, err
}

// submit encodes t as an operation of the given kind, sends it, and waits for the outcome. It
// generates an id if t has none. The outcome is written to res, which must be empty; a Result is
// too large to return by value on this path.
func (c *Client) submit(ctx context.Context, t *Transfer, kind ledger.Kind, res *Result) error {
	drawn := t.ID.IsZero()
	if drawn {
		t.ID = NewID()
	}
	if err := checkCompanyCurrency(ctx, c, t, kind); err != nil {
		return failUnsent(res, t, err)
	}
	k := c.calls.Get().(*call)
	op, err := c.operation(ctx, k.record[:0], t, kind)
	if err == nil {
		err = c.Books().admitOperation(ctx, op)
	}
	if err != nil {
		return failUnsent(res, t, err)
	}
	// The first round of a request with Transfer.All has checked the id for the second.
	k.Op, k.drawn, k.checked = op, drawn, t.All && !op.AwaitsAmount()
	return c.execute(ctx, k, t, res)
}

// execute sends k.Op, which encodes t, and waits for the outcome. k must come from the pool, and
// the caller must not use it afterwards.
func (c *Client) execute(ctx context.Context, k *call, t *Transfer, res *Result) error {
	op, drawn := k.Op, k.drawn
	k.origin = session.Unchecked
	if !k.checked {
		k.origin = c.originOf(ctx, drawn)
	}
	r, err := c.view.Do(ctx, &k.Call)
	if err != nil {
		res.Transfer, res.err = *t, err
		return err
	}
	c.fillResult(res, r)
	res.Transfer, res.Latency, res.Steps, res.row = *t, time.Since(k.Start), stepsOf(&k.Call), r.Row
	if drawn {
		res.Already = time.Time{} // the id is new, so only this call can have decided the transfer
	} else if res.Reason == ReasonIDConflict && !res.reused {
		c.recogniseRetry(ctx, op, res)
	}
	c.completeRefusal(ctx, op, res)
	if res.text != txn.TextSame {
		c.checkText(ctx, res)
	}
	c.release(k)
	res.noteContext(ctx)
	return res.Err()
}

// noteContext records whether the context has ended, if that may be why the outcome is missing.
func (r *Result) noteContext(ctx context.Context) {
	if r.Outcome == Unavailable || r.Outcome == Unknown {
		r.ctxErr = ctx.Err()
	}
}

// Resolve finds out the outcome of a transfer, typically after ErrUnknownOutcome. If the transfer
// is prepared but still undecided, Resolve aborts it, as the servers' recovery would. The outcome
// applies to Result.Transfer, which is the transfer that the bank has under the id.
//
// Errors: as those of Transfer; ErrNotFound if all shards answered and none knows the id. The
// transfer may then still arrive; use Cancel to prevent that.
func (c *Client) Resolve(ctx context.Context, id ID) (Result, error) {
	res, err := c.resolveWith(ctx, (*session.Engine).Resolve, id)
	if err != nil {
		return res, err
	}
	return res, res.Err()
}

func (c *Client) resolveWith(ctx context.Context, do func(*session.Engine, ledger.TransferID) session.OpID, id ID) (Result, error) {
	if id.IsZero() {
		return Result{}, &Error{Code: CodeUsage, Message: "the transfer id is zero"}
	}
	k := &conn.Call{Begin: func(e *session.Engine) session.OpID { return do(e, ledger.TransferID(id)) }}
	r, err := c.view.Do(ctx, k)
	if err != nil {
		return Result{Transfer: Transfer{ID: id}}, err
	}
	if r.Cause == route.CauseUnauthorised { // nothing was sent, so this says nothing about the transfer
		return Result{Transfer: Transfer{ID: id}}, &Error{Code: CodeUnauthorised, Cause: CauseUnauthorised, Message: r.Detail, ID: id.String()}
	}
	res := Result{}
	c.fillResult(&res, r)
	res.noteContext(ctx)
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
	if res.Outcome == Committed && r.Cross && !res.Transfer.Note.empty() { // the note may be a copy that differs from the authoritative one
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

// failUnsent fills in the result of a transfer that failed before it was sent, and returns err.
func failUnsent(res *Result, t *Transfer, err error) error {
	res.Transfer, res.err = *t, err
	if e := (*Error)(nil); errors.As(err, &e) {
		e.ID = t.ID.String()
		switch e.Code {
		case CodeRefused:
			res.Outcome, res.Reason, res.Account = Aborted, e.Reason, e.Account
		case CodeUnavailable:
			res.Outcome, res.Shard, res.Cause, res.Detail, res.Hint = Unavailable, e.Shard, e.Cause, e.Message, e.Hint
			res.ctxErr = e.ContextErr
		}
	}
	return err
}

// fillResult converts the engine's result into res, which must be empty. The caller sets Transfer,
// Latency and Steps.
func (c *Client) fillResult(res *Result, r *session.Result) {
	res.Outcome, res.Reason, res.Cause = outcomeOf(r.Decision), conn.ReasonOf(r.Reason), conn.CauseOf(r.Cause)
	res.Account, res.Available, res.Shard, res.Detail = Account(r.Account), Amount(r.Available), int(r.Shard), r.Detail
	if res.Outcome == Unknown && res.Cause == CauseDamaged { // Resolve would need the same block
		res.Hint = "after the repair, repeat the request with the same id"
	}
	res.reused = r.Reused
	res.FailedFast = r.FailedFast
	if r.Busy != "" {
		res.why = timedOutText + ", and " + r.Busy
	}
	if r.Awaited != 0 {
		res.why = "the available funds are not known, because an unfinished transfer waits for " + r.Awaited.String()
	}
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
	// A company account is routed to the shard of the other account in its part. If routing failed
	// for a company account, the account that does not exist is therefore the other one.
	if res.Reason == ReasonNoAccount && res.Account.OfBank() {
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

// decidedAt converts a leader's timestamp. It returns the zero time for 0.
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

// Err returns the error that Client.Transfer returns for this result. It is nil if the transfer has
// committed, except for ErrReferenceDiffers.
func (r *Result) Err() error {
	if r.Outcome == Committed || r.err != nil {
		return r.err
	}
	e := &Error{
		Shard: r.Shard, Phase: r.phase(), ID: r.Transfer.ID.String(), Cause: r.Cause, Detail: r.Detail, ContextErr: r.ctxErr,
		Reason: r.Reason, Account: r.subject(), Available: r.Available, Asked: r.Transfer.Amount,
	}
	switch r.Outcome {
	case Aborted:
		e.Code, e.Message = CodeRefused, "aborted: "+r.Why()
		e.Detail = r.ReasonIn(Account.String, Amount.String)
		if r.Reason == ReasonCancelled {
			e.Message += "; do not send it under another id"
		}
		if r.excess != nil {
			e.Asked = r.excess.asked
		}
	case Unavailable:
		e.Code, e.Message, e.Hint, e.Retryable = CodeUnavailable, "not applied: "+r.Detail, r.Hint, true
		if r.Cause == CauseNoServer {
			e.Message = r.Detail
		}
		conn.MarkSetupError(e)
	case Unknown:
		e.Code, e.Hint, e.Retryable = CodeUnknown, "raftbank resolve "+e.ID, true
		e.Message = "outcome unknown; to find out, run: " + e.Hint
		if r.Hint != "" {
			e.Hint, e.Message = r.Hint, "outcome unknown: "+r.Detail+"; "+r.Hint
		}
		if r.Unfit() { // resolving it would fail in the same way
			e.Message = "outcome unknown: " + r.Detail
			conn.MarkSetupError(e)
		}
	default:
		panic("unreachable: outcome of a result")
	}
	return e
}

// refusalUnconfirmed changes the outcome of a request to Unknown, because the transfer that has its
// id may or may not be a copy of the same request. The hint does not suggest Resolve: the id
// may also belong to another payment, and Resolve would report that payment's outcome.
func (r *Result) refusalUnconfirmed(detail string) {
	r.Outcome, r.Reason, r.Detail, r.Hint = Unknown, "", detail, "to find out, repeat the request with the same id"
}

// Unfit reports whether the call failed because this client cannot use the bank at all: its
// configuration is not the bank's, its token is not accepted or lacks a right, or the servers are
// too old or now run another bank. Retrying does not help until that is fixed. Err has the details.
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

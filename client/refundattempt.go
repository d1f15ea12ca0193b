package client

import (
	"context"
	"errors"
	"fmt"

	"raftbank/internal/client/conn"
	"raftbank/internal/client/refund"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
)

// refundCall carries out one call of Client.Refund. Package refund makes the decisions.
type refundCall struct {
	c          *Client
	q          *Refund
	drawn      bool // the client generated the refund's id
	terms      ledger.Terms
	conditions []ledger.Condition
	payment    *payment
	plan       *refund.Plan
	chart      *ledger.Chart // set if the caller's rights depend on it
}

func (r *refundCall) run(ctx context.Context, res *Result) (err error) {
	if err := r.q.check(); err != nil {
		return err
	}
	if r.terms, err = (&Transfer{EffectiveDate: r.q.EffectiveDate, Overdraw: r.q.Overdraw, Force: r.q.Force}).terms(); err != nil {
		return err
	}
	if r.conditions, err = parseConditions(r.q.Conditions); err != nil {
		return err
	}
	queue, leave := r.c.refunding.join(r.q.Payment)
	defer leave()
	ended := queue.ended.Load()
	if err := r.read(ctx, r.q.query()); err != nil {
		return err
	}
	// Allow is the caller's code, and may be slow or make refunds itself, so it runs before this
	// call waits for its turn in the queue.
	if err := r.allowed(ctx); err != nil {
		return err
	}
	defer queue.wait(ctx, r.c.o.Deadline)()
	if queue.ended.Load() != ended {
		if err := r.read(ctx, r.samePayment()); err != nil {
			return err
		}
	}
	paidOn, err := r.paymentDay(ctx)
	if err != nil {
		return err
	}
	if err := r.attempt(ctx, res); err != nil {
		return err
	}
	for _, i := range r.plan.Omitted() {
		part := r.payment.parts[i]
		part.Amount = Amount(r.payment.Left()[i])
		res.NotRefunded = append(res.NotRefunded, part)
	}
	for _, share := range r.plan.CompanyAmounts(!res.Already.IsZero()) {
		res.CompanyAmounts = append(res.CompanyAmounts, Amount(share))
	}
	if r.terms.Day < paidOn {
		res.DatedBeforePayment = dateOf(paidOn)
	}
	return nil
}

// paymentDay returns the day on which the payment counts. It returns 0 if the refund has no
// effective date, and so cannot be dated before the payment, or if the day is not known.
func (r *refundCall) paymentDay(ctx context.Context) (ledger.Day, error) {
	switch p := r.payment; {
	case r.terms.Day == 0:
		return 0, nil
	case p.effectiveDate != "" || p.commitNs == 0:
		return parseDay("effective date", p.effectiveDate)
	}
	c, err := r.c.Books().cached(ctx, func(*ledger.Chart) bool { return true })
	if err != nil {
		return 0, err
	}
	z, err := zoneOf(c.Chart)
	if err != nil {
		return 0, err
	}
	return z.DayOf(r.payment.commitNs), nil
}

// lacksAccounts reports whether the client's own token lacks the right accounts.
func (r *refundCall) lacksAccounts() bool {
	claims := r.c.view.Options.Claims
	return claims != nil && !claims().Rights.Allow(keys.Accounts)
}

// mayChoose reports whether the caller has a right that can refund parts between company accounts.
func (r *refundCall) mayChoose() bool {
	if r.q.Owner != "" {
		return false
	}
	return !r.lacksAccounts() || r.c.view.Options.Claims().Rights.Allow(keys.Refund)
}

// allowed checks the refund's payers and terms. These checks run before anything is sent, because
// their failure must leave the refund's id unused.
func (r *refundCall) allowed(ctx context.Context) error {
	for _, from := range r.plan.Payers() {
		err := r.c.Books().mayRefundFrom(ctx, Account(from))
		if err == nil && r.q.Allow != nil {
			err = r.q.Allow(Account(from))
		}
		if err != nil {
			return err
		}
	}
	if (r.q.Restricted || r.lacksAccounts()) && r.plan.NeedsChart() {
		c, err := r.c.Books().current(ctx, 0)
		if err != nil {
			return err
		}
		r.chart = c.Chart
	}
	if err := r.checkConditions(ctx); err != nil {
		return err
	}
	return r.c.Books().admit(ctx, r.terms, r.plan.Shards)
}

// read finds the payment, and plans the refund.
func (r *refundCall) read(ctx context.Context, query RefundQuery) (err error) {
	if r.payment, err = r.c.findPayment(ctx, query); err != nil {
		return err
	}
	q := refund.Request{ID: ledger.TransferID(r.q.ID), Amount: ledger.Amount(r.q.Amount), Total: ledger.Amount(r.q.Total), All: r.q.All, Sole: r.drawn, Terms: r.terms}
	q.CompanyParts = r.q.CompanyParts
	q.Conditions = r.conditions
	q.Undecided = r.mayChoose() && !r.q.CompanyParts && !r.q.LeaveCompanyParts
	for _, a := range r.q.Amounts {
		q.Amounts = append(q.Amounts, ledger.Amount(a))
	}
	if q.Text, err = r.q.Note.text(); err != nil {
		return err
	}
	if r.plan, err = refund.NewPlan(q, &r.payment.Payment); err != nil {
		return refundError(err)
	}
	return refundError(r.plan.CheckAmbiguity())
}

// samePayment returns a query that never selects another payment with the same id.
func (r *refundCall) samePayment() RefundQuery {
	query := r.q.query()
	query.From = r.payment.identifyingAccount()
	return query
}

// attempt carries out the steps of a refund.Attempt.
func (r *refundCall) attempt(ctx context.Context, res *Result) (outcome error) {
	a := refund.NewAttempt(r.plan)
	if r.chart != nil {
		a.Restrict(r.chart)
	}
	for {
		step, ok := a.Next(r.c.latest().routes)
		switch {
		case !ok:
			return outcome
		case step.Send != nil:
			earlier := *res
			*res = Result{RefundOf: r.q.Payment}
			outcome = r.send(ctx, step, res)
			if earlier.Outcome == Unknown && res.Outcome == Unavailable {
				earlier.noteContext(ctx)
				*res, outcome = earlier, earlier.Err()
			}
			a.Sent(r.c.latest().routes, map[Outcome]txn.Decision{Committed: txn.DecidedCommitted, Aborted: txn.DecidedAborted}[res.Outcome])
			continue
		}
		err := r.c.runWithCurrentTable(func(c *Client) error { return r.look(ctx, c, a) })
		switch {
		case err == nil:
		case res.Outcome == "":
			return err
		case res.Outcome != Aborted: // a split has interrupted it
			return outcome
		default:
			res.refusalUnconfirmed("this attempt was refused, but a copy of the refund may have committed: " + err.Error())
			res.noteContext(ctx)
			return res.Err()
		}
	}
}

// look carries out a step that asks clusters about the refund's id, under the table of a view.
// Errors: those of refundError; ErrIDConflict; a usage error before an upgrade; ErrUnavailable; ErrClosed.
func (r *refundCall) look(ctx context.Context, c *Client, a *refund.Attempt) error {
	step, _ := a.Next(c.routes)
	ids := []ledger.TransferID{ledger.TransferID(r.q.ID)}
	for _, s := range step.Tombstone {
		cancel := func(h wire.Header) wire.Message { return &wire.CancelRequest{Header: h, IDs: ids} }
		if _, err := c.view.Ask(ctx, session.Call{Shard: s, Build: cancel}, "prepare"); err != nil {
			return err
		}
	}
	answers := make([]wire.Result, len(step.Look))
	for i, s := range step.Look {
		status, err := c.view.Ask(ctx, session.Call{Shard: s, Build: statusRequest(ids)}, "prepare")
		switch {
		case err != nil:
			return err
		case status.Reply.Level < ledger.LevelFacts:
			return errRefundsNeedUpgrade("refunds")
		case status.Reply.Level < ledger.LevelCorrections && r.plan.HasCompanyParts():
			return errRefundsNeedUpgrade("refunds of parts between company accounts")
		case len(status.Reply.Results) > 0:
			answers[i] = status.Reply.Results[0]
		}
	}
	a.Looked(c.routes, answers)
	if no, ok := errors.AsType[*refund.Refusal](a.Err()); ok && no.Reason == ledger.ReasonIDConflict {
		return r.conflict(answers)
	}
	if errors.Is(a.Err(), ErrNeedsAccounts) && !r.q.Restricted {
		token := c.view.Options.Claims()
		return conn.Unauthorised(fmt.Sprintf("%stoken %s has the rights %s, but %v", conn.NotAuthorised, token.Name, token.Rights, a.Err()), "route")
	}
	return refundError(a.Err())
}

// send submits a refund, and describes a refusal in the terms of the request.
func (r *refundCall) send(ctx context.Context, step refund.Step, res *Result) error {
	t := transferOf(step.Send)
	t.Note = r.q.Note
	k := r.c.calls.Get().(*call)
	k.Op, k.drawn, k.pin = step.Send, r.drawn, step.Pin
	err := r.c.execute(ctx, k, &t, res)
	if res.Reason != ReasonRefundExceeded {
		return err
	}
	left := r.payment.Left()
	if scope := r.plan.Scope(); len(scope) == 1 && res.Account != 0 {
		left[scope[0]] = ledger.Amount(res.Available)
	} else if now, err := r.c.findPayment(ctx, r.samePayment()); err == nil { // the refusing cluster reports what is left of only one part
		left = now.Left()
	}
	e := r.plan.Excess(left)
	res.Account, res.Available, res.excess = 0, Amount(e.Left), &excess{part: e.Part, asked: Amount(e.Asked), others: e.Others}
	res.excess.company = len(r.plan.Omitted()) > 0
	return res.Err()
}

// refundError converts an error of package refund.
func refundError(err error) error {
	var usage refund.UsageError
	var no *refund.Refusal
	switch {
	case errors.Is(err, refund.ErrAmbiguous):
		return refusedRefund(ReasonAmountAmbiguous, err.Error())
	case errors.Is(err, refund.ErrNoTombstone):
		return &Error{Code: CodeUnavailable, Phase: "prepare", Retryable: true, Message: err.Error() + "; retry with the same id"}
	case errors.As(err, &usage):
		return badRefund("%s", usage)
	case !errors.As(err, &no):
		return err
	}
	refused := Result{Reason: conn.ReasonOf(no.Reason), Transfer: Transfer{Amount: Amount(no.Amount)}}
	return refusedRefund(refused.Reason, refused.reason(Account.String, Amount.String))
}

// excess describes a refund that was refused because too little was left, as refund.Excess does.
type excess struct {
	part    int
	asked   Amount
	others  bool
	company bool // the request has left out company parts that can still be refunded
}

// reason describes the refusal. e is nil if the request is not known, as in the result of Resolve.
func (e *excess) reason(left Amount, amount func(Amount) string) string {
	subject := "the payment"
	if e != nil && e.part != 0 {
		subject = fmt.Sprintf("part %d of the payment", e.part)
	}
	switch {
	case e == nil:
		return "the refund is larger than what is left of the payment"
	case e.others:
		return "the payer has already been refunded in full; to refund what is left of the other parts, give all or an amount for each part"
	case left.IsZero() && e.company:
		return "the payment has already been refunded, except for its parts between company accounts; to refund those, use company_parts with all (raftbank reverse --company-parts) under a new id"
	case left.IsZero():
		return subject + " has already been refunded in full"
	case e.asked.Cmp(left) <= 0:
		return fmt.Sprintf("another refund was made at the same time; %s has %s left to refund, so this refund will succeed under a new id", subject, amount(left))
	}
	return fmt.Sprintf("%s has %s left to refund, %s requested", subject, amount(left), amount(e.asked))
}

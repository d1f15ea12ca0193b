package refund

import (
	"errors"
	"fmt"
	"math/big"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Request asks for a refund. Exactly one of Amount, Total, Amounts and All is set.
type Request struct {
	ID      ledger.TransferID
	Amount  ledger.Amount   // what the payment's source gets back
	Total   ledger.Amount   // what its sources get back together, in net
	Amounts []ledger.Amount // one for each part that is not hidden; at least one is positive
	All     bool
	Text    string
	Terms   ledger.Terms
	// Conditions are well-formed apart from their owner, who may be in no part that a copy pays back.
	Conditions []ledger.Condition
	Sole       bool // the id was just generated, so there is no other copy of the request
	// CompanyParts includes the optional parts. They do not change what Amount and Total mean.
	CompanyParts bool
	// Undecided means that the caller may refund from company accounts, but has not said whether it
	// wants the optional parts. A new request that would leave any of them then fails with
	// ErrAmbiguous, unless Attempt.Restrict excludes one.
	Undecided bool
}

// Errors of NewPlan and Attempt.Err. None of them uses up the request's id.
var (
	// ErrNotPayee means that the caller has not received a part that it names, or any part.
	ErrNotPayee = errors.New("only the payee of a payment can refund it")
	// ErrAmbiguous means that Request.Amount has several readings, because of several sources.
	ErrAmbiguous = errors.New("the amount is ambiguous, because several owners paid for this payment; " +
		"give a total (--total) to divide among them in proportion, or amounts with one amount for each part")
)

// UsageError means that a request does not fit the form of its payment.
type UsageError string

// Error says what to send instead.
func (e UsageError) Error() string { return string(e) }

// Refusal is a refusal that needs no answer from the bank.
type Refusal struct {
	Reason ledger.Reason
	Amount ledger.Amount // with ReasonBadAmount: the largest amount
}

// Error names the reason.
func (r *Refusal) Error() string { return r.Reason.String() }

// Plan is a request together with its payment.
type Plan struct {
	request Request
	payment *Payment
	scope   []int           // indexes of the parts to which the request applies; never empty
	byPart  []ledger.Amount // Request.Amounts by the indexes of all parts, or nil
	sources *sources
	measure measure // gives the request's Amount or Total; nil if that is ambiguous
}

// NewPlan selects the parts to which a request applies. The payment must not change afterwards.
// Errors: ErrNotPayee, UsageError, *Refusal.
func NewPlan(q Request, p *Payment) (*Plan, error) {
	plan := &Plan{request: q, payment: p, scope: p.scope()}
	if q.Amounts != nil {
		return plan, plan.nameParts()
	}
	if plan.scope == nil {
		return nil, ErrNotPayee
	}
	if q.CompanyParts {
		plan.scope = p.received()
	}
	plan.sources = findSources(p)
	switch s := plan.sources; {
	case !q.Total.IsZero() && len(s.owners) == 0:
		return nil, UsageError("this payment moved money in a circle, so it has no total to refund; give an amount, or amounts with one amount for each part")
	case !q.Total.IsZero(), q.All && len(s.owners) > 1:
		plan.measure = s.byTotal()
	default:
		plan.measure = s.byAmount()
	}
	return plan, nil
}

// nameParts limits the scope to the parts for which the request has an amount.
func (plan *Plan) nameParts() error {
	p, amounts := plan.payment, plan.request.Amounts
	visible := p.visible()
	if len(amounts) != len(visible) {
		return UsageError(fmt.Sprintf("the number of amounts, %d, differs from the number of the payment's parts, %d; use 0 to leave a part out", len(amounts), len(visible)))
	}
	plan.scope, plan.byPart = nil, make([]ledger.Amount, len(p.Parts))
	for n, i := range visible {
		switch {
		case amounts[n].IsZero():
		case p.Parts[i].Foreign:
			return ErrNotPayee
		default:
			plan.scope, plan.byPart[i] = append(plan.scope, i), amounts[n]
		}
	}
	return nil
}

// Scope returns the indexes of the parts to which the request applies.
func (plan *Plan) Scope() []int { return plan.scope }

// HasCompanyParts reports whether the request applies to a company part. All its copies are then
// company refunds, which need ledger.LevelCorrections.
func (plan *Plan) HasCompanyParts() bool {
	return slices.ContainsFunc(plan.scope, func(i int) bool { return plan.payment.Parts[i].company() })
}

// Omitted returns the indexes of the optional parts that have something left, and that the request
// leaves out by default.
func (plan *Plan) Omitted() []int {
	if plan.byPart != nil || plan.request.CompanyParts {
		return nil
	}
	p := plan.payment
	return slices.DeleteFunc(p.visible(), func(i int) bool { return !p.Optional(i) || p.Parts[i].left().IsZero() })
}

// Shards returns the shards that can take part in the refund.
func (plan *Plan) Shards(m shard.Map) []shard.ID { return plan.shards(m, plan.scope...) }

// Payers returns the accounts from which the caller must be allowed to pay. Rights do not depend on
// the amount, so a part counts even if its share rounds to zero. A part with nothing left can never
// pay again, so a retry needs no more rights than the first request.
func (plan *Plan) Payers() (accounts []shard.Account) {
	for _, i := range plan.scope {
		if part := &plan.payment.Parts[i]; !part.left().IsZero() {
			accounts = append(accounts, part.To)
		}
	}
	return accounts
}

// asked returns the request's Amount or Total.
func (plan *Plan) asked() ledger.Amount { return plan.request.Amount.WideAdd(plan.request.Total) }

// inScope returns a copy of some amounts with zero for the parts outside the scope.
func (plan *Plan) inScope(amounts []ledger.Amount) []ledger.Amount {
	some := make([]ledger.Amount, len(amounts))
	for _, i := range plan.scope {
		some[i] = amounts[i]
	}
	return some
}

// amounts returns what to pay back of each part, and whether that fits what is left. If it does not,
// the bank refuses the amounts, which records the refusal under the refund's id like any other.
// Errors: ErrAmbiguous, *Refusal.
func (plan *Plan) amounts() (amounts []ledger.Amount, fits bool, err error) {
	p, all := plan.payment, plan.request.All
	paid, left := plan.inScope(p.paid()), plan.inScope(p.Left())
	switch exchange := p.operation().IsExchange(); {
	case plan.byPart != nil:
		return plan.byPart, true, nil
	case all && slices.ContainsFunc(left, positive):
		return left, true, nil
	case plan.measure == nil:
		return nil, false, ErrAmbiguous
	case exchange && (all || plan.asked() == plan.measure.amount(paid)):
		return paid, true, nil
	case exchange:
		return nil, false, &Refusal{Reason: ledger.ReasonPartialExchange}
	case !all && plan.asked().Cmp(plan.measure.amount(left)) <= 0:
		return shares(p, plan.scope, plan.measure, plan.asked()), true, nil
	}
	return plan.tooMuch(), false, nil
}

// tooMuch returns amounts for a request that exceeds what is left. The bank refuses them, and a
// retry recognizes them as a copy of the same request.
func (plan *Plan) tooMuch() []ledger.Amount {
	parts, amounts := plan.payment.Parts, make([]ledger.Amount, len(plan.payment.Parts))
	// Any part with a positive weight in the measure would do. Prefer one that a customer received,
	// because refunding it needs no further rights.
	i := slices.Index(plan.measure, 1)
	for j := range slices.Backward(parts) {
		if plan.measure[j] > 0 && !parts[j].To.OfBank() {
			i = j
		}
	}
	amounts[i] = plan.asked()
	if plan.request.All {
		amounts[i] = parts[i].Amount
	}
	if amounts[i].Cmp(parts[i].left()) <= 0 {
		// The request is too large, but fits this part. That happens only for a Request.Total, if a
		// source also received money. Exceed that other part instead, and keep the measure the
		// same.
		back := slices.Index(plan.measure, -1)
		amounts[back] = parts[back].Amount.MustAdd(ledger.Units(1))
		amounts[i] = amounts[i].MustAdd(amounts[back])
	}
	return amounts
}

// operation returns the records of a refund of some amounts. Errors: *Refusal, UsageError.
func (plan *Plan) operation(amounts []ledger.Amount) (ledger.Operation, error) {
	op, no := ledger.NewRefund(plan.request.ID, plan.payment.operation(), amounts)
	if no != ledger.ReasonNone {
		return nil, &Refusal{Reason: no, Amount: slices.MaxFunc(amounts, ledger.Amount.Cmp)}
	}
	if plan.HasCompanyParts() {
		op = op.AsCompanyRefund(plan.payment.operation())
	}
	op.SetTerms(plan.request.Terms)
	if plan.request.All {
		op = op.AsReversal()
	}
	op = op.WithConditions(plan.request.Conditions)
	if len(plan.request.Conditions) > 0 && ledger.Check(op) != ledger.ReasonNone {
		return nil, UsageError("the owner of the conditions' accounts must pay or receive a part of the refund, but the amounts of its parts are zero")
	}
	return op.WithText(plan.request.Text), nil
}

// sameRequest reports whether stored records are those of an earlier copy of the request, and returns
// their amounts by part of the payment. These may differ from what the request comes to now, because
// they were derived from the refunds that were committed then.
func (plan *Plan) sameRequest(op ledger.Operation) (amounts []ledger.Amount, same bool) {
	if of, ok := op.RefundOf(); !ok || of != plan.payment.ID || op.Terms() != plan.request.Terms {
		return nil, false
	}
	if op.IsCompanyRefund() != plan.HasCompanyParts() || !op.HasConditions(plan.request.Conditions) {
		return nil, false
	}
	q, parts := &plan.request, plan.payment.Parts
	amounts = make([]ledger.Amount, len(parts))
	for n, i := range op.RefundedLegs() {
		t := ledger.TransferOf(&op[n])
		if !slices.Contains(plan.scope, i) || parts[i].From != t.Credit || parts[i].To != t.Debit {
			return nil, false
		}
		amounts[i] = t.Amount
	}
	switch reversal := op.IsReversal(); {
	case reversal || q.All:
		return amounts, reversal == q.All
	case plan.byPart != nil:
		return amounts, slices.Equal(amounts, plan.byPart)
	case plan.measure != nil && plan.measure.amount(amounts) == plan.asked():
		return amounts, true
	}
	// Earlier releases interpreted Amount as what the first part's payer gets back, and the records
	// do not say which release sent them, so accept that interpretation too. Reporting an id
	// conflict would advise the caller to refund again under a new id.
	return amounts, positive(q.Amount) && plan.sources.byFirstPayer().amount(amounts) == q.Amount
}

// Excess describes, in the terms of the request, a refund for which too little was left.
type Excess struct {
	Part  int           // the part that is exceeded, from 1 as the caller sees them; 0 for the payment
	Asked ledger.Amount // zero for a reversal
	Left  ledger.Amount
	// Others means that Left is zero, but parts that do not count towards it can still be refunded.
	Others bool
}

// Excess explains a refusal for ledger.ReasonRefundExceeded. left has what is left of each part now.
func (plan *Plan) Excess(left []ledger.Amount) Excess {
	if plan.byPart == nil {
		m := plan.measure
		if m == nil { // the retry of an earlier release's request
			m = plan.sources.byFirstPayer()
		}
		e := Excess{Asked: plan.asked(), Left: m.amount(left)}
		e.Others = e.Left.IsZero() && slices.ContainsFunc(plan.inScope(left), positive)
		return e
	}
	i := plan.scope[max(0, slices.IndexFunc(plan.scope, func(i int) bool { return plan.byPart[i].Cmp(left[i]) > 0 }))]
	e := Excess{Asked: plan.byPart[i], Left: left[i]}
	if visible := plan.payment.visible(); len(visible) > 1 {
		e.Part = slices.Index(visible, i) + 1
	}
	return e
}

func positive(a ledger.Amount) bool { return !a.IsZero() }

// amountOf converts a number below 2^127. A negative number becomes zero.
func amountOf(n *big.Int) ledger.Amount {
	if n.Sign() < 0 {
		return ledger.Amount{}
	}
	hi := new(big.Int).Rsh(n, 64)
	return ledger.Amount{Lo: new(big.Int).Sub(n, new(big.Int).Lsh(hi, 64)).Uint64(), Hi: hi.Uint64()}
}

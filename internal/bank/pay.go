package bank

import (
	"context"
	"errors"

	"raftbank/client"
)

// Order asks for a payment of 1 to client.MaxParts parts.
type Order struct {
	ID    ID
	Parts []Part
	Note  client.Note
	Terms
	Conditions []Condition
	// Offline reports a transfer that is impossible in itself, or by this client's configuration, as
	// refused even if the bank does not say whether its id has been used.
	Offline bool
}

// Check reports whether the order's note is valid together with its id. Error: usage.
func (o *Order) Check() error {
	note := o.ID.noted(o.Note)
	return note.Check()
}

// Pay carries out an order. The payment has the parts as the order names them. The error is nil if
// and only if it has committed, except for client.ErrReferenceDiffers.
// Errors: those of client.Client.Transfer and client.Client.Find; *ForbiddenError; *RetriedError.
func (b *Bank) Pay(ctx context.Context, who Caller, o Order) (Payment, error) {
	if err := who.mayOrder(); err != nil {
		return Payment{}, err
	}
	var t [1]client.Transfer
	if err := b.resolve(ctx, who, []Order{o}, t[:]); err != nil {
		p, err := b.unsent(ctx, o.ID, err, o.Parts...)
		return p, b.paidRetriesOf(ctx, who, p.Result).Explain(o.ID.Key, err)
	}
	r, err := b.client.Transfer(ctx, t[0])
	doubtful := r.RefusedLocally() && !o.ID.Key.IsZero()
	if doubtful && o.Offline {
		doubtful, _ = b.Transfers(who).HasPaid(ctx, o.ID.Key)
	}
	if doubtful {
		r, err = b.confirmRefusal(ctx, r)
	}
	if r.Outcome == client.Committed {
		b.gateway(who).RestoreNotes(ctx, &r)
	} else {
		err = b.paidRetriesOf(ctx, who, &r).Explain(o.ID.Key, b.named(ctx, err))
	}
	return b.answer(ctx, o.ID, o.Parts, &r), err
}

// resolve makes transfers of orders. It finds their accounts with one request per cluster, and checks
// that the caller may pay from them.
func (b *Bank) resolve(ctx context.Context, who Caller, orders []Order, ts []client.Transfer) error {
	parts := 0
	for i := range orders {
		parts += len(orders[i].Parts)
	}
	texts := make([]string, 0, 2*parts)
	for i := range orders {
		o := &orders[i]
		ts[i] = client.Transfer{ID: o.ID.Key, Note: o.ID.noted(o.Note), EffectiveDate: o.EffectiveDate, Overdraw: o.Overdraw, Force: o.Forced}
		if err := b.checkTerms(ctx, who, o.ID, o.Terms); err != nil {
			return err
		}
		if who.PaysFrom != "" {
			if err := (limitedPayer{b, who}).check(ctx, o); err != nil {
				return err
			}
		}
		for j := range o.Parts {
			texts = append(texts, o.Parts[j].From, o.Parts[j].To)
		}
	}
	found, err := b.findAll(ctx, who, texts...)
	if err != nil {
		return err
	}
	for i := range orders {
		for j := range orders[i].Parts {
			named, t := &orders[i].Parts[j], &ts[i]
			var p client.Part
			if who.PaysFrom != "" {
				p, err = b.convertPart(ctx, named, found)
			} else {
				p, err = b.part(ctx, who, named, found)
			}
			if err != nil {
				return err
			}
			t.All = t.All || named.Amount.All
			if j == 0 {
				t.From, t.To, t.Amount, t.Currency = p.From, p.To, p.Amount, p.Currency
			} else {
				t.And = append(t.And, p)
			}
			found = found[2:]
		}
		if ts[i].Conditions, err = b.resolveConditions(ctx, who, orders[i].Conditions); err != nil {
			return err
		}
	}
	return nil
}

// part converts a part whose accounts are the first two of found, if the caller may pay it.
func (b *Bank) part(ctx context.Context, who Caller, named *Part, found []client.Account) (client.Part, error) {
	if err := b.mayPay(ctx, who, found[0]); err != nil {
		return client.Part{}, err
	}
	return b.convertPart(ctx, named, found)
}

// convertPart is part without the check of the payer.
func (b *Bank) convertPart(ctx context.Context, named *Part, found []client.Account) (p client.Part, err error) {
	p = client.Part{From: found[0], To: found[1], Currency: named.Currency}
	currency := named.Currency
	if named.Amount.Decimal != nil && currency == "" {
		currency, err = b.client.CurrencyOf(ctx, found[:2]...)
	}
	if err != nil {
		return p, err
	}
	// Between company accounts the currency is only a default, and the client decides whether it applies.
	if !p.From.OfBank() || !p.To.OfBank() {
		p.Currency = currency
	}
	p.Amount, err = named.Amount.in(currency)
	return p, err
}

// confirmRefusals asks the bank about the transfers that the client has refused by itself. If that
// fails, the error never claims that they were not applied.
func (b *Bank) confirmRefusals(ctx context.Context, results []client.Result) error {
	err := client.Gateway{Bank: b.client}.ConfirmRefusals(ctx, results)
	if isInvalid(err) || errors.Is(err, client.ErrRefused) {
		return &client.Error{Code: client.CodeUnavailable, Message: err.Error(), Retryable: true}
	}
	return err
}

// confirmRefusal is confirmRefusals for one result. It returns the result and the error to report.
func (b *Bank) confirmRefusal(ctx context.Context, r client.Result) (client.Result, error) {
	one := []client.Result{r}
	if err := b.confirmRefusals(ctx, one); err != nil {
		return one[0], err
	}
	return one[0], one[0].Err()
}

// isMalformed reports whether a request with a chosen id was not sent although its accounts exist.
// Its refusal must be confirmed: the advice to use a new id is wrong if this one has paid.
func isMalformed(id ID, r *client.Result) bool {
	return !id.Key.IsZero() && r.RefusedLocally() && r.Kind != ""
}

// refuse returns the result of a transfer that was not sent because of an error, and the error to
// report. If the error is a final refusal, it first uses up the id. Otherwise the
// caller could pay under a new id, and a copy of this request could later pay as well.
//
// The result has no outcome if the error is neither a refusal nor a failure to use up the id.
func refuse(ctx context.Context, c Client, t client.Transfer, cause error) (client.Result, error) {
	r, err := client.Result{Transfer: t}, cause
	if !t.ID.IsZero() {
		err = c.RefuseMissing(ctx, t.ID, cause)
	}
	e, _ := errors.AsType[*client.Error](err)
	switch {
	case e != nil && e.Reason != "":
		r.Outcome, r.Reason = client.Aborted, e.Reason
	case err == cause:
	case errors.Is(err, client.ErrUnauthorised):
		r.Outcome, r.Cause, r.Detail = client.Unavailable, client.CauseUnauthorised, err.Error()
	case e != nil:
		r.Outcome, r.Cause, r.Detail = client.Unknown, e.Cause, err.Error()
	default:
		r.Outcome, r.Detail = client.Unknown, err.Error()
	}
	return r, err
}

// unsent answers a request that was not sent because of an error. The requested parts are for
// the observer only.
func (b *Bank) unsent(ctx context.Context, id ID, cause error, requested ...Part) (Payment, error) {
	r, err := refuse(ctx, b.client, client.Transfer{ID: id.Key}, cause)
	p := b.answer(ctx, id, requested, &r)
	p.Parts = nil
	return p, err
}

// answer returns the payment of a result, with the parts that the request named. A retry gets the
// same answer, so it has nothing of this moment.
func (b *Bank) answer(ctx context.Context, id ID, parts []Part, r *client.Result) Payment {
	t := &r.Transfer
	p := Payment{ID: id.Text, Key: t.ID, Status: r.Outcome, Reason: r.Reason, CommittedAt: r.CommittedAt, Parts: parts,
		RefundOf: keyText(r.RefundOf), TextDiffers: r.TextDiffers, Details: requestDetails(t)}
	if p.ID == "" {
		p.ID = keyText(t.ID)
	}
	if t.All && len(parts) == 1 {
		p.Parts = []Part{{From: parts[0].From, To: parts[0].To, Amount: recorded(t.Amount), Currency: parts[0].Currency}}
	}
	if r.Outcome != "" {
		p.Result = r
		b.observe(*r, firstPart(parts))
	}
	if r.Outcome == client.Committed {
		p.Total = b.totalOf(ctx, t)
	} else if r.Outcome != client.Aborted {
		p.Status = client.Unknown // an earlier copy of the request may have moved the money
	}
	return p
}

func firstPart(parts []Part) Part {
	if len(parts) == 0 {
		return Part{}
	}
	return parts[0]
}

// totalOf returns the total of a transfer that was just sent. The client has had to find the
// currencies that the request left out, so it knows them.
func (b *Bank) totalOf(ctx context.Context, t *client.Transfer) []client.Money {
	var room [client.MaxParts]client.Part
	parts := appendParts(room[:0], t)
	for i := range parts {
		p := &parts[i]
		if p.Currency != "" || i == 0 {
			continue
		}
		// A fee is usually paid by an account of the first part, and so has that part's currency.
		if t.Currency != "" && !p.From.OfBank() && (p.From == t.From || p.From == t.To) {
			p.Currency = t.Currency
			continue
		}
		var err error
		if p.Currency, err = b.client.CurrencyOf(ctx, p.From, p.To); err != nil {
			return nil // the outcome must be reported all the same
		}
	}
	return client.TotalOf(parts)
}

func appendParts(parts []client.Part, t *client.Transfer) []client.Part {
	return append(append(parts, client.Part{From: t.From, To: t.To, Amount: t.Amount, Currency: t.Currency}), t.And...)
}

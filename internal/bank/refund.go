package bank

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"raftbank/client"
)

// refundsTimeout bounds how long the lookup of a payment waits for its refunds.
const refundsTimeout = 5 * time.Second

// RefundOrder asks to pay back all or part of a payment. It has the fields of client.Refund.
type RefundOrder struct {
	ID      ID
	Payment string // its id or key
	From    string // the payer's name or number; needed only if several payments have the id
	Amount  Amount // its All refunds everything that is left
	Total   Amount
	Amounts []Amount
	Note    client.Note
	Terms
	Conditions   []Condition
	CompanyParts *bool // nil if the caller has not chosen
}

// Refunds is what has been refunded of a payment.
type Refunds struct {
	Refunded         []client.Amount `json:"refunded,omitempty" doc:"For a committed payment, what has been refunded of each part. Returned only by GET, and absent if a cluster of the payment does not respond."`
	Refundable       []client.Amount `json:"refundable,omitempty" doc:"What is left to refund of each part. It is 0 for the parts that need company_parts. Present together with refunded."`
	WithCompanyParts []client.Amount `json:"refundable_with_company_parts,omitempty" doc:"What is left to refund of each part with company_parts. Absent if that is the same as refundable."`
	Limit            *RefundLimit    `json:"refund_limit,omitempty" doc:"The whole and what is left, of the parts that the token can refund. Returned only by GET, and absent if there are none."`
	Refunds          []RefundSummary `json:"refunds,omitempty" doc:"The payment's refunds, oldest first. Returned only by GET."`
	Unknown          bool            `json:"refunds_unknown,omitempty" doc:"The payment may have refunds, but they could not be read, because a cluster did not respond. A search with refund_of fails instead."`
}

// RefundLimit describes the parts that the caller can refund as one figure.
type RefundLimit struct {
	Field    string          `json:"field" doc:"The field of a refund that takes these figures: amount, or total if several owners paid."`
	Currency client.Currency `json:"currency,omitempty"`
	Whole    client.Amount   `json:"whole" doc:"The figure that refunds the payment in full, if it has no refunds yet."`
	Left     client.Amount   `json:"left" doc:"The largest figure that can still be refunded."`
}

// RefundSummary is a refund as its payment lists it.
type RefundSummary struct {
	ID          string          `json:"id" doc:"The refund's id, or its key if another owner sent it."`
	Key         client.ID       `json:"key" doc:"The bank's identifier of the refund. GET /v1/transfers/{id} accepts it."`
	UUID        string          `json:"uuid,omitempty"` // the key as a UUID, unless a text id is stored
	Status      client.Outcome  `json:"status" doc:"committed, or in-doubt while the refund is in progress."`
	CommittedAt time.Time       `json:"committed_at,omitzero" doc:"When the refund committed, by the bank's clock."`
	Amounts     []client.Amount `json:"amounts" doc:"What it pays back of each part, in the order of the payment's parts."`
	Parts       []Part          `json:"parts"`
	Details
	SentID string `json:"-"` // see Caller.VisibleSentID
}

// Refund carries out a refund. The error is nil if and only if it has committed, except for
// client.ErrReferenceDiffers.
// Errors: those of gateway.Refund; *ForbiddenError.
func (b *Bank) Refund(ctx context.Context, who Caller, o RefundOrder) (Payment, error) {
	if err := who.need(rightRefund); err != nil {
		return Payment{}, err
	}
	q, err := b.refundOf(ctx, who, &o)
	if err != nil {
		return b.unsent(ctx, o.ID, err)
	}
	r, err := b.gateway(who).Refund(ctx, o.Payment, q)
	var parts []Part
	switch {
	case r.Outcome == client.Committed:
		b.gateway(who).RestoreNotes(ctx, &r)
		parts = b.namedParts(ctx, appendParts(nil, &r.Transfer))
	case errors.Is(err, client.ErrNotPayee):
		err = forbidden("token %s can refund only what the accounts of %s have received", who.Name, who.Owner)
	case errors.Is(err, client.ErrNeedsAccounts):
		err = forbidden("token %s has the rights %s, but %v", who.Name, strings.Join(who.Rights, ","), err)
	case errors.Is(err, client.ErrIDConflict): // also if the payment does not exist
		r.Reason = client.ReasonIDConflict
	case r.Outcome == client.Aborted && !isRefusal(err): // its id could not be used up
		r.Outcome, r.Reason, r.Detail = client.Unknown, "", err.Error()
	}
	p := b.answer(ctx, o.ID, parts, &r)
	p.CompanyAmounts = r.CompanyAmounts
	p.DatedBeforePayment = r.DatedBeforePayment
	if r.NotRefunded != nil {
		p.NotRefunded = b.namedParts(ctx, r.NotRefunded)
	}
	return p, b.named(ctx, err)
}

// refundOf converts an order, except for the payment's id.
func (b *Bank) refundOf(ctx context.Context, who Caller, o *RefundOrder) (q client.Refund, err error) {
	q = client.Refund{ID: o.ID.Key, All: o.Amount.All || o.Total.All, Note: o.ID.noted(o.Note), EffectiveDate: o.EffectiveDate, Overdraw: o.Overdraw, Force: o.Forced}
	if err := b.checkTerms(ctx, who, o.ID, o.Terms); err != nil {
		return q, err
	}
	switch {
	case o.CompanyParts != nil:
		q.CompanyParts = *o.CompanyParts
		q.LeaveCompanyParts = !*o.CompanyParts
	case who.mayRefundFromCompany() != nil: // the caller has no choice to make
		q.LeaveCompanyParts = true
	}
	q.Restricted = !who.has(rightAccounts)
	q.Allow = func(from client.Account) error { return b.mayRefund(ctx, who, from) }
	if o.From != "" {
		if q.From, err = b.find(ctx, o.From); isNoAccount(err) { // the same answer whether or not the account exists
			err = missing(client.ReasonNoPayment, "%s", (&client.Result{Reason: client.ReasonNoPayment}).Why())
		}
		if err != nil {
			return q, err
		}
	}
	if q.Conditions, err = b.resolveConditions(ctx, who, o.Conditions); err != nil {
		return q, err
	}
	paid, err := b.currenciesFor(ctx, who, o, q.From)
	if err != nil {
		return q, err
	}
	currency := func(part int) client.Currency {
		if len(paid.Parts) == 0 {
			return ""
		}
		return paid.Parts[min(part, len(paid.Parts)-1)].Currency // the client reports a wrong number of amounts
	}
	if q.Amount, err = o.Amount.in(paid.Currency); err == nil {
		q.Total, err = o.Total.in(paid.Currency)
	}
	if o.Amounts != nil {
		q.Amounts = make([]client.Amount, len(o.Amounts))
	}
	for i := 0; err == nil && i < len(o.Amounts); i++ {
		q.Amounts[i], err = o.Amounts[i].in(currency(i))
	}
	return q, err
}

// currenciesFor reads an order's payment, if the order's amounts depend on their currencies.
func (b *Bank) currenciesFor(ctx context.Context, who Caller, o *RefundOrder, from client.Account) (client.Refunds, error) {
	if !slices.ContainsFunc(append([]Amount{o.Amount, o.Total}, o.Amounts...), func(a Amount) bool { return a.Decimal != nil }) {
		return client.Refunds{}, nil
	}
	payment, err := who.TransferID(o.Payment)
	if err != nil {
		return client.Refunds{}, err
	}
	return b.client.Refunds(ctx, client.RefundQuery{Payment: payment.Key, From: from, Owner: who.Owner, Refund: o.ID.Key})
}

// mayRefund is mayPay for the account that received a part of a payment.
func (b *Bank) mayRefund(ctx context.Context, who Caller, from client.Account) error {
	err := b.mayPay(ctx, who, from)
	if from.OfBank() && !who.has(rightAccounts) && who.Owner == "" {
		err = b.refundable(ctx, who, from)
	}
	if e, ok := errors.AsType[*ForbiddenError](err); ok && from.OfBank() {
		e.Message += "; if the payment has other parts that this token may refund, send amounts with a 0 for the part that " + b.name(ctx, from) + " received"
	}
	return err
}

// refundable returns a *ForbiddenError unless the caller may refund from company accounts without
// the right accounts. client.Refund.Restricted applies the limits of the right refund, because they
// must not refuse the retry of an accepted refund.
func (b *Bank) refundable(ctx context.Context, who Caller, from client.Account) error {
	if who.has(rightRefund) {
		return nil
	}
	chart, err := b.client.Books().Chart(ctx) // to name the right that is missing
	if err != nil {
		return err
	}
	if slices.ContainsFunc(chart.Accounts, func(a client.CompanyAccount) bool { return a.Account == from && a.Refundable }) {
		return who.mayRefundFromCompany()
	}
	return forbidden("token %s has the rights %s, but a refund from %s requires the right %s, because it is not refundable",
		who.Name, strings.Join(who.Rights, ","), b.name(ctx, from), rightAccounts)
}

// mayRefundFromCompany returns a *ForbiddenError unless the caller may refund from a refundable
// company account. The right transfer is not enough for that.
func (c Caller) mayRefundFromCompany() error {
	if c.has(rightRefund) || c.has(rightAccounts) {
		return nil
	}
	return forbidden("token %s has the rights %s, but a refund from this company account requires the right %s", c.Name, strings.Join(c.Rights, ","), rightRefund)
}

// refundsOf returns the refunds of the committed payment with a key and these visible parts.
// Errors: those of client.Client.Refunds.
func (b *Bank) refundsOf(ctx context.Context, who Caller, key client.ID, parts []client.Part) (Refunds, error) {
	if len(parts) == 0 {
		return Refunds{}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, refundsTimeout)
	defer cancel()
	first := max(0, slices.IndexFunc(parts, func(p client.Part) bool { return !p.Customer().OfBank() }))
	all, err := b.client.Refunds(ctx, client.RefundQuery{Payment: key, From: parts[first].Customer(), Owner: who.Owner})
	if err != nil {
		return Refunds{Unknown: errors.Is(err, client.ErrUnavailable)}, err
	}
	out := Refunds{Refunded: all.Refunded, Refundable: all.Refundable, WithCompanyParts: all.WithCompanyParts}
	if !all.Whole.IsZero() {
		out.Limit = &RefundLimit{Field: "amount", Currency: all.Currency, Whole: all.Whole, Left: all.Left}
		if all.ByTotal {
			out.Limit.Field = "total"
		}
	}
	for _, r := range all.Refunds {
		out.Refunds = append(out.Refunds, RefundSummary{
			ID: r.Note.SentID(who.Owner, r.ID.String()), Key: r.ID, UUID: r.Note.UUID(r.ID.String()), Status: r.Outcome, CommittedAt: r.CommittedAt,
			Amounts: r.Amounts, Parts: b.namedParts(ctx, r.Parts), Details: storedDetails(r.Note, r.Terms),
			SentID: who.VisibleSentID(&r.Note, r.ID.String()),
		})
	}
	return out, nil
}

package bank

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"raftbank/client"
)

// CaptureOrder asks for a payment from a hold.
type CaptureOrder struct {
	ID          ID
	Hold        HoldRef
	To          string // the payee's name or number; "": that of the hold
	Amount      Amount
	Parts       []Part // further parts, such as a fee
	ReleaseRest bool
	Note        client.Note
	Conditions  []Condition
	// EffectiveDate is as in Terms.
	EffectiveDate string
	// Force is as in client.Capture. It requires Hold.From and To.
	Force bool
}

// Capture pays from a hold. If the payment is committed and there is an error other than
// client.ErrReferenceDiffers, only the release of the rest has failed.
// Errors: those of Pay, ReleaseHold and client.Client.CaptureHold. If there is no such hold, the
// error is ErrNoHold, and a *HoldNotFoundError only if money has moved under the capture's id.
func (b *Bank) Capture(ctx context.Context, who Caller, o CaptureOrder) (Payment, error) {
	if err := who.need(rightTransfer); err != nil {
		return Payment{}, err
	}
	if slices.ContainsFunc(o.Parts, func(p Part) bool { return p.Amount.All }) {
		return Payment{}, &client.Error{Code: client.CodeUsage, Phase: "route", Message: "the amount all must be in the only part of a transfer"}
	}
	if err := b.checkTerms(ctx, who, o.ID, Terms{EffectiveDate: o.EffectiveDate, Forced: o.Force}); err != nil {
		return Payment{}, err
	}
	if o.Force {
		return b.forceCapture(ctx, who, &o)
	}
	which := client.HoldQuery{Capture: o.ID.Key, Amount: o.Amount.Units}
	if o.To != "" {
		which.PayTo, _ = b.find(ctx, o.To) // captureOf reports the error
	}
	info, key, err := b.selectHold(ctx, who, o.Hold, which)
	if notFound, ok := errors.AsType[*HoldNotFoundError](err); ok {
		p, err := b.unsent(ctx, o.ID, notFound.Err)
		if errors.Is(err, client.ErrIDConflict) { // or a copy of this request has just found the hold
			return Payment{}, notFound
		}
		return p, err
	}
	if err != nil {
		return Payment{}, err
	}
	q, err := b.captureOf(ctx, who, &o, info)
	if err != nil {
		requested := Part{From: info.From, To: cmp.Or(o.To, info.To), Amount: o.Amount, Currency: client.Currency(info.Currency)}
		return b.unsent(ctx, o.ID, err, requested)
	}
	q.Hold = key
	return b.sendCapture(ctx, who, &o, q)
}

// forceCapture books a capture without looking its hold up.
func (b *Bank) forceCapture(ctx context.Context, who Caller, o *CaptureOrder) (Payment, error) {
	if o.Hold.From == "" || o.To == "" {
		return Payment{}, &client.Error{Code: client.CodeUsage, Phase: "route", Message: "a forced capture requires from and to, because its hold may not exist"}
	}
	hold, err := who.HoldID(o.Hold.ID)
	if err != nil {
		return Payment{}, err
	}
	parts := slices.Concat([]Part{{From: o.Hold.From, To: o.To, Amount: o.Amount}}, o.Parts)
	var resolved [1]client.Transfer
	if err := b.resolve(ctx, who, []Order{{ID: o.ID, Parts: parts, Note: o.Note, Conditions: o.Conditions}}, resolved[:]); err != nil {
		return b.unsent(ctx, o.ID, err, parts...)
	}
	t := &resolved[0]
	return b.sendCapture(ctx, who, o, client.Capture{ID: t.ID, Hold: hold.Key, From: t.From, To: t.To, Amount: t.Amount, And: t.And,
		Note: t.Note, Conditions: t.Conditions, EffectiveDate: o.EffectiveDate, Force: true, ReleaseRest: o.ReleaseRest})
}

// sendCapture carries out the capture that an order has been converted to.
func (b *Bank) sendCapture(ctx context.Context, who Caller, o *CaptureOrder, q client.Capture) (Payment, error) {
	r, err := b.client.CaptureHold(ctx, q)
	if isMalformed(o.ID, &r) {
		r, err = b.confirmRefusal(ctx, r)
	}
	var parts []Part
	if r.Outcome == client.Committed {
		b.gateway(who).RestoreNotes(ctx, &r)
		first := client.Part{From: q.From, To: q.To, Amount: q.Amount, Currency: r.Transfer.Currency}
		parts = slices.Concat(b.namedParts(ctx, []client.Part{first}), o.Parts)
	}
	if err == nil && o.ReleaseRest && !q.ReleaseRest {
		_, err = b.client.ReleaseHoldFrom(ctx, q.Hold, q.From)
	}
	p := b.answer(ctx, o.ID, parts, &r)
	p.Hold = q.Hold.String()
	return p, b.named(ctx, err)
}

// captureOf converts an order, except for the hold's key, if the caller may make it.
func (b *Bank) captureOf(ctx context.Context, who Caller, o *CaptureOrder, info client.HoldInfo) (q client.Capture, err error) {
	if err := b.mayCapture(ctx, who, info, "capture"); err != nil {
		return q, err
	}
	texts := []string{info.To}
	if o.To != "" {
		texts[0] = o.To
	}
	for i := range o.Parts {
		texts = append(texts, o.Parts[i].From, o.Parts[i].To)
	}
	found, err := b.findAll(ctx, who, texts...)
	if err != nil {
		return q, err
	}
	q = client.Capture{ID: o.ID.Key, From: info.Payer(), To: found[0], Note: o.ID.noted(o.Note), EffectiveDate: o.EffectiveDate}
	if who.Owner != "" { // an owner captures only into its own accounts
		if err := b.mayPay(ctx, who, q.To); err != nil {
			return q, err
		}
	}
	if q.Conditions, err = b.resolveConditions(ctx, who, o.Conditions); err != nil {
		return q, err
	}
	q.Amount, err = o.Amount.in(client.Currency(info.Currency))
	for i := 0; err == nil && i < len(o.Parts); i++ {
		var p client.Part
		p, err = b.part(ctx, who, &o.Parts[i], found[1+2*i:])
		q.And = append(q.And, p)
	}
	return q, err
}

package bank

import (
	"cmp"
	"context"
	"errors"
	"time"

	"raftbank/client"
	"raftbank/internal/client/holdstate"
)

// Adjustment is an accepted change of a hold's amount.
type Adjustment struct {
	ID         string        `json:"id" doc:"The id as you sent it, or the key if another owner sent it."`
	Key        client.ID     `json:"key" doc:"The bank's 26-character identifier of the adjustment."`
	UUID       string        `json:"uuid,omitempty"` // the key as a UUID, unless a text id is stored
	Hold       string        `json:"hold" doc:"The key of the hold."`
	Increase   client.Amount `json:"increase,omitzero" doc:"The amount that was added to the hold."`
	Decrease   client.Amount `json:"decrease,omitzero" doc:"The amount that was given back. It is less than was requested if the hold had less left."`
	Currency   string        `json:"currency,omitempty"`
	Forced     bool          `json:"forced,omitempty" doc:"True if the increase was forced."`
	AdjustedAt time.Time     `json:"adjusted_at" doc:"When the hold was adjusted, by the bank's clock."`
	SenderText
	TextDiffers bool         `json:"text_differs,omitempty" doc:"As for a transfer."`
	Actor       client.Actor `json:"actor,omitzero"`

	Result *client.Result `json:"-"` // of AdjustHold, as in Payment
}

// AdjustmentOrder asks to increase or decrease a hold.
type AdjustmentOrder struct {
	ID       ID
	Hold     HoldRef
	Amount   Amount
	Decrease bool
	Force    bool
	Note     client.Note
}

// AdjustHold changes the amount of a hold. An owner may increase it as its payer, and decrease it as
// its payee. Errors: those of client.Client.AdjustHold; *ForbiddenError.
func (b *Bank) AdjustHold(ctx context.Context, who Caller, o AdjustmentOrder) (Adjustment, error) {
	if err := who.need(rightTransfer); err != nil {
		return Adjustment{}, err
	}
	if err := who.maySet(Terms{Forced: o.Force}); err != nil {
		return Adjustment{}, err
	}
	if who.Owner == "" && o.Hold.From != "" { // without the account, waiting for the hold is pointless
		if _, err := b.find(ctx, o.Hold.From); err != nil {
			refused, err := b.unsent(ctx, o.ID, err)
			return Adjustment{Result: refused.Result}, err
		}
	}
	q, err := o.request(ctx, b, who)
	if errors.Is(err, client.ErrNoHold) {
		refused, err := b.unsent(ctx, o.ID, err)
		return Adjustment{Result: refused.Result}, err
	}
	if err != nil {
		return Adjustment{}, err
	}
	r, err := b.client.AdjustHold(ctx, q)
	if r.Outcome == "" {
		return Adjustment{}, err
	}
	b.observe(r, Part{})
	if err != nil {
		return Adjustment{Result: &r}, b.named(ctx, err)
	}
	note := &r.Transfer.Note
	if r.StoredNote != nil {
		note = r.StoredNote
	}
	a := Adjustment{ID: cmp.Or(o.ID.Text, r.Transfer.ID.String()), Key: r.Transfer.ID, Hold: q.Hold.String(), Currency: string(r.Transfer.Currency),
		Forced: o.Force, AdjustedAt: r.CommittedAt, SenderText: senderText(note), TextDiffers: r.TextDiffers, Result: &r}
	if o.Decrease {
		a.Decrease = r.Applied
	} else {
		a.Increase = r.Applied
	}
	return a, nil
}

// request converts the order, if the caller may make it.
func (o *AdjustmentOrder) request(ctx context.Context, b *Bank, who Caller) (q client.Adjustment, err error) {
	info, key, err := b.selectHold(ctx, who, o.Hold, client.HoldQuery{Capture: o.ID.Key, Unplaced: true})
	if err = holdstate.Adjustable(info, err); err != nil {
		return q, err
	}
	q = client.Adjustment{ID: o.ID.Key, Hold: key, From: info.Payer(), Force: o.Force, Note: o.ID.noted(o.Note)}
	amount, err := o.Amount.in(client.Currency(info.Currency))
	if err != nil {
		return q, err
	}
	if o.Decrease {
		q.Decrease = amount
		return q, b.mayCapture(ctx, who, info, "decrease")
	}
	q.Increase = amount
	payer, err := b.gateway(who).MayExtend(ctx, info)
	if err == nil && !payer {
		err = forbidden("only the payer of a hold can increase it")
	}
	return q, err
}

// CancelHold releases a hold, or uses up its id if it has not arrived. An owner can only release, as
// the payee. Errors: those of ReleaseHold and client.Client.CancelHold.
func (b *Bank) CancelHold(ctx context.Context, who Caller, ref HoldRef) (Hold, error) {
	if err := who.need(rightTransfer); err != nil {
		return Hold{}, err
	}
	if ref.From == "" {
		return Hold{}, &client.Error{Code: client.CodeUsage, Phase: "route", Message: "cancelling a hold requires from, the payer's account"}
	}
	if who.Owner != "" {
		return b.ReleaseHold(ctx, who, ref)
	}
	id, err := who.HoldID(ref.ID)
	if err != nil {
		return Hold{}, err
	}
	payer, err := b.find(ctx, ref.From)
	if err != nil {
		return Hold{}, err
	}
	info, err := b.client.CancelHold(ctx, id.Key, payer)
	return b.oneHold(ctx, who, ref.ID, info, b.named(ctx, err))
}

// HoldDetails is Hold with the adjustments, and also finds a hold that was declined or cancelled.
func (b *Bank) HoldDetails(ctx context.Context, who Caller, ref HoldRef) (Hold, error) {
	if err := who.need(rightRead); err != nil {
		return Hold{}, err
	}
	info, key, err := b.selectHold(ctx, who, ref, client.HoldQuery{Unplaced: true})
	if err == nil && info.From == "" && ref.namesTransfer(ctx, b.client, &info) {
		return Hold{}, &HoldNotFoundError{missing(client.ReasonNoHold, "there is no hold %s", ref.ID)}
	}
	found := client.AdjustedHold{Hold: info}
	if err == nil && info.Initial != "" {
		found, err = b.client.HoldAdjustments(ctx, key, info.Payer())
	}
	h, err := b.oneHold(ctx, who, ref.ID, found.Hold, err)
	for i := range found.Adjustments {
		h.Adjustments = append(h.Adjustments, adjustmentOf(who, &info, &found.Adjustments[i]))
	}
	h.MoreAdjustments = found.More
	return h, err
}

func adjustmentOf(who Caller, h *client.HoldInfo, a *client.AdjustmentInfo) Adjustment {
	note := client.ParseNote(a.Text)
	return Adjustment{ID: note.SentID(who.Owner, a.ID.String()), Key: a.ID, UUID: note.UUID(a.ID.String()), Hold: h.ID, Increase: a.Increase, Decrease: a.Decrease,
		Currency: h.Currency, Forced: a.Forced, AdjustedAt: time.Unix(0, a.TimeNs).UTC(), SenderText: senderText(&note),
		Actor: who.visibleActor(a.Actor)}
}

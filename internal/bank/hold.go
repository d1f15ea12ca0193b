package bank

import (
	"cmp"
	"context"
	"errors"
	"time"

	"raftbank/client"
)

// Hold is money that is set aside, with the names of its accounts.
type Hold struct {
	ID        string    `json:"id" doc:"The id as you sent it."`
	Key       string    `json:"key" doc:"The bank's 26-character identifier of the hold. It is accepted in place of the id."`
	UUID      string    `json:"uuid,omitempty"` // the key as a UUID, unless a text id is stored
	Status    string    `json:"status" enum:"held,ended,declined,cancelled"`
	From      string    `json:"from"`
	To        string    `json:"to"`
	Currency  string    `json:"currency,omitempty"`
	Amount    string    `json:"amount" doc:"The amount set aside, with all adjustments. It is 0 if the hold was declined or cancelled."`
	Captured  string    `json:"captured" doc:"The amount captured so far."`
	Reserved  string    `json:"reserved" doc:"The amount reserved by captures that are in progress."`
	Rest      string    `json:"rest" doc:"The amount still held. For a hold that has ended, the amount returned to the payer."`
	ExpiresAt time.Time `json:"expires_at"`
	PlacedAt  time.Time `json:"placed_at,omitzero" doc:"When the hold was placed, by the bank's clock."`
	EndedBy   string    `json:"ended_by,omitempty" doc:"How the hold ended: captured (in full), released or expired. It is absent while the hold is active."`
	Forced    bool      `json:"forced,omitempty"`
	SenderText
	TextDiffers bool `json:"text_differs,omitempty" doc:"True if the request had another reference, date or metadata than the stored ones, which the response has. The request succeeded: do not send it again under a new id."`

	Requested string        `json:"requested,omitempty" doc:"The amount that was asked for, if the hold has up_to or was declined."`
	Reason    client.Reason `json:"reason,omitempty" doc:"Why the hold was declined or cancelled."`
	RefusedAt time.Time     `json:"refused_at,omitzero" doc:"When the hold was declined or cancelled, by the bank's clock."`
	Available string        `json:"available,omitempty" doc:"What the payer had available when the hold was declined for insufficient_funds."`

	Actor    client.Actor `json:"actor,omitzero" doc:"Who placed the hold, or tried to, or cancelled its id."`
	EndActor client.Actor `json:"end_actor,omitzero" doc:"Who released the hold."`

	Initial         string       `json:"initial,omitempty" doc:"The amount with which the hold was placed, if it was adjusted since."`
	Adjustments     []Adjustment `json:"adjustments,omitempty" doc:"Only from GET /v1/holds/{id}: the newest 100 adjustments, oldest first."`
	MoreAdjustments bool         `json:"more_adjustments,omitempty" doc:"True if there are older adjustments. The payer's statement has them."`

	Captures     []Payment `json:"captures,omitempty" doc:"Only in a search with related=true: the newest 20 captures, with their refunds."`
	MoreCaptures string    `json:"more_captures,omitempty" doc:"Present if captures may be incomplete. Pass it as 'after' to GET /v1/transfers for the older ones."`

	MissingNames

	Info   client.HoldInfo `json:"-"` // as its cluster has it
	Result *client.Result  `json:"-"` // of PlaceHold, as in Payment
}

// HoldOrder asks to set the amount of a part aside for its payee. End and For are those of client.Hold.
type HoldOrder struct {
	ID   ID
	Part Part
	End  time.Time
	For  time.Duration
	Note client.Note
	// Force is as in client.Hold.
	Force bool
	UpTo  bool // as in client.Hold
}

// HoldRef names an existing hold.
type HoldRef struct {
	ID   string // its id or key
	From string // the payer's name or number; needed only if several holds have the id
}

// PlaceHold places a hold and returns it as it is now. If only that last read fails, the hold's
// Result is committed.
// Errors: those of client.Client.PlaceHold and client.Client.Find; *ForbiddenError.
func (b *Bank) PlaceHold(ctx context.Context, who Caller, o HoldOrder) (Hold, error) {
	if err := who.need(rightTransfer); err != nil {
		return Hold{}, err
	}
	if err := who.maySet(Terms{Forced: o.Force}); err != nil {
		return Hold{}, err
	}
	var p client.Part
	found, err := b.findAll(ctx, who, o.Part.From, o.Part.To)
	if err == nil {
		p, err = b.part(ctx, who, &o.Part, found)
	}
	if err != nil {
		refused, err := b.unsent(ctx, o.ID, err, o.Part)
		return Hold{Result: refused.Result}, err
	}
	r, err := b.client.PlaceHold(ctx, client.Hold{ID: o.ID.Key, From: p.From, To: p.To, Amount: p.Amount, Currency: p.Currency,
		End: o.End, For: o.For, UpTo: o.UpTo, Force: o.Force, Note: o.ID.noted(o.Note)})
	if isMalformed(o.ID, &r) {
		r, err = b.confirmRefusal(ctx, r)
	} else if r.RefusedLocally() { // a client with another configuration may have placed it
		final, failed := refuse(ctx, b.client, client.Transfer{ID: o.ID.Key}, err)
		if failed != err {
			r, err = final, failed
		}
	}
	var requested []Part
	if err != nil { // a hold that is placed saves the allocation
		requested = []Part{o.Part}
	}
	placed := b.answer(ctx, o.ID, requested, &r)
	if err != nil {
		return Hold{Result: placed.Result}, b.named(ctx, err)
	}
	info, err := b.client.SelectHold(ctx, client.HoldQuery{ID: placed.Key, From: p.From})
	h, err := b.oneHold(ctx, who, placed.ID, info, err)
	h.Result, h.TextDiffers = &r, r.TextDiffers
	return h, err
}

// Hold returns a hold, whether it is active or has ended.
// Errors: *HoldNotFoundError; those of gateway.SelectHold.
func (b *Bank) Hold(ctx context.Context, who Caller, ref HoldRef) (Hold, error) {
	if err := who.need(rightRead); err != nil {
		return Hold{}, err
	}
	info, _, err := b.selectHold(ctx, who, ref, client.HoldQuery{})
	return b.oneHold(ctx, who, ref.ID, info, err)
}

// ReleaseHold ends a hold. Errors: those of Hold and client.Client.ReleaseHold; *ForbiddenError.
func (b *Bank) ReleaseHold(ctx context.Context, who Caller, ref HoldRef) (Hold, error) {
	if err := who.need(who.orSupport(rightTransfer)); err != nil {
		return Hold{}, err
	}
	info, key, err := b.selectHold(ctx, who, ref, client.HoldQuery{})
	if err == nil {
		err = b.mayCapture(ctx, who, info, "release")
	}
	if err == nil {
		info, err = b.client.ReleaseHoldFrom(ctx, key, info.Payer())
	}
	return b.oneHold(ctx, who, ref.ID, info, err)
}

// ExtendHold makes a hold expire later.
// Errors: those of Hold and client.Client.ExtendHold; *ForbiddenError.
func (b *Bank) ExtendHold(ctx context.Context, who Caller, ref HoldRef, end time.Time) (Hold, error) {
	if err := who.need(rightTransfer); err != nil {
		return Hold{}, err
	}
	info, key, err := b.selectHold(ctx, who, ref, client.HoldQuery{})
	if err != nil {
		return Hold{}, err
	}
	switch payer, err := b.gateway(who).MayExtend(ctx, info); {
	case err != nil:
		return Hold{}, err
	case !payer:
		return Hold{}, forbidden("only the payer of a hold can extend it")
	}
	info, err = b.client.ExtendHold(ctx, client.Extension{Hold: key, From: info.Payer(), End: end})
	return b.oneHold(ctx, who, ref.ID, info, b.named(ctx, err))
}

// EraseHoldText erases the text of every hold with an id, and returns the first of them. It is not
// for callers with an owner. Errors: those of Hold and client.Client.Erase; *ForbiddenError.
func (b *Bank) EraseHoldText(ctx context.Context, who Caller, ref HoldRef) (Hold, error) {
	if err := who.needBankWide(rightAccounts); err != nil {
		return Hold{}, err
	}
	seen := 0
	info, key, err := b.selectHold(ctx, who, ref, client.HoldQuery{Visible: func(client.HoldInfo) (bool, error) {
		seen++
		return seen == 1, nil
	}})
	if err == nil {
		_, err = b.client.Erase(ctx, client.Erasure{IDs: []client.ID{key}})
	} else if errors.As(err, new(*HoldNotFoundError)) {
		err = cmp.Or(b.eraseUnplaced(ctx, who, ref), err)
	}
	if err == nil {
		info, err = b.client.SelectHold(ctx, client.HoldQuery{ID: key, From: info.Payer()})
	}
	return b.oneHold(ctx, who, ref.ID, info, err)
}

// Holds returns a page of the active holds that an account pays, as client.Client.Holds does.
// Errors: also those of Account.
func (b *Bank) Holds(ctx context.Context, who Caller, account string, before uint64) (holds []Hold, next uint64, err error) {
	payer, err := b.Account(ctx, who, account)
	if err != nil {
		return nil, 0, err
	}
	infos, next, err := b.client.Holds(ctx, payer, before)
	return b.namedHolds(ctx, who, infos), next, err
}

// IncomingHolds returns a page of the active holds for a payee, which replaces q.Payee.
// Errors: those of Account and client.Client.IncomingHolds.
func (b *Bank) IncomingHolds(ctx context.Context, who Caller, payee string, q client.IncomingQuery) (holds []Hold, next string, err error) {
	if q.Payee, err = b.Account(ctx, who, payee); err != nil {
		return nil, "", err
	}
	infos, next, err := b.client.IncomingHolds(ctx, q)
	return b.namedHolds(ctx, who, infos), next, err
}

// selectHold finds a hold among those that the caller may see, and returns its key too. q has what
// else the request says about it.
func (b *Bank) selectHold(ctx context.Context, who Caller, ref HoldRef, q client.HoldQuery) (info client.HoldInfo, key client.ID, err error) {
	if ref.From != "" {
		q.From, err = b.find(ctx, ref.From)
	}
	if err == nil {
		info, key, err = b.gateway(who).SelectHold(ctx, ref.ID, q)
	}
	switch {
	case !errors.Is(err, client.ErrNoHold) && !isNoAccount(err):
	case ref.From != "": // the same answer whether or not the account exists
		err = &HoldNotFoundError{missing(client.ReasonNoHold, "there is no hold %s on account %s", ref.ID, ref.From)}
	default:
		err = &HoldNotFoundError{missing(client.ReasonNoHold, "there is no hold %s", ref.ID)}
	}
	return info, key, err
}

// mayCapture returns a *ForbiddenError unless the caller may capture and release a hold.
func (b *Bank) mayCapture(ctx context.Context, who Caller, info client.HoldInfo, verb string) error {
	payee, err := b.gateway(who).MayCapture(ctx, info)
	if err == nil && !payee {
		err = forbidden("only the payee of a hold can %s it", verb)
	}
	return err
}

// oneHold returns the hold that a request has named by an id, unless the request has failed.
func (b *Bank) oneHold(ctx context.Context, who Caller, id string, info client.HoldInfo, err error) (Hold, error) {
	if err != nil {
		return Hold{}, err
	}
	h := b.namedHolds(ctx, who, []client.HoldInfo{info})[0]
	h.ID = id
	return h, nil
}

// namedHolds converts holds. Those that the caller did not place have their key as their id.
func (b *Bank) namedHolds(ctx context.Context, who Caller, infos []client.HoldInfo) []Hold {
	var all []client.Account
	for _, h := range infos {
		all = append(all, h.Payer(), h.Payee())
	}
	return holdsWithNames(who, infos, b.client.Names(ctx, all...))
}

func holdsWithNames(who Caller, infos []client.HoldInfo, names map[client.Account]string) []Hold {
	out := make([]Hold, len(infos))
	for i, h := range infos {
		note := client.ParseNote(h.Text)
		out[i] = Hold{ID: note.SentID(who.Owner, h.ID), Key: h.ID, Status: h.Status, EndedBy: h.EndedBy, From: names[h.Payer()], To: names[h.Payee()],
			Currency: h.Currency, Amount: h.Amount, Captured: h.Captured, Reserved: h.Reserved, Rest: h.Rest,
			ExpiresAt: time.Unix(h.End, 0).UTC(), Forced: h.Forced, SenderText: senderText(&note), Info: h}
		out[i].UUID = note.UUID(h.ID)
		out[i].Available = h.Available
		out[i].Requested, out[i].Initial = h.Requested, h.Initial
		out[i].Actor, out[i].EndActor = who.visibleActor(h.Actor), who.visibleActor(h.EndActor)
		if h.RefusedNs != 0 {
			out[i].Reason, out[i].RefusedAt = client.Reason(h.Reason), time.Unix(0, h.RefusedNs).UTC()
		}
		if h.From == "" {
			out[i].From, out[i].To = "", ""
		}
		if h.PlacedNs != 0 {
			out[i].PlacedAt = time.Unix(0, h.PlacedNs).UTC()
		}
	}
	return out
}

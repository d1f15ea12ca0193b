package client

import (
	"context"
	"errors"
	"slices"
	"strings"

	"raftbank/internal/core/shard"
)

// GatewayBank is what a Gateway needs from a client. *Client implements it.
type GatewayBank interface {
	OwnerOf(ctx context.Context, a Account) (string, error)
	GetTransfer(ctx context.Context, id ID) (TransferRecord, error)
	LookUp(ctx context.Context, ts []Transfer) ([]Known, error)
	Cancel(ctx context.Context, id ID) (Result, error)
	SelectHold(ctx context.Context, q HoldQuery) (HoldInfo, error)
}

// Gateway has the rules for a program that executes other people's requests, as the HTTP API does:
// what a caller may see and do, and how its retries are answered. It has no state, so a program can
// make one per request.
//
// A caller names a transfer or a hold either by the text that it sent as the id (see TextID), or by
// its key. The key is the ID derived from that text, and is what other owners see in their
// statements.
type Gateway struct {
	Bank GatewayBank
	// Owner restricts the caller to this owner's accounts and to the transfers and holds that involve
	// them. If it is empty, the caller is not restricted.
	Owner string
}

// ErrNotSender means that an owner tried to cancel a transfer that it is not known to have sent.
var ErrNotSender = errors.New("only the sender of a transfer can cancel it")

// Owns reports whether the caller may see an account and pay from it.
//
// Errors: as those of Client.OwnerOf.
func (g Gateway) Owns(ctx context.Context, a Account) (bool, error) {
	if g.Owner == "" {
		return true, nil
	}
	owner, err := g.Bank.OwnerOf(ctx, a)
	if errors.Is(err, ErrUnavailable) && shard.Account(a).Series() != shard.SeriesOf(g.Owner) {
		return false, nil // the number rules it out, so a counterparty's outage need not stop the caller
	}
	return err == nil && owner == g.Owner, err
}

// VisibleParts returns the parts of a transfer that pay from or to one of the caller's accounts.
//
// Errors: as those of Owns.
func (g Gateway) VisibleParts(ctx context.Context, parts []Part) ([]Part, error) {
	return g.visible(ctx, parts, visibilityFacts{committed: true})
}

func (g Gateway) visible(ctx context.Context, parts []Part, s visibilityFacts) ([]Part, error) {
	if g.Owner == "" {
		return parts, nil
	}
	return visibleParts(parts, s, func(a Account) (bool, error) { return g.Owns(ctx, a) })
}

// MayCapture reports whether the caller may capture and release a hold, which only its payee may.
//
// Errors: as those of Owns.
func (g Gateway) MayCapture(ctx context.Context, h HoldInfo) (bool, error) {
	return g.Owns(ctx, h.Payee())
}

// MayExtend reports whether the caller may extend a hold. Only its payer may, because the payee
// could otherwise block the payer's money indefinitely.
//
// Errors: as those of Owns.
func (g Gateway) MayExtend(ctx context.Context, h HoldInfo) (bool, error) {
	return g.Owns(ctx, h.Payer())
}

// SelectHold is Client.SelectHold for the hold that the caller names by its id or key, which replaces
// q.ID. It also returns the key. Unless q.Visible is set, only the caller's holds are considered.
//
// Errors: as those of Client.SelectHold and TextID.
func (g Gateway) SelectHold(ctx context.Context, text string, q HoldQuery) (h HoldInfo, key ID, err error) {
	if q.ID, err = TextID("hold", g.Owner, text); err != nil {
		return h, key, err
	}
	if q.Visible == nil {
		own := q.ID.String()
		q.Visible = func(h HoldInfo) (bool, error) {
			if !h.Placed() { // a payee must not learn why a payer was refused
				if h.ID == own || h.From == "" {
					return h.ID == own, nil
				}
				return g.Owns(ctx, h.Payer())
			}
			visible, err := g.VisibleParts(ctx, []Part{{From: h.Payer(), To: h.Payee()}})
			return len(visible) > 0, err
		}
	}
	h, err = g.Bank.SelectHold(ctx, q)
	if other, ok := asKey(text, q.ID); ok && errors.Is(err, ErrNoHold) {
		q.ID = other
		h, err = g.Bank.SelectHold(ctx, q)
	}
	h.Actor, h.EndActor = g.VisibleActor(h.Actor), g.VisibleActor(h.EndActor)
	return h, q.ID, err
}

// asKey parses text as a key. It reports whether text is a valid key that differs from id, the ID
// that TextID derived from the same text.
func asKey(text string, id ID) (ID, bool) {
	key, err := ParseID(text)
	return key, err == nil && key != id
}

// GetTransfer returns the transfer that the caller names by its id or key. An owner sees other
// owners' transfers only if they involve its accounts, and not their failed attempts to pay it.
//
// Errors: ErrNotFound, also if the id is a hold's; ErrUnavailable if a silent cluster may know more;
// those of TextID; ErrClosed.
func (g Gateway) GetTransfer(ctx context.Context, text string) (VisibleTransfer, error) {
	return g.getTransfer(ctx, text, false)
}

// getTransfer implements GetTransfer and, with forDisplay, ReadTransfer.
func (g Gateway) getTransfer(ctx context.Context, text string, forDisplay bool) (VisibleTransfer, error) {
	id, err := TextID("transfer", g.Owner, text)
	if err != nil {
		return VisibleTransfer{}, err
	}
	r, err := orPartial(g.Bank.GetTransfer(ctx, id))
	sender := g.Owner == "" || r.Outcome != NotFound
	key, mayBeKey := asKey(text, id)
	switch {
	case err != nil || !mayBeKey:
	case r.Outcome == NotFound:
		id = key
		r, err = orPartial(g.Bank.GetTransfer(ctx, id))
	case forDisplay && r.Error != nil && r.Outcome == "": // no cluster that has answered has the id
		return g.getByKeyDuringOutage(ctx, key, &r)
	}
	if err != nil {
		return VisibleTransfer{}, err
	}
	return g.visibleTransfer(ctx, id, r, sender)
}

// visibleTransfer returns what the caller may see of the record under an id. sender says that the
// id is in the caller's own namespace.
func (g Gateway) visibleTransfer(ctx context.Context, id ID, r TransferRecord, sender bool) (VisibleTransfer, error) {
	switch {
	case r.Error != nil:
		return VisibleTransfer{}, r.Error
	case r.Outcome == NotFound:
		return VisibleTransfer{}, ErrNotFound
	}
	var all []VisibleTransfer
	for _, r := range append([]TransferRecord{r}, r.Others...) {
		parts, err := g.visible(ctx, r.Parts, visibilityFacts{committed: r.Outcome == Committed, sender: sender})
		if err != nil {
			return VisibleTransfer{}, err
		}
		cancelledUnseen := sender && len(r.Parts) == 0 // before any cluster had seen its content
		if placesHold(&r) || len(parts) == 0 && !cancelledUnseen {
			continue
		}
		t := visibleTransferOf(id, &r, parts)
		t.Actor = g.VisibleActor(r.Actor)
		t.Reason = g.VisibleReason(ctx, r.Reason, r.cause, r.Parts)
		if g.Owner == "" {
			t.Shards = r.Shards
		}
		all = append(all, t)
	}
	if all == nil {
		return VisibleTransfer{}, ErrNotFound
	}
	if len(all) > 1 {
		all[0].Others = all[1:]
	}
	return all[0], nil
}

// ReadTransfer is GetTransfer for a caller that only displays the result. It also finds an owner's
// transfer by its key while a cluster is silent that takes no part in that transfer.
//
// GetTransfer fails then, because the text could also be the owner's id of a transfer on the silent
// cluster. But the owner's cluster takes part in every transfer that the owner sees, so if it has no
// record of that id, no such transfer has committed. One may still commit later, as it may after any
// read. Do not choose a transfer to cancel or refund with this method.
//
// Errors: as those of GetTransfer.
func (g Gateway) ReadTransfer(ctx context.Context, text string) (VisibleTransfer, error) {
	return g.getTransfer(ctx, text, true)
}

// getByKeyDuringOutage returns the transfer with a key, if all of its participants have answered
// byID, the incomplete lookup of the same text as an id. The owner's cluster is one of them.
// Otherwise it returns the error of byID.
func (g Gateway) getByKeyDuringOutage(ctx context.Context, key ID, byID *TransferRecord) (VisibleTransfer, error) {
	r, err := orPartial(g.Bank.GetTransfer(ctx, key))
	if err != nil {
		return VisibleTransfer{}, err
	}
	for _, found := range append([]TransferRecord{r}, r.Others...) {
		for i := range found.Shards {
			if !hasNoRecordOn(byID, found.Shards[i].Shard) {
				return VisibleTransfer{}, byID.Error
			}
		}
	}
	t, err := g.visibleTransfer(ctx, key, r, false)
	if errors.Is(err, ErrNotFound) { // the silent cluster may have the id
		return VisibleTransfer{}, byID.Error
	}
	return t, err
}

// hasNoRecordOn reports whether a cluster has answered that it has nothing under the id of r.
func hasNoRecordOn(r *TransferRecord, cluster int) bool {
	return slices.ContainsFunc(r.Shards, func(s ShardTransfer) bool { return s.Shard == cluster && s.State == "none" })
}

// placesHold reports whether the record is that of a hold, which moves no money.
func placesHold(r *TransferRecord) bool {
	return slices.ContainsFunc(r.Shards, func(s ShardTransfer) bool {
		return slices.ContainsFunc(s.Entries, func(e Entry) bool { return strings.HasPrefix(e.Kind, "hold") })
	})
}

// Cancel is Client.Cancel for the transfer that the caller names by its id or key. Once the transfer
// is identified, the end of ctx does not interrupt the cancellation.
//
// Errors: as those of Client.Cancel and GetTransfer; ErrNotSender; ErrNotFound if the id is a hold's.
func (g Gateway) Cancel(ctx context.Context, text string) (Result, error) {
	id, err := g.idToCancel(ctx, text)
	if err != nil {
		return Result{}, err
	}
	r, err := g.Bank.Cancel(context.WithoutCancel(ctx), id)
	if errors.Is(err, ErrCommitted) {
		if _, none := g.Bank.SelectHold(ctx, HoldQuery{ID: id}); r.Hold != nil || none == nil || errors.Is(none, ErrHoldAmbiguous) {
			err = ErrNotFound
		}
	}
	t := &r.Transfer
	if t.From != 0 && g.VisibleReason(ctx, r.Reason, r.Account, append([]Part{{From: t.From, To: t.To}}, t.And...)) != r.Reason {
		r.Reason, r.Account, r.Available, r.why = ReasonDeclined, 0, Amount{}, ""
	}
	return r, err
}

// idToCancel returns the ID to cancel. An owner's text that looks like a key is ambiguous: it may
// be that key, or the owner's own id, which is hashed to another key. Cancelling the wrong ID would
// report success while the transfer could still commit.
func (g Gateway) idToCancel(ctx context.Context, text string) (ID, error) {
	id, err := TextID("transfer", g.Owner, text)
	key, ambiguous := asKey(text, id)
	if err != nil || !ambiguous {
		return id, err
	}
	r, err := orPartial(g.Bank.GetTransfer(ctx, key))
	switch note := ParseNote(r.Text); {
	case err != nil:
		return id, err
	case note.SentID(g.Owner, key.String()) != key.String(): // the note shows that this owner sent it
		return key, nil
	case r.Error != nil:
		return id, r.Error
	}
	switch t, err := g.GetTransfer(ctx, text); {
	case errors.Is(err, ErrNotFound), err == nil && t.Key != key:
		return id, nil
	case err != nil:
		return id, err
	case t.Outcome == Committed:
		return id, ErrCommitted
	}
	return id, ErrNotSender
}

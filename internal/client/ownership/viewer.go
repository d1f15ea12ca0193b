package ownership

import (
	"context"
	"errors"

	"raftbank/api"
	"raftbank/internal/core/shard"
)

var (
	errUnavailable = &api.Error{Code: api.CodeUnavailable}
	errNoHold      = &api.Error{Code: api.CodeRefused, Reason: api.ReasonNoHold}
)

// Bank finds the owners of accounts.
type Bank interface {
	OwnerOf(ctx context.Context, a api.Account) (string, error)
}

// Viewer is a caller that reads the bank. It has no state, so a program can make one per request.
type Viewer struct {
	Bank Bank
	// Owner restricts the caller to this owner's accounts and to the transfers and holds that involve
	// them. If it is empty, the caller is not restricted.
	Owner string
}

// Owns reports whether the caller may see an account and pay from it.
//
// Errors: as those of Bank.OwnerOf.
func (v Viewer) Owns(ctx context.Context, a api.Account) (bool, error) {
	if v.Owner == "" {
		return true, nil
	}
	owner, err := v.Bank.OwnerOf(ctx, a)
	if errors.Is(err, errUnavailable) && shard.Account(a).Series() != shard.SeriesOf(v.Owner) {
		return false, nil // the number rules it out, so a counterparty's outage need not stop the caller
	}
	return err == nil && owner == v.Owner, err
}

// VisibleParts returns the parts of a transfer that the caller may see.
//
// Errors: as those of Owns.
func (v Viewer) VisibleParts(ctx context.Context, parts []api.Part, f Facts) ([]api.Part, error) {
	if v.Owner == "" {
		return parts, nil
	}
	return VisibleParts(parts, f, func(a api.Account) (bool, error) { return v.Owns(ctx, a) })
}

// ActorName is the Actor.By of every token with an owner. Such a token's name may identify a
// customer, and actors cannot be erased.
const ActorName = "owner"

// VisibleActor returns an actor if the caller may see it. An owner sees none.
func (v Viewer) VisibleActor(a api.Actor) api.Actor {
	if v.Owner != "" {
		return api.Actor{}
	}
	return a
}

// VisibleConditions returns the conditions of a payment if their accounts are the caller's, and
// otherwise nil. They are also hidden if an owner cannot be looked up.
func (v Viewer) VisibleConditions(ctx context.Context, conditions []api.Condition) []api.Condition {
	for _, c := range conditions {
		if own, _ := v.Owns(ctx, c.Account); !own {
			return nil
		}
	}
	return conditions
}

// SeesHold reports whether the caller may see a hold. own is the ID that the caller's text stands for.
//
// Errors: as those of Owns.
func (v Viewer) SeesHold(ctx context.Context, h api.HoldInfo, own api.ID) (bool, error) {
	if !h.Placed() { // a payee must not learn why a payer was refused
		if sent := h.ID == own.String(); sent || h.From == "" {
			return sent, nil
		}
		return v.Owns(ctx, h.Payer())
	}
	visible, err := v.VisibleParts(ctx, []api.Part{{From: h.Payer(), To: h.Payee()}}, Facts{Committed: true})
	return len(visible) > 0, err
}

// FindHold returns the hold that the caller names by a text, and its key. It calls find with own, the
// ID that the text stands for, and then with the text as a key if there is no such hold.
func (v Viewer) FindHold(text string, own api.ID, find func(api.ID) (api.HoldInfo, error)) (api.HoldInfo, api.ID, error) {
	key := own
	h, err := find(key)
	if other, ok := AsKey(text, own); ok && errors.Is(err, errNoHold) {
		key = other
		h, err = find(key)
	}
	h.Actor, h.EndActor = v.VisibleActor(h.Actor), v.VisibleActor(h.EndActor)
	return h, key, err
}

// AsKey parses text as a key. It reports whether text is a valid key that differs from id, the ID
// that client.TextID derived from the same text.
func AsKey(text string, id api.ID) (api.ID, bool) {
	key, err := api.ParseID(text)
	return key, err == nil && key != id
}

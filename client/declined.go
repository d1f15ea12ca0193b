package client

import (
	"context"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// privateReasons reveal the funds or the state of an account. VisibleReason replaces all of them
// with ReasonDeclined. If it replaced only insufficient funds, ReasonDeclined would reveal just as
// much.
var privateReasons = []Reason{
	ReasonInsufficientFunds, ReasonNoDebits, ReasonNoCredits, ReasonAccountClosed, ReasonOverflow, ReasonMaxBalance,
}

// VisibleReason returns the reason for which a transfer was aborted, as the caller may know it. If
// another customer pays one of the parts, and the reason would reveal the funds or state of an
// account that the owner does not own, the owner gets ReasonDeclined instead. parts are all parts
// of the transfer, and cause is the account that caused the refusal, or 0 if that is not known.
func (g Gateway) VisibleReason(ctx context.Context, reason Reason, cause Account, parts []Part) Reason {
	if g.Owner == "" || !slices.Contains(privateReasons, reason) {
		return reason
	}
	foreign := func(a Account) bool {
		own, _ := g.Owns(ctx, a) // if the lookup fails, the reason stays hidden
		return !own
	}
	if (cause == 0 || foreign(cause)) && slices.ContainsFunc(parts, func(p Part) bool { return !p.From.OfBank() && foreign(p.From) }) {
		return ReasonDeclined
	}
	return reason
}

// findCause returns the account that caused the refusal of a transfer with several parts. It
// returns 0 if VisibleReason does not need the account, or if no cluster reports it in time.
func (c *Client) findCause(ctx context.Context, id ID, r *TransferRecord) Account {
	if r.Outcome != Aborted || len(r.Parts) < 2 || !slices.Contains(privateReasons, r.Reason) {
		return 0
	}
	ctx, cancel := context.WithTimeout(ctx, refusalLookupTimeout)
	defer cancel()
	for i := range r.Shards {
		if t := &r.Shards[i]; Reason(t.Reason) == r.Reason && r.isAt(t) {
			stored, err := c.view.AskResults(ctx, shard.ID(t.Shard), 1, statusRequest([]ledger.TransferID{ledger.TransferID(id)}))
			if err == nil && stored[0].Account != 0 {
				return Account(stored[0].Account)
			}
		}
	}
	return 0
}

package ownership

import (
	"context"
	"slices"

	"raftbank/api"
)

// privateReasons reveal the funds or the state of an account. VisibleReason replaces all of them
// with ReasonDeclined. If it replaced only insufficient funds, ReasonDeclined would reveal just as
// much.
var privateReasons = []api.Reason{
	api.ReasonInsufficientFunds, api.ReasonNoDebits, api.ReasonNoCredits, api.ReasonAccountClosed, api.ReasonOverflow, api.ReasonMaxBalance,
	api.ReasonConditionFailed,
}

// IsPrivate reports whether VisibleReason may hide a reason.
func IsPrivate(r api.Reason) bool { return slices.Contains(privateReasons, r) }

// VisibleReason returns the reason for which a transfer was aborted, as the caller may know it. If
// another customer pays one of the parts, and the reason would reveal the funds or state of an
// account that the owner does not own, the owner gets ReasonDeclined instead. parts are all parts
// of the transfer, and cause is the account that caused the refusal, or 0 if that is not known.
// A failed condition is shown only to its account's owner, even if another pays.
func (v Viewer) VisibleReason(ctx context.Context, reason api.Reason, cause api.Account, parts []api.Part) api.Reason {
	if v.Owner == "" || !IsPrivate(reason) {
		return reason
	}
	foreign := func(a api.Account) bool {
		own, _ := v.Owns(ctx, a) // if the lookup fails, the reason stays hidden
		return !own
	}
	if cause != 0 && !foreign(cause) {
		return reason
	}
	if reason == api.ReasonConditionFailed || slices.ContainsFunc(parts, func(p api.Part) bool { return !p.From.OfBank() && foreign(p.From) }) {
		return api.ReasonDeclined
	}
	return reason
}

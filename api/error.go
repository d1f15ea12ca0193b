package api

import "strings"

// Error describes a failed call, with a message for people and codes for programs. Use errors.Is to
// compare it with the Err values of package client.
type Error struct {
	Code      string `json:"code"` // a stable word, such as "refused"
	Message   string `json:"message"`
	Shard     int    `json:"shard,omitempty"` // the cluster that did not answer, or that refused
	Phase     string `json:"phase,omitempty"` // the step that failed, such as route, prepare or read
	Retryable bool   `json:"retryable"`       // the same call, with the same id, may succeed later
	Hint      string `json:"hint,omitempty"`  // what to do next, usually a command
	ID        string `json:"id,omitempty"`    // the id of the transfer; ParseID reads it

	// Cause says more precisely than Code why a request got no answer. It may be empty.
	Cause Cause `json:"-"`
	// Detail is Message without the outcome and the suggested next step, for callers that write
	// their own message. It is empty if Message has only the explanation.
	Detail string `json:"-"`

	// ContextErr is the error of the call's context, such as context.Canceled, if that had ended when
	// the call failed as unavailable or with an unknown outcome. errors.Is matches it too.
	ContextErr error `json:"-"`

	// The remaining fields describe a transfer that the bank refused.
	Reason    Reason  `json:"-"`
	Account   Account `json:"-"` // the account that caused the refusal
	Available Amount  `json:"-"` // the available funds at that moment; with ErrRefundExceeded, what is left to refund
	Asked     Amount  `json:"-"`

	// With CodeReferenceDiffers, the reference and the date with which the id has paid.
	StoredReference string `json:"-"`
	StoredDate      string `json:"-"`
}

// Codes of an Error.
const (
	CodeUsage        = "usage"        // the call is invalid, or the client's configuration is not the bank's
	CodeRefused      = "refused"      // a rule of the bank refused the request
	CodeUnavailable  = "unavailable"  // this call was not applied; an earlier one with the same id may have been
	CodeUnknown      = "unknown"      // the outcome is unknown; retry with the same id
	CodeUnauthorised = "unauthorised" // the token is missing, invalid or lacks a right; nothing was applied
	CodeViolation    = "violation"    // a check proved that one of the bank's invariants is broken
	CodeInternal     = "internal"

	// CodeReferenceDiffers means that the id has paid, but with another reference or date. It is
	// not a refusal.
	CodeReferenceDiffers = "reference_differs"
)

// Error returns Message.
func (e *Error) Error() string { return e.Message }

// OtherConfiguration reports whether the error is caused by a client configuration that is not the
// bank's, or by servers that now run another bank.
func (e *Error) OtherConfiguration() bool {
	return e.Cause == CauseOtherConfiguration || e.Cause == CauseOtherBank
}

// Naming returns the message with the given name in place of the number of Error.Account.
func (e *Error) Naming(name string) string {
	return strings.Replace(e.Message, "account "+e.Account.String(), name, 1)
}

// Is reports whether target is ContextErr, or an *Error with the same Code and, if target has a
// Reason, the same Reason. A refusal that leaves its id open matches only a target with its Reason,
// so that the caller does not go on to a new id. errors.Is calls this method.
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	if !ok {
		return target != nil && target == e.ContextErr
	}
	return t.Code == e.Code && (t.Reason == e.Reason || t.Reason == "" && !e.idMayHavePaid())
}

// idMayHavePaid reports whether a refusal says nothing about earlier requests with its id.
func (e *Error) idMayHavePaid() bool {
	switch e.Reason {
	case ReasonIDConflict, ReasonHoldAmbiguous, ReasonPaymentAmbiguous, ReasonAmountAmbiguous:
		return true
	}
	return false
}

// Cause identifies why a request got no answer, more precisely than Error.Code does. Test it
// instead of the message, whose wording may change. It is empty for causes that have no code, and
// later versions may add codes.
type Cause string

// Values of Cause.
const (
	CauseNoServer           Cause = "no_server"           // no server of a cluster can be reached
	CauseUnreachable        Cause = "unreachable"         // the one server that was asked cannot be reached
	CauseNotServing         Cause = "not_serving"         // the server answers, but is not ready for requests
	CauseOtherConfiguration Cause = "other_configuration" // the client's configuration is not the bank's
	CauseUnauthorised       Cause = "unauthorised"        // the token is missing, invalid, or lacks a right
	CauseOverloaded         Cause = "overloaded"          // a cluster is too busy to take the request in time
	CauseOldServer          Cause = "old_server"          // a server runs a release that is too old for this client
	CauseOtherBank          Cause = "other_bank"          // the servers have founded a new bank; the client stays unusable
	CauseMemoryFull         Cause = "memory_full"         // a cluster takes no new accounts or holds until it has more memory
	CauseQuota              Cause = "quota"               // an id could not be cancelled in time, because of the quota on cancellations
	CauseDamaged            Cause = "damaged"             // the request needs a damaged block of the history; see raftbank repair
	CauseHoldNotPlaced      Cause = "hold_not_placed"     // an adjustment has arrived before its hold
	CauseOvertaken          Cause = "overtaken"           // a change is refused, but an earlier copy may have been applied
)

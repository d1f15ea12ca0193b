package api

import "strings"

// Error is what went wrong, for people and for programs. errors.Is compares it with the Err values of package client.
type Error struct {
	Code      string `json:"code"` // one of the codes below
	Message   string `json:"message"`
	Shard     int    `json:"shard,omitempty"` // the cluster that did not answer, or refused
	Phase     string `json:"phase,omitempty"` // route, prepare, finish, read, ...
	Retryable bool   `json:"retryable"`       // the same call, with the same id, may succeed later
	Hint      string `json:"hint,omitempty"`  // the next command
	ID        string `json:"id,omitempty"`    // of the transfer: ParseID reads it

	// Cause says more precisely than Code why a request got no answer; empty if nothing does.
	Cause Cause `json:"-"`
	// Detail is the explanation alone, for callers that word the outcome and the next step
	// themselves; empty if Message has nothing else.
	Detail string `json:"-"`

	// Of a transfer that the bank refused.
	Reason    Reason  `json:"-"`
	Account   Account `json:"-"` // which one lacks the funds, or does not exist
	Available Amount  `json:"-"` // with insufficient funds, at that moment; with ErrRefundExceeded, what is left
	Asked     Amount  `json:"-"`
}

// Codes of an Error.
const (
	CodeUsage        = "usage"        // the call makes no sense, or the configurations differ
	CodeRefused      = "refused"      // by the rules of the bank
	CodeUnavailable  = "unavailable"  // surely not applied by this call; an earlier one under the same id may have been
	CodeUnknown      = "unknown"      // outcome unknown: ask again with the id
	CodeUnauthorised = "unauthorised" // the token is missing, or not good for this. Nothing was applied
	CodeViolation    = "violation"    // a check proved that the bank broke a promise
	CodeInternal     = "internal"
)

// Error implements error with the message alone.
func (e *Error) Error() string { return e.Message }

// OtherConfiguration reports whether the error comes from a configuration here that is not the bank's,
// or from servers that now run another bank.
func (e *Error) OtherConfiguration() bool {
	return e.Cause == CauseOtherConfiguration || e.Cause == CauseOtherBank
}

// Naming returns the message with a name in place of the number of Error.Account.
func (e *Error) Naming(name string) string {
	return strings.Replace(e.Message, "account "+e.Account.String(), name, 1)
}

// Is lets errors.Is compare code and reason.
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	return ok && t.Code == e.Code && (t.Reason == "" || t.Reason == e.Reason)
}

// Cause identifies why a request got no answer, more precisely than Error.Code does. Test it
// instead of the message, whose wording may change. It is empty for causes that have no code, and
// later versions may add codes.
type Cause string

// Causes.
const (
	CauseNoServer           Cause = "no_server"           // no server of a cluster can be reached
	CauseUnreachable        Cause = "unreachable"         // the one server that was asked cannot be reached
	CauseNotServing         Cause = "not_serving"         // the server answers, but is not ready for requests
	CauseOtherConfiguration Cause = "other_configuration" // the client's configuration is not the bank's
	CauseUnauthorised       Cause = "unauthorised"        // the token is missing, invalid, or lacks a right
	CauseOverloaded         Cause = "overloaded"          // a cluster is too busy to take the request in time
	CauseOldServer          Cause = "old_server"          // a server runs release 0.1, which this client cannot talk to
	CauseOtherBank          Cause = "other_bank"          // the servers have founded a new bank; the client stays unusable
	CauseMemoryFull         Cause = "memory_full"         // a cluster takes no new accounts or holds until it has more memory
	CauseHoldNotPlaced      Cause = "hold_not_placed"     // an adjustment has arrived before its hold
	CauseOvertaken          Cause = "overtaken"           // a change is refused, but an earlier copy may have been applied
)

package client

import (
	"errors"
	"strings"
)

// Error is what went wrong, for people and for programs. errors.Is compares it with the Err values of this package.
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

	note string // with CauseUnreachable and CauseNotServing: ServerStatus.Detail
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

// What errors.Is finds. Of a transfer, every one but ErrUnknownOutcome says that this call moved no money. After ErrUnknownOutcome only a transfer's own
// outcome says more: ErrUnavailable of the next call does not.
var (
	// ErrClosed: the client is closed.
	ErrClosed = errors.New("client is closed")
	// ErrNotFound: no shard knows the transfer.
	ErrNotFound = errors.New("no shard has a record of this transfer")
	// ErrCommitted: it is too late to cancel the transfer.
	ErrCommitted = errors.New("too late to cancel: the transfer is committed")

	// ErrUnknownOutcome: nobody answered in time. Send the same transfer again, or call Resolve with Error.ID.
	ErrUnknownOutcome error = &Error{Code: CodeUnknown, Message: "outcome unknown"}
	// ErrUnavailable: a cluster that is needed cannot be reached, or is overloaded. Try again with the same id.
	ErrUnavailable error = &Error{Code: CodeUnavailable, Message: "unavailable"}
	// ErrUnauthorised: the bank wants a token, or another one than Options.Token.
	ErrUnauthorised error = &Error{Code: CodeUnauthorised, Message: "not authorised"}

	// ErrRefused stands for every reason. The id stays used up: a new attempt takes a new one.
	ErrRefused           error = &Error{Code: CodeRefused, Message: "refused"}
	ErrInsufficientFunds error = refusedFor(ReasonInsufficientFunds)
	ErrNoAccount         error = refusedFor(ReasonNoAccount)
	ErrAccountClosed     error = refusedFor(ReasonAccountClosed)
	ErrIDConflict        error = refusedFor(ReasonIDConflict)
	ErrCancelled         error = refusedFor(ReasonCancelled)
	ErrTimedOut          error = refusedFor(ReasonTimedOut)
	ErrNoHold            error = refusedFor(ReasonNoHold)
	ErrHoldExceeded      error = refusedFor(ReasonHoldExceeded)

	// ErrHoldAmbiguous means that holds of several payers have the id. Nothing was sent, and unlike
	// other refusals it does not use up the id of a capture. Repeat the call with the payer: set
	// Capture.From, or use ReleaseHoldFrom or SelectHold.
	ErrHoldAmbiguous error = refusedFor(ReasonHoldAmbiguous)

	// Of refunds. After ErrPaymentAmbiguous, repeat the call with the same id and Refund.From.
	ErrNoPayment        error = refusedFor(ReasonNoPayment)
	ErrNotRefundable    error = refusedFor(ReasonNotRefundable)
	ErrRefundExceeded   error = refusedFor(ReasonRefundExceeded)
	ErrPaymentAmbiguous error = refusedFor(ReasonPaymentAmbiguous)

	// ErrAmountAmbiguous means that several owners paid for a payment, so that Refund.Amount could mean
	// several things. Nothing was sent: repeat the call with the same id and Refund.Total or Amounts.
	ErrAmountAmbiguous error = refusedFor(ReasonAmountAmbiguous)

	// Of accounts that are opened or changed.
	ErrOtherSettings error = refusedFor(ReasonOtherSettings)
	ErrNotEmpty      error = refusedFor(ReasonNotEmpty)
)

func refusedFor(r Reason) *Error { return &Error{Code: CodeRefused, Message: string(r), Reason: r} }

// Error implements error with the message alone.
func (e *Error) Error() string { return e.Message }

// OtherConfiguration reports whether the error comes from a configuration here that is not the bank's.
func (e *Error) OtherConfiguration() bool { return e.Cause == CauseOtherConfiguration }

// Naming returns the message with a name in place of the number of Error.Account.
func (e *Error) Naming(name string) string {
	return strings.Replace(e.Message, accountText(e.Account.String()), name, 1)
}

// accountText is how every message refers to Error.Account, so that Naming finds it.
func accountText(account string) string { return "account " + account }

// Is lets errors.Is compare code and reason.
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	return ok && t.Code == e.Code && (t.Reason == "" || t.Reason == e.Reason)
}

package client

import (
	"errors"

	"raftbank/api"
	"raftbank/internal/client/conn"
)

// Errors to test for with errors.Is. For a transfer, every error except ErrUnknownOutcome and
// ErrReferenceDiffers means that this call moved no money. An earlier call with the same id may have:
// if a retry after ErrUnknownOutcome fails with ErrUnavailable, the outcome is still unknown.
var (
	// ErrClosed means that the client has been closed.
	ErrClosed = conn.ErrClosed
	// ErrNotFound means that no shard has a record of the transfer.
	ErrNotFound = errors.New("no shard has a record of this transfer")
	// ErrCommitted means that the transfer has committed, so it is too late to cancel it.
	ErrCommitted = errors.New("too late to cancel: the transfer is committed")
	// ErrReferenceDiffers means that the id has paid once, with another reference or date than this
	// call's; see Error.StoredReference and StoredDate. The Result describes that payment. If the call
	// was a retry, it is paid. Only a different payment, such as the next month's rent, needs a new id.
	ErrReferenceDiffers error = &Error{Code: CodeReferenceDiffers, Message: "the id has paid with another reference or date"}

	// ErrUnknownOutcome means that the client did not learn the outcome in time. Send the same
	// transfer again, or call Resolve with Error.ID.
	ErrUnknownOutcome error = &Error{Code: CodeUnknown, Message: "outcome unknown"}
	// ErrUnavailable means that a cluster that the call needs is unreachable or overloaded. Retry
	// with the same id.
	ErrUnavailable error = conn.ErrUnavailable
	// ErrUnauthorised means that the token is missing, is not accepted, or lacks a right.
	ErrUnauthorised error = &Error{Code: CodeUnauthorised, Message: "not authorised"}

	// ErrIDConflict means that a different request has the id, and may have paid. If this call was a
	// retry, repeat the first request exactly: a new id could pay again. It does not match ErrRefused,
	// although it has CodeRefused and the outcome Aborted.
	ErrIDConflict error = refusedFor(ReasonIDConflict)

	// ErrRefused matches every other refusal, except for the three Ambiguous errors, after which the
	// request must be corrected under the same id. It means that the id is used up, and the request
	// never commits. After ErrCancelled, the payment was called off: do not send it under a new id.
	// Each of the following errors matches one Reason.
	ErrRefused           error = conn.ErrRefused
	ErrInsufficientFunds error = refusedFor(ReasonInsufficientFunds)
	ErrNoAccount         error = refusedFor(ReasonNoAccount)
	ErrAccountClosed     error = refusedFor(ReasonAccountClosed)
	ErrCancelled         error = refusedFor(ReasonCancelled)
	ErrTimedOut          error = refusedFor(ReasonTimedOut)
	ErrNoHold            error = refusedFor(ReasonNoHold)
	ErrHoldExceeded      error = refusedFor(ReasonHoldExceeded)

	ErrPeriodLocked error = refusedFor(ReasonPeriodLocked)
	// ErrMaxBalance means that a payee would exceed its maximum balance.
	ErrMaxBalance error = refusedFor(ReasonMaxBalance)
	// ErrConditionFailed means that the balance of Error.Account was outside the bounds of its
	// condition, or that a concurrent payment with conditions could have taken it outside them. Read
	// the balances again, and pay under a new id.
	ErrConditionFailed error = refusedFor(ReasonConditionFailed)
	// ErrHoldAmbiguous means that holds of several payers have the id. Nothing was sent, and unlike
	// other refusals it does not use up the id of a capture. Repeat the call with the payer: set
	// Capture.From, or use ReleaseHoldFrom or SelectHold.
	ErrHoldAmbiguous error = refusedFor(ReasonHoldAmbiguous)

	// Refusals of refunds. After ErrPaymentAmbiguous, repeat the call with the same id and
	// Refund.From.
	ErrNoPayment        error = refusedFor(ReasonNoPayment)
	ErrNotRefundable    error = refusedFor(ReasonNotRefundable)
	ErrRefundExceeded   error = refusedFor(ReasonRefundExceeded)
	ErrPaymentAmbiguous error = refusedFor(ReasonPaymentAmbiguous)

	// ErrAmountAmbiguous means that several owners paid for a payment, so that Refund.Amount could mean
	// several things, or that the refund may or may not include parts between company accounts.
	// Nothing was sent: repeat the call with the same id, and Refund.Total or Amounts in the first
	// case, or CompanyParts or LeaveCompanyParts in the second.
	ErrAmountAmbiguous error = refusedFor(ReasonAmountAmbiguous)

	// Refusals to open or change an account.
	ErrOtherSettings error = refusedFor(ReasonOtherSettings)
	ErrNotEmpty      error = refusedFor(ReasonNotEmpty)
)

// CauseMemoryFull is the cause of an ErrUnavailable for a new account or hold, if its cluster has
// no memory for more. The same request can succeed later.
const CauseMemoryFull = api.CauseMemoryFull

func refusedFor(r Reason) *Error { return &Error{Code: CodeRefused, Message: string(r), Reason: r} }

// accountText is how every message refers to Error.Account, so that Naming finds it.
func accountText(account string) string { return "account " + account }

// noCustomerAccount is View.NoAccount for a call that takes only customers' accounts. If a is a company
// account, which may well exist, the message is why.
func (c *Client) noCustomerAccount(a Account, why string) *Error {
	err := c.view.NoAccount(a)
	if a.OfBank() {
		err.Message = why
	}
	return err
}

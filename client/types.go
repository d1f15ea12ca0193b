package client

import (
	"time"

	"raftbank/api"
	"raftbank/internal/core/txn"
)

// Transfer is a request to move Amount minor units from From to To.
type Transfer struct {
	ID       ID // the idempotency key; see SetID. If zero, every call generates a new one
	From, To Account
	Amount   Amount
	Currency Currency // empty means the accounts' currency; set it if both are company accounts
	// UserData and Code are for the caller's own use. They are stored with the transfer, and a
	// retry must repeat them.
	UserData uint64
	Code     uint16
	// All moves From's whole balance, except for money on hold, and does not use its credit line.
	// Leave Amount zero. A committed Result has the amount that moved in Transfer.Amount, even for
	// a retry, so clear that field before you send a Result's Transfer again. If there is nothing
	// to move, the transfer is refused with ErrInsufficientFunds. From must be a customer's
	// account, and And must be empty.
	All  bool
	And  []Part // up to 15 further parts; all take effect, or none does
	Note Note
	// EffectiveDate, such as 2026-12-31, is the day in whose books the transfer counts; by default that
	// is the day of its commit. Funds are checked as they are now, whatever the date. It cannot be in the
	// future, in a closed period, or combined with Code. It needs the right accounts.
	EffectiveDate string
	// Overdraw skips the check of the payers' funds, and no other check. An overdrawn account
	// cannot make ordinary payments until it has sufficient funds again. Overdraw needs the right
	// accounts.
	Overdraw bool
	// Force skips the checks of funds, freezes and maximum balances, for a payment that has already
	// happened elsewhere. Closed accounts and closed periods still refuse it. It needs the right accounts.
	// With All, it never overdraws.
	Force bool
	// Conditions refuse the transfer with ErrConditionFailed unless up to MaxConditions accounts have
	// balances within given bounds just before it. The accounts need not be in a part, but must belong
	// to one owner who pays or receives one. A numbered account is its own owner. Force does not skip
	// conditions, and All cannot have any. A retry must repeat them, and gets the first outcome.
	Conditions []Condition

	upTo bool // set for a Hold with UpTo
}

// Note is optional text that is stored with a transfer or a hold. It never decides whether money moves,
// and can be erased later. Its JSON encoding may take at most 1,024 bytes.
type Note struct {
	ID        string            `json:"id,omitempty"`        // the request's text id; see SetID. Without an ID it is a usage error
	Reference string            `json:"reference,omitempty"` // shown in statements; at most 140 characters
	Date      string            `json:"date,omitempty"`      // the value date, in the form 2026-12-31
	Metadata  map[string]string `json:"metadata,omitempty"`
	// HoldSeconds is set by PlaceHold: the duration for which a hold was requested.
	HoldSeconds int64 `json:"hold_seconds,omitempty"`
}

// Result is the outcome of a transfer.
type Result struct {
	Transfer  Transfer
	Kind      Kind // empty if an account is on no shard, or if the bank never saw the transfer
	Outcome   Outcome
	Reason    Reason  // with Aborted: why
	Account   Account // with Aborted: the account that caused the refusal, if it is known
	Available Amount  // with insufficient funds: what was available; with ReasonRefundExceeded: what is left
	// Already is set if the transfer had been committed or aborted before this call, which happens
	// on a retry. It is the time of that decision, by the bank's clock, and Reason, Account and
	// Available describe that moment. It is zero if this call decided the transfer.
	Already time.Time
	// CommittedAt is the commit time, by the bank's clocks and in UTC. Retries, GetTransfer, events and
	// statements report the same time. It is zero unless the transfer is committed, and may be zero if
	// it was sent before `raftbank upgrade finish`.
	CommittedAt time.Time

	Shard   int    // with Unavailable and Unknown: the cluster that did not answer
	Cause   Cause  // with Unavailable and Unknown; may be empty
	Detail  string // with Unavailable and Unknown: what was tried
	Hint    string // with Unavailable: what to do next; with Unknown: set only if that is not Resolve
	Latency time.Duration
	Steps   []api.Step // with Options.Trace
	// Hold is set by Resolve and Cancel if the id is that of a hold or of its adjustment. Outcome is then
	// Committed, which means that it was accepted: no money has moved under this id.
	Hold *HoldInfo
	// Applied is what PlaceHold has set aside, or by how much AdjustHold has changed the hold. It can be
	// less than Transfer.Amount, which is what was requested. A retry gets the same amount.
	Applied Amount
	// TextDiffers says that the transfer is committed, but its stored reference, date or metadata
	// differ from what this call sent. Either another call with the same id came first, or the text
	// was erased. StoredNote is then the stored note, or nil if its cluster did not answer. See also
	// ErrReferenceDiffers.
	TextDiffers bool
	StoredNote  *Note
	// RefundOf is the id of the payment, if the transfer is a refund.
	RefundOf ID
	// NotRefunded is what is left of that payment's parts between two company accounts. It is set for a
	// committed refund that has left them out because it has neither CompanyParts nor Amounts.
	NotRefunded []Part
	// CompanyAmounts is the part of NotRefunded that corresponds to this refund, with one amount
	// for each part of the payment, or nil if nothing is due. To refund it, send it as
	// Refund.Amounts under a new id. Repeating Amount with CompanyParts would pay the customer
	// again.
	CompanyAmounts []Amount
	// DatedBeforePayment is the day on which that payment counts, as YYYY-MM-DD, if Refund has committed
	// with an earlier effective date. Reports for the days in between have the refund without the payment.
	DatedBeforePayment string
	// FailedFast is set with Unavailable if the call did not wait for Shard; see Options.FailFast.
	FailedFast bool

	malformed bool // no bank would accept the transfer, so it was not sent

	why    string        // the reason for a refusal, if more is known than Reason says
	holder *idHolder     // with ReasonIDConflict, if the transfer that has the id is known
	excess *excess       // with ReasonRefundExceeded, if the request is known
	row    uint64        // the history row of a hold that was placed
	err    error         // if set, Err returns it; usually why the transfer was not sent
	reused bool          // with ReasonIDConflict: the id check has found the other payment
	text   txn.TextCheck // what the clusters said about the text
	ctxErr error         // with Unavailable and Unknown: for Error.ContextErr
}

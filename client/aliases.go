package client

import (
	"fmt"

	"raftbank/api"
)

// Values and errors. For the fields and methods of each, run: go doc raftbank/api.NAME
type (
	ID        = api.ID        // the 128-bit id of a transfer or a hold
	Account   = api.Account   // the number of an account
	Amount    = api.Amount    // a number of minor units, from 0 to 2^127-1
	Currency  = api.Currency  // the code of a currency, such as EUR
	Part      = api.Part      // one leg of a transfer
	Condition = api.Condition // bounds on a balance just before a payment
	Terms     = api.Terms     // how a stored payment was sent, and by whom
	Error     = api.Error     // a failed call; errors.Is compares it with the Err values of this package
	Reason    = api.Reason    // why a transfer was aborted
	Cause     = api.Cause     // why a request got no answer
)

// Answers about accounts and transfers. For the fields and methods of each, run: go doc raftbank/api.NAME
type (
	AccountInfo    = api.AccountInfo    // an account's identity, settings and balances
	AccountState   = api.AccountState   // which payments an account allows
	Metadata       = api.Metadata       // an account's own data
	HistoryLine    = api.HistoryLine    // one line of an account's statement
	HoldInfo       = api.HoldInfo       // the state of a hold
	AdjustmentInfo = api.AdjustmentInfo // an accepted adjustment of a hold
)

// Requests and answers of Audit, AuditAt, Forecast and Grow. For the fields and methods of each, run:
// go doc raftbank/api.NAME
type (
	Audit          = api.Audit          // the total of the bank at one cut through all clusters' logs
	PastAudit      = api.PastAudit      // the whole bank as it was at a past time
	AuditAtOptions = api.AuditAtOptions // how AuditAt waits
	Forecast       = api.Forecast       // what a split would give
	Split          = api.Split          // describes a new cluster
	SplitServer    = api.SplitServer    // a server of a new cluster
	Growth         = api.Growth         // the state of a split
)

// States of an account, which package api explains.
const (
	AccountOpen      = api.AccountOpen
	AccountNoDebits  = api.AccountNoDebits
	AccountNoCredits = api.AccountNoCredits
	AccountFrozen    = api.AccountFrozen
	AccountClosed    = api.AccountClosed
)

// Codes of an Error, which package api explains.
const (
	CodeUsage        = api.CodeUsage
	CodeRefused      = api.CodeRefused
	CodeUnavailable  = api.CodeUnavailable
	CodeUnknown      = api.CodeUnknown
	CodeUnauthorised = api.CodeUnauthorised
	CodeViolation    = api.CodeViolation
	CodeInternal     = api.CodeInternal

	CodeReferenceDiffers = api.CodeReferenceDiffers
)

// Reasons for which a transfer is aborted, which package api explains.
const (
	ReasonInsufficientFunds = api.ReasonInsufficientFunds
	ReasonNoAccount         = api.ReasonNoAccount
	ReasonSameAccount       = api.ReasonSameAccount
	ReasonBadAmount         = api.ReasonBadAmount
	ReasonOverflow          = api.ReasonOverflow
	ReasonAccountClosed     = api.ReasonAccountClosed
	ReasonIDConflict        = api.ReasonIDConflict
	ReasonCancelled         = api.ReasonCancelled
	ReasonTimedOut          = api.ReasonTimedOut
	ReasonBadCurrency       = api.ReasonBadCurrency
	ReasonNoDebits          = api.ReasonNoDebits
	ReasonNoCredits         = api.ReasonNoCredits
	ReasonBadParts          = api.ReasonBadParts
	ReasonTooManyShards     = api.ReasonTooManyShards
	ReasonPayersApart       = api.ReasonPayersApart
	ReasonFull              = api.ReasonFull
	ReasonNoHold            = api.ReasonNoHold
	ReasonHoldExceeded      = api.ReasonHoldExceeded
	ReasonOtherSettings     = api.ReasonOtherSettings
	ReasonNotEmpty          = api.ReasonNotEmpty
	ReasonNoPayment         = api.ReasonNoPayment
	ReasonNotRefundable     = api.ReasonNotRefundable
	ReasonRefundExceeded    = api.ReasonRefundExceeded
	ReasonPartialExchange   = api.ReasonPartialExchange
	ReasonTooManyRefunds    = api.ReasonTooManyRefunds
	ReasonBadRefund         = api.ReasonBadRefund
	ReasonPeriodLocked      = api.ReasonPeriodLocked
	ReasonMaxBalance        = api.ReasonMaxBalance
	ReasonConditionFailed   = api.ReasonConditionFailed
	ReasonDeclined          = api.ReasonDeclined
	ReasonHoldAmbiguous     = api.ReasonHoldAmbiguous
	ReasonPaymentAmbiguous  = api.ReasonPaymentAmbiguous
	ReasonAmountAmbiguous   = api.ReasonAmountAmbiguous
)

// Causes of an Error or a Result, which package api explains.
const (
	CauseNoServer           = api.CauseNoServer
	CauseUnreachable        = api.CauseUnreachable
	CauseNotServing         = api.CauseNotServing
	CauseOtherConfiguration = api.CauseOtherConfiguration
	CauseOtherBank          = api.CauseOtherBank
	CauseHoldNotPlaced      = api.CauseHoldNotPlaced
	CauseUnauthorised       = api.CauseUnauthorised
	CauseOverloaded         = api.CauseOverloaded
	CauseOldServer          = api.CauseOldServer
	CauseQuota              = api.CauseQuota
	CauseDamaged            = api.CauseDamaged
)

// Statuses of a HoldInfo whose hold was never placed.
const (
	HoldDeclined  = api.HoldDeclined
	HoldCancelled = api.HoldCancelled
)

// Results of a HistoryLine, which package api explains.
const (
	LineOpening      = api.LineOpening
	LinePosted       = api.LinePosted
	LineReserved     = api.LineReserved
	LineAnnounced    = api.LineAnnounced
	LineReleased     = api.LineReleased
	LineHeld         = api.LineHeld
	LineHoldAdjusted = api.LineHoldAdjusted
	LineHoldEnded    = api.LineHoldEnded

	LineHoldLowered = api.LineHoldLowered
)

// ParseID reads a ULID (26 characters) or a UUID (with or without dashes).
func ParseID(text string) (ID, error) { return api.ParseID(text) }

// ParseAccount reads a decimal number.
func ParseAccount(text string) (Account, error) { return api.ParseAccount(text) }

// Units returns n minor units. For example, Units(1250) is 12.50 in a currency with cents. If n is
// 2^63 or more, as a negative number is after a conversion to uint64, every request refuses the
// result. Use CheckedUnits to find that out earlier, and ParseAmount for amounts that are so large.
func Units(n uint64) Amount { return api.Units(n) }

// CheckedUnits returns n minor units, or a usage error if n is negative. Amount.Int64 converts back.
func CheckedUnits(n int64) (Amount, error) {
	if n < 0 {
		return Amount{}, &Error{Code: CodeUsage, Message: fmt.Sprintf("invalid amount %d: must not be negative", n)}
	}
	return Units(uint64(n)), nil
}

// ParseAmount reads a decimal integer of minor units.
func ParseAmount(text string) (Amount, error) { return api.ParseAmount(text) }

// ParseCurrency checks a currency code. If the code is invalid, it returns an *Error with
// CodeUsage.
func ParseCurrency(text string) (Currency, error) { return api.ParseCurrency(text) }

package api

// Reason says why a transfer was aborted.
type Reason string

// Values of Reason.
const (
	ReasonInsufficientFunds Reason = "insufficient_funds"
	ReasonNoAccount         Reason = "no_account"
	ReasonSameAccount       Reason = "same_account"
	ReasonBadAmount         Reason = "bad_amount" // zero, or larger than 2^96-1
	ReasonOverflow          Reason = "overflow"   // the payee would exceed 2^127-1
	ReasonAccountClosed     Reason = "account_closed"
	ReasonIDConflict        Reason = "id_conflict" // the id belongs to another transfer
	ReasonCancelled         Reason = "cancelled"
	ReasonTimedOut          Reason = "timed_out"       // the client or recovery aborted it before every shard had voted
	ReasonBadCurrency       Reason = "bad_currency"    // an account has a different currency
	ReasonNoDebits          Reason = "no_debits"       // the payer's state does not allow debits
	ReasonNoCredits         Reason = "no_credits"      // the payee's state does not allow credits
	ReasonBadParts          Reason = "bad_parts"       // the parts cannot be combined in one transfer
	ReasonTooManyShards     Reason = "too_many_shards" // the accounts are on more than two clusters, and the upgrade is not finished
	ReasonPayersApart       Reason = "payers_apart"    // the payers are on several clusters, and the upgrade is not finished
	ReasonFull              Reason = "full"            // a limit is reached, such as that on an account's active holds
	ReasonNoHold            Reason = "no_hold"         // the hold does not exist or has ended
	ReasonHoldExceeded      Reason = "hold_exceeded"   // the capture is larger than what is left of the hold
	ReasonOtherSettings     Reason = "other_settings"
	ReasonNotEmpty          Reason = "not_empty"
	ReasonPeriodLocked      Reason = "period_locked"    // the effective date is in a period that has been closed
	ReasonMaxBalance        Reason = "max_balance"      // a payee would exceed its maximum balance
	ReasonConditionFailed   Reason = "condition_failed" // a balance was outside the bounds of a condition

	ReasonNoPayment       Reason = "no_payment"       // no committed payment has the id that a refund names
	ReasonNotRefundable   Reason = "not_refundable"   // the id is that of a hold or a refund
	ReasonRefundExceeded  Reason = "refund_exceeded"  // the refund is larger than what is left of the payment
	ReasonPartialExchange Reason = "partial_exchange" // a payment in several currencies can only be refunded whole
	ReasonTooManyRefunds  Reason = "too_many_refunds" // after 100 refunds, the next must take all that is left
	ReasonBadRefund       Reason = "bad_refund"       // the records do not mirror the payment; this client never sends such a refund

	// ReasonDeclined is never recorded. An owner sees it in place of a reason that describes
	// the funds or the state of another party's account.
	ReasonDeclined Reason = "declined"

	// These reasons are for ambiguous requests. The bank never records them, so they do not use up
	// an id.
	ReasonHoldAmbiguous    Reason = "hold_ambiguous"
	ReasonPaymentAmbiguous Reason = "payment_ambiguous"
	ReasonAmountAmbiguous  Reason = "amount_ambiguous"
)

package api

// Reason says why a transfer was aborted.
type Reason string

// Reasons.
const (
	ReasonInsufficientFunds Reason = "insufficient_funds"
	ReasonNoAccount         Reason = "no_account"
	ReasonSameAccount       Reason = "same_account"
	ReasonBadAmount         Reason = "bad_amount" // zero, or larger than 2^96-1
	ReasonOverflow          Reason = "overflow"   // the payee would exceed 2^127-1
	ReasonAccountClosed     Reason = "account_closed"
	ReasonIDConflict        Reason = "id_conflict" // the id belongs to another transfer
	ReasonCancelled         Reason = "cancelled"
	ReasonTimedOut          Reason = "timed_out"       // given up before every shard had voted
	ReasonBadCurrency       Reason = "bad_currency"    // an account has another one
	ReasonNoDebits          Reason = "no_debits"       // the account's state lets nothing leave
	ReasonNoCredits         Reason = "no_credits"      // ... or come in
	ReasonBadParts          Reason = "bad_parts"       // movements that cannot be one transfer
	ReasonTooManyShards     Reason = "too_many_shards" // more than two clusters, before FinishUpgrade
	ReasonPayersApart       Reason = "payers_apart"    // payers on several clusters, likewise
	ReasonFull              Reason = "full"            // the account has as many holds as it can have
	ReasonNoHold            Reason = "no_hold"         // there is none, or it has ended
	ReasonHoldExceeded      Reason = "hold_exceeded"   // it has less left
	ReasonOtherSettings     Reason = "other_settings"
	ReasonNotEmpty          Reason = "not_empty"
	ReasonPeriodLocked      Reason = "period_locked" // the effective date is in a period that has been closed
	ReasonMaxBalance        Reason = "max_balance"   // a payee would exceed its maximum balance

	ReasonNoPayment       Reason = "no_payment"       // no committed payment has the id that a refund names
	ReasonNotRefundable   Reason = "not_refundable"   // a hold or a refund
	ReasonRefundExceeded  Reason = "refund_exceeded"  // less is left of the payment
	ReasonPartialExchange Reason = "partial_exchange" // a payment in several currencies can only be refunded whole
	ReasonTooManyRefunds  Reason = "too_many_refunds" // after 100 refunds, the next must take all that is left
	ReasonBadRefund       Reason = "bad_refund"       // the records do not mirror the payment; this client never sends such

	// ReasonDeclined is never recorded. An owner sees it in place of a reason that describes
	// the funds or the state of another party's account.
	ReasonDeclined Reason = "declined"

	// The ambiguous requests are never recorded by the bank, so they do not use up an id.
	ReasonHoldAmbiguous    Reason = "hold_ambiguous"
	ReasonPaymentAmbiguous Reason = "payment_ambiguous"
	ReasonAmountAmbiguous  Reason = "amount_ambiguous"
)

package client

import (
	"fmt"
	"slices"
	"strings"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
)

// alreadyTime is the format of Result.When.
const alreadyTime = "2006-01-02 at 15:04 UTC"

// needsUpgrade ends the refusals of transfers that need a higher format level.
const needsUpgrade = ", which is possible only after an upgrade: run " + conn.FinishUpgrade + ", then send the transfer again; its id is still unused"

// refusedUntilUpgrade replaces needsUpgrade in a final refusal.
const refusedUntilUpgrade = ", which is possible only after an upgrade: run " + conn.FinishUpgrade + ", then send the transfer again with a new id"

// cancelledHoldText is the reason of a hold whose id was cancelled.
const cancelledHoldText = "the hold was called off before it was placed"

const timedOutText = "the transfer timed out before every shard had voted"

// When formats Already for a message. It returns "" if this call decided the transfer.
func (r *Result) When() string {
	if r.Already.IsZero() {
		return ""
	}
	return r.Already.UTC().Format(alreadyTime)
}

// Why explains in one sentence why a transfer was aborted, with the amounts at the moment of the
// refusal. A refusal is permanent, so if it happened before this call, the sentence also says when,
// and that another attempt needs a new id. A cancellation gets no such advice, which would undo it.
// Nor does an id conflict, because the id may have paid.
func (r *Result) Why() string { return r.WhyIn(Account.String, Amount.String) }

// WhyIn is Why with the caller's own formatting of accounts and amounts.
func (r *Result) WhyIn(account func(Account) string, amount func(Amount) string) string {
	why := r.ReasonIn(account, amount)
	switch {
	case r.Reason == ReasonCancelled:
		return why
	case r.Reason == ReasonIDConflict && r.why != "":
		return why + "; a new id would place a second hold"
	case r.Reason == ReasonIDConflict:
		return why + r.conflictAdvice()
	case !r.Already.IsZero(), r.refusedUnsent():
		return why + "; use a new id to try again"
	case r.Reason == ReasonTimedOut:
		return why + "; try again with a new id"
	}
	return why
}

// ReasonIn is WhyIn without the advice to use a new id, for a caller that chooses ids itself.
func (r *Result) ReasonIn(account func(Account) string, amount func(Amount) string) string {
	when := r.When()
	switch {
	case when == "":
		return r.reason(account, amount)
	case r.Reason != ReasonInsufficientFunds || r.Transfer.All:
		return fmt.Sprintf("refused on %s: %s", when, r.reason(account, amount))
	case r.Account == 0: // the payer's shard, which knows the number, did not answer
		return fmt.Sprintf("refused on %s for insufficient funds", when)
	case len(r.Transfer.And) > 0: // several accounts may pay
		return fmt.Sprintf("refused on %s, when only %s was available in %s", when, amount(r.Available), accountText(account(r.Account)))
	}
	return fmt.Sprintf("refused on %s, when only %s was available", when, amount(r.Available))
}

// refusedUnsent reports whether the refusal is one that Client.refuse recorded earlier for a
// missing account. Such a record does not say which account was missing.
func (r *Result) refusedUnsent() bool {
	return r.Reason == ReasonNoAccount && r.Account == 0 && (r.Kind != "" || r.Transfer.From == r.Transfer.To)
}

// subject returns the account that a refusal is about, or 0 if it is not known.
func (r *Result) subject() Account {
	if r.Reason != ReasonSameAccount {
		return r.Account
	}
	t := &r.Transfer
	if i := slices.IndexFunc(t.And, func(p Part) bool { return p.From == p.To }); i >= 0 && t.From != t.To {
		return t.And[i].From
	}
	return t.From
}

func (r *Result) reason(account func(Account) string, amount func(Amount) string) string {
	if r.why != "" {
		return r.why
	}
	asked, about := r.Transfer.Amount, "an account"
	if a := r.subject(); a != 0 || r.Reason == ReasonNoAccount { // the caller may have named account 0
		about = accountText(account(a))
	}
	switch r.Reason {
	case ReasonInsufficientFunds:
		if r.Account == 0 {
			return "the payer has insufficient funds"
		}
		if r.Transfer.All {
			return fmt.Sprintf("%s has nothing available, not counting any credit line", about)
		}
		if len(r.Transfer.And) > 0 {
			return fmt.Sprintf("%s has insufficient funds: %s available", about, amount(r.Available))
		}
		return fmt.Sprintf("%s has %s available, %s requested", about, amount(r.Available), amount(asked))
	case ReasonNoAccount:
		if r.refusedUnsent() {
			return "an account did not exist when this id was first used"
		}
		if slices.ContainsFunc(r.Transfer.Conditions, func(c Condition) bool { return c.Account == r.Account }) {
			return fmt.Sprintf("a condition names %s, which does not exist", about)
		}
		return fmt.Sprintf("%s does not exist", about)
	case ReasonSameAccount:
		return fmt.Sprintf("%s cannot pay itself", about)
	case ReasonBadAmount:
		if asked.IsZero() || slices.ContainsFunc(r.Transfer.And, func(p Part) bool { return p.Amount.IsZero() }) {
			return "amount must be positive: 0"
		}
		for _, p := range r.Transfer.And {
			if ledger.Amount(p.Amount).Cmp(ledger.Amount(asked)) > 0 {
				asked = p.Amount
			}
		}
		if !inRange(asked) {
			return "invalid amount: " + outOfRange
		}
		return fmt.Sprintf("amount %s exceeds the maximum, 2^96-1", amount(asked))
	case ReasonOverflow:
		return fmt.Sprintf("%s would exceed the maximum balance, 2^127-1", about)
	case ReasonMaxBalance:
		return fmt.Sprintf("%s would exceed its maximum balance", about)
	case ReasonConditionFailed:
		return fmt.Sprintf("the balance of %s did not meet the payment's condition", about)
	case ReasonAccountClosed:
		return fmt.Sprintf("%s is closed", about)
	case ReasonBadCurrency:
		return fmt.Sprintf("%s has a different currency", about)
	case ReasonNoDebits:
		return fmt.Sprintf("%s does not allow debits: it is frozen, or set to no_debits", about)
	case ReasonNoCredits:
		return fmt.Sprintf("%s does not allow credits: it is frozen, or set to no_credits", about)
	case ReasonBadParts:
		return "these parts cannot be combined in one transfer"
	case ReasonTooManyShards:
		return "the accounts are on more than two clusters" + refusedUntilUpgrade
	case ReasonPayersApart:
		return "the paying customer accounts are on several clusters" + refusedUntilUpgrade
	case ReasonFull:
		return fmt.Sprintf("%s has reached the limit of %d active holds", about, ledger.MaxHolds)
	case ReasonNoHold:
		return "the hold does not exist or has ended"
	case ReasonHoldExceeded:
		if r.Account == 0 && r.Available.IsZero() { // the payer's shard did not answer
			return "the capture is larger than what is left of the hold"
		}
		return fmt.Sprintf("the hold has %s left, %s requested", amount(r.Available), amount(asked))
	case ReasonNoPayment:
		if !r.Already.IsZero() { // see storedReason
			return "the payment did not exist, or could not be refunded like that, when this id was first used"
		}
		return noPaymentText
	case ReasonNotRefundable:
		return notRefundableText
	case ReasonRefundExceeded:
		return r.excess.reason(r.Available, amount)
	case ReasonPartialExchange:
		return "a payment in several currencies can only be refunded whole, and its parts between company accounts not before the others"
	case ReasonTooManyRefunds:
		return fmt.Sprintf("the payment already has %d refunds, so the next one must take all that is left", ledger.MaxPartialRefunds)
	case ReasonPeriodLocked:
		return "the books are closed for the effective date" + strings.TrimRight(" "+r.Transfer.EffectiveDate, " ")
	case ReasonIDConflict:
		return r.conflictReason()
	case ReasonCancelled:
		return "the payment was called off: its id is cancelled"
	case ReasonTimedOut:
		return timedOutText
	}
	return strings.ReplaceAll(string(r.Reason), "_", " ")
}

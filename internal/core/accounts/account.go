package accounts

import (
	"math/big"

	"raftbank/internal/core/shard"
)

// Account is the state of one account.
type Account struct {
	Sums
	CreditLine Amount // how far the balance may go below zero
	Currency   shard.Currency
	Version    uint32 // incremented by each change of the account's settings
	State      State
	Bank       bool // a company account: it has no floor, and is not in the customers' totals
	// Lowered is set while the balance is below the floor (minus CreditLine) for a legitimate
	// reason: the credit line was lowered below what is drawn, or the account was overdrawn on
	// purpose. The account has nothing to spend until the balance has recovered.
	Lowered bool
	// Capped says that the account has a maximum balance, which Table.Cap returns.
	Capped bool
}

// State says what an account allows. The zero State allows everything.
type State uint8

// States of an account.
const (
	Open      State = 0
	NoDebits  State = 1
	NoCredits State = 2
	Frozen    State = NoDebits | NoCredits
	Closed    State = 4 | Frozen // permanent
)

// Known reports whether the state is one of the constants.
func (s State) Known() bool { return s <= Frozen || s == Closed }

// Sums are the totals of an account's rows. Each is at most MaxAmount.
type Sums struct {
	DebitsPosted   Amount
	CreditsPosted  Amount
	DebitsPending  Amount // reserved: the sum of prepared debits
	CreditsPending Amount // incoming: the sum of prepared credits
	Held           Amount // the remaining amounts of the account's holds
}

// Side returns the debit sums or the credit sums.
func (s *Sums) Side(debit bool) (posted, pending *Amount) {
	if debit {
		return &s.DebitsPosted, &s.DebitsPending
	}
	return &s.CreditsPosted, &s.CreditsPending
}

// HasRoom reports whether an amount can be added to the debits or the credits: posted + pending +
// amount, plus held for debits, must stay within MaxAmount. If so, no later commit can overflow.
func (s *Sums) HasRoom(debit bool, amount Amount) bool {
	posted, pending := s.Side(debit)
	if posted.Hi|pending.Hi|s.Held.Hi|amount.Hi == 0 {
		return true // the common case
	}
	sum, ok := posted.Add(*pending)
	if debit && ok {
		sum, ok = sum.Add(s.Held)
	}
	_, fits := sum.Add(amount)
	return ok && fits
}

// Post adds an amount to the posted debits or credits.
func (s *Sums) Post(debit bool, amount Amount) {
	posted, _ := s.Side(debit)
	*posted = posted.MustAdd(amount)
}

// Prepare adds an amount to the pending debits or credits.
func (s *Sums) Prepare(debit bool, amount Amount) {
	_, pending := s.Side(debit)
	*pending = pending.MustAdd(amount)
}

// Finish undoes Prepare, and posts the amount if commit is set.
func (s *Sums) Finish(debit bool, amount Amount, commit bool) {
	posted, pending := s.Side(debit)
	*pending = pending.MustSub(amount)
	if commit {
		*posted = posted.MustAdd(amount)
	}
}

// Capture posts a debit that is paid from held money.
func (s *Sums) Capture(amount Amount) {
	s.Held, s.DebitsPosted = s.Held.MustSub(amount), s.DebitsPosted.MustAdd(amount)
}

// headroom returns credits posted + credit line - debits posted - debits pending - held. The last
// three together are below 2^127 (see HasRoom), so every intermediate sum fits in 128 bits.
func (a *Account) headroom() (magnitude Amount, negative bool) {
	plus := a.CreditsPosted.WideAdd(a.CreditLine)
	minus := a.DebitsPosted.WideAdd(a.DebitsPending).WideAdd(a.Held)
	if plus.Cmp(minus) >= 0 {
		magnitude, _ = plus.Sub(minus)
		return magnitude, false
	}
	magnitude, _ = minus.Sub(plus)
	return magnitude, true
}

// Spendable returns what the account may still pay: balance + credit line - reserved - held,
// limited to the range from zero to MaxAmount. For a company account it is always MaxAmount.
func (a *Account) Spendable() Amount {
	magnitude, negative := a.headroom()
	switch {
	case a.Bank || !negative && magnitude.Cmp(MaxAmount) > 0:
		return MaxAmount
	case negative:
		return Amount{}
	}
	return magnitude
}

// Shortfall returns what the account must receive before it can pay again: the amount by which
// Spendable would be negative.
func (a *Account) Shortfall() Amount {
	magnitude, negative := a.headroom()
	if !negative || a.Bank {
		return Amount{}
	}
	return magnitude
}

// Balance returns credits posted - debits posted. It can be negative if the account has a credit
// line, was overdrawn, or is a company account.
func (a Account) Balance() *big.Int {
	n := a.CreditsPosted.Big()
	return n.Sub(n, a.DebitsPosted.Big())
}

// BelowFloor reports whether more is drawn than the credit line allows.
func (a *Account) BelowFloor() bool {
	_, negative := a.headroom()
	return negative && !a.Bank
}

// Configure sets the credit line, the state and their version. The line may be below what is drawn.
func (a *Account) Configure(creditLine Amount, state State, version uint32) {
	a.CreditLine = creditLine
	a.State = state
	a.Version = version
	a.Lowered = a.BelowFloor()
}

// flags returns Bank in bit 0 and Lowered in bit 1, as they are encoded in pages and hashed.
func (a *Account) flags() (flags byte) {
	if a.Bank {
		flags |= flagBank
	}
	if a.Lowered {
		flags |= flagLowered
	}
	return flags
}

const (
	flagBank = 1 << iota
	flagLowered
)

package api

import (
	"fmt"
	"math"
	"math/big"
	"strconv"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/text/iso4217"
)

// Part is one of several movements of money that happen together.
type Part struct {
	From     Account  `json:"from"`
	To       Account  `json:"to"`
	Amount   Amount   `json:"amount"`
	Currency Currency `json:"currency,omitempty"` // "" means the currency of the accounts
}

// Account is the number of an account.
type Account uint64

// ParseAccount parses a decimal account number.
func ParseAccount(text string) (Account, error) {
	if text != "" && '0' <= text[0] && text[0] <= '9' {
		if n, err := strconv.ParseUint(text, 10, 64); err == nil {
			return Account(n), nil
		}
	}
	return 0, notANumber(text)
}

// notANumber is the error of ParseAccount. Its message is formatted only on demand, because callers
// use ParseAccount to distinguish every account name from a number.
type notANumber string

func (e notANumber) Error() string {
	return fmt.Sprintf("invalid account number %.45q: must be a whole number up to %d", string(e), uint64(math.MaxUint64))
}

// String returns the decimal number.
func (a Account) String() string { return shard.Account(a).String() }

// MarshalText implements encoding.TextMarshaler, so that JSON has the number as a string.
func (a Account) MarshalText() ([]byte, error) { return strconv.AppendUint(nil, uint64(a), 10), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (a *Account) UnmarshalText(text []byte) (err error) {
	*a, err = ParseAccount(string(text))
	return err
}

// Opened reports whether the account was opened by name, unlike founding accounts and the bank's own.
func (a Account) Opened() bool { return shard.Account(a).Series() != 0 }

// OfBank reports whether the account is one of the bank's own, such as @world.
func (a Account) OfBank() bool { return shard.Account(a).OfBank() }

// Amount is a number of minor units, from 0 to 2^127-1. In a currency with cents, 1250 is 12.50.
type Amount struct {
	Lo, Hi uint64 // the value is Hi*2^64 + Lo
}

// ParseAmount parses a decimal integer of minor units.
func ParseAmount(text string) (Amount, error) {
	if n, err := strconv.ParseUint(text, 10, 64); err == nil { // ten times as fast as a big integer
		return Amount{Lo: n}, nil
	}
	a, err := ledger.ParseAmount(text)
	return Amount(a), err
}

// String returns the decimal digits without separators.
func (a Amount) String() string { return ledger.Amount(a).String() }

// MarshalText implements encoding.TextMarshaler, so that JSON has the digits as a string.
func (a Amount) MarshalText() ([]byte, error) {
	if a.Hi == 0 {
		return strconv.AppendUint(nil, a.Lo, 10), nil
	}
	return []byte(a.String()), nil
}

// UnmarshalText implements encoding.TextUnmarshaler. It accepts only what MarshalText writes: 5, but
// not +5 or 05.
func (a *Amount) UnmarshalText(text []byte) (err error) {
	if len(text) > 1 && text[0] <= '0' {
		return ledger.ErrNotInteger
	}
	*a, err = ParseAmount(string(text))
	return err
}

// IsZero reports whether a is zero.
func (a Amount) IsZero() bool { return a == Amount{} }

// Cmp returns -1, 0 or +1 as a is less than, equal to or greater than b.
func (a Amount) Cmp(b Amount) int { return ledger.Amount(a).Cmp(ledger.Amount(b)) }

// Add returns a+b. If the sum is out of range, ok is false.
func (a Amount) Add(b Amount) (sum Amount, ok bool) {
	n, ok := ledger.Amount(a).Add(ledger.Amount(b))
	return Amount(n), ok
}

// Sub returns a - b. If b is larger than a, ok is false.
//
// Deprecated: Subtract the results of Big.
func (a Amount) Sub(b Amount) (diff Amount, ok bool) {
	d, ok := ledger.Amount(a).Sub(ledger.Amount(b))
	return Amount(d), ok
}

// Big returns a as a big integer.
func (a Amount) Big() *big.Int { return ledger.Amount(a).Big() }

// Currency is the code of a currency: 1 to 4 capital letters and digits, for example EUR. It is ""
// for the founding accounts of a bank whose configuration names no currency.
type Currency string

// Digits returns the number of decimal places of a standard currency: a current ISO 4217 code, or a
// withdrawn or non-monetary one such as DEM or XAU. ok is false for any other code. A bank can
// override the number: see [raftbank/client.Client.DecimalPlaces].
func (c Currency) Digits() (digits int, ok bool) { return iso4217.Digits(string(c)) }

// Withdrawn reports whether the currency is no longer issued, such as DEM or HRK. Accounts can still
// be opened in it, for old books.
func (c Currency) Withdrawn() bool { return iso4217.Withdrawn(string(c)) }

package client

import (
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/text/iso4217"
)

// Currency is the code of a currency: 1 to 4 capital letters and digits, for example EUR. The founding accounts of a bank whose configuration
// names none have "".
type Currency string

// ParseCurrency reads a currency's code. Error: *Error, usage.
func ParseCurrency(text string) (Currency, error) {
	if _, err := shard.ParseCurrency(text); err != nil {
		return "", &Error{Code: CodeUsage, Message: err.Error()}
	}
	return Currency(text), nil
}

// Digits returns the number of decimal places of a standard currency: a current ISO 4217 code, or a
// withdrawn or non-monetary one such as DEM or XAU. ok is false for any other code. A bank can
// override the number: see Client.DecimalPlaces.
func (c Currency) Digits() (digits int, ok bool) {
	return iso4217.Digits(string(c))
}

// Withdrawn reports whether the currency is no longer issued, such as DEM or HRK. Accounts can still
// be opened in it, for old books.
func (c Currency) Withdrawn() bool { return iso4217.Withdrawn(string(c)) }

// checkCurrency refuses what is no currency for a new account, since an account keeps its currency for ever: EURO, or none where the bank has one.
func (c *Client) checkCurrency(code Currency) error {
	if _, err := ParseCurrency(string(code)); err != nil {
		return err
	}
	_, standard := code.Digits()
	own := slices.ContainsFunc(c.topology.Decimals, func(d shard.Decimals) bool { return d.Currency == code.code() })
	if standard || own || code.code() == c.topology.Currency {
		return nil
	}
	return unknownCurrency(CodeUsage, code)
}

// code returns the currency as a number; an impossible one gives one that no account has.
func (c Currency) code() shard.Currency {
	code, err := shard.ParseCurrency(string(c))
	if err != nil {
		return ^shard.Currency(0)
	}
	return code
}

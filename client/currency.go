package client

import (
	"slices"

	"raftbank/internal/core/shard"
)

// ParseCurrency reads a currency's code. Error: *Error, usage.
func ParseCurrency(text string) (Currency, error) {
	if _, err := shard.ParseCurrency(text); err != nil {
		return "", &Error{Code: CodeUsage, Message: err.Error()}
	}
	return Currency(text), nil
}

// checkCurrency refuses what is no currency for a new account, since an account keeps its currency for ever: EURO, or none where the bank has one.
func (c *Client) checkCurrency(code Currency) error {
	if _, err := ParseCurrency(string(code)); err != nil {
		return err
	}
	_, standard := code.Digits()
	own := slices.ContainsFunc(c.topology.Decimals, func(d shard.Decimals) bool { return d.Currency == currencyCode(code) })
	if standard || own || currencyCode(code) == c.topology.Currency {
		return nil
	}
	return unknownCurrency(CodeUsage, code)
}

// currencyCode returns a currency as a number. An invalid one gets a number that no account has.
func currencyCode(c Currency) shard.Currency {
	code, err := shard.ParseCurrency(string(c))
	if err != nil {
		return ^shard.Currency(0)
	}
	return code
}

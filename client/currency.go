package client

import (
	"cmp"
	"fmt"
	"slices"

	"golang.org/x/text/currency"

	"raftbank/internal/shard"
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

// Decimals says how many digits people write behind the point, for currencies that ISO 4217 does not know and the bank's configuration does.
func (c *Client) Decimals() map[Currency]int {
	all := map[Currency]int{}
	for _, d := range c.topology.Decimals {
		all[Currency(d.Currency.String())] = int(d.Digits)
	}
	return all
}

// checkCurrency refuses what is no currency for a new account, since an account keeps its currency for ever: EURO, or none where the bank has one.
func (c *Client) checkCurrency(code Currency) error {
	if _, err := ParseCurrency(string(code)); err != nil {
		return err
	}
	_, unknown := currency.ParseISO(string(code))
	own := slices.ContainsFunc(c.topology.Decimals, func(d shard.Decimals) bool { return d.Currency == code.code() })
	if unknown == nil || own || code.code() == c.topology.Currency {
		return nil
	}
	return &Error{Code: CodeUsage, Phase: "open", Message: fmt.Sprintf("unknown currency %q: not an ISO 4217 code", code),
		Hint: fmt.Sprintf("to define a custom currency, set its decimal places in the [decimals] section of the configuration: %s = 2", cmp.Or(code, "CODE"))}
}

// code returns the currency as a number; an impossible one gives one that no account has.
func (c Currency) code() shard.Currency {
	code, err := shard.ParseCurrency(string(c))
	if err != nil {
		return ^shard.Currency(0)
	}
	return code
}

package app

import (
	"fmt"
	"strings"
	"unicode"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/human"
)

// The bank and its JSON count in minor units, such as 1250. Arguments, tables and CSV use decimal
// amounts, such as 12.50.

// Decimals formats minor units as a decimal amount: 1250 cents are 12.50.
func (a *App) Decimals(amount string, code client.Currency) string {
	return human.Decimal(amount, a.digits(code))
}

// Money formats minor units with thousands separators and the currency: "1,012.50 EUR".
func (a *App) Money(amount string, code client.Currency) string {
	return strings.TrimSpace(human.Thousands(a.Decimals(amount, code)) + " " + string(code))
}

// ParseMoney reads an amount as people write it. Errors: usage; those of client.DecimalPlaces.
func (a *App) ParseMoney(text string, code client.Currency) (client.Amount, error) {
	n, err := a.Places(code)
	if err != nil {
		return client.Amount{}, err
	}
	whole, cents, point := strings.Cut(text, ".")
	switch {
	case strings.ContainsAny(text, ",' ") && strings.Trim(text, "0123456789.,' ") == "" || strings.Count(text, ".") > 1:
		if n == 0 {
			return client.Amount{}, exit.Usagef("invalid amount %q: use digits only, with no thousands separator; %s has no decimal places", text, CurrencyName(code))
		}
		return client.Amount{}, exit.Usagef("invalid amount %q: use a decimal point and no thousands separator, as in %s", text, "1200."+strings.Repeat("0", n))
	case HasTextBesideNumber(text):
		return client.Amount{}, exit.Usagef("invalid amount %q: %s", text, OnlyTheNumber)
	case !IsDecimal(text):
		return client.Amount{}, exit.Usagef("invalid amount %q: must be a positive number, such as %s", text, a.Decimals("1250", code))
	case point && n == 0:
		return client.Amount{}, exit.Usagef("invalid amount %q: %s has no decimal places", text, CurrencyName(code))
	case len(cents) > n:
		return client.Amount{}, exit.Usagef("invalid amount %q: %s has %d decimal places", text, code, n)
	}
	amount, err := client.ParseAmount(whole + cents + strings.Repeat("0", n-len(cents)))
	if err != nil {
		return amount, exit.Usagef("invalid amount %q: %v", text, err)
	}
	return amount, nil
}

// IsDecimal reports whether a text is digits, optionally followed by a point and more digits.
func IsDecimal(text string) bool {
	whole, fraction, point := strings.Cut(text, ".")
	return whole != "" && point == (fraction != "") && strings.Trim(whole+fraction, "0123456789") == ""
}

// OnlyTheNumber is the advice for a text for which HasTextBesideNumber is true.
const OnlyTheNumber = "give only the number, without a currency or other text"

// HasTextBesideNumber reports whether a text is a number with letters or a currency symbol before or
// after it, such as "1.00 GBP".
func HasTextBesideNumber(text string) bool {
	number := strings.TrimFunc(text, func(r rune) bool { return unicode.In(r, unicode.Letter, unicode.Sc, unicode.Space) })
	return number != text && IsDecimal(number)
}

// CurrencyName names a currency in a message, including the bank's unnamed one.
func CurrencyName(code client.Currency) string {
	if code == "" {
		return "the bank's unnamed currency"
	}
	return fmt.Sprint(code)
}

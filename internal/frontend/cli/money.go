package cli

import (
	"fmt"
	"strings"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/human"
)

// The bank and its JSON count in minor units, such as 1250. Arguments, tables and CSV use decimal
// amounts, such as 12.50.

// decimals formats minor units as a decimal amount: 1250 cents are 12.50.
func (a *App) decimals(amount string, code client.Currency) string {
	return human.Decimal(amount, a.digits(code))
}

// money formats minor units with thousands separators and the currency: "1,012.50 EUR".
func (a *App) money(amount string, code client.Currency) string {
	return strings.TrimSpace(human.Thousands(a.decimals(amount, code)) + " " + string(code))
}

// parseMoney reads an amount as people write it. Errors: usage; those of client.DecimalPlaces.
func (a *App) parseMoney(text string, code client.Currency) (client.Amount, error) {
	n, err := a.places(code)
	if err != nil {
		return client.Amount{}, err
	}
	whole, cents, point := strings.Cut(text, ".")
	switch {
	case strings.ContainsAny(text, ",' ") && strings.Trim(text, "0123456789.,' ") == "" || strings.Count(text, ".") > 1:
		if n == 0 {
			return client.Amount{}, exit.Usagef("invalid amount %q: use digits only, with no thousands separator; %s has no decimal places", text, orBank(code))
		}
		return client.Amount{}, exit.Usagef("invalid amount %q: use a decimal point and no thousands separator, as in %s", text, "1200."+strings.Repeat("0", n))
	case point && n == 0:
		return client.Amount{}, exit.Usagef("invalid amount %q: %s has no decimal places", text, orBank(code))
	case point && (len(cents) == 0 || len(cents) > n):
		return client.Amount{}, exit.Usagef("invalid amount %q: %s has %d decimal places", text, code, n)
	case whole == "" || strings.Trim(whole+cents, "0123456789") != "":
		return client.Amount{}, exit.Usagef("invalid amount %q: must be a positive number, such as %s", text, a.decimals("1250", code))
	}
	amount, err := client.ParseAmount(whole + cents + strings.Repeat("0", n-len(cents)))
	if err != nil {
		return amount, exit.Usagef("invalid amount %q: %v", text, err)
	}
	return amount, nil
}

// isCompanyAccount reports whether a word has the form of a company account's name or number.
func isCompanyAccount(word string) bool {
	account, err := client.ParseAccount(word)
	return strings.HasPrefix(word, "@") || err == nil && account.OfBank()
}

// companyAmount is typedAmount for a transfer between two company accounts without --currency. The
// amount is read in the currency of the founding accounts. If that currency has no name, the user
// must mean another currency when the amount has decimals or the bank has no founding accounts.
// That is a usage error, whose message ends with the text in needs.
func companyAmount(a *App, word, needs string) bank.Amount {
	return bank.Amount{Decimal: func(founding client.Currency) (client.Amount, error) {
		if founding == "" && (a.Topology.Empty() || strings.ContainsAny(word, ".,")) {
			return client.Amount{}, exit.Usagef("a transfer between two company accounts needs %s", needs)
		}
		return a.parseMoney(word, founding)
	}}
}

func orBank(code client.Currency) string {
	if code == "" {
		return "the bank's unnamed currency"
	}
	return fmt.Sprint(code)
}

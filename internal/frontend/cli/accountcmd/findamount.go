package accountcmd

// This file has the flags of find that select by amount, and the hints at them.

import (
	"context"
	"regexp"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
)

// typedAmounts has the values of --amount and --net by the flags' names, if they were given. An
// empty value is an error, not a search for all amounts.
type typedAmounts map[string]string

func typedAmountsOf(cmd *cobra.Command) typedAmounts {
	typed := typedAmounts{}
	for _, name := range []string{"amount", "net"} {
		if cmd.Flags().Changed(name) {
			typed[name] = flagText(cmd, name)
		}
	}
	return typed
}

// addTo reads the decimal amounts into a query. Their currency follows one of them, or the search
// gives or implies it.
func (t typedAmounts) addTo(ctx context.Context, a *app.App, c app.Backend, q *client.SearchQuery) error {
	if len(t) == 0 {
		return nil
	}
	if _, byNet := t["net"]; byNet && q.Account == 0 && q.Owner == "" && q.Cursor == "" { // before a currency is asked for
		return exit.Usagef("--net needs the account or the owner whose balance changed by it: add --account or --owner")
	}
	if err := t.takeCurrency(q); err != nil {
		return err
	}
	currency, err := bank.New(c, nil).SearchCurrency(ctx, app.Operator, bank.Search{SearchQuery: *q})
	if err != nil {
		return err
	}
	if q.Amount, err = t.parse(a, "amount", currency); err != nil {
		return err
	}
	q.Net, err = t.parse(a, "net", currency)
	return err
}

// takeCurrency sets a query's currency to the one that follows an amount, if any does.
func (t typedAmounts) takeCurrency(q *client.SearchQuery) error {
	source := "--currency is"
	for _, name := range []string{"amount", "net"} {
		_, code := splitCurrency(t[name])
		if code == "" {
			continue
		}
		if q.Currency != "" && q.Currency != code {
			return exit.Usagef("--%s is in %s, but %s %s", name, code, source, q.Currency)
		}
		q.Currency = code
		source = "--" + name + " is in"
	}
	return nil
}

// parse returns the amount of a flag, or zero if it was not given.
func (t typedAmounts) parse(a *app.App, name string, currency client.Currency) (client.Amount, error) {
	text, given := t[name]
	if !given {
		return client.Amount{}, nil
	}
	number, _ := splitCurrency(text)
	if name == "net" && strings.HasPrefix(number, "-") { // as copied from a statement
		return client.Amount{}, exit.Usagef("invalid amount %q: omit the sign; --net matches both what was paid and what was received", number)
	}
	amount, err := a.ParseMoney(number, currency)
	if err == nil && amount.IsZero() {
		err = exit.Usagef("invalid amount %q: must be a positive number, such as %s", number, a.Decimals("1250", currency))
	}
	return amount, err
}

// splitCurrency separates "12.50 eur" into 12.50 and EUR. Any other text is returned as the number.
func splitCurrency(text string) (number string, code client.Currency) {
	words := strings.Fields(text)
	if len(words) != 2 || !unicode.IsLetter(rune(words[1][0])) {
		return text, ""
	}
	return words[0], client.Currency(strings.ToUpper(words[1]))
}

// amountLike matches words such as 40, -38.83 and 1,200.00 EUR.
var amountLike = regexp.MustCompile(`^-?[0-9]+(,[0-9]+)*(\.[0-9]+)?( [A-Za-z]{3})?$`)

// amountHint returns the filter to try after a search has found nothing, or "". It does not run that
// search, which could read a long history.
func amountHint(q *client.SearchQuery, holds bool) string {
	byAmount, byNet := !q.Amount.IsZero(), !q.Net.IsZero()
	hasParty := q.Account != 0 || q.Owner != ""
	switch {
	case byAmount && byNet:
		return ""
	case byNet:
		return "--net matches what the account or owner gained or lost after fees; to match one part or the total, use --amount"
	case byAmount && holds: // a hold has only one part
		return ""
	case byAmount && hasParty:
		return "--amount matches one part or the total; to match the amount on a statement, after fees, use --net"
	case byAmount:
		return "--amount matches one part or the total; to match the amount on a statement, after fees, use --net with --account or --owner"
	case !amountLike.MatchString(q.Text):
		return ""
	case hasParty:
		return "words do not match amounts; if " + q.Text + " is an amount, use --amount"
	}
	return "words do not match amounts; if " + q.Text + " is an amount, use --amount with --account, --owner or --from"
}

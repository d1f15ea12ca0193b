package paycmd

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
)

// conditionsHelp is a paragraph in the help of each command that has --condition.
const conditionsHelp = "With --condition, the payment is made only if an account has a certain balance just before it, and is otherwise " +
	"refused with condition_failed. ACCOUNT=-5.00 requires that balance, and ACCOUNT=MIN..MAX a range, of which one end may be left out. " +
	"Up to four conditions can name the accounts of one owner who takes part in the payment.\n\n"

// conditionsFlag is the value of --condition, which can be repeated.
type conditionsFlag struct {
	app        *app.App
	conditions *[]bank.Condition
}

func addConditionFlag(a *app.App, f *pflag.FlagSet, conditions *[]bank.Condition) {
	f.Var(conditionsFlag{a, conditions}, "condition", "pay only if `ACCOUNT=BALANCE` holds before the payment; BALANCE can be a range such as 0..50.00; repeatable")
}

// String implements pflag.Value. The flag has no default.
func (conditionsFlag) String() string { return "" }

// Type implements pflag.Value.
func (conditionsFlag) Type() string { return "ACCOUNT=BALANCE" }

// Set implements pflag.Value. The bounds are read once the account's currency is known.
func (f conditionsFlag) Set(text string) error {
	account, bounds, _ := strings.Cut(text, "=")
	lowest, highest, isRange := strings.Cut(bounds, "..")
	if !isRange {
		highest = lowest
	}
	fault := cmp.Or(boundFault(lowest), boundFault(highest))
	switch {
	case strings.ContainsAny(text, "<>"):
		fault = "instead of < or >, leave out the other end of a range"
	case account == "":
		fault = "the account is missing"
	case lowest+highest == "":
		fault = "the balance is missing"
	}
	if fault != "" {
		return app.FlagValueError(fault + "; use ACCOUNT=BALANCE or ACCOUNT=MIN..MAX, as in ana:fees=0 or ana:wallet=50..200")
	}
	*f.conditions = append(*f.conditions, bank.Condition{Account: account, Min: bank.Bound(lowest), Max: bank.Bound(highest), Decimal: f.minorUnits})
	return nil
}

// boundFault returns what is wrong with a typed bound in any currency, or "". A bound may be empty.
func boundFault(bound string) string {
	digits := strings.TrimPrefix(bound, "-")
	before, _, dash := strings.Cut(digits, "-")
	switch {
	case bound == "" || app.IsDecimal(digits):
		return ""
	case dash && app.IsDecimal(before):
		return `a range needs ".." between its ends`
	case app.HasTextBesideNumber(digits):
		return app.OnlyTheNumber
	}
	return fmt.Sprintf("%q is not a number such as -1200.50", bound)
}

func (f conditionsFlag) minorUnits(typed bank.Bound, currency client.Currency) (bank.Bound, error) {
	if _, err := f.app.Places(currency); err != nil { // any later error is about the bound
		return "", err
	}
	digits, negative := strings.CutPrefix(string(typed), "-")
	units, err := f.app.ParseMoney(digits, currency)
	if err != nil {
		return "", exit.Usagef("--condition: %v", err)
	}
	if negative && !units.IsZero() {
		return bank.Bound("-" + units.String()), nil
	}
	return bank.Bound(units.String()), nil
}

// conditionText describes a condition for people.
func conditionText(a *app.App, c bank.StoredCondition) string {
	money := func(bound bank.Bound) string { return a.Money(string(bound), c.Currency) }
	var bounds string
	switch {
	case c.Min == c.Max:
		bounds = money(c.Min)
	case c.Min == "":
		bounds = "at most " + money(c.Max)
	case c.Max == "":
		bounds = "at least " + money(c.Min)
	default:
		bounds = fmt.Sprintf("from %s to %s", money(c.Min), money(c.Max))
	}
	return fmt.Sprintf("only if the balance of %s is %s", c.Account, bounds)
}

package paycmd

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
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
	if account == "" || lowest+highest == "" || strings.ContainsAny(account, "<>") {
		return errors.New("invalid condition")
	}
	*f.conditions = append(*f.conditions, bank.Condition{Account: account, Min: bank.Bound(lowest), Max: bank.Bound(highest), Decimal: f.minorUnits})
	return nil
}

func (f conditionsFlag) minorUnits(typed bank.Bound, currency client.Currency) (bank.Bound, error) {
	digits, negative := strings.CutPrefix(string(typed), "-")
	units, err := f.app.ParseMoney(digits, currency)
	if negative && !units.IsZero() {
		return bank.Bound("-" + units.String()), err
	}
	return bank.Bound(units.String()), err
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

package accountcmd

import (
	"errors"
	"strings"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
)

// maxBalanceFlag is the value of --max-balance: an amount, noMaxBalance, or "" if it was not given.
type maxBalanceFlag string

const (
	noMaxBalance    maxBalanceFlag = "none"
	maxBalanceUsage string         = "refuse payments that would take the balance above `AMT`; none means no maximum"
)

// Set implements pflag.Value. An unset shell variable must not leave an account without its maximum.
func (f *maxBalanceFlag) Set(text string) error {
	if text == "" {
		return errors.New("must be an amount or none")
	}
	*f = maxBalanceFlag(text)
	if strings.EqualFold(text, string(noMaxBalance)) {
		*f = noMaxBalance
	}
	return nil
}

// String implements pflag.Value.
func (f *maxBalanceFlag) String() string { return string(*f) }

// Type implements pflag.Value.
func (*maxBalanceFlag) Type() string { return "amount" }

// amount returns nil unless the flag is an amount. Errors: usage; those of App.ParseMoney.
func (f *maxBalanceFlag) amount(a *app.App, code client.Currency) (*client.Amount, error) {
	if *f == "" || *f == noMaxBalance {
		return nil, nil
	}
	if strings.Trim(string(*f), "0123456789.,' ") != "" {
		return nil, exit.Usagef("invalid --max-balance %q: must be an amount of 0 or more, or none for no maximum", string(*f))
	}
	limit, err := a.ParseMoney(string(*f), code)
	return &limit, err
}

package accountcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/cmdline"
)

// AccountTypes are the values of --type.
var AccountTypes = []string{string(client.Asset), string(client.Liability), string(client.Equity), string(client.Revenue), string(client.Expense)}

const typeUsage = "`TYPE` of a company account: asset, liability, equity, revenue or expense"

// companyAccounts runs the subcommands of account for company accounts.
type companyAccounts struct{ app *app.App }

// companyFlags are the flags of account open and account set that apply only to company accounts.
var companyFlags = []string{"type", "refundable", "payout"}

// addSettingFlags adds --refundable and --payout to account open or account set. They have no
// environment variables, because a forgotten variable would overwrite a setting whenever an account's
// type is changed.
func addSettingFlags(cmd *cobra.Command) {
	add := func(name, usage string) {
		cmd.Flags().String(name, "", usage+"; `VALUE` is true or false")
		cmd.Flag(name).Annotations = map[string][]string{app.NoVariable: nil}
	}
	add("refundable", "whether the right refund may pay from a company account; required when it becomes a liability")
	add("payout", "whether money other than taxes leaves the company through a company account, so that a no_debits account cannot pay it as a fee")
}

// settingFlag reads a flag of addSettingFlags. The result is nil if the flag is absent.
func settingFlag(f *pflag.Flag, account string) (*bool, error) {
	if !f.Changed {
		return nil, nil
	}
	value, err := strconv.ParseBool(f.Value.String())
	if err != nil {
		return nil, exit.Usagef("invalid --%s %.100q: must be true or false", f.Name, f.Value)
	}
	if !app.IsCompanyName(account) {
		return nil, exit.Usagef("--%s applies only to company accounts, whose names begin with @", f.Name)
	}
	return &value, nil
}

// meansCompany reports whether account open or account set is meant for a company account.
func meansCompany(cmd *cobra.Command, name string) bool {
	return app.IsCompanyName(name) || slices.ContainsFunc(companyFlags, cmd.Flags().Changed)
}

// settings reads the flags of account open or account set.
func (k companyAccounts) settings(cmd *cobra.Command, name string) (s client.CompanySettings, err error) {
	s.Type = client.AccountType(cmd.Flag("type").Value.String())
	if s.Refundable, err = settingFlag(cmd.Flag("refundable"), name); err != nil {
		return s, err
	}
	if s.Payout, err = settingFlag(cmd.Flag("payout"), name); err != nil {
		return s, err
	}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		// A variable such as RAFTBANK_CURRENCY is meant for customers' accounts.
		if f.Changed && !slices.Contains(companyFlags, f.Name) && k.app.Getenv(app.EnvName(f.Name)) == "" {
			err = exit.Usagef("--%s does not apply to %s: a company account takes every currency, has no limit, and has no settings but its --type, --refundable and --payout", f.Name, name)
		}
	})
	switch {
	case !app.IsCompanyName(name):
		err = exit.Usagef("--type applies only to company accounts, whose names begin with @; a customer's account is always a liability")
	case err != nil || s.Type != "":
	case cmd.Name() == "open":
		err = exit.Usagef("--type is required for a company account: asset, liability, equity, revenue or expense")
	case s == client.CompanySettings{}:
		err = exit.Usagef("nothing to change: specify --type, --refundable or --payout")
	}
	return s, err
}

// change runs account open or account set on a company account; see meansCompany.
func (k companyAccounts) change(cmd *cobra.Command, name string, do func(bank.Books, context.Context, string, client.CompanySettings) (client.CompanyAccount, error)) error {
	settings, err := k.settings(cmd, name)
	if err != nil {
		return k.print(client.CompanyAccount{Name: name}, err)
	}
	account, err := app.Ask(cmd.Context(), k.app, func(c app.Backend) (client.CompanyAccount, error) {
		return do(app.BooksOf(c), cmd.Context(), name, settings)
	})
	if errors.Is(err, client.ErrRefundableNeeded) {
		err = exit.Usagef("%s", exit.From(err).Err.Detail).Hint("add --refundable false or --refundable true")
	}
	account.Name = name
	return k.print(account, err)
}

// set is bank.Books.ChangeAccount, but warns about what a new type does to closed periods.
func (k companyAccounts) set(books bank.Books, ctx context.Context, name string, s client.CompanySettings) (client.CompanyAccount, error) {
	chart, err := books.Chart(ctx)
	if err != nil {
		return client.CompanyAccount{}, err
	}
	old, _ := chart.Named(name)
	account, err := books.ChangeAccount(ctx, name, s)
	switch t := s.Type; {
	case err != nil || chart.ClosedThrough == "" || t == "" || old.Type == t:
	case old.Type == client.Unclassified:
		k.app.Tellf("warning: %s had no type, so the reports of the periods closed through %s now show it as %s too", name, chart.ClosedThrough, t)
	default:
		undo := k.app.Command("account set %s --type %s", cmdline.Word(name), old.Type)
		if old.Type == client.Liability {
			undo += " --refundable " + strconv.FormatBool(old.Refundable)
		}
		k.app.Tellf("warning: reports and journals that end by %s keep the type that %s had at their close. Those that end later show all its payments as %s, "+
			"also the closed ones, which can change the retained earnings that they bring forward. To change only the future, use a new account and run: %s",
			chart.ClosedThrough, name, t, undo)
	}
	return account, err
}

func (k companyAccounts) show(ctx context.Context, name string) error {
	account, err := app.Ask(ctx, k.app, func(c app.Backend) (none client.CompanyAccount, _ error) {
		if _, err := app.FindAccount(ctx, c, name); err != nil {
			return none, err
		}
		chart, err := app.BooksOf(c).Chart(ctx)
		account, _ := chart.Named(name)
		return account, err
	})
	account.Name = name
	if err = k.print(account, err); err == nil && k.app.Format == output.Table {
		k.app.Notef("to see its balance, run: raftbank balance %s", cmdline.Word(name))
	}
	return err
}

func (k companyAccounts) print(account client.CompanyAccount, err error) error {
	a := k.app
	if err != nil {
		v := report.AccountRefusal{Account: account.Name, Reason: exit.From(err).Err.Reason}
		return a.Answer(&v, &v.Error, err, nil)
	}
	v := report.CompanyAccount{CompanyAccount: account}
	return a.Answer(&v, &v.Error, nil, func(w io.Writer) {
		if a.Format == output.Table {
			note := ""
			if !account.Refundable {
				note = ", not refundable"
			}
			if account.Payout {
				note += ", payout account"
			}
			_, _ = fmt.Fprintf(w, "  %s: company account, type %s%s\n", account.Name, account.Type, note)
		} else {
			booksCommands{a}.printer().Accounts(w, []client.CompanyAccount{account})
		}
	})
}

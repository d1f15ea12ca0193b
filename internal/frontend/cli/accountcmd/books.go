package accountcmd

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/bookstable"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
)

// booksCommands runs books and its subcommands.
type booksCommands struct{ app *app.App }

// NewBooksCmd builds the command books.
func NewBooksCmd(a *app.App) *cobra.Command {
	b := booksCommands{a}
	var cmd *cobra.Command
	cmd = a.NewCommand("books", "Show the company's accounts and reports, and close periods",
		"Without a subcommand, it lists the company's accounts with their types. With -o table or -o json, it also shows the groups of "+
			"customers' accounts, the bank's time zone, and the closed period. To add an account, run: raftbank account open \"@vat\" --type liability --refundable true\n\n"+
			"A payment counts in the books on its effective date, or else on the day of its commit in the bank's time zone.",
		func(ctx context.Context, args []string) error {
			if len(args) > 0 {
				return app.UnknownSubcommand(cmd, args)
			}
			return b.chart(ctx, bookstable.Printer.Chart, func(k bank.Books) (client.Chart, error) { return k.Chart(ctx) })
		})
	cmd.Args = cobra.ArbitraryArgs
	cmd.Example = "  raftbank books\n  raftbank books income-statement --month 2026-11\n  raftbank books close 2026-11-30"
	cmd.AddCommand(
		a.NewCommand("zone ZONE", "Set the bank's time zone",
			"ZONE is an IANA name such as Europe/Berlin. It decides on which day a payment without an effective date counts, "+
				"also for earlier payments. Until it is set, days are those of UTC. It can be set only once. "+
				"It needs the right accounts.",
			func(ctx context.Context, args []string) error {
				return b.change(ctx, bank.Books.SetTimeZone, args[0], "the time zone")
			}),
		b.setGroupCommand(),
		a.NewCommand("remove-group PATTERN", "Remove a group of customers' accounts from the chart",
			"Closed periods keep the group. It needs the right accounts, and every cluster.",
			func(ctx context.Context, args []string) error {
				return b.changeGroup(ctx, "the chart has no group "+args[0], func(k bank.Books) (client.Chart, error) { return k.RemoveGroup(ctx, args[0]) })
			}),
		b.closeCommand(),
		a.NewCommand("reopen DATE", "Unlock a day and all later ones",
			"Payments can then be dated DATE or later again. It needs the right operate, and \"raftbank books\" lists every "+
				"close and reopening.",
			func(ctx context.Context, args []string) error {
				return b.change(ctx, bank.Books.Reopen, args[0], "open")
			}),
	)
	cmd.AddCommand(b.reportCommands()...)
	return cmd
}

func (b booksCommands) setGroupCommand() *cobra.Command {
	var t string
	cmd := b.app.NewCommand("set-group PATTERN", "Store a group of customers' accounts in the chart",
		"In PATTERN, * is any text. Reports then show the accounts whose names match as one line, and they and the journal use "+
			"the group's type. An account that several patterns match is in the one with the most characters other than *.\n\n"+
			"No balance changes, and closed periods keep the groups that they had at their close. It needs the right accounts, "+
			"and every cluster. If it is interrupted, run it again.",
		func(ctx context.Context, args []string) error {
			if t == "" {
				return exit.Usagef("set-group: missing --type asset or --type liability")
			}
			return b.changeGroup(ctx, args[0]+" already has the type "+t, func(k bank.Books) (client.Chart, error) {
				return k.SetGroup(ctx, args[0], client.AccountType(t))
			})
		})
	cmd.Example = "  raftbank books set-group \"*:principal\" --type asset"
	cmd.Flags().StringVar(&t, "type", "", "the accounts' `TYPE`: asset, as for loans, or liability")
	return cmd
}

// changeGroup calls do to change a group, and then prints all groups. If nothing changes, it prints why.
func (b booksCommands) changeGroup(ctx context.Context, why string, do func(bank.Books) (client.Chart, error)) error {
	show := func(p bookstable.Printer, w io.Writer, c *client.Chart) {
		p.Groups(w, c.Groups)
		switch {
		case c.Unchanged:
			b.app.Notef("nothing changed: %s", why)
		case c.ClosedThrough != "":
			b.app.Notef("the periods closed through %s keep their earlier groups", c.ClosedThrough)
		}
	}
	return b.chart(ctx, show, do)
}

func (b booksCommands) closeCommand() *cobra.Command {
	var month string
	cmd := b.app.NewCommand("close [DATE]", "Lock the books through a day",
		"From now on, a payment with an effective date up to DATE is refused with period_locked. DATE must have ended in "+
			"the bank's time zone. The command waits for transfers that are under way; when it succeeds, the amounts of "+
			"the period are final. The first close requires \"raftbank books zone\".\n\n"+
			"It needs the right accounts, and every cluster. If it is interrupted, run it again.",
		func(ctx context.Context, args []string) (err error) {
			var through string
			switch {
			case month != "" && len(args) > 0:
				return exit.Usagef("--month cannot be combined with DATE")
			case len(args) > 0:
				through = args[0]
			case month == "":
				return exit.Usagef("close: missing DATE or --month")
			default:
				if _, through, err = daysOfMonth(month); err != nil {
					return err
				}
			}
			return b.change(ctx, bank.Books.Close, through, "closed")
		})
	cmd.Example = "  raftbank books close 2026-11-30\n  raftbank books close --month 2026-11"
	cmd.Flags().StringVar(&month, "month", "", "close through the last day of this `MONTH`, such as 2026-11")
	return cmd
}

// change calls do to set the time zone or move the period lock, and then prints both settings. If
// nothing changes, it prints the note "VALUE is already STATE".
func (b booksCommands) change(ctx context.Context, do func(bank.Books, context.Context, string) (client.Chart, error), value, state string) error {
	show := func(p bookstable.Printer, w io.Writer, c *client.Chart) {
		p.Periods(w, c)
		if c.Unchanged {
			b.app.Notef("nothing changed: %s is already %s", value, state)
		}
	}
	return b.chart(ctx, show, func(k bank.Books) (client.Chart, error) { return do(k, ctx, value) })
}

func (b booksCommands) printer() bookstable.Printer {
	return bookstable.Printer{Style: b.app.Style(), Rows: b.app.ListFormat()}
}

// answer prints a result that has no field for an error. A failure is printed without the result.
func (b booksCommands) answer(v any, err error, text func(io.Writer)) error {
	var failed struct {
		Error *client.Error `json:"error"`
	}
	if err != nil || b.app.Interrupted() {
		v, text = &failed, nil
	}
	return b.app.Answer(v, &failed.Error, err, text)
}

// chart reads or changes the chart, and prints it.
func (b booksCommands) chart(ctx context.Context, show func(bookstable.Printer, io.Writer, *client.Chart), do func(bank.Books) (client.Chart, error)) error {
	chart, err := app.Ask(ctx, b.app, func(c app.Backend) (client.Chart, error) { return do(app.BooksOf(c)) })
	return b.answer(&chart, err, func(w io.Writer) {
		show(b.printer(), w, &chart)
		if chart.ClosingThrough != "" {
			b.app.Tellf("a close is running or was interrupted; to complete it, run: raftbank books close %s", chart.ClosingThrough)
		}
	})
}

// heading prints what a report covers. The text goes above the report in the table format, and is a
// note on stderr for an export.
func (b booksCommands) heading(w io.Writer, title string, h *client.ReportHead) {
	switch text := bookstable.Heading(title, h); {
	case b.app.Format == output.Table:
		_, _ = fmt.Fprintln(w, "  "+strings.ReplaceAll(text, "\n", "\n  "))
	case !b.app.Format.IsJSON():
		b.app.Notef("%s", strings.ReplaceAll(text, "\n", "; "))
	}
}

// balance prints an account's balance by effective date.
func (b booksCommands) balance(ctx context.Context, word string, p client.Period, knownAt string) error {
	a, v := b.app, report.DatedBalances{Account: word}
	p, err := withKnownAt(a, p, knownAt)
	if err == nil {
		v.Balances, err = app.Ask(ctx, a, func(c app.Backend) (balances []client.DatedBalance, _ error) {
			account, err := a.AccountOf(ctx, c, word)
			if err == nil {
				v.ReportHead, balances, err = app.AccountsOf(c).DatedBalance(ctx, account, p)
			}
			return balances, err
		})
	}
	return b.answer(&v, err, func(w io.Writer) {
		var rows [][]string
		for _, x := range v.Balances {
			rows = append(rows, []string{word, v.To, string(x.Currency), a.Decimals(x.Balance, x.Currency)})
		}
		a.Grid(w, "account effective_date currency #balance", "", rows)
		if len(rows) == 0 {
			a.Notef("%s has never been used, so its balance is 0", word)
		}
	})
}

package accountcmd

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
)

// reportFlags are the flags of the company's reports.
type reportFlags struct {
	client.ReportQuery
	month, knownAt   string
	limit            int // the maximum length of a report that is a list
	cursor           string
	gross, overdrawn bool
	again            string // the flags of the command for the next page
}

// tableRows is the default length of a journal or a group in the table format.
const tableRows = 100

func (b booksCommands) reportCommands() []*cobra.Command {
	trial := b.newReport("trial-balance", "Show every account's movements and balances in a period",
		"For each currency, it shows the opening balance, the debits, the credits and the closing balance of each company "+
			"account and of each group of customers' accounts. A payment debits the account that pays, and credits the one "+
			"that is paid, so each debit column adds up to its credit column.\n\n"+
			"Customers' accounts are in the groups of \"raftbank books set-group\", or else grouped by what follows their owner: "+
			"ana:wallet is in *:wallet. With --group, an account is in the first pattern that matches, or else in \"other\", "+
			"and keeps its type. Accounts without a name are in \"numbered\".",
		b.trialBalance)
	trial.Example = "  raftbank books trial-balance --month 2026-11\n  raftbank books trial-balance --group \"*:wallet\" --group \"shop-*\" -o csv"

	income := b.newReport("income-statement", "Show revenue and expenses in a period",
		"It lists the company accounts of the types revenue and expense. The net income is their difference.",
		b.incomeStatement)
	income.Example = "  raftbank books income-statement --from 2026-01-01 --to 2026-12-31"

	sheet := b.newReport("balance-sheet", "Show assets, liabilities and equity at the end of a day",
		"It shows the closing balances of the trial balance by type, so only the period's last day matters. Customers' "+
			"accounts are liabilities, net of the overdrawn ones unless --gross is given. Those in a group of assets are assets. Equity includes the retained earnings: all revenue minus all expenses so far.",
		b.balanceSheet)
	sheet.Example = "  raftbank books balance-sheet --to 2026-12-31 -o xlsx > balance-sheet.xlsx"

	journal := b.newReport("journal", "List every posting of a period",
		"Each part of a payment has two postings: a debit of the account that pays, and a credit of the one that is paid. "+
			"In exports, a debit is a positive amount and a credit a negative one. Payments are listed in the order in "+
			"which the bank recorded them.\n\nWith -o hledger, the command writes a journal for the accounting program hledger. "+
			"Without --from or --month, that journal has the whole history, and so gives the same balances as the reports.", b.journal)
	journal.Example = "  raftbank books journal --month 2026-11 -o csv\n  raftbank books journal -o hledger > books.journal"

	group := b.newReport("group NAME", "List the customers' accounts in a group of the trial balance",
		"NAME is the name of a group's line, such as *:wallet. Give the same period and --group patterns as for the trial "+
			"balance; the accounts then add up to that line.\n\n"+
			"Without --group, any other name with * is its own pattern: shop-* lists the accounts whose names begin with shop-.", b.group)
	group.Example = "  raftbank books group \"*:wallet\" --month 2026-11"
	return []*cobra.Command{trial, income, sheet, journal, group}
}

type reportFunc func(ctx context.Context, args []string, f *reportFlags) error

// newReport makes the command of a report, with its flags.
func (b booksCommands) newReport(use, short, more string, run reportFunc) (cmd *cobra.Command) {
	var f reportFlags
	cmd = b.app.NewCommand(use, short, more, func(ctx context.Context, args []string) error {
		if !cmd.Flags().Changed("limit") {
			f.limit = allRows
			if b.app.Format == output.Table {
				f.limit = tableRows
			}
		}
		if err := f.complete(b.app); err != nil {
			return err
		}
		f.again = givenFlags(cmd, "limit", "output")
		return run(ctx, args, &f)
	})
	flags := cmd.Flags()
	flags.StringVar(&f.From, "from", "", "the period's first day, a `DATE` in the bank's time zone (default: the beginning)")
	flags.StringVar(&f.To, "to", "", "the period's last day, a `DATE` in the bank's time zone (default: today)")
	flags.StringVar(&f.month, "month", "", "the period is this `MONTH`, such as 2026-11")
	knownAtFlag(flags, &f.knownAt)
	if cmd.Name() != "journal" {
		flags.StringSliceVar(&f.Groups, "group", nil, "group the customers' accounts whose names match `PATTERN`, in which * is any text; may be repeated")
	}
	if item := map[string]string{"journal": "payments", "group": "accounts"}[cmd.Name()]; item != "" {
		flags.IntVar(&f.limit, "limit", 0, "list at most `N` "+item+" (default: 100 in table format, otherwise all)")
		flags.StringVar(&f.cursor, "cursor", "", "continue from the `CURSOR` printed with the previous page")
	} else {
		flags.StringVar(&f.YearStart, "year-start", "", "financial years begin on `MM-DD`: earlier years count as retained earnings, and --from defaults to that day")
		flags.BoolVar(&f.Subtotals, "subtotals", false, "add subtotals, such as @expense:*, for company accounts whose names begin alike")
	}
	switch cmd.Name() {
	case "balance-sheet":
		flags.BoolVar(&f.gross, "gross", false, "show overdrawn customers' accounts as assets, and overpaid loans as liabilities, instead of netting them")
	case "group":
		flags.BoolVar(&f.overdrawn, "overdrawn", false, "list only the accounts that are overdrawn at the end of the period")
	}
	return cmd
}

// complete puts --month and --known-at into the period. Error: usage.
func (f *reportFlags) complete(a *app.App) (err error) {
	if f.limit <= 0 {
		return exit.Usagef("--limit must be positive: %d", f.limit)
	}
	if f.month != "" {
		if f.From != "" || f.To != "" {
			return exit.Usagef("--month cannot be combined with --from or --to")
		}
		if f.From, f.To, err = daysOfMonth(f.month); err != nil {
			return err
		}
	}
	f.Period, err = withKnownAt(a, f.Period, f.knownAt)
	return err
}

// showProgress makes the report update the progress line once a second, so a quick report shows
// none. It returns the function that removes the line.
func (f *reportFlags) showProgress(a *app.App) (remove func()) {
	last := a.Now()
	f.Progress = func(done, of uint64) {
		if now := a.Now(); now.Sub(last) >= time.Second {
			last = now
			a.Progress(fmt.Sprintf("adding up the history: %d%% of %s", 100*done/max(of, 1), human.Plural(int(of), "row")))
		}
	}
	return func() { a.Progress("") }
}

func (b booksCommands) trialBalance(ctx context.Context, _ []string, f *reportFlags) error {
	v, err := app.Ask(ctx, b.app, func(c app.Backend) (client.TrialBalance, error) {
		defer f.showProgress(b.app)()
		return app.BooksOf(c).TrialBalance(ctx, f.ReportQuery)
	})
	return b.answer(&v, err, func(w io.Writer) {
		b.heading(w, "Trial balance", &v.ReportHead)
		b.printer().TrialBalance(w, &v)
	})
}

func (b booksCommands) incomeStatement(ctx context.Context, _ []string, f *reportFlags) error {
	v, err := app.Ask(ctx, b.app, func(c app.Backend) (client.IncomeStatement, error) {
		defer f.showProgress(b.app)()
		return app.BooksOf(c).IncomeStatement(ctx, f.ReportQuery)
	})
	return b.answer(&v, err, func(w io.Writer) {
		b.heading(w, "Income statement", &v.ReportHead)
		b.printer().IncomeStatement(w, &v)
	})
}

func (b booksCommands) balanceSheet(ctx context.Context, _ []string, f *reportFlags) error {
	v, err := app.Ask(ctx, b.app, func(c app.Backend) (client.BalanceSheet, error) {
		defer f.showProgress(b.app)()
		return app.BooksOf(c).BalanceSheet(ctx, client.BalanceSheetQuery{ReportQuery: f.ReportQuery, Gross: f.gross})
	})
	return b.answer(&v, err, func(w io.Writer) {
		b.heading(w, "Balance sheet", &v.ReportHead)
		b.printer().BalanceSheet(w, &v)
	})
}

func (b booksCommands) journal(ctx context.Context, _ []string, f *reportFlags) error {
	a, p := b.app, b.printer()
	v := report.Journal{Next: f.cursor}
	return a.Export(ctx, &v, &v.Error, func(c app.Backend, e *app.Export) error {
		chart, err := app.BooksOf(c).Chart(ctx)
		if err != nil {
			return err
		}
		columns, hledger := p.JournalColumns(), p.Rows.Hledger(e.Out, chart.Accounts)
		for left := f.limit; !e.Begun || v.Next != "" && left > 0 && e.Err == nil; {
			page, err := app.BooksOf(c).Journal(ctx, client.JournalQuery{Period: f.Period, After: v.Next, Limit: min(left, client.MaxJournalPage)})
			if err != nil {
				return err
			}
			v.ReportHead, v.Next, left = page.ReportHead, page.Next, left-len(page.Payments)
			if a.Format == output.Hledger {
				e.Begin()
				e.Err = hledger.WritePage(&page)
				continue
			}
			if !e.Begun {
				e.BeginWith(&v, "payments", columns.String(), "id")
				b.heading(e.Out, "Journal", &v.ReportHead)
			}
			for i := range page.Payments {
				if a.Format.IsJSON() {
					e.Item(&page.Payments[i])
					continue
				}
				for _, row := range p.Postings(&page.Payments[i]) {
					e.Row(columns.Cells(row))
				}
			}
		}
		b.endList(e, v.Next, "journal", f)
		return nil
	})
}

func (b booksCommands) group(ctx context.Context, args []string, f *reportFlags) error {
	a, p := b.app, b.printer()
	v := report.Group{Next: f.cursor}
	return a.Export(ctx, &v, &v.Error, func(c app.Backend, e *app.Export) error {
		columns := p.TrialColumns()
		for left := f.limit; !e.Begun || v.Next != "" && left > 0 && e.Err == nil; {
			page, err := app.BooksOf(c).GroupAccounts(ctx, client.GroupQuery{ReportQuery: f.ReportQuery, Group: args[0], Overdrawn: f.overdrawn, After: v.Next, Limit: min(left, client.MaxGroupPage)})
			if err != nil {
				return err
			}
			v.ReportHead, v.Next, left = page.ReportHead, page.Next, left-len(page.Lines)
			if !e.Begun {
				e.BeginWith(&v, "lines", columns.String(), "")
				b.heading(e.Out, "Group "+args[0], &v.ReportHead)
			}
			for i := range page.Lines {
				if a.Format.IsJSON() {
					e.Item(&page.Lines[i])
				} else {
					e.Row(columns.Cells(p.TrialLine(&page.ReportHead, &page.Lines[i])))
				}
			}
		}
		b.endList(e, v.Next, "group "+cmdline.Word(args[0]), f)
		return nil
	})
}

// endList ends a list, and prints the command for its next page. That command needs no flags for
// the period, which is encoded in the cursor.
func (b booksCommands) endList(e *app.Export, next, command string, f *reportFlags) {
	e.EndTable()
	if next != "" && !b.app.Format.IsJSON() && e.Err == nil {
		b.app.Notef("next page: %s", b.app.Command("books %s --cursor %s%s", command, next, f.again))
	}
}

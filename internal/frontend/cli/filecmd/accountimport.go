package filecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/cli/paycmd"
	"raftbank/internal/frontend/cli/precheck"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/files/payrun"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
)

// NewAccountImportCmd builds the command account import.
func NewAccountImportCmd(a *app.App) *cobra.Command {
	var file tableArgs
	var contra bool
	cmd := a.NewCommand("import FILE", "Open and fund accounts from a CSV file or workbook",
		"FILE is a CSV file or an .xlsx workbook with the columns name, currency and balance, and optionally credit line, "+
			"state, max_balance, effective date and a company account's type, payout and refundable. The header says which is which; without one, the first five must be in this order. Use - to read standard input. If any "+
			"line is invalid, or a column is unknown, nothing is sent.\n\n"+
			"\"raftbank audit --accounts FILE\" writes this format, so you can use the two commands to move accounts to "+
			"another bank. Holds are not moved.\n\n"+
			"Balances are paid in from @world, and the accounts must not have received money in any other way. If the "+
			"import is interrupted, run it again: existing accounts are found by name, and each balance is paid in "+
			"only once.",
		func(ctx context.Context, args []string) error {
			file.File = args[0]
			return importAccounts(ctx, a, file, contra)
		})
	file.addFlags(cmd.Flags(), "name, currency, balance, credit_line, state, effective_date, type, max_balance")
	cmd.Flags().BoolVar(&contra, "contra-balances", false, "accept an asset or expense with a credit (positive) balance, and a liability or revenue with a debit (negative) one")
	cmd.Example = "  raftbank account import accounts.csv --strict"
	return cmd
}

// importedAtOnce is how many lines of a file are imported together.
const importedAtOnce = 10_000

// bookLine is one line of a book, which is a file of accounts to import.
type bookLine struct {
	bank.ImportLine
	stated *big.Int // the balance in the file
}

// checkBook checks a whole file of accounts, and fills in what a dry run shows.
func checkBook(ctx context.Context, a *app.App, t *tableArgs, k *importCheck, v *report.Import) error {
	if err := cmp.Or(k.run(ctx), a.PlacesError()); err != nil {
		return err
	}
	book := k.book
	v.Reading = explainTable(a, t, &book.Summary, "account")
	warnings := fileWarnings{a, t, &v.Reading}
	switch bad := &book.Problems; {
	case bad.Count == 1:
		v.BadLines = payrun.ProblemLines(t.File, bad.First)
		return exit.Usagef("%s: %v. Nothing was sent", t.File, &bad.First[0])
	case bad.Count > 1:
		v.BadLines = payrun.ProblemLines(t.File, bad.First)
		tellBadLines(a, v.BadLines)
		return exit.Usagef("%s in %s; nothing was sent", human.Plural(bad.Count, "bad line"), t.File)
	case book.Refusal != nil:
		err := t.checkColumns(&book.Summary, &v.BadLines)
		tellBadLines(a, v.BadLines)
		return err
	case book.Entries == 0:
		return exit.Usagef("%s: the file contains no accounts. Nothing was sent", t.File)
	}
	v.IgnoredValues = t.showIgnored(warnings, k.breakdown, "account")
	for _, total := range k.totals.List() {
		warnings.add(report.WarnCurrency, app.WithdrawnWarning(a.Topology, client.Currency(total.Currency)))
	}
	if t.DryRun {
		v.DryRun, v.Preview, v.Totals = true, k.first, k.totals.List()
	}
	k.warn(warnings)
	if err := k.imported.Permitted(); err != nil {
		return exit.Errorf(client.CodeUnauthorised, "%v; nothing was sent", err)
	}
	if err := k.checkCompanyLimit(ctx, t.File); err != nil {
		return err
	}
	if err := k.compare(ctx, warnings.args.File); err != nil {
		return importError(a, err)
	}
	if err := k.states.report(warnings, v); err != nil {
		return err
	}
	return warnings.verdict()
}

// printBookPreview prints the dry run of an import.
func printBookPreview(a *app.App, w io.Writer, v *report.Import) {
	var rows [][]string
	more := slices.ContainsFunc(v.Preview, func(x report.PlannedAccount) bool { return x.Type != "" || x.EffectiveDate != "" })
	capped := slices.ContainsFunc(v.Preview, func(x report.PlannedAccount) bool { return x.MaxBalance != "" })
	for _, x := range v.Preview {
		code := client.Currency(x.Currency)
		row := []string{fmt.Sprint(x.Line), x.Name, x.Currency, a.Decimals(x.Balance, code), a.Decimals(x.CreditLine, code), string(x.State)}
		if more {
			row = append(row, string(x.Type), x.EffectiveDate)
		}
		if capped {
			row = append(row, a.Decimals(x.MaxBalance, code))
		}
		rows = append(rows, row)
	}
	columns := ">line name currency #balance #credit_line state"
	if more {
		columns += " type effective_date"
	}
	if capped {
		columns += " #max_balance"
	}
	a.Grid(w, columns, "", rows)
	printTotals(a, w, v.Totals, "account")
}

// importAll imports a book that checkBook has accepted.
func importAll(ctx context.Context, a *app.App, k *importCheck, v *report.Import) error {
	return k.inBatches(ctx, func(lines []bank.ImportLine) error {
		err := k.imported.Add(ctx, lines)
		v.Accounts = k.imported.Accounts
		v.Deposits, v.New = k.imported.Deposits, k.imported.New
		if err != nil {
			return importError(a, err)
		}
		a.Progress(fmt.Sprintf("%s of %s", human.Count(v.Accounts), human.Plural(k.book.Entries, "account")))
		return nil
	})
}

// importAccounts imports a file of accounts. It checks the whole file before it sends anything.
func importAccounts(ctx context.Context, a *app.App, t tableArgs, contra bool) error {
	var v report.Import
	var book *payfile.Accounts
	err := readTable(a, &t, func(in io.Reader, o payfile.Options) (err error) {
		book, err = payfile.ReadAccounts(ctx, in, o)
		return err
	})
	if err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	defer book.Close()
	c, done, err := a.Open(clienthook.Hook{KnownAccounts: tableAccounts})
	if err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	defer done()
	k := &importCheck{app: a, book: book, contra: contra || book.WorldIsNegative, calendar: payrun.NewCalendar(c), imported: bank.New(c, nil).Import(tokenHolder(a, c), a.Topology.OpeningBalance)}
	if err := checkBook(ctx, a, &t, k, &v); err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	if t.DryRun {
		return a.Answer(&v, &v.Error, nil, func(w io.Writer) { printBookPreview(a, w, &v) })
	}
	began := a.Now()
	told := a.TellWaiting(ctx, c)
	err = importAll(ctx, a, k, &v)
	told()
	a.Progress("")
	if n := k.imported.Undated; n > 0 {
		fileWarnings{a, &t, &v.Reading}.add(report.WarnDates, "an earlier import paid in "+human.Plural(n, "balance")+" without the effective date")
	}
	v.ElapsedMs = a.Now().Sub(began).Milliseconds()
	if e := exit.From(err); e != nil && e.Err.Hint == "" && e.Code != exit.Usage && e.Code != exit.Refused {
		err = e.Hint("run the same command again; no balance is paid in twice")
	}
	return a.Answer(&v, &v.Error, err, func(w io.Writer) {
		if a.Format != output.Table {
			a.Grid(w, "#accounts #deposits #elapsed_ms", "", [][]string{{fmt.Sprint(v.Accounts), fmt.Sprint(v.Deposits), fmt.Sprint(v.ElapsedMs)}})
			return
		}
		_, _ = fmt.Fprintf(w, "  %s imported and %s paid in (%s)\n", human.Plural(v.Accounts, "account"), human.Plural(v.New, "balance"), human.Duration(time.Duration(v.ElapsedMs)*time.Millisecond))
	})
}

// importError turns an error of bank.Import into a message for the user.
func importError(a *app.App, err error) error {
	e, ok := errors.AsType[*bank.ImportError](err)
	if !ok {
		return err
	}
	name, code := e.Opening.Name, e.Opening.Currency
	switch {
	case e.Refusal == nil:
		return exit.Errorf(client.CodeRefused, "line %d: %s already has a balance of %s that did not come from an import", e.Line, name, a.Money(e.Balance, code)).
			Hint("import only into a bank where these accounts have no money yet")
	case e.Refusal.Reason == client.ReasonIDConflict:
		return exit.Errorf(client.CodeRefused, "line %d: %s was already imported with a different opening balance or effective date", e.Line, name).
			Hint("a balance is imported only once, even if it was reversed. %s", correctionAdvice(a, e))
	}
	t := &e.Refusal.Transfer
	text := func(x client.Account) string { return map[bool]string{true: name, false: "@world"}[x == e.Account] }
	money := func(n client.Amount) string { return a.Money(n.String(), code) }
	return exit.Errorf(client.CodeRefused, "line %d: %s", e.Line, e.Refusal.WhyIn(text, money)).
		Hint("remove the line and run the import again. Then fix the account and pay in its balance manually: raftbank transfer %s %s %s",
			cmdline.Word(text(t.From)), cmdline.Word(text(t.To)), a.Decimals(e.Amount.String(), code))
}

// correctionAdvice says how to replace a balance that was imported earlier with the balance that
// the file has now. The commands that it suggests are safe to repeat.
func correctionAdvice(a *app.App, e *bank.ImportError) string {
	if e.Earlier == nil || e.Earlier.Outcome == "" {
		return "Run the command again to see how to correct it"
	}
	key, code := e.Refusal.Transfer.ID, e.Opening.Currency
	from, to := `"@world"`, cmdline.Word(e.Opening.Name)
	if e.Owes {
		from, to = to, from
	}
	flags := paycmd.TermsWords(e.Terms)
	if e.Account.OfBank() && code != "" {
		flags += " --currency " + string(code)
	}
	var steps []string
	if !e.Amount.IsZero() {
		steps = append(steps, a.Command("transfer %s %s %s --id %s:corrected%s", from, to, a.Decimals(e.Amount.String(), code), key, flags))
	}
	old := &e.Earlier.Transfer
	if e.Earlier.Outcome == client.Committed {
		steps = append(steps, a.Command("reverse %s%s", key, paycmd.TermsWords(bank.Terms{EffectiveDate: old.EffectiveDate})))
		if old.To == client.World { // the account receives before it pays
			slices.Reverse(steps)
		}
	}
	return "Remove the line from the file. To correct the balance, reopen its period if that is closed, and run what you have not done yet: " + strings.Join(steps, "; ")
}

// bookLineOf checks an account of a file against the bank's configuration.
func bookLineOf(a *app.App, x payfile.Account) (l bookLine, err error) {
	l.ImportLine = bank.ImportLine{Line: x.Line, Opening: client.Opening{Name: x.Name, Currency: x.Currency}, Owes: x.Balance.Negative(), State: x.State}
	l.Payout, l.Refundable = x.Payout, x.Refundable
	o, founding := &l.Opening, client.Currency(a.Topology.Currency.String())
	if own, ok, err := a.CompanyNumber(o.Name); err != nil {
		return l, err
	} else if ok {
		l.Account = own
	} else if shard.IsBankName(o.Name) && len(o.Name) <= shard.MaxName {
		l.Type = typeWords[x.Type]
		if l.Type == "" {
			return l, fmt.Errorf("company account %s does not exist; write asset, liability, equity, revenue or expense in a column named type, or open it first: %s",
				o.Name, a.Command("account open %s --type TYPE", cmdline.Word(o.Name)))
		}
	} else if number, ok := precheck.Integer(o.Name); ok {
		if l.Account, ok = precheck.Account(a.Topology, number); !ok || l.Account.Opened() {
			return l, errors.New(precheck.NoAccount(a.Topology, number))
		}
		if o.Currency != founding {
			return l, fmt.Errorf("account %s uses %s, not %s", number, app.CurrencyName(founding), app.CurrencyName(o.Currency))
		}
	} else if err := shard.CheckName(o.Name); err != nil {
		return l, err
	}
	places, err := a.Places(o.Currency)
	if err != nil {
		return l, err
	}
	if l.Amount, err = x.Balance.MinorUnits(o.Currency, places); err != nil {
		return l, fmt.Errorf("balance: %w", err)
	}
	if o.CreditLine, err = x.CreditLine.MinorUnits(o.Currency, places); err != nil {
		return l, fmt.Errorf("credit line: %w", err)
	}
	if o.MaxBalance, err = importedMaxBalance(&x, places); err != nil {
		return l, fmt.Errorf("maximum balance: %w", err)
	}
	l.Terms.Overdraw = l.Owes && !app.IsCompanyName(o.Name) && !l.Account.OfBank() && l.Amount.Cmp(o.CreditLine) > 0
	if l.State == client.AccountClosed && !l.Amount.IsZero() {
		return l, fmt.Errorf("%s is closed but has a balance of %s: a closed account must have a zero balance", o.Name, x.Balance)
	}
	l.stated = l.Amount.Big()
	if l.Owes {
		l.stated.Neg(l.stated)
	}
	if l.Account != 0 && !l.Account.OfBank() { // a founding account already has its opening balance
		missing := new(big.Int).Sub(l.stated, new(big.Int).SetUint64(a.Topology.OpeningBalance))
		l.Owes = missing.Sign() < 0
		l.Amount, err = client.ParseAmount(missing.Abs(missing).String())
	}
	if !l.Amount.IsZero() {
		l.Terms.EffectiveDate = x.EffectiveDate
	}
	return l, err
}

// importedMaxBalance returns the maximum balance of an account in a file, or nil if it has none.
func importedMaxBalance(x *payfile.Account, places int) (*client.Amount, error) {
	if x.MaxBalance.Number == "" {
		return nil, nil
	}
	if app.IsCompanyName(x.Name) {
		return nil, errors.New("a company account cannot have one")
	}
	limit, err := x.MaxBalance.MinorUnits(x.Currency, places)
	return &limit, err
}

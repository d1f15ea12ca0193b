package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/big"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/cli/payrun"
	"raftbank/internal/frontend/cli/precheck"
	"raftbank/internal/frontend/payfile"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// importedAtOnce is how many lines of a book are carried out together.
const importedAtOnce = 10_000

// lookedAt is how many accounts an import checks for existing balances before it starts. A sample is
// enough, because importing the wrong file affects all of its accounts.
const lookedAt = 500

// bookLine is an account of a book that is taken over.
type bookLine struct {
	number  int
	opening client.Opening // of an account that has a name
	account client.Account // of one that the bank opens by itself
	stated  *big.Int       // the balance in the file
	balance client.Amount  // what has to be paid in or out
	owes    bool           // the balance is below zero
	state   client.AccountState
}

// name tells the lines of a book apart: the bank's own accounts have one for each currency.
func (l *bookLine) name() string {
	if l.account.OfBank() {
		return l.opening.Name + ":" + string(l.opening.Currency)
	}
	return l.opening.Name
}

// readBook reads and checks a whole file of accounts, and fills in what a dry run shows.
func (a *App) readBook(ctx context.Context, t *tableArgs, v *report.Import) (book *payfile.Accounts, err error) {
	totals := payrun.Totals{}
	var first []report.PlannedAccount
	check := func(x payfile.Account) error {
		l, err := a.bookLine(x)
		if err != nil {
			return err
		}
		if totals.Add(x.Currency, l.stated); len(first) < payrun.PreviewLines {
			first = append(first, report.PlannedAccount{Line: x.Line, Name: x.Name, Currency: string(x.Currency), Balance: l.stated.String(),
				CreditLine: l.opening.CreditLine.String(), State: x.State})
		}
		return nil
	}
	err = a.readTable(t, func(in io.Reader, o payfile.Options) (err error) {
		book, err = payfile.ReadAccounts(ctx, in, o, check)
		return err
	})
	if err = cmp.Or(err, a.placesError()); err != nil {
		return book, err
	}
	v.Reading = a.explainTable(t.File, &book.Summary, "account")
	switch bad := &book.Problems; {
	case bad.Count == 1:
		v.BadLines = payrun.ProblemLines(t.File, bad.First)
		return book, exit.Usagef("%s: %v. Nothing was sent", t.File, &bad.First[0])
	case bad.Count > 1:
		v.BadLines = payrun.ProblemLines(t.File, bad.First)
		a.tellBadLines(v.BadLines)
		return book, exit.Usagef("%s in %s; nothing was sent", human.Plural(bad.Count, "bad line"), t.File)
	case book.Entries == 0:
		return book, exit.Usagef("%s: the file contains no accounts. Nothing was sent", t.File)
	}
	for _, total := range totals.List() {
		a.warnWithdrawn(client.Currency(total.Currency))
	}
	if t.DryRun {
		v.DryRun, v.Preview, v.Totals = true, first, totals.List()
	}
	return book, a.confirmGuess(ctx, t, &book.Summary)
}

// printBookPreview prints the dry run of an import.
func (a *App) printBookPreview(w io.Writer, v *report.Import) {
	var rows [][]string
	for _, x := range v.Preview {
		code := client.Currency(x.Currency)
		rows = append(rows, []string{fmt.Sprint(x.Line), x.Name, x.Currency, a.decimals(x.Balance, code), a.decimals(x.CreditLine, code), string(x.State)})
	}
	a.grid(w, ">line name currency #balance #credit_line state", "", rows)
	a.printTotals(w, v.Totals, "account")
}

// importAll carries out a checked book, importedAtOnce lines at a time.
func (a *App) importAll(ctx context.Context, book *payfile.Accounts, v *report.Import) error {
	c, done, err := a.open(clienthook.Hook{KnownAccounts: tableAccounts})
	if err != nil {
		return err
	}
	defer done()
	defer a.tellWaiting(ctx, c)()
	var lines []bookLine
	for x, err := range book.All() {
		if err != nil {
			return err
		}
		l, err := a.bookLine(x)
		if err != nil {
			return err
		}
		if lines = append(lines, l); len(lines) < importedAtOnce && v.Accounts+len(lines) < book.Entries {
			continue
		}
		if err := a.importSome(ctx, c, lines, v); err != nil {
			return err
		}
		lines = lines[:0]
		a.progress(fmt.Sprintf("%s of %s", human.Count(v.Accounts), human.Plural(book.Entries, "account")))
	}
	return nil
}

// importAccounts takes over a book. Nothing is sent unless all of it can be read.
func (a *App) importAccounts(ctx context.Context, t tableArgs) error {
	var v report.Import
	book, err := a.readBook(ctx, &t, &v)
	if book != nil {
		defer book.Close()
	}
	if err != nil {
		return a.answer(&v, &v.Error, err, nil)
	}
	if t.DryRun {
		return a.answer(&v, &v.Error, nil, func(w io.Writer) { a.printBookPreview(w, &v) })
	}
	began := a.now()
	err = a.importAll(ctx, book, &v)
	a.progress("")
	v.ElapsedMs = a.now().Sub(began).Milliseconds()
	if e := exit.From(err); e != nil && e.Err.Hint == "" && e.Code != exit.Usage && e.Code != exit.Refused {
		err = e.Hint("run the same command again; no balance is paid in twice")
	}
	return a.answer(&v, &v.Error, err, func(w io.Writer) {
		if a.Format != output.Table {
			a.grid(w, "#accounts #deposits #elapsed_ms", "", [][]string{{fmt.Sprint(v.Accounts), fmt.Sprint(v.Deposits), fmt.Sprint(v.ElapsedMs)}})
			return
		}
		_, _ = fmt.Fprintf(w, "  %s imported and %s paid in (%s)\n", human.Plural(v.Accounts, "account"), human.Plural(v.New, "balance"), human.Duration(time.Duration(v.ElapsedMs)*time.Millisecond))
	})
}

func (a *App) importSome(ctx context.Context, c backend, lines []bookLine, v *report.Import) error {
	var openings []client.Opening
	for i := range lines {
		if lines[i].account == 0 {
			openings = append(openings, lines[i].opening)
		}
	}
	opened, err := c.OpenAccounts(ctx, openings...)
	if err != nil {
		return err
	}
	v.Accounts += len(lines)
	for i := range lines { // founding accounts are there without one
		if l := &lines[i]; l.account != 0 && !l.opening.CreditLine.IsZero() {
			if err := change(ctx, c, l, ""); err != nil {
				return err
			}
		}
	}
	var deposits []client.Transfer
	var of []*bookLine
	for i := range lines {
		l := &lines[i]
		if l.account == 0 {
			l.account, opened = opened[0], opened[1:]
		}
		if l.balance.IsZero() {
			continue
		}
		id, err := client.TextID("opening balance", "", l.name())
		if err != nil {
			return err
		}
		t := client.Transfer{ID: id, From: client.World, To: l.account, Amount: l.balance, Currency: l.opening.Currency}
		if l.owes {
			t.From, t.To = t.To, t.From
		}
		deposits, of = append(deposits, t), append(of, l)
	}
	if some := min(len(deposits), lookedAt); v.Deposits == 0 {
		if err := a.untouched(ctx, c, deposits[:some], of[:some]); err != nil {
			return err
		}
	}
	results, err := c.TransferBatch(ctx, deposits)
	var refused error // the first one; all are counted
	for i := range results {
		r, name := &results[i], of[i].opening.Name
		switch {
		case r.Outcome == client.Committed:
			v.Deposits++
			if r.Already.IsZero() {
				v.New++
			}
		case refused != nil:
		case r.Reason == client.ReasonIDConflict:
			refused = exit.Errorf(client.CodeRefused, "line %d: %s was already imported with a different opening balance", of[i].number, name)
		case r.Outcome == client.Aborted:
			t := &deposits[i]
			code := of[i].opening.Currency
			text := func(x client.Account) string { return map[bool]string{true: name, false: "@world"}[x == of[i].account] }
			money := func(n client.Amount) string { return a.money(n.String(), code) }
			refused = exit.Errorf(client.CodeRefused, "line %d: %s", of[i].number, r.WhyIn(text, money)).
				Hint("remove the line and run the import again. Then fix the account and pay in its balance manually: raftbank transfer %s %s %s", text(t.From), text(t.To), a.decimals(t.Amount.String(), code))
		}
	}
	if refused != nil {
		return refused
	}
	for i := range lines {
		if err == nil && lines[i].state != client.AccountOpen {
			err = change(ctx, c, &lines[i], lines[i].state)
		}
	}
	return err
}

// untouched refuses balances of accounts that have money already, unless an import has paid in just that: somebody may have taken the book of
// this very bank.
func (a *App) untouched(ctx context.Context, c backend, deposits []client.Transfer, of []*bookLine) error {
	accounts := make([]client.Account, len(of))
	for i, l := range of {
		accounts[i] = l.account
	}
	infos, err := c.Describe(ctx, accounts...)
	if err != nil {
		return err
	}
	has := map[client.Account]string{}
	for _, i := range infos {
		at := "0"
		if !i.Number().Opened() {
			at = fmt.Sprint(a.Topology.OpeningBalance)
		}
		if i.Balance != at {
			has[i.Number()] = a.money(i.Balance, client.Currency(i.Currency))
		}
	}
	var again []client.Transfer
	var lines []*bookLine
	for i, l := range of {
		if has[l.account] != "" {
			again, lines = append(again, deposits[i]), append(lines, l)
		}
	}
	known, err := c.LookUp(ctx, again)
	for i, k := range known {
		if l := lines[i]; k.Result.Outcome != client.Committed && k.Other == nil {
			return exit.Errorf(client.CodeRefused, "line %d: %s already has a balance of %s that did not come from an import", l.number, l.opening.Name, has[l.account]).
				Hint("import only into a bank where these accounts have no money yet")
		}
	}
	return err
}

// change gives an account its credit line and a state, unless it has them. "": the state stays.
func change(ctx context.Context, c backend, l *bookLine, state client.AccountState) error {
	now, err := c.Balance(ctx, l.account)
	state = cmp.Or(state, now.State)
	if err != nil || now.State == state && now.CreditLine == l.opening.CreditLine {
		return err
	}
	return c.ChangeAccount(ctx, l.account, client.Settings{Version: now.Version, CreditLine: l.opening.CreditLine, State: state})
}

// bookLine checks an account of a file against the bank's configuration.
func (a *App) bookLine(x payfile.Account) (l bookLine, err error) {
	l = bookLine{number: x.Line, opening: client.Opening{Name: x.Name, Currency: x.Currency}, owes: x.Balance.Negative(), state: x.State}
	o, founding := &l.opening, client.Currency(a.Topology.Currency.String())
	if own, ok, err := (companyAccounts{a}).number(o.Name); err != nil {
		return l, err
	} else if ok {
		l.account = own
	} else if shard.IsBankName(o.Name) {
		return l, fmt.Errorf("company account %s does not exist; open it first: %s", o.Name, a.command("account open %s --type TYPE", o.Name))
	} else if number, ok := precheck.Integer(o.Name); ok {
		if l.account, ok = precheck.Account(a.Topology, number); !ok || l.account.Opened() {
			return l, errors.New(precheck.NoAccount(a.Topology, number))
		}
		if o.Currency != founding {
			return l, fmt.Errorf("account %s uses %s, not %s", number, orBank(founding), orBank(o.Currency))
		}
	} else if err := shard.CheckName(o.Name); err != nil {
		return l, err
	} else if o.Currency == "" && founding != "" {
		return l, fmt.Errorf("%s has no currency: add a column named currency with a code such as %s", o.Name, founding)
	}
	places, err := a.places(o.Currency)
	if err != nil {
		return l, err
	}
	if l.balance, err = x.Balance.MinorUnits(o.Currency, places); err != nil {
		return l, fmt.Errorf("balance: %w", err)
	}
	if o.CreditLine, err = x.CreditLine.MinorUnits(o.Currency, places); err != nil {
		return l, fmt.Errorf("credit line: %w", err)
	}
	if l.owes && !l.account.OfBank() && l.balance.Cmp(o.CreditLine) > 0 {
		return l, fmt.Errorf("%s owes %s, which exceeds its credit line of %s", o.Name, x.Balance.String()[1:], a.decimals(o.CreditLine.String(), o.Currency))
	}
	if l.state == client.AccountClosed && !l.balance.IsZero() {
		return l, fmt.Errorf("%s is closed but has a balance of %s: a closed account must have a zero balance", o.Name, x.Balance)
	}
	if l.stated = l.balance.Big(); l.owes {
		l.stated.Neg(l.stated)
	}
	if l.account != 0 && !l.account.OfBank() { // it has opened with a balance
		missing := new(big.Int).Sub(l.stated, new(big.Int).SetUint64(a.Topology.OpeningBalance))
		l.owes = missing.Sign() < 0
		l.balance, err = client.ParseAmount(missing.Abs(missing).String())
	}
	return l, err
}

package cli

import (
	"cmp"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/report"
	"raftbank/internal/shard"
)

// A book is every account as CSV: audit --accounts writes one, account import takes one over.

var bookColumns = []string{"name", "currency", "balance", "credit_line", "state"}

// closeBooks writes every account as a cut found it.
func (a *App) closeBooks(ctx context.Context, c bank, cut uint32, out io.Writer) error {
	w := csv.NewWriter(out)
	_ = w.Write(bookColumns) // Flush tells
	err := c.Closing(ctx, cut, func(accounts []client.AccountInfo) error {
		for _, x := range accounts {
			money := func(n string) string { return a.decimals(n, client.Currency(x.Currency)) }
			state := x.State
			if state == client.AccountClosed && x.Balance != "0" {
				state = client.AccountOpen // it was closed after the cut
			}
			_ = w.Write([]string{cmp.Or(x.Name, x.Account), x.Currency, money(x.Balance), money(x.CreditLine), string(state)})
		}
		return nil
	})
	w.Flush()
	return cmp.Or(err, w.Error())
}

// newBook makes the file of a closing. It gets its name with done, once it is whole: half a book would be imported like a small one.
func (a *App) newBook(path string) (out io.Writer, done func(whole bool) error, err error) {
	if path == "-" {
		return a.Out, func(bool) error { return nil }, nil
	}
	if _, err := os.Lstat(path); err == nil {
		return nil, nil, usageError("--accounts: %s already exists", path).hint("choose a different file name")
	}
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*.part")
	if err != nil {
		return nil, nil, usageError("--accounts: %v", err)
	}
	return f, func(whole bool) error {
		err := errors.Join(f.Sync(), f.Close())
		if whole && err == nil {
			err = os.Link(f.Name(), path) // Rename would overwrite what has come meanwhile
			if _, missing := os.Lstat(path); err != nil && errors.Is(missing, fs.ErrNotExist) {
				err = os.Rename(f.Name(), path) // some file systems have no links
			}
		}
		_ = os.Remove(f.Name())
		return err
	}, nil
}

// importedAtOnce is how many lines of a book are carried out together.
const importedAtOnce = 10_000

// lookedAt is of how many accounts an import asks first whether they have money already. Whoever takes the wrong book takes it whole.
const lookedAt = 500

// bookLine is an account of a book that is taken over.
type bookLine struct {
	number  int
	opening client.Opening // of an account that has a name
	account client.Account // of one that the bank opens by itself
	balance client.Amount
	owes    bool // the balance is below zero
	state   client.AccountState
}

// name tells the lines of a book apart: the bank's own accounts have one for each currency.
func (l *bookLine) name() string {
	if l.account.OfBank() {
		return l.opening.Name + ":" + string(l.opening.Currency)
	}
	return l.opening.Name
}

// importAccounts takes over a book. Nothing is sent unless all of it can be read.
func (a *App) importAccounts(ctx context.Context, path string) error {
	var v report.Import
	in := a.In
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return usageError("%v", err)
		}
		defer func() { _ = f.Close() }()
		in = f
	}
	book, err := a.readBook(in)
	if cause := a.placesError(); cause != nil {
		return a.answer(&v, &v.Error, cause, nil)
	}
	if err != nil {
		return a.answer(&v, &v.Error, usageError("%s: %v. Nothing was sent", path, err), nil)
	}
	warned := map[client.Currency]bool{}
	for i := range book {
		if code := book[i].opening.Currency; !warned[code] {
			warned[code] = true
			a.warnWithdrawn(code)
		}
	}
	began := a.now()
	_, err = ask(ctx, a, func(c bank) (struct{}, error) {
		for some := range slices.Chunk(book, importedAtOnce) {
			if err := a.importSome(ctx, c, some, &v); err != nil {
				return struct{}{}, err
			}
			a.progress(fmt.Sprintf("%s of %s", count(v.Accounts), plural(len(book), "account")))
		}
		return struct{}{}, nil
	})
	a.progress("")
	v.ElapsedMs = a.now().Sub(began).Milliseconds()
	if e := asExit(err); e != nil && e.err.Hint == "" && e.code != exitUsage && e.code != exitRefused {
		err = e.hint("run the same command again; no balance is paid in twice")
	}
	return a.answer(&v, &v.Error, err, func(w io.Writer) {
		if a.Format != FormatTable {
			a.grid(w, "#accounts #deposits #elapsed_ms", "", [][]string{{fmt.Sprint(v.Accounts), fmt.Sprint(v.Deposits), fmt.Sprint(v.ElapsedMs)}})
			return
		}
		_, _ = fmt.Fprintf(w, "  %s imported and %s paid in (%s)\n", plural(v.Accounts, "account"), plural(v.New, "balance"), roughly(time.Duration(v.ElapsedMs)*time.Millisecond))
	})
}

func (a *App) importSome(ctx context.Context, c bank, lines []bookLine, v *report.Import) error {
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
			refused = failure(client.CodeRefused, "line %d: %s was already imported with a different opening balance", of[i].number, name)
		case r.Outcome == client.Aborted:
			t := &deposits[i]
			code := of[i].opening.Currency
			text := func(x client.Account) string { return map[bool]string{true: name, false: "@world"}[x == of[i].account] }
			money := func(n client.Amount) string { return a.money(n.String(), code) }
			refused = failure(client.CodeRefused, "line %d: %s", of[i].number, r.WhyIn(text, money)).
				hint("remove the line and run the import again. Then fix the account and pay in its balance manually: raftbank transfer %s %s %s", text(t.From), text(t.To), a.decimals(t.Amount.String(), code))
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
func (a *App) untouched(ctx context.Context, c bank, deposits []client.Transfer, of []*bookLine) error {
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
			return failure(client.CodeRefused, "line %d: %s already has a balance of %s that did not come from an import", l.number, l.opening.Name, has[l.account]).
				hint("import only into a bank where these accounts have no money yet")
		}
	}
	return err
}

// change gives an account its credit line and a state, unless it has them. "": the state stays.
func change(ctx context.Context, c bank, l *bookLine, state client.AccountState) error {
	now, err := c.Balance(ctx, l.account)
	state = cmp.Or(state, now.State)
	if err != nil || now.State == state && now.CreditLine == l.opening.CreditLine {
		return err
	}
	return c.ChangeAccount(ctx, l.account, client.Settings{Version: now.Version, CreditLine: l.opening.CreditLine, State: state})
}

// readBook reads accounts in the order of bookColumns, of which the last two may be missing. Error: the first line that cannot be read.
func (a *App) readBook(in io.Reader) (book []bookLine, err error) {
	r := csv.NewReader(in)
	r.FieldsPerRecord, r.TrimLeadingSpace, r.ReuseRecord = -1, true, true
	seen, columns := map[string]int{}, len(bookColumns)
	for {
		row, err := r.Read()
		if errors.Is(err, io.EOF) {
			if len(book) == 0 {
				return nil, errors.New("the file contains no accounts")
			}
			return book, nil
		}
		if err != nil {
			return nil, err
		}
		n, _ := r.FieldPos(0)
		if len(book) == 0 && n == 1 && strings.EqualFold(strings.TrimPrefix(row[0], "\ufeff"), bookColumns[0]) {
			columns = min(max(len(row), 3), columns)
			continue // the heading
		}
		if row[0] == "@world" {
			continue // it has what the others have not
		}
		if len(row) < 3 || len(row) > columns { // 12,50 are two fields
			return nil, fmt.Errorf("line %d has %d fields: expected %s", n, len(row), strings.Join(bookColumns[:columns], ", "))
		}
		for i := range row {
			row[i] = strings.Clone(row[i])
		}
		l := bookLine{number: n}
		if err = a.readLine(&l, append(row, "", "")); err == nil && seen[l.name()] != 0 {
			err = fmt.Errorf("%s already appears on line %d", l.name(), seen[l.name()])
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", n, err)
		}
		seen[l.name()] = n
		book = append(book, l)
	}
}

func (a *App) readLine(l *bookLine, row []string) (err error) {
	o := &l.opening
	o.Name = row[0]
	if o.Currency, err = client.ParseCurrency(row[1]); err != nil {
		return err
	}
	if own, ok := a.Topology.BankAccount(o.Name); ok {
		l.account = client.Account(own)
	} else if number, ok := integer(o.Name); ok {
		if l.account, ok = accountOf(a.Topology, number); !ok || l.account.Opened() {
			return errors.New(noAccount(a.Topology, number))
		}
		if own := client.Currency(a.Topology.Currency.String()); o.Currency != own {
			return fmt.Errorf("account %s uses %s, not %s", number, orBank(own), orBank(o.Currency))
		}
		o.Name = number
	} else if err := shard.CheckName(o.Name); err != nil {
		return err
	} else if !a.isCurrency(string(o.Currency)) && o.Currency != client.Currency(a.Topology.Currency.String()) {
		return fmt.Errorf("unknown currency %q: must be an ISO 4217 code or be defined under [decimals] in the configuration", o.Currency)
	}
	digits, owes := strings.CutPrefix(row[2], "-")
	if l.balance, err = a.parseMoney(digits, o.Currency); err != nil {
		return err
	}
	l.owes = owes
	if l.account != 0 && !l.account.OfBank() { // it has opened with a balance
		balance, _ := new(big.Int).SetString(l.balance.String(), 10)
		if owes {
			balance.Neg(balance)
		}
		balance.Sub(balance, new(big.Int).SetUint64(a.Topology.OpeningBalance))
		l.owes = balance.Sign() < 0
		if l.balance, err = client.ParseAmount(balance.Abs(balance).String()); err != nil {
			return err
		}
	}
	if row[3] != "" {
		if o.CreditLine, err = a.parseMoney(row[3], o.Currency); err != nil {
			return err
		}
	}
	if owes && !l.account.OfBank() {
		if owed, _ := a.parseMoney(digits, o.Currency); owed.Cmp(o.CreditLine) > 0 {
			return fmt.Errorf("%s owes %s, which exceeds its credit line of %s", o.Name, digits, a.decimals(o.CreditLine.String(), o.Currency))
		}
	}
	l.state = cmp.Or(client.AccountState(row[4]), client.AccountOpen)
	if !slices.Contains(accountStates, string(l.state)) {
		return fmt.Errorf("invalid state %q: must be one of %s", l.state, strings.Join(accountStates, ", "))
	}
	if l.state == client.AccountClosed && strings.Trim(row[2], "0.") != "" {
		return fmt.Errorf("%s is closed but has a balance of %s: a closed account must have a zero balance", o.Name, row[2])
	}
	return nil
}

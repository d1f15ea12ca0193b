package payfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"strings"

	"raftbank/client"
	"raftbank/internal/text/spool"
)

// Account is one line of a file of accounts.
type Account struct {
	Line       int
	Name       string // a name, or an integer without leading zeros
	Currency   client.Currency
	Balance    Amount
	CreditLine Amount // its Number is "0" if the file gives none
	MaxBalance Amount // its Number is "" if the file gives none
	State      client.AccountState
	Type       string // in lower case; it means something only for a company account

	Payout, Refundable *bool // the settings of a company account; nil if the file gives none

	EffectiveDate, ZonedTime string // the date of the balance; see Payment
	Labels                   Labels
}

// Accounts is a file of accounts that has been read.
type Accounts struct {
	// WorldIsNegative says that a line gives @world a negative balance, as raftbank's exports do. Such a
	// file writes debits with a minus.
	WorldIsNegative bool
	Summary
	HasBalances bool // false for a list of accounts without that column, whose balances read as 0

	entries spool.Spool
	dates   *dates
}

// Close removes the temporary files.
func (f *Accounts) Close() { f.entries.Close() }

// ReadAccounts reads a file of accounts to its end. @world is left out: its balance follows from
// the others. The caller must call Close. Errors: the same as for ReadPayments.
func ReadAccounts(ctx context.Context, in io.Reader, o Options) (*Accounts, error) {
	f := &Accounts{}
	t, err := openTable(ctx, in, accountKind, &o, &f.Summary)
	if err != nil {
		return nil, err
	}
	defer t.close()
	f.dates = t.dates
	var names unique
	defer names.close()
	var record spool.Record
	err = t.read(ctx, func(r row, cells []cell) error {
		if at(cells, t.layout.index[roleName]).text == "@world" {
			if balance, err := t.amount(cells, roleBalance); err == nil {
				t.totals.add(balance)
				f.WorldIsNegative = f.WorldIsNegative || balance.Negative()
			}
			return nil
		}
		a, err := t.readAccount(cells, r.line)
		if err != nil {
			return err
		}
		f.Entries++
		f.HasBalances = t.layout.index[roleBalance] >= 0
		t.noteCells(r.line, cells, a.Balance)
		t.totals.add(a.Balance)
		key := a.Name
		if strings.HasPrefix(key, "@") { // the bank's own accounts have a balance in each currency
			key += ":" + string(a.Currency)
		}
		record = a.CreditLine.append(a.Balance.append(record[:0].Uint(uint64(a.Line)).Text(a.Name, string(a.Currency), string(a.State), a.Type, a.EffectiveDate, a.ZonedTime)))
		record = a.MaxBalance.append(record).Text(string(t.labelsOf(cells)), settingText(a.Payout), settingText(a.Refundable))
		t.failure = errors.Join(names.add(key, a.Line), f.entries.Add(record))
		return nil
	})
	if err == nil {
		err = names.repeats(func(line, first int) {
			f.Problems.Add(line, fmt.Sprintf("the account already appears on line %d", first))
		})
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// All yields the accounts in the order of the file. A failure to read a temporary file ends the
// sequence.
func (f *Accounts) All() iter.Seq2[Account, error] {
	return func(yield func(Account, error) bool) {
		for r, err := range f.entries.All() {
			var a Account
			if err == nil {
				a = Account{Line: int(r.Uint()), Name: r.Text(), Currency: client.Currency(r.Text()), State: client.AccountState(r.Text()),
					Type: r.Text(), EffectiveDate: f.dates.choose(r.Text()), ZonedTime: r.Text(), Balance: parseStoredAmount(r), CreditLine: parseStoredAmount(r),
					MaxBalance: parseStoredAmount(r), Labels: Labels(r.Text()), Payout: parseSetting(r.Text()), Refundable: parseSetting(r.Text())}
			}
			if !yield(a, err) {
				return
			}
		}
	}
}

var states = byWord(map[client.AccountState]string{
	client.AccountOpen: "open active offen aktiv ouvert actif ouverte abierta abierto activa activo aperto attivo aberta aberto ativa ativo actief geopend aktywne aktywny otwarte otwarty aktivni", client.AccountNoDebits: "no_debits", client.AccountNoCredits: "no_credits",
	client.AccountFrozen: "frozen blocked gesperrt bloque bloqueada bloccato geblokkeerd eingefroren gele congelada congelato bloqueado congelado bevroren zablokowane zablokowany zamrozone blokovany sparrat",
	client.AccountClosed: "closed geschlossen aufgelost ferme fermee cloture cerrada cerrado chiuso encerrada encerrado fechada gesloten opgeheven zamkniete zamkniety uzavreny avslutat",
})

var underscores = strings.NewReplacer(" ", "_", "-", "_")

// stateOf returns the state that a cell names, or "".
func stateOf(text string) client.AccountState {
	return states[underscores.Replace(fold(cmp.Or(text, "open")))]
}

func (t *table) readAccount(cells []cell, line int) (a Account, err error) {
	l := t.layout
	get := func(r role) cell { return at(cells, l.index[r]) }
	a = Account{Line: line, Type: get(roleType).word()}
	if l.header == nil && len(cells) < 3 && len(t.choices) == 0 {
		return a, fmt.Errorf("the line has %d fields: expected name, currency and balance, optionally followed by credit line and state. "+
			"For names and balances that give their currency, pass --columns name=A,balance=B", len(cells))
	}
	if a.Name, err = parseAccount(get(roleName)); err != nil {
		return a, l.blame(l.index[roleName], err)
	}
	if allDigits(a.Name) && l.index[roleBalance] < 0 {
		return a, errors.New("a founding account has money already, so it needs a balance: add a column named balance")
	}
	if err = t.readSettings(cells, &a); err != nil {
		return a, err
	}
	if a.Balance, err = t.amount(cells, roleBalance); err != nil {
		return a, err
	}
	if a.Currency, err = a.Balance.Currency(); err != nil {
		return a, l.blame(max(l.index[roleCurrency], 0), err)
	}
	if a.Currency == "" && l.index[roleCurrency] < 0 && !allDigits(a.Name) && (a.Name[0] != '@' || strings.Trim(a.Balance.Number, "0.") != "") {
		return a, errors.New("the account has no currency: add a column named currency, or name it in the header, as in \"balance (EUR)\"")
	}
	if a.CreditLine, err = t.readLimit(cells, roleCreditLine, &a); err != nil {
		return a, err
	}
	a.CreditLine.Number = cmp.Or(a.CreditLine.Number, "0")
	if a.MaxBalance, err = t.readLimit(cells, roleMaxBalance, &a); err != nil {
		return a, err
	}
	state := get(roleState).text
	if a.State = stateOf(state); a.State == "" {
		return a, l.blame(l.index[roleState], fmt.Errorf("invalid state %s: must be one of open, no_debits, no_credits, frozen, closed", quote(state)))
	}
	a.EffectiveDate, a.ZonedTime, err = t.effectiveDate(cells, line)
	return a, err
}

// readLimit reads an account's credit line or maximum balance. An empty cell, or a maximum balance
// of "none", gives the zero Amount.
func (t *table) readLimit(cells []cell, r role, a *Account) (Amount, error) {
	column := t.layout.index[r]
	text := at(cells, column).text
	if text == "" || r == roleMaxBalance && strings.EqualFold(text, "none") {
		return Amount{}, nil
	}
	limit, err := t.amount(cells, r)
	switch {
	case r == roleMaxBalance && (limit.Negative() || err != nil && !hasDigit(text)):
		err = fmt.Errorf("invalid maximum balance %s: must be an amount of 0 or more, or none for no maximum", quote(text))
	case err != nil:
		return limit, err
	case limit.Negative():
		err = fmt.Errorf("the %s must not be negative", r)
	case limit.Scale == Major && a.Balance.Scale != Major && strings.Trim(limit.Number, "0.") != "":
		err = fmt.Errorf("the balance is in cents or minor units, but the %s has no unit: use the same unit in both headers", r)
	default:
		err = limit.CheckCurrency(a.Currency)
	}
	if err != nil {
		return limit, t.layout.blame(column, err)
	}
	return limit, nil
}

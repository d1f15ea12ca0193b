package ledger

import (
	"encoding/binary"
	"strings"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// Opening says which account is to be opened.
type Opening struct {
	Name       string
	Currency   shard.Currency
	CreditLine Amount
}

// Change returns the opening as a change. The same again finds the account that is there.
func (o Opening) Change() Change {
	b := binary.LittleEndian.AppendUint32([]byte{byte(ChangeOpen)}, uint32(o.Currency))
	return append(o.CreditLine.AppendTo(b), o.Name...)
}

// openAccount gives a name the next number of its series. ResultChanged: the account is there, with these settings, and Account is its number.
// What is refused leaves no trace.
func (s *State) openAccount(r *codec.Reader) Result {
	o := Opening{Currency: shard.Currency(r.Uint32()), CreditLine: accounts.ReadAmount(r)}
	o.Name = string(r.Rest())
	series := shard.SeriesOf(shard.OwnerOf(o.Name))
	home, _ := s.genesis.Map.Shard(shard.InSeries(series, 1))
	switch {
	case r.Err() != nil || shard.CheckName(o.Name) != nil || o.CreditLine.Cmp(MaxAmount) > 0:
		return Result{Code: ResultNoEffect, Reason: ReasonBadName}
	case shard.BeginsWithDigit(o.Name) && s.marks.Level < LevelFacts:
		return Result{Code: ResultNoEffect, Reason: ReasonBadName} // as a replica of 0.2.0 decides
	case !o.Currency.Valid():
		return Result{Code: ResultNoEffect, Reason: ReasonBadCurrency}
	case home != s.shard:
		return Result{Code: ResultNoEffect, Reason: ReasonNoAccount}
	}
	if slot := s.accounts.FindName(o.Name); slot != accounts.NoSlot {
		there := s.accounts.Identity(slot)
		var row Row
		s.history.Read(there.OpenedRow, &row)
		res := Result{Code: ResultChanged, Account: there.Number, TimeNs: row.TimeNs}
		if row.Record.currency() != o.Currency || row.Record.amount() != o.CreditLine {
			res.Code, res.Reason = ResultConflict, ReasonSettings
		}
		return res
	}
	if s.accounts.Len() >= shard.MaxAccounts {
		return Result{Code: ResultNoEffect, Reason: ReasonFull}
	}
	number := shard.InSeries(series, max(s.accounts.LastInSeries(series), s.marks.NumbersFrom)+1)
	s.open(o, number)
	return Result{Code: ResultChanged, Account: number, Index: s.index}
}

// open adds an account.
func (s *State) open(o Opening, number shard.Account) {
	id := accounts.Identity{Number: number, Name: o.Name, OpenedRow: s.history.Len()}
	slot := s.accounts.Add(Account{Currency: o.Currency, CreditLine: o.CreditLine}, id)
	op := Operation{Transfer{Credit: number, Amount: o.CreditLine, Currency: o.Currency}.Record()}.WithText(o.Name)
	s.write(s.newRow(RowOpen, Committed, s.audit.epoch), op, []posting{{slot: slot, side: 1}})
}

// Settings are what can be changed of an account.
type Settings struct {
	Account    shard.Account
	Version    uint32 // of the account that is to be changed
	CreditLine Amount
	State      AccountState
}

// Change returns the settings as a change. The same again finds them.
func (v Settings) Change() Change {
	b := binary.LittleEndian.AppendUint64([]byte{byte(ChangeSet)}, uint64(v.Account))
	b = binary.LittleEndian.AppendUint32(b, v.Version)
	return append(v.CreditLine.AppendTo(b), byte(v.State))
}

// setAccount changes credit line and state. A line may be lowered below what is drawn: nothing leaves then until the balance has come up again.
func (s *State) setAccount(r *codec.Reader) Result {
	v := Settings{Account: shard.Account(r.Uint64()), Version: r.Uint32(), CreditLine: accounts.ReadAmount(r), State: AccountState(r.Byte())}
	if err := r.End(); err != nil || !v.State.Known() || v.CreditLine.Cmp(MaxAmount) > 0 {
		return Result{Code: ResultNoEffect, Reason: ReasonSettings}
	}
	slot := s.accounts.Find(v.Account, 0)
	if slot == accounts.NoSlot || v.Account.OfBank() {
		return Result{Code: ResultNoEffect, Reason: ReasonNoAccount, Account: v.Account}
	}
	a := s.accounts.At(slot)
	same := a.CreditLine == v.CreditLine && a.State == v.State
	switch {
	case a.Version == v.Version+1 && same:
		return Result{Code: ResultChanged, Account: v.Account}
	case a.Version != v.Version:
		return Result{Code: ResultConflict, Reason: ReasonSettings, Account: v.Account}
	case a.State == AccountClosed && v.State != AccountClosed:
		return Result{Code: ResultConflict, Reason: ReasonAccountClosed, Account: v.Account}
	case v.State == AccountClosed && (a.CreditsPosted != a.DebitsPosted || a.DebitsPending != Amount{} || a.CreditsPending != Amount{} || s.holds.of(slot).count != 0 || a.Prepared.Head != 0):
		return Result{Code: ResultConflict, Reason: ReasonNotEmpty, Account: v.Account}
	}
	s.accounts.Edit(slot).Configure(v.CreditLine, v.State, a.Version+1)
	row := s.newRow(RowSet, Committed, s.audit.epoch)
	t := Transfer{Credit: v.Account, Amount: v.CreditLine, UserData: uint64(a.Version), Currency: a.Currency, Code: uint16(v.State)}
	s.write(row, Operation{t.Record()}, nil)
	s.settings.Put(SettingsKey{v.Account, a.Version}, row.Position)
	return Result{Code: ResultChanged, Account: v.Account, Index: s.index}
}

// Named is an account with its name.
type Named struct {
	Name   string
	Number shard.Account
	Account
}

// named returns the account in a slot.
func (s *State) named(slot int) Named {
	id := s.accounts.Identity(slot)
	return Named{Name: id.Name, Number: id.Number, Account: s.accounts.At(slot).Account}
}

// Find returns the account of a name.
func (s *State) Find(name string) (Named, bool) {
	if slot := s.accounts.FindName(name); slot != accounts.NoSlot {
		return s.named(slot), true
	}
	return Named{}, false
}

// NameOf returns the name of an account, or "" if it has none.
func (s *State) NameOf(a shard.Account) string {
	if slot := s.accounts.Find(a, 0); slot != accounts.NoSlot {
		return s.accounts.Identity(slot).Name
	}
	return ""
}

// List returns up to n accounts whose names have a prefix and come after a name, sorted by name.
func (s *State) List(prefix, after string, n int) (list []Named) {
	for name, slot := range s.accounts.NamesFrom(max(prefix, after)) {
		if len(list) == n || !strings.HasPrefix(name, prefix) {
			break
		}
		if name != after {
			list = append(list, s.named(slot))
		}
	}
	return list
}

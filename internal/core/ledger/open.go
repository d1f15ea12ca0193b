package ledger

import (
	"encoding/binary"
	"strings"

	"raftbank/internal/core/shard"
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
	return append(o.CreditLine.appendTo(b), o.Name...)
}

// openAccount gives a name the next number of its series. ResultChanged: the account is there, with these settings, and Account is its number.
// What is refused leaves no trace.
func (s *State) openAccount(r *reader) Result {
	o := Opening{Currency: shard.Currency(r.u32()), CreditLine: r.amount()}
	o.Name = string(r.rest())
	series := shard.SeriesOf(shard.OwnerOf(o.Name))
	home, _ := s.genesis.Map.Shard(shard.InSeries(series, 1))
	x := &s.accounts
	switch {
	case r.err != nil || shard.CheckName(o.Name) != nil || o.CreditLine.Cmp(MaxAmount) > 0:
		return Result{Code: ResultNoEffect, Reason: ReasonBadName}
	case shard.BeginsWithDigit(o.Name) && s.marks.Level < LevelFacts:
		return Result{Code: ResultNoEffect, Reason: ReasonBadName} // as a replica of 0.2.0 decides
	case !o.Currency.Valid():
		return Result{Code: ResultNoEffect, Reason: ReasonBadCurrency}
	case home != s.shard:
		return Result{Code: ResultNoEffect, Reason: ReasonNoAccount}
	}
	if at, ok := x.names.Get(o.Name); ok {
		there := &x.later[int(at)-x.founding]
		var row Row
		s.history.Read(there.opened, &row)
		res := Result{Code: ResultChanged, Account: there.number, TimeNs: row.TimeNs}
		if row.Record.currency() != o.Currency || row.Record.amount() != o.CreditLine {
			res.Code, res.Reason = ResultConflict, ReasonSettings
		}
		return res
	}
	if x.count >= shard.MaxAccounts {
		return Result{Code: ResultNoEffect, Reason: ReasonFull}
	}
	number := shard.InSeries(series, max(x.given(series), s.marks.NumbersFrom)+1)
	s.open(o, number)
	return Result{Code: ResultChanged, Account: number, Index: s.index}
}

// open adds an account.
func (s *State) open(o Opening, number shard.Account) {
	slot := s.accounts.add(Account{Currency: o.Currency, CreditLine: o.CreditLine}, laterAccount{number: number, name: o.Name, opened: s.history.Len()})
	s.row = Row{Kind: RowOpen, State: Committed, Epoch: s.audit.epoch}
	s.plan.effects = append(s.plan.effects[:0], effect{slot: slot})
	s.plan.first[0] = [2]int8{0, 1}
	s.record(Operation{Transfer{Credit: number, Amount: o.CreditLine, Currency: o.Currency}.Record()}.WithText(o.Name), true)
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
	return append(v.CreditLine.appendTo(b), byte(v.State))
}

// setAccount changes credit line and state. A line may be lowered below what is drawn: nothing leaves then until the balance has come up again.
func (s *State) setAccount(r *reader) Result {
	v := Settings{Account: shard.Account(r.u64()), Version: r.u32(), CreditLine: r.amount(), State: AccountState(r.u8())}
	if err := r.end(); err != nil || !v.State.Known() || v.CreditLine.Cmp(MaxAmount) > 0 {
		return Result{Code: ResultNoEffect, Reason: ReasonSettings}
	}
	slot, ok := s.accounts.find(v.Account, 0)
	if !ok || v.Account.OfBank() {
		return Result{Code: ResultNoEffect, Reason: ReasonNoAccount, Account: v.Account}
	}
	a := s.accounts.slot(slot)
	same := a.CreditLine == v.CreditLine && a.State == v.State
	switch {
	case a.Version == v.Version+1 && same:
		return Result{Code: ResultChanged, Account: v.Account}
	case a.Version != v.Version:
		return Result{Code: ResultConflict, Reason: ReasonSettings, Account: v.Account}
	case a.State == AccountClosed && v.State != AccountClosed:
		return Result{Code: ResultConflict, Reason: ReasonAccountClosed, Account: v.Account}
	case v.State == AccountClosed && (a.CreditsPosted != a.DebitsPosted || a.DebitsPending != Amount{} || a.CreditsPending != Amount{} || s.accounts.side(slot).holds.count != 0 || a.prepared.head != 0):
		return Result{Code: ResultConflict, Reason: ReasonNotEmpty, Account: v.Account}
	}
	s.accounts.touch(slot)
	a.CreditLine, a.State, a.Version = v.CreditLine, v.State, a.Version+1
	a.Lowered = a.belowFloor()
	s.accounts.changed(slot)
	s.row = Row{Kind: RowSet, State: Committed, Epoch: s.audit.epoch}
	t := Transfer{Credit: v.Account, Amount: v.CreditLine, UserData: uint64(a.Version), Currency: a.Currency, Code: uint16(v.State)}
	s.record(Operation{t.Record()}, false)
	s.settings.Put(SettingsKey{v.Account, a.Version}, s.row.Position)
	return Result{Code: ResultChanged, Account: v.Account, Index: s.index}
}

// Named is an account with its name.
type Named struct {
	Name   string
	Number shard.Account
	Account
}

// Find returns the account of a name.
func (s *State) Find(name string) (Named, bool) {
	at, ok := s.accounts.names.Get(name)
	if !ok {
		return Named{}, false
	}
	return Named{Name: name, Number: s.accounts.id(int(at)), Account: s.accounts.slot(int(at)).Account}, true
}

// NameOf returns the name of an account; "": it has none.
func (s *State) NameOf(a shard.Account) string {
	if i, ok := s.accounts.find(a, 0); ok && i >= s.accounts.founding {
		return s.accounts.later[i-s.accounts.founding].name
	}
	return ""
}

// List returns up to n accounts whose names begin with a prefix, in the order of names, behind one name.
func (s *State) List(prefix, after string, n int) []Named {
	var out []Named
	s.accounts.names.Ascend(max(prefix, after), func(name string, at int32) bool {
		if len(out) == n || !strings.HasPrefix(name, prefix) {
			return false
		}
		if name != after {
			out = append(out, Named{Name: name, Number: s.accounts.id(int(at)), Account: s.accounts.slot(int(at)).Account})
		}
		return true
	})
	return out
}

package ledger

import (
	"encoding/binary"
	"strings"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// Opening is a request to open a named account.
type Opening struct {
	Name       string
	Currency   shard.Currency
	CreditLine Amount
	Metadata   string // becomes version 1 of a new account, and is ignored if the account exists
	Cap        Cap    // if it is not set, the opening also matches an existing account with a cap
}

// Change returns the opening as a change. Repeating it returns the existing account.
func (o Opening) Change() Change {
	b := binary.LittleEndian.AppendUint32([]byte{byte(ChangeOpen)}, uint32(o.Currency))
	b = o.CreditLine.AppendTo(b)
	if o.Metadata != "" {
		b[0] = byte(ChangeOpenWithMetadata)
		b = append(b, byte(len(o.Name)))
	}
	c := Change(append(append(b, o.Name...), o.Metadata...))
	if o.Cap.Set {
		return c.withCap(o.Cap)
	}
	return c
}

// openAccount opens an account under the next number of its name's series. ResultChanged means that
// the account now exists and was opened with these settings; Result.Account is its number. A
// refusal writes no row.
func (s *State) openAccount(r *codec.Reader, withMetadata bool, limit Cap) Result {
	o := Opening{Currency: shard.Currency(r.Uint32()), CreditLine: accounts.ReadAmount(r), Cap: limit}
	if withMetadata {
		o.Name = string(r.Bytes(uint64(r.Byte())))
		o.Metadata = string(r.Rest())
	} else {
		o.Name = string(r.Rest())
	}
	series := shard.SeriesOf(shard.OwnerOf(o.Name))
	home, _ := s.placement.table.Shard(shard.InSeries(series, 1))
	switch {
	case r.Err() != nil || shard.CheckName(o.Name) != nil || o.CreditLine.Cmp(MaxAmount) > 0 || len(o.Metadata) > MaxText:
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
		if row.Record.currency() != o.Currency || row.Record.amount() != o.CreditLine || o.Cap.Set && row.Record.Cap() != o.Cap {
			res.Code, res.Reason = ResultConflict, ReasonSettings
		}
		return res
	}
	if s.accounts.Len() >= shard.MaxAccounts {
		return Result{Code: ResultNoEffect, Reason: ReasonFull}
	}
	number := shard.InSeries(series, max(s.accounts.LastInSeries(series), s.marks.NumbersFrom)+1)
	s.open(o, number)
	if o.Metadata != "" {
		v := Settings{Account: number, CreditLine: o.CreditLine, Cap: o.Cap, SetsMetadata: true}
		s.writeSettings(s.accounts.Find(number, 0), &v, textRecords(o.Metadata))
	}
	return Result{Code: ResultChanged, Account: number, Index: s.index}
}

// open adds an account and writes its RowOpen.
func (s *State) open(o Opening, number shard.Account) {
	row := s.newRow(RowOpen, Committed, s.audit.epoch)
	id := accounts.Identity{Number: number, Name: o.Name, OpenedRow: s.history.Len()}
	slot := s.accounts.Add(Account{Currency: o.Currency, CreditLine: o.CreditLine}, id)
	s.accounts.SetCap(slot, o.Cap)
	op := Operation{Transfer{ID: capID(o.Cap), Credit: number, Amount: o.CreditLine, Currency: o.Currency}.Record()}.WithText(o.Name)
	s.write(row, op, []posting{{slot: slot, side: 1}})
}

// Settings are the properties of an account that can be changed.
type Settings struct {
	Account    shard.Account
	Version    uint32 // the account's current version; the change creates the next one
	CreditLine Amount
	State      AccountState
	// SetsMetadata says that Metadata, which may be empty, replaces the account's metadata.
	SetsMetadata bool
	Metadata     string
	// SetsCap says that Cap, which may be none, replaces the account's cap. Only Change reads it.
	SetsCap bool
	Cap     Cap
}

// Change returns the settings as a change. Repeating it changes nothing; see hasSettings.
func (v Settings) Change() Change {
	b := binary.LittleEndian.AppendUint64([]byte{byte(ChangeSet)}, uint64(v.Account))
	b = binary.LittleEndian.AppendUint32(b, v.Version)
	if v.SetsMetadata {
		b[0] = byte(ChangeSetWithMetadata)
	}
	c := Change(append(append(v.CreditLine.AppendTo(b), byte(v.State)), v.Metadata...))
	if v.SetsCap {
		return c.withCap(v.Cap)
	}
	return c
}

// setAccount changes an account's settings. A credit line may be lowered below what is drawn: the
// account then cannot pay until its balance has recovered. If limit is nil, the cap stays.
func (s *State) setAccount(r *codec.Reader, withMetadata bool, limit *Cap) Result {
	v := Settings{Account: shard.Account(r.Uint64()), Version: r.Uint32(), CreditLine: accounts.ReadAmount(r), State: AccountState(r.Byte())}
	v.SetsMetadata = withMetadata
	if withMetadata {
		v.Metadata = string(r.Rest())
	}
	if r.End() != nil || len(v.Metadata) > MaxText {
		return Result{Code: ResultNoEffect, Reason: ReasonSettings}
	}
	v.Cap = s.CapOf(v.Account)
	if limit != nil {
		v.Cap = *limit
	}
	return s.changeSettings(&v)
}

// changeSettings gives an account its next version, if that is allowed.
func (s *State) changeSettings(v *Settings) Result {
	slot, res := s.checkSettings(v)
	switch {
	case res.Code == ResultChanged:
		if v.SetsMetadata {
			s.eraseMetadata(slot)
		}
		s.writeSettings(slot, v, textRecords(v.Metadata))
	case res.Code == ResultConflict && !v.SetsMetadata && s.hasSettings(slot, v):
		return Result{Code: ResultChanged, Account: v.Account}
	}
	return res
}

// hasSettings reports whether an earlier copy of a change has made the account's current version.
// Apply cannot determine that for metadata: after a restart, the stored text may already have been
// erased by a later entry. Such a copy gets a conflict, and the client compares the text.
func (s *State) hasSettings(slot int, v *Settings) bool {
	a := s.accounts.At(slot)
	return a.Version == v.Version+1 && a.CreditLine == v.CreditLine && a.State == v.State && s.accounts.Cap(slot) == v.Cap
}

// checkSettings returns the account's slot, and ResultChanged if the change is allowed.
func (s *State) checkSettings(v *Settings) (slot int, res Result) {
	slot = s.accounts.Find(v.Account, 0)
	switch {
	case !v.State.Known() || v.CreditLine.Cmp(MaxAmount) > 0:
		return slot, Result{Code: ResultNoEffect, Reason: ReasonSettings}
	case slot == accounts.NoSlot || v.Account.OfBank():
		return slot, Result{Code: ResultNoEffect, Reason: ReasonNoAccount, Account: v.Account}
	}
	a := s.accounts.At(slot)
	hasBalance := a.CreditsPosted != a.DebitsPosted
	hasPending := !a.DebitsPending.IsZero() || !a.CreditsPending.IsZero() || a.Prepared.Head != 0
	switch {
	case a.Version != v.Version:
		return slot, Result{Code: ResultConflict, Reason: ReasonSettings, Account: v.Account}
	case a.State == AccountClosed && v.State != AccountClosed:
		return slot, Result{Code: ResultConflict, Reason: ReasonAccountClosed, Account: v.Account}
	case v.State == AccountClosed && (hasBalance || hasPending || s.holds.of(slot).count != 0):
		return slot, Result{Code: ResultConflict, Reason: ReasonNotEmpty, Account: v.Account}
	}
	return slot, Result{Code: ResultChanged, Account: v.Account, Index: s.index}
}

// Named is an account with its name.
type Named struct {
	Name   string
	Number shard.Account
	Account
	Cap Cap
}

// named returns the account in a slot.
func (s *State) named(slot int) Named {
	id := s.accounts.Identity(slot)
	return Named{Name: id.Name, Number: id.Number, Account: s.accounts.At(slot).Account, Cap: s.accounts.Cap(slot)}
}

// Find returns the account with a name.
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

// Names returns the names of the accounts that exist now. Any goroutine may read the result.
func (s *State) Names() *Names { return s.accounts.Names() }

// SortedNames returns a snapshot of the names in ascending order, which any goroutine may read.
func (s *State) SortedNames() accounts.SortedNames { return s.accounts.SortedNames() }

// List returns up to n accounts whose names have a prefix and come after a name, sorted by name.
// n is at most MaxAccountsScanned.
func (s *State) List(prefix, after string, n int) []Named {
	list, _ := s.Filter(prefix, after, n, func(*Account) bool { return true })
	return list
}

// MaxAccountsScanned is how many accounts one call of Filter examines.
const MaxAccountsScanned = 8192

// Filter is List for the accounts that keep accepts. It examines at most MaxAccountsScanned, so it
// can return fewer than n although more exist. next is the name to continue after, or "" at the end.
func (s *State) Filter(prefix, after string, n int, keep func(*Account) bool) (list []Named, next string) {
	scanned := 0
	for name, slot := range s.accounts.NamesFrom(max(prefix, after)) {
		if !strings.HasPrefix(name, prefix) {
			break
		}
		if name == after {
			continue
		}
		wanted := keep(&s.accounts.At(slot).Account)
		if scanned == MaxAccountsScanned || wanted && len(list) == n {
			return list, next
		}
		scanned, next = scanned+1, name
		if wanted {
			list = append(list, s.named(slot))
		}
	}
	return list, ""
}

// ListWithPrepared returns those accounts of List on which a transfer is prepared.
func (s *State) ListWithPrepared(prefix, after string, n int) (numbers []shard.Account) {
	n = min(n, MaxAccountsScanned)
	for name, slot := range s.accounts.NamesFrom(max(prefix, after)) {
		if n == 0 || !strings.HasPrefix(name, prefix) {
			break
		}
		if name == after {
			continue
		}
		n--
		if s.accounts.At(slot).Prepared.Head != 0 {
			numbers = append(numbers, s.accounts.Number(slot))
		}
	}
	return numbers
}

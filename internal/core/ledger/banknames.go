package ledger

import (
	"encoding/binary"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// Records refer to the company accounts by number, and GENESIS only says how many there are. From
// LevelNames on, a shard also records which name each number has, so that a configuration cannot
// give one account's money to another
// (docs/internals/protocol/settings.md, "Names of the company accounts"). The built-in names are
// constants of the format and have no rows.

// firstNamed is the number of the first account in the configuration's list bank_accounts.
const firstNamed = shard.Exchange + 1

// bankNames are the recorded names. A name is never changed or removed.
type bankNames struct {
	names []string // of the numbers from firstNamed on
	rows  []uint64 // positions of the RowName rows, ascending; a checkpoint has only these
}

// NameBankAccounts returns the changes that record the names in the configuration's list
// bank_accounts. They must be sent in one command, so that a shard has all of the names or none.
func NameBankAccounts(names []string) []Change {
	changes := make([]Change, len(names))
	for i, name := range names {
		changes[i] = append(binary.LittleEndian.AppendUint64([]byte{byte(ChangeName)}, uint64(firstNamed)+uint64(i)), name...)
	}
	return changes
}

// BankAccounts returns the recorded list bank_accounts, which is empty below LevelNames. The caller
// must not change it.
func (s *State) BankAccounts() []string { return s.bankNames.names }

// nameAccount applies a ChangeName. The result is ResultConflict if the account has another name.
func (s *State) nameAccount(r *codec.Reader) Result {
	a, name := shard.Account(r.Uint64()), string(r.Rest())
	if r.Err() != nil || s.marks.Level < LevelNames {
		return Result{Code: ResultNoEffect, Reason: ReasonSettings}
	}
	if names := s.bankNames.names; a >= firstNamed && a < firstNamed+shard.Account(len(names)) {
		if names[a-firstNamed] != name {
			return Result{Code: ResultConflict, Reason: ReasonSettings}
		}
		return Result{Code: ResultChanged}
	}
	if !s.writeName(a, name) {
		return Result{Code: ResultNoEffect, Reason: ReasonBadName}
	}
	return Result{Code: ResultChanged}
}

// writeName records a name with its rows, if noteName accepts it.
func (s *State) writeName(a shard.Account, name string) bool {
	row := s.newRow(RowName, Committed, s.audit.epoch)
	if !s.noteName(a, name, s.history.Len()) {
		return false
	}
	s.write(row, Operation{Transfer{Credit: a}.Record()}.WithText(name), nil)
	return true
}

// noteName adds a name if it is valid and unused, and the account is the first one without a name.
func (s *State) noteName(a shard.Account, name string, row uint64) bool {
	t := &s.bankNames
	if a != firstNamed+shard.Account(len(t.names)) || int(a-shard.World) >= s.genesis.BankAccounts ||
		!shard.IsBankName(name) || slices.Contains(t.names, name) {
		return false
	}
	t.names, t.rows = append(t.names, name), append(t.rows, row)
	return true
}

// RestoreBankAccounts records the names that a restored shard's history lacks. It must be called
// after SetMarks, and reports whether the shard has exactly these names then.
func (s *State) RestoreBankAccounts(names []string) bool {
	for _, c := range NameBankAccounts(names) {
		s.item++
		s.applyChange(c)
	}
	return slices.Equal(s.bankNames.names, names)
}

func (t bankNames) appendTo(b []byte) []byte {
	return appendPositions(b, t.rows)
}

// appendPositions encodes the number of rows in 4 bytes, and the position of each in 8.
func appendPositions(b []byte, rows []uint64) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(len(rows)))
	for _, position := range rows {
		b = binary.LittleEndian.AppendUint64(b, position)
	}
	return b
}

// decodeBankNames reads the names from the rows that a checkpoint points to.
func (s *State) decodeBankNames(r *codec.Reader) {
	for range r.Count(8) {
		position, row := r.Uint64(), Row{}
		if r.Err() == nil && s.genesis != nil && position < s.history.Len() {
			s.history.Read(position, &row)
		}
		if row.Kind != RowName || row.Continuation || !s.noteName(row.Record.Credit(), s.TextOf(&row), position) {
			r.Invalid("row %d does not name a company account", position)
			return
		}
	}
}

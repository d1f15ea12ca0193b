package ledger

import "raftbank/internal/core/shard"

// Every change of an account's credit line or state leaves a row of kind RowSet with the account's
// new version. These rows are not linked to the account's other rows, so an index finds them. The
// index is derived from the rows alone. It therefore needs no format level, and can be built in the
// background for the history that an earlier release wrote. Apply calls Complete before it reads it.

// SettingsKey names one version of an account's settings.
type SettingsKey struct {
	Account shard.Account
	Version uint32
}

// SettingsIndex finds the rows that changed accounts' settings. It is called like History.
type SettingsIndex interface {
	// Get returns the position of the row that created a version, or false if it is not indexed
	// yet. With a DiskHistory, any goroutine may call it.
	Get(SettingsKey) (position uint64, ok bool)
	// Put notes that position. It may be called more than once for a row.
	Put(key SettingsKey, position uint64)
	// Complete indexes the rows that are not indexed yet.
	Complete()
}

// memorySettings is the index of a state that has no store.
type memorySettings map[SettingsKey]uint64

func (m memorySettings) Get(key SettingsKey) (uint64, bool) { p, ok := m[key]; return p, ok }
func (m memorySettings) Put(key SettingsKey, p uint64)      { m[key] = p }
func (m memorySettings) Complete()                          {}

// UseSettingsIndex replaces the index in memory. It must be called before the state applies an entry.
func (s *State) UseSettingsIndex(x SettingsIndex) { s.settings = x }

// SettingsChanged reports whether the settings of any account may have been changed.
func (s *State) SettingsChanged() bool {
	if s.Version() > shard.FirstVersion {
		return true // the account may have moved away
	}
	for _, a := range s.accounts.All {
		if a.Version > 0 {
			return true
		}
	}
	return false
}

// IndexSettings adds the changes in n rows, from a position on, to the index.
func (s *State) IndexSettings(from uint64, n int) {
	for raw := s.RawRows(from, n); len(raw) > 0; raw, from = raw[RowSize:], from+1 {
		if key, ok := RowSettingsKey(raw); ok {
			s.settings.Put(key, from)
		}
	}
}

// RowSettingsKey returns the version that an encoded row has created. ok is false if there is none.
func RowSettingsKey(row []byte) (key SettingsKey, ok bool) {
	if RowKind(row[rowKindOffset]) != RowSet || (*Record)(row).kind() == KindText {
		return key, false
	}
	v := settingsOf((*Record)(row))
	return SettingsKey{v.Account, v.Version}, true
}

// rowKindOffset is where an encoded row has its kind.
const rowKindOffset = 96

// settingsOf reads the record of a RowSet. Version is the one that the row created.
func settingsOf(r *Record) Settings {
	t := TransferOf(r)
	return Settings{
		Account: t.Credit, Version: uint32(t.UserData), CreditLine: t.Amount, Cap: r.Cap(),
		State: AccountState(t.Code), SetsMetadata: t.Code&setsMetadata != 0,
	}
}

// PastSettings are an account's settings at an earlier moment.
type PastSettings struct {
	Settings
	// Since is the position of the row that made the change; 0 for the settings at the opening.
	Since uint64
}

// SettingsBefore returns the settings of a customer's account as the rows before a position left
// them. ok is false if the shard has no such account, or while the index is incomplete.
func (s *State) SettingsBefore(a shard.Account, position uint64) (v PastSettings, ok bool) {
	t, ok := s.Timeline(a, 0)
	if !ok {
		return v, false
	}
	return s.settingsBefore(&t, position)
}

func (s *State) settingsBefore(t *Timeline, position uint64) (v PastSettings, ok bool) {
	return s.settingsAfter(t, func(r *Row) bool { return r.Position < position })
}

// settingsAt is settingsBefore for a time in Unix nanoseconds. Changes at that very time count.
func (s *State) settingsAt(t *Timeline, timeNs int64) (v PastSettings, ok bool) {
	return s.settingsAfter(t, func(r *Row) bool { return r.TimeNs <= timeNs })
}

// settingsAfter returns the settings after the newest change whose row satisfies counts. It does a
// binary search over the account's versions, so counts must be true for all changes before one for
// which it is true.
func (s *State) settingsAfter(t *Timeline, counts func(*Row) bool) (v PastSettings, ok bool) {
	a, now := t.number, &t.account
	if a.OfBank() {
		return v, false
	}
	if now.Version == 0 {
		return PastSettings{Account: a, CreditLine: now.CreditLine, Cap: t.cap}, true
	}
	var row Row
	for lo, hi := uint32(0), now.Version; lo < hi; {
		mid := hi - (hi-lo)/2
		position, ok := s.settings.Get(SettingsKey{a, mid})
		if !ok {
			return PastSettings{}, false
		}
		s.history.Read(position, &row)
		if counts(&row) {
			lo, v = mid, PastSettings{settingsOf(&row.Record), position}
		} else {
			hi = mid - 1
		}
	}
	v.Account = a
	if v.Version == 0 && !t.founding {
		s.history.Read(t.openedRow, &row)
		v.CreditLine, v.Cap = row.Record.amount(), row.Record.Cap()
	}
	return v, true
}

// ApplyTo gives a copy of an account the settings of an earlier moment.
func (v Settings) ApplyTo(a *Account) {
	a.Configure(v.CreditLine, v.State, v.Version)
	a.Capped = v.Cap.Set
}

// usePastSettings gives each line of a statement the settings at its row. The lines must be newest
// first.
func (s *State) usePastSettings(t *Timeline, lines []StatementLine, pause func()) {
	var then PastSettings
	known := false
	for i := range lines {
		pause()
		l := &lines[i]
		if !known || then.Since > l.Row.Position {
			if then, known = s.settingsBefore(t, l.Row.Position); !known {
				return
			}
		}
		then.ApplyTo(&l.After)
		l.Cap, l.SettingsKnown = then.Cap, true
	}
}

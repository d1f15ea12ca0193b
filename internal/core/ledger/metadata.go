package ledger

import (
	"encoding/binary"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
	"raftbank/internal/support/invariant"
)

// An account's metadata is stored as text after a RowSet (LevelFacts). It has the same version
// number as the other settings, so a delayed duplicate of an earlier change cannot bring back
// erased text. Changing the metadata erases the previous text, so the history has at most one text
// per account.

// setsMetadata is added to the state in the Code of a RowSet that replaces the metadata.
const setsMetadata = 1 << 8

// MetadataOf returns the metadata of a customer's account, or "" if it has none.
func (s *State) MetadataOf(n *Named) string {
	if position, ok := s.accounts.MetadataRow(s.accounts.Find(n.Number, 0)); ok {
		return s.operationAt(position).Text()
	}
	return ""
}

// eraseMetadata erases the text of an account's current metadata.
func (s *State) eraseMetadata(slot int) {
	position, ok := s.accounts.MetadataRow(slot)
	if !ok {
		return
	}
	invariant.Sometimes("ledger: erased the metadata of an account")
	s.eraseMetadataAt(s.accounts.Number(slot), position)
}

// eraseMetadataAt erases the text that follows a RowSet, if there is any.
func (s *State) eraseMetadataAt(a shard.Account, position uint64) {
	if records := uint64(len(s.operationAt(position)) - 1); records > 0 {
		s.eraseText(Transfer{Credit: a, UserData: position + 1, Amount: Units(records)}.Record())
	}
}

// EraseMetadata returns the change that erases a leftover copy of an account's metadata. A shard
// keeps such a copy in its history when a split moves the account away. The change is sent to the
// other shards after the account's own shard has replaced the text.
//
// through is the highest version whose text may be erased. The text of a later version may still be
// current, and a backup has only one copy of it.
func EraseMetadata(a shard.Account, through uint32) Change {
	return binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint64([]byte{byte(ChangeEraseMetadata)}, uint64(a)), through)
}

// eraseInheritedMetadata applies EraseMetadata. It erases only the account's newest text, because
// each change of the metadata has erased the text before it.
func (s *State) eraseInheritedMetadata(r *codec.Reader) Result {
	a, through := shard.Account(r.Uint64()), r.Uint32()
	if r.End() != nil {
		return Result{Code: ResultNoEffect, Reason: ReasonNoAccount}
	}
	if !s.mayHaveInherited(a) {
		return Result{Code: ResultChanged, Account: a}
	}
	s.settings.Complete()
	if newest := s.newestMetadata(a, through); newest != 0 {
		s.eraseMetadataAt(a, newest)
	}
	return Result{Code: ResultChanged, Account: a}
}

// mayHaveInherited reports whether a split may have left a copy of an account's settings here. Only
// for this shard's own accounts can the settings index be ahead of the history after a crash.
func (s *State) mayHaveInherited(a shard.Account) bool {
	home, _ := s.placement.table.Shard(a)
	return home != s.shard && s.Version() != shard.FirstVersion
}

// newestMetadata returns the position of the newest RowSet up to a version that has replaced an
// account's metadata, or 0. The settings index must be complete.
func (s *State) newestMetadata(a shard.Account, through uint32) (newest uint64) {
	var row Row
	for key := (SettingsKey{a, 1}); key.Version <= through; key.Version++ {
		position, ok := s.settings.Get(key)
		if !ok {
			break
		}
		s.history.Read(position, &row)
		if settingsOf(&row.Record).SetsMetadata {
			newest = position
		}
	}
	return newest
}

// writeSettings gives an account its next version. text has the records of the new metadata.
func (s *State) writeSettings(slot int, v *Settings, text []Record) {
	a := s.accounts.Edit(slot)
	a.Configure(v.CreditLine, v.State, a.Version+1)
	s.accounts.SetCap(slot, v.Cap)
	t := Transfer{ID: capID(v.Cap), Credit: v.Account, Amount: v.CreditLine, UserData: uint64(a.Version), Currency: a.Currency, Code: uint16(v.State)}
	if v.SetsMetadata {
		t.Code |= setsMetadata
	}
	row := s.newRow(RowSet, Committed, s.audit.epoch)
	s.write(row, Link(append(Operation{t.Record()}, text...)...), nil)
	s.settings.Put(SettingsKey{v.Account, a.Version}, row.Position)
	if v.SetsMetadata {
		s.accounts.SetMetadataRow(slot, row.Position, len(text) > 0)
	}
}

// textRecords returns the records that hold a text.
func textRecords(text string) []Record { return Operation{Record{}}.WithText(text)[1:] }

// replaySettings repeats the change of settings that some rows record. An erasure of the previous
// metadata has a row of its own, and this text may have been erased since.
func (s *State) replaySettings(op Operation) {
	v := settingsOf(&op[0])
	v.Version--
	if slot, res := s.checkSettings(&v); res.Code == ResultChanged && (v.SetsMetadata || len(op) == 1) {
		s.writeSettings(slot, &v, op[1:])
	}
}

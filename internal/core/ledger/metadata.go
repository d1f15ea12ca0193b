package ledger

import (
	"encoding/binary"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
	"raftbank/internal/support/invariant"
)

// An account's metadata is text that follows the row of a change of its settings (LevelFacts). It
// shares their version, so a delayed copy of an earlier change cannot bring back erased text. A
// change of the metadata erases the previous text: the history has at most one copy per account.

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

// EraseMetadata returns the change that erases the copy of an account's metadata that a shard kept
// when a split moved the account away. It is sent to the other shards after the account's own shard
// has replaced that text. It erases only text that a version up to through has set: later text may
// still be current, and a backup has only one copy of it.
func EraseMetadata(a shard.Account, through uint32) Change {
	return binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint64([]byte{byte(ChangeEraseMetadata)}, uint64(a)), through)
}

// eraseInheritedMetadata applies EraseMetadata. Only the newest text of the account is left to erase.
func (s *State) eraseInheritedMetadata(r *codec.Reader) Result {
	a, through := shard.Account(r.Uint64()), r.Uint32()
	if r.End() != nil {
		return Result{Code: ResultNoEffect, Reason: ReasonNoAccount}
	}
	// After a crash the index may be ahead of the history, but only for this shard's own accounts.
	if home, _ := s.placement.table.Shard(a); home == s.shard || s.Version() == shard.FirstVersion {
		return Result{Code: ResultChanged, Account: a}
	}
	s.settings.Complete()
	var row Row
	newest := uint64(0)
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
	if newest != 0 {
		s.eraseMetadataAt(a, newest)
	}
	return Result{Code: ResultChanged, Account: a}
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

package ledger

import "raftbank/internal/support/invariant"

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
	records := uint64(len(s.operationAt(position)) - 1)
	s.eraseText(Transfer{Credit: s.accounts.Number(slot), UserData: position + 1, Amount: Units(records)}.Record())
}

// writeSettings gives an account its next version. text has the records of the new metadata.
func (s *State) writeSettings(slot int, v *Settings, text []Record) {
	a := s.accounts.Edit(slot)
	a.Configure(v.CreditLine, v.State, a.Version+1)
	t := Transfer{Credit: v.Account, Amount: v.CreditLine, UserData: uint64(a.Version), Currency: a.Currency, Code: uint16(v.State)}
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

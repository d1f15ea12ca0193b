package ledger

import (
	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// The methods in this file read the old rows that applying an item would read, and change nothing.
// They fail as History.Read does, so a leader can avoid proposing an item that needs a damaged
// block.

// PrereadID reads the outcome and the text of an id.
func (s *State) PrereadID(id TransferID) {
	if o, known := s.Lookup(id); known {
		s.operationAt(o.VotePos)
	}
}

// PrereadOperation reads what applying an operation needs.
func (s *State) PrereadOperation(op Operation) {
	if _, open := s.Hold(op.ID()); open && op.ChangesHold() {
		return
	}
	s.PrereadID(op.ID())
	if _, refund := op.RefundOf(); refund {
		s.TallyFor(op)
	}
}

// PrereadChange reads what applying a change needs.
func (s *State) PrereadChange(c Change) {
	c = c.WithoutCap()
	r := codec.NewReader(c)
	r.Byte() // the kind
	switch c.Kind() {
	case ChangeErase:
		var id TransferID
		r.Fill(id[:])
		s.PrereadID(id)
	case ChangeOpen, ChangeOpenWithMetadata:
		name, _, _ := c.Opens()
		if slot := s.accounts.FindName(name); slot != accounts.NoSlot {
			s.Rows(s.accounts.Identity(slot).OpenedRow, 1)
		}
	case ChangeSetWithMetadata:
		slot := s.accounts.Find(shard.Account(r.Uint64()), 0)
		if slot == accounts.NoSlot {
			return
		}
		if position, ok := s.accounts.MetadataRow(slot); ok {
			s.operationAt(position)
		}
	case ChangeEraseMetadata:
		s.prereadSettings(shard.Account(r.Uint64()))
	}
}

// prereadSettings reads all versions of an account's settings.
func (s *State) prereadSettings(a shard.Account) {
	s.settings.Complete()
	for key := (SettingsKey{a, 1}); ; key.Version++ {
		position, ok := s.settings.Get(key)
		if !ok {
			return
		}
		s.operationAt(position)
	}
}

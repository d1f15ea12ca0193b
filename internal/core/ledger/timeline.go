package ledger

import (
	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
)

// Timeline is a copy of an account at one moment, with the places in the history from which its
// earlier balances and settings can be read. It shares no memory with the State, so a statement
// that an Archive builds from it is consistent, whatever has been applied since.
type Timeline struct {
	number    shard.Account
	account   Account
	cap       Cap
	lastRow   uint64 // position plus 1 of the account's newest row
	openedRow uint64
	founding  bool   // it has no RowOpen
	rows      uint64 // length of the history
}

// Timeline returns an account as it is now. c selects the share of a company account, and is
// otherwise ignored. ok is false if the shard has no such account.
func (s *State) Timeline(a shard.Account, c shard.Currency) (t Timeline, ok bool) {
	slot := s.accounts.Find(a, c)
	if slot == accounts.NoSlot {
		return t, false
	}
	now, id := s.accounts.At(slot), s.accounts.Identity(slot)
	return Timeline{
		number: a, account: now.Account, cap: s.accounts.Cap(slot), lastRow: now.LastRow,
		openedRow: id.OpenedRow, founding: id.Name == "", rows: s.history.Len(),
	}, true
}

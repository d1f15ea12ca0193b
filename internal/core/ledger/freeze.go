package ledger

import (
	"encoding/binary"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// Freeze blocks the debits of an account, its credits or both, and can change nothing else
// (LevelCorrections). It therefore needs a lesser right than Settings.
type Freeze struct {
	Account shard.Account
	Version uint32       // as in Settings, so that a delayed duplicate cannot freeze the account again
	State   AccountState // the new state; see Freezes
}

// Freezes reports whether a new state blocks something, keeps all blocks of the old one, and does
// not close the account.
func Freezes(old, state AccountState) bool {
	return state != AccountOpen && state <= AccountFrozen && old&^state == 0
}

// Change returns the freeze as a change, which is safe to repeat.
func (f Freeze) Change() Change {
	b := binary.LittleEndian.AppendUint64([]byte{byte(ChangeFreeze)}, uint64(f.Account))
	return append(binary.LittleEndian.AppendUint32(b, f.Version), byte(f.State))
}

// freezeAccount applies a ChangeFreeze. Its row is an ordinary RowSet.
func (s *State) freezeAccount(r *codec.Reader) Result {
	v := Settings{Account: shard.Account(r.Uint64()), Version: r.Uint32(), State: AccountState(r.Byte())}
	now, _ := s.Account(v.Account) // changeSettings reports a missing account
	if r.End() != nil || s.marks.Level < LevelCorrections || !Freezes(now.State, v.State) {
		return Result{Code: ResultNoEffect, Reason: ReasonSettings}
	}
	v.CreditLine, v.Cap = now.CreditLine, s.CapOf(v.Account)
	return s.changeSettings(&v)
}

package ledger

import (
	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// The leader ends expired holds a few times per second (DueHolds), so an operation can be applied
// before that. From LevelSafeguards on, such holds end as soon as an outcome depends on them
// (docs/internals/protocol/holds.md, "Expired holds").

// endExpiredHolds ends a payer's expired holds, and reports whether there were any. A hold with a
// prepared capture stays. It must be called before the current item has written a row. The ends
// have rows of their own, without an actor, so Replay treats them like the leader's expiries.
func (s *State) endExpiredHolds(payer shard.Account) bool {
	now := s.holdClock(s.timeNs)
	if s.marks.Level < LevelSafeguards || !s.holds.anyDue(now) {
		return false
	}
	slot := s.accounts.Find(payer, 0)
	if slot == accounts.NoSlot {
		return false
	}
	var expired []TransferID // ending a hold can relink the list
	for at := s.holds.of(slot).newest; at != 0; at = s.holds.get(at).next {
		if h := s.holds.get(at); !h.ended && h.End <= now && h.Reserved.IsZero() {
			expired = append(expired, h.ID)
		}
	}
	itemActor := s.acting
	s.acting.use(0)
	for _, id := range expired {
		invariant.Sometimes("ledger: ended an expired hold for a payment")
		expiry := Transfer{ID: id, Debit: payer, Kind: KindExpire}.Record()
		s.endHold(&expiry, true)
	}
	s.acting = itemActor
	return len(expired) > 0
}

// dependsOnHolds reports whether the end of one of the account's holds could lift the refusal.
func (n *refusal) dependsOnHolds() bool {
	return n.reason == ReasonInsufficientFunds || n.reason == ReasonFull
}

// anyDue reports whether a hold of the shard is due to end at a result of holdClock.
func (t *holdTable) anyDue(now int64) bool { return len(t.due) > 0 && t.due[0].end <= now }

// HasDueHolds reports whether a hold of the shard is due to end at timeNs. It takes constant time.
func (s *State) HasDueHolds(timeNs int64) bool { return s.holds.anyDue(s.holdClock(timeNs)) }

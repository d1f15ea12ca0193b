package accounts

import (
	"math/bits"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/mix"
)

// Hash returns the sum modulo 2^64 of the hashes of all accounts. Only the accounts that were edited
// since the last call are hashed again: a busy account changes many times between two calls.
func (t *Table) Hash() uint64 {
	for _, slot := range t.stale {
		c, i := &t.chunks[slot/chunkSlots], slot%chunkSlots
		h := hashAccount(t.Number(int(slot)), &c.slots[i].Account)
		t.hash += h - c.hashes[i]
		c.hashes[i], c.stale[i] = h, false
	}
	t.stale = t.stale[:0]
	return t.hash
}

// hashAccount maps an account and its number to 64 bits.
func hashAccount(number shard.Account, a *Account) uint64 {
	meta := uint64(a.Currency) | uint64(a.State)<<32 | uint64(a.flags())<<40
	h := mix.Fold(uint64(number)^mix.K0, meta^mix.K1)
	h = mix.Fold(a.DebitsPosted.Lo^mix.K2^h, a.DebitsPosted.Hi^mix.K3) ^ bits.RotateLeft64(h, 17)
	h = mix.Fold(a.CreditsPosted.Lo^mix.K3^h, a.CreditsPosted.Hi^mix.K4) ^ bits.RotateLeft64(h, 17)
	h = mix.Fold(a.DebitsPending.Lo^mix.K4^h, a.DebitsPending.Hi^mix.K5) ^ bits.RotateLeft64(h, 17)
	h = mix.Fold(a.CreditsPending.Lo^mix.K5^h, a.CreditsPending.Hi^mix.K0) ^ bits.RotateLeft64(h, 17)
	h = mix.Fold(a.CreditLine.Lo^mix.K1^h, a.CreditLine.Hi^mix.K2) ^ bits.RotateLeft64(h, 17)
	h = mix.Fold(a.Held.Lo^mix.K2^h, a.Held.Hi^mix.K3) ^ bits.RotateLeft64(h, 17)
	return mix.Fold(h^mix.K0, uint64(a.Version)^mix.K5)
}

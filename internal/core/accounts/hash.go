package accounts

import (
	"math/bits"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/mix"
)

// hashAhead is how many accounts Hash loads at a time.
const hashAhead = 128

// maxStale is the most accounts whose hashes LimitStale leaves out of date. Hash needs a few
// milliseconds to update that many.
const maxStale = 1 << 16

// Hash returns the sum modulo 2^64 of the hashes of all accounts. Only the accounts that were edited
// since the last call are hashed again: a busy account changes many times between two calls.
func (t *Table) Hash() uint64 {
	t.rehash(0)
	return t.hash
}

// LimitStale bounds the work of the next Hash. It hashes the most recently edited accounts beyond
// maxStale now, while they are still in the cache.
func (t *Table) LimitStale() {
	if len(t.stale) > maxStale {
		t.rehash(maxStale)
	}
}

// rehash updates the hashes of the accounts in t.stale[keep:].
func (t *Table) rehash(keep int) {
	for slots := range slices.Chunk(t.stale[keep:], hashAhead) {
		// Most of these accounts have left the cache. Short loops load them first, with their misses overlapping.
		var numbers [hashAhead]shard.Account
		for i, slot := range slots {
			numbers[i] = t.Number(int(slot))
			t.hash -= t.chunks[slot/chunkSlots].hashes[slot%chunkSlots]
		}
		t.warmed += t.Warm(slots)
		for i, slot := range slots {
			c, at := &t.chunks[slot/chunkSlots], slot%chunkSlots
			h := hashAccount(numbers[i], &c.slots[at].Account)
			if c.slots[at].Capped {
				limit := t.caps[int(slot)]
				h = mix.Fold(limit.Lo^mix.K3^h, limit.Hi^mix.K4) ^ bits.RotateLeft64(h, 17)
			}
			t.hash += h
			c.hashes[at], c.stale[at] = h, 0
		}
	}
	t.stale = t.stale[:keep]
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

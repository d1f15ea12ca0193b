package store

import (
	"math/bits"

	"raftbank/internal/core/ledger"
)

// windowEntry is one id with the position of its row.
type windowEntry struct {
	id       ledger.TransferID
	position uint64
}

// windowGeneration is one half of the index's in-memory window: a list of ids in insertion order,
// with a hash table over it. All its memory is allocated up front. Once it is full, it is read-only
// until it is emptied.
type windowGeneration struct {
	entries []windowEntry
	// slots is an open-addressing hash table. The low bits of a slot are the entry's number plus 1,
	// and the high bits come from the id's hash. 0 is an empty slot.
	slots   []uint32
	numbers uint32 // mask for the low bits of a slot
	// highest is the highest id of all entries. An id above it cannot be present, so lookups of
	// ascending ids need no probe.
	highest ledger.TransferID
}

func newWindowGeneration(window int) *windowGeneration {
	return &windowGeneration{
		entries: make([]windowEntry, 0, window), slots: make([]uint32, 1<<bits.Len(uint(2*window-1))),
		numbers: 1<<bits.Len(uint(window)) - 1,
	}
}

// probe returns the slot that holds the id, and the number of its entry plus 1. If the id is
// absent, it returns the free slot for it and 0.
func (g *windowGeneration) probe(id *ledger.TransferID, hash uint64) (slot uint64, number uint32) {
	mask := uint64(len(g.slots) - 1)
	tag := uint32(hash>>32) &^ g.numbers
	for slot = hash & mask; ; slot = (slot + 1) & mask {
		v := g.slots[slot]
		if v == 0 {
			return slot, 0
		}
		if n := v & g.numbers; v&^g.numbers == tag && g.entries[n-1].id == *id {
			return slot, n
		}
	}
}

// warm prefetches the slots at which the probes for the hashes begin. The result only keeps the
// compiler from removing the loads.
func (g *windowGeneration) warm(hashes []uint64) (sum uint32) {
	slots, mask := g.slots, uint64(len(g.slots)-1)
	for _, hash := range hashes {
		sum += slots[hash&mask]
	}
	return sum
}

// add puts an entry into the slot that a probe has returned for its id.
func (g *windowGeneration) add(slot, hash uint64, e windowEntry) {
	g.entries = append(g.entries, e)
	if less(&g.highest, &e.id) {
		g.highest = e.id
	}
	g.slots[slot] = uint32(hash>>32)&^g.numbers | uint32(len(g.entries))
}

// empty removes all entries, and keeps the allocated memory.
func (g *windowGeneration) empty() {
	clear(g.slots)
	g.entries = g.entries[:0]
	g.highest = ledger.TransferID{}
}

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

// generation is a run of ids in the order in which they came, with a hash table over it. Everything is
// allocated when the generation is made. Once it is full it only is read, until it is emptied.
type generation struct {
	entries []windowEntry
	// slots is an open-addressing table: number of the entry plus 1, and above it bits of the id's hash.
	slots   []uint32
	numbers uint32 // mask of a slot's number
	// highest is the largest high half of an id. Ascending ids exceed it, and then need no probe.
	highest uint64
}

func newGeneration(window int) *generation {
	return &generation{
		entries: make([]windowEntry, 0, window), slots: make([]uint32, 1<<bits.Len(uint(2*window-1))),
		numbers: 1<<bits.Len(uint(window)) - 1,
	}
}

// probe returns the slot where the id is or belongs, and the number of its entry plus 1; 0: it is not there.
func (g *generation) probe(id *ledger.TransferID, hash uint64) (slot uint64, number uint32) {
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

// warm loads the slots at which the probes for the hashes begin.
func (g *generation) warm(hashes []uint64) (sum uint32) {
	slots, mask := g.slots, uint64(len(g.slots)-1)
	for _, hash := range hashes {
		sum += slots[hash&mask]
	}
	return sum
}

// add puts an entry into the slot that a probe has returned for its id.
func (g *generation) add(slot, hash uint64, e windowEntry) {
	g.entries = append(g.entries, e)
	g.highest = max(g.highest, high(&e.id))
	g.slots[slot] = uint32(hash>>32)&^g.numbers | uint32(len(g.entries))
}

// empty makes the generation new; what it has allocated stays.
func (g *generation) empty() {
	clear(g.slots)
	g.entries = g.entries[:0]
	g.highest = 0
}

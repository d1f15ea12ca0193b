package ledger

import (
	"encoding/binary"
	"hash/maphash"
	"math/bits"

	"raftbank/internal/support/mix"
)

// idGroup is how many ids that follow each other get hashes that follow each other.
const idGroup = 8

// IDHash hashes ids for tables of open addressing. A client counts its ids up, and transfers of one request are looked up
// one after the other: eight of them lie side by side in a table, so that a look-up finds most of its memory
// near. Groups lie anywhere: the seed is drawn by the process, and clients cannot choose groups that collide. No
// result depends on a hash. The zero value is not ready: NewIDHash.
type IDHash struct{ keys [4]uint64 }

// NewIDHash returns a hash with a seed of its own.
func NewIDHash() (h IDHash) {
	seed := maphash.MakeSeed()
	for i := range h.keys {
		h.keys[i] = maphash.Comparable(seed, i)
	}
	return h
}

// Of returns the hash of an id. The ids of a group differ in the lowest bits, and in the highest.
//
// It is wyhash's construction with secret keys, and works in registers. Passing a changed copy of
// the id to maphash would make each lookup wait for the cache misses of the previous ones.
func (h *IDHash) Of(id *TransferID) uint64 {
	high, low := binary.BigEndian.Uint64(id[:8]), binary.BigEndian.Uint64(id[8:])
	in := low % idGroup
	high, low = bits.Mul64(high^h.keys[0], (low-in)^h.keys[1])
	group := mix.Fold(high^h.keys[2], low^h.keys[3]) &^ (idGroup - 1)
	return group ^ (in | in<<61)
}

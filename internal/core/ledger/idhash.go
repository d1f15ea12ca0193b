package ledger

import "hash/maphash"

// idGroup is how many consecutive ids get adjacent hashes.
const idGroup = 8

// IDHash hashes ids for tables with open addressing. A client generates consecutive ids, and the
// transfers of a request are looked up in order. Each group of eight consecutive ids therefore gets
// adjacent slots, so most lookups hit memory that is already cached.
//
// Groups are placed by a hash with a random seed, so clients cannot choose ids that collide. No
// result of the ledger depends on a hash. Create an IDHash with NewIDHash.
type IDHash struct {
	seed maphash.Seed
	last TransferID // the first id of the group that was hashed last
	hash uint64     // the hash of that group
}

// NewIDHash returns an IDHash with a new random seed.
func NewIDHash() IDHash {
	h := IDHash{seed: maphash.MakeSeed()}
	h.hash = h.of(&h.last)
	return h
}

func (h *IDHash) of(first *TransferID) uint64 {
	return maphash.Comparable(h.seed, *first) &^ (idGroup - 1)
}

// Of returns the hash of an id. The hashes within a group differ only in their lowest and highest
// three bits.
func (h *IDHash) Of(id *TransferID) uint64 {
	first := *id
	first[len(first)-1] &^= idGroup - 1
	if first != h.last {
		h.last, h.hash = first, h.of(&first)
	}
	in := uint64(id[len(id)-1] & (idGroup - 1))
	return h.hash ^ (in | in<<61)
}

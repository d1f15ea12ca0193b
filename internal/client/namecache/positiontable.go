package namecache

import (
	"iter"
	"runtime"
)

// positionTable is a hash table with linear probing that finds the entries of a Cache. Unlike
// a map, it can load the slots of many keys at once, and it takes half the memory. It stores no
// keys, so the caller checks each candidate. The zero value is an empty table.
type positionTable struct {
	slots []positionSlot // their number is 0 or a power of two; at most three quarters are used
	used  int
}

// positionSlot is free if it is zero.
type positionSlot struct {
	hash     keyHash
	position queuePosition
}

// keyHash is the hash of a key. It is never zero.
type keyHash uint32

func keyHashOf(hash uint64) keyHash { return keyHash(hash) | 1<<31 }

// wrap converts a hash, or an index beyond the last slot, to the index of a slot.
func (t *positionTable) wrap(i keyHash) keyHash { return i & keyHash(len(t.slots)-1) }

// candidates yields the positions that were inserted with a hash.
func (t *positionTable) candidates(hash keyHash) iter.Seq[queuePosition] {
	return func(yield func(queuePosition) bool) {
		for i := t.wrap(hash); t.used > 0 && t.slots[i].hash != 0; i = t.wrap(i + 1) {
			if t.slots[i].hash == hash && !yield(t.slots[i].position) {
				return
			}
		}
	}
}

// prefetch brings the slots of some hashes into the processor's cache. No branch depends on the
// loads, so the processor waits for all of them at once. The table must not be empty.
func (t *positionTable) prefetch(hashes []keyHash) {
	var loaded keyHash
	for _, hash := range hashes {
		loaded += t.slots[t.wrap(hash)].hash
	}
	runtime.KeepAlive(loaded)
}

func (t *positionTable) insert(s positionSlot) {
	if 4*t.used >= 3*len(t.slots) {
		t.grow()
	}
	i := t.wrap(s.hash)
	for t.slots[i].hash != 0 {
		i = t.wrap(i + 1)
	}
	t.slots[i] = s
	t.used++
}

func (t *positionTable) grow() {
	old := t.slots
	*t = positionTable{slots: make([]positionSlot, max(8, 2*len(old)))}
	for _, s := range old {
		if s.hash != 0 {
			t.insert(s)
		}
	}
}

// remove frees a slot, if the table has it.
func (t *positionTable) remove(s positionSlot) {
	if t.used == 0 {
		return
	}
	gap := t.wrap(s.hash)
	for ; t.slots[gap] != s; gap = t.wrap(gap + 1) {
		if t.slots[gap].hash == 0 {
			return
		}
	}
	// A search ends at a free slot, so each later slot whose search passes the gap moves into it.
	for i := t.wrap(gap + 1); t.slots[i].hash != 0; i = t.wrap(i + 1) {
		if t.wrap(i-t.slots[i].hash) >= t.wrap(i-gap) {
			t.slots[gap] = t.slots[i]
			gap = i
		}
	}
	t.slots[gap] = positionSlot{}
	t.used--
}

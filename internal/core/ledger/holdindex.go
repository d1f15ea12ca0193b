package ledger

// holdIndex is a hash table of holds. It stores only hashes and references, and compares keys in
// the holds themselves, so a slot is a third of the size of an IDTable's. It grows incrementally.
// No result depends on its order. Create one with newHoldIndex.
type holdIndex struct {
	slots holdSlots
	used  int
	// old is the table from before the last doubling, until put has moved all its holds. Its slots
	// below moved are free.
	old   holdSlots
	moved uint32
}

// holdSlots is a hash table with open addressing. Its length is a power of two.
type holdSlots []holdSlot

// holdMoves is how many steps each put takes to empty the old table. Three would be enough to finish
// before the next doubling.
const holdMoves = 32

// holdSlot refers to a hold. The slot is free if at is 0.
type holdSlot struct {
	hash uint32
	at   holdRef
}

func newHoldIndex() holdIndex { return holdIndex{slots: make([]holdSlot, minIDSlots)} }

// find returns the hold that has the hash and for which the callback returns true, or 0.
func (x *holdIndex) find(hash uint32, is func(holdRef) bool) holdRef {
	at := x.slots.find(hash, is)
	if at == 0 && x.old != nil {
		return x.old.find(hash, is)
	}
	return at
}

// put adds a hold. Its work does not depend on how many there are.
func (x *holdIndex) put(hash uint32, at holdRef) {
	if x.used >= len(x.slots)/2 {
		x.old, x.moved = x.slots, 0
		x.slots = make(holdSlots, 2*len(x.old))
	}
	for n := 0; n < holdMoves && x.old != nil; n++ {
		x.move()
	}
	x.slots.insert(holdSlot{hash, at})
	x.used++
}

// move takes one hold out of the old table, or passes one free slot.
func (x *holdIndex) move() {
	if s := x.old[x.moved]; s.at != 0 {
		x.old.remove(s.hash, s.at)
		x.slots.insert(s)
		return
	}
	x.moved++
	if int(x.moved) == len(x.old) {
		x.old = nil
	}
}

// remove removes a hold, which must be in the index.
func (x *holdIndex) remove(hash uint32, at holdRef) {
	if !x.slots.remove(hash, at) {
		x.old.remove(hash, at)
	}
	x.used--
}

func (slots holdSlots) find(hash uint32, is func(holdRef) bool) holdRef {
	mask := uint32(len(slots) - 1)
	for i := hash & mask; slots[i].at != 0; i = (i + 1) & mask {
		if s := slots[i]; s.hash == hash && is(s.at) {
			return s.at
		}
	}
	return 0
}

func (slots holdSlots) insert(s holdSlot) {
	mask := uint32(len(slots) - 1)
	i := s.hash & mask
	for slots[i].at != 0 {
		i = (i + 1) & mask
	}
	slots[i] = s
}

// remove takes a hold out, and reports whether it was there.
func (slots holdSlots) remove(hash uint32, at holdRef) bool {
	mask := uint32(len(slots) - 1)
	i := hash & mask
	for ; slots[i].at != at; i = (i + 1) & mask {
		if slots[i].at == 0 {
			return false
		}
	}
	// Backward-shift deletion, as in IDTable.Delete.
	for next := (i + 1) & mask; slots[next].at != 0; next = (next + 1) & mask {
		if (next-slots[next].hash)&mask >= (next-i)&mask {
			slots[i] = slots[next]
			i = next
		}
	}
	slots[i] = holdSlot{}
	return true
}

// first returns the slot at which a search for the hash begins.
func (x *holdIndex) first(hash uint32) holdSlot { return x.slots[hash&uint32(len(x.slots)-1)] }

package ledger

// holdIndex finds holds by a hash of what stands in them, so that a slot is a third of an IDTable's. No result depends on its order. The zero value is
// not ready: newHoldIndex.
type holdIndex struct {
	slots []holdSlot // open addressing; the length is a power of two
	used  int
}

// holdSlot names a hold; at 0: the slot is free.
type holdSlot struct {
	hash uint32
	at   holdRef
}

func newHoldIndex() holdIndex { return holdIndex{slots: make([]holdSlot, minIDSlots)} }

// find returns the hold with a hash that is the one; 0: there is none.
func (x *holdIndex) find(hash uint32, is func(holdRef) bool) holdRef {
	mask := uint32(len(x.slots) - 1)
	for i := hash & mask; x.slots[i].at != 0; i = (i + 1) & mask {
		if s := x.slots[i]; s.hash == hash && is(s.at) {
			return s.at
		}
	}
	return 0
}

// put adds a hold.
func (x *holdIndex) put(hash uint32, at holdRef) {
	if x.used >= len(x.slots)/2 {
		old := x.slots
		x.slots = make([]holdSlot, 2*len(old))
		for _, s := range old {
			if s.at != 0 {
				x.insert(s)
			}
		}
	}
	x.insert(holdSlot{hash, at})
	x.used++
}

func (x *holdIndex) insert(s holdSlot) {
	mask := uint32(len(x.slots) - 1)
	i := s.hash & mask
	for x.slots[i].at != 0 {
		i = (i + 1) & mask
	}
	x.slots[i] = s
}

// remove takes a hold out that is there.
func (x *holdIndex) remove(hash uint32, at holdRef) {
	slots, mask := x.slots, uint32(len(x.slots)-1)
	i := hash & mask
	for slots[i].at != at {
		i = (i + 1) & mask
	}
	// What follows without a gap moves up, unless it would come before the place where a search for it begins.
	for next := (i + 1) & mask; slots[next].at != 0; next = (next + 1) & mask {
		if (next-slots[next].hash)&mask >= (next-i)&mask {
			slots[i] = slots[next]
			i = next
		}
	}
	slots[i] = holdSlot{}
	x.used--
}

// first returns the slot at which a search begins.
func (x *holdIndex) first(hash uint32) holdSlot { return x.slots[hash&uint32(len(x.slots)-1)] }

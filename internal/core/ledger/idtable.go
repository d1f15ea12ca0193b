package ledger

// IDTable is a hash table from ids to positive numbers, with linear probing in one array. A lookup
// of a missing id usually needs one memory access, where a Go map needs several. It never evicts an
// id, and cannot be iterated, so no result depends on its order. Create one with NewIDTable.
type IDTable struct {
	hash  IDHash
	slots []idSlot // the length is a power of two
	used  int
}

// idSlot is an id with its number. The slot is free if number is 0.
type idSlot struct {
	id     TransferID
	hash   uint32 // the low 32 bits of the id's hash
	number int32
}

// minIDSlots is the length of an empty table.
const minIDSlots = 16

// NewIDTable returns an empty table.
func NewIDTable() IDTable {
	return IDTable{hash: NewIDHash(), slots: make([]idSlot, minIDSlots)}
}

// Len returns the number of ids.
func (t *IDTable) Len() int { return t.used }

// find returns the slot that has the id, or else the free slot where it belongs, and the id's hash.
func (t *IDTable) find(id *TransferID) (at, hash uint32) {
	hash = uint32(t.hash.Of(id))
	mask := uint32(len(t.slots) - 1)
	for at = hash & mask; ; at = (at + 1) & mask {
		if s := &t.slots[at]; s.number == 0 || s.hash == hash && s.id == *id {
			return at, hash
		}
	}
}

// Get returns the number of an id, or 0 if the id is not in the table.
func (t *IDTable) Get(id TransferID) int32 {
	if t.used == 0 {
		return 0
	}
	at, _ := t.find(&id)
	return t.slots[at].number
}

// Put sets the number of an id, which must be positive. It returns the previous number, or 0.
func (t *IDTable) Put(id TransferID, number int32) (before int32) {
	if t.used >= len(t.slots)/2 {
		t.resize(2 * len(t.slots))
	}
	at, hash := t.find(&id)
	s := &t.slots[at]
	before = s.number
	if before == 0 {
		t.used++
	}
	*s = idSlot{id: id, hash: hash, number: number}
	return before
}

// PutNew is like Put, but leaves an existing id unchanged. It reports whether it added the id.
func (t *IDTable) PutNew(id TransferID, number int32) bool {
	if t.used >= len(t.slots)/2 {
		t.resize(2 * len(t.slots))
	}
	at, hash := t.find(&id)
	s := &t.slots[at]
	if s.number != 0 {
		return false
	}
	t.used++
	*s = idSlot{id: id, hash: hash, number: number}
	return true
}

// Delete removes an id and returns its number, or 0 if the id was not in the table.
func (t *IDTable) Delete(id TransferID) int32 {
	if t.used == 0 {
		return 0
	}
	at, _ := t.find(&id)
	number := t.slots[at].number
	if number == 0 {
		return 0
	}
	t.used--
	// Backward-shift deletion: later elements of the run move into the gap, except those that would
	// then precede their home slot.
	mask := uint32(len(t.slots) - 1)
	for next := (at + 1) & mask; t.slots[next].number != 0; next = (next + 1) & mask {
		if (next-t.slots[next].hash)&mask >= (next-at)&mask {
			t.slots[at] = t.slots[next]
			at = next
		}
	}
	t.slots[at] = idSlot{}
	return number
}

func (t *IDTable) resize(n int) {
	old := t.slots
	t.slots = make([]idSlot, n)
	mask := uint32(n - 1)
	for i := range old {
		if s := &old[i]; s.number != 0 {
			at := s.hash & mask
			for t.slots[at].number != 0 {
				at = (at + 1) & mask
			}
			t.slots[at] = *s
		}
	}
}

// warm loads the slot at which a search for the id begins.
func (t *IDTable) warm(id TransferID) uint32 {
	return t.slots[uint32(t.hash.Of(&id))&uint32(len(t.slots)-1)].hash
}

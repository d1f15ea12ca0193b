package accounts

import "raftbank/internal/core/shard"

// Keep removes accounts from the table, as a split requires. A founding account stays if its number
// is in the given range, and any other account if the callback returns true. The accounts keep
// their order. The result has the new slot for each old slot, or NoSlot. The lists in Slot.Prepared
// are emptied, and every page is dirty afterwards.
//
// A running checkpoint continues on the old accounts, and reads their attached data from old. The
// caller must not change that data any more.
func (t *Table) Keep(founding shard.Range, keep func(shard.Account) bool, old Attachment) (slots []int32) {
	t.Hash() // so that the cached hashes can be copied
	from := new(Table)
	*from, *t = *t, *NewTable()
	if c := from.checkpoint; c != nil {
		c.table, c.attached = from, old
	}
	t.SetFounding(founding)
	slots = make([]int32, from.count)
	for i := range slots {
		id := from.Identity(i)
		if i < from.founding && !founding.Contains(id.Number) || i >= from.founding && !keep(id.Number) {
			slots[i] = NoSlot
			continue
		}
		slot := t.grow(1)
		slots[i] = int32(slot)
		c, hash := &t.chunks[slot/chunkSlots], from.chunks[i/chunkSlots].hashes[i%chunkSlots]
		a := &c.slots[slot%chunkSlots]
		*a = *from.At(i)
		a.Prepared = List{}
		c.hashes[slot%chunkSlots] = hash
		t.hash += hash
		if a.Capped {
			t.SetCap(slot, from.Cap(i))
		}
		if i >= from.founding {
			t.index.addNumber(slot, id, a.Currency)
		}
	}
	t.index.byName = from.index.byName.renumbered(func(position int) (int, bool) {
		slot := int(slots[from.founding+position])
		return slot - t.founding, slot != NoSlot
	})
	t.metadata = map[int]uint64{}
	for i, position := range from.metadata { // order does not matter: a map is filled
		if slots[i] != NoSlot {
			t.metadata[int(slots[i])] = position
		}
	}
	return slots
}

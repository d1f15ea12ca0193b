package accounts

import (
	"math/bits"
	"slices"

	"raftbank/internal/support/invariant"
)

// PlainPageBytes is the size of a page without names and attached data. It is the unit of work of
// Checkpoint.Step.
const PlainPageBytes = PageSlots * slotSize

// skipBytes is what Checkpoint.Step charges for passing a page that it need not save.
const skipBytes = 8

// pageMarks says which checkpoints have to save a page. A page is dirty if the next checkpoint has
// to save it, and frozen if the running checkpoint has to. It can be both. Each Freeze swaps the
// meanings of the two bits, so it turns all dirty pages into frozen ones without visiting them.
type pageMarks uint8

func (t *Table) dirtyMark() pageMarks  { return 1 << (t.freezes & 1) }
func (t *Table) frozenMark() pageMarks { return 2 >> (t.freezes & 1) }

// markDirty must be called before a slot changes.
func (t *Table) markDirty(slot int) {
	marks := &t.pages[slot/PageSlots]
	if *marks&t.frozenMark() != 0 {
		t.checkpoint.copySlot(slot)
	}
	if *marks&t.dirtyMark() == 0 {
		*marks |= t.dirtyMark()
		t.dirtyPages++
	}
}

// DirtyBytes estimates the size of the pages that the next checkpoint has to save. attachedBytes is
// the size of the attached data of all accounts.
func (t *Table) DirtyBytes(attachedBytes int) int {
	added, nameBytes, _ := t.Sizes()
	all := t.count*slotSize + added*identitySize + nameBytes + len(t.caps)*CapSize + attachedBytes
	return all / max(1, len(t.pages)) * t.dirtyPages
}

// Checkpoint encodes the pages that changed since the previous checkpoint, in ascending order and as
// they were at Freeze. It works in steps while the table keeps changing: an account that is about to
// change is copied, and the copy is kept until its page is encoded. It belongs to the table's
// goroutine.
type Checkpoint struct {
	table    *Table // nil when complete
	attached Attachment
	slots    int                // of the table at Freeze
	next     int                // the first page that Step has not passed
	copies   map[int]slotCopies // by page
	scratch  []byte

	ready      []Page // encoded since the last Take
	readyBytes int
	// New pages are encoded into buffer, while the caller of Take reads those in lent.
	buffer, lent []byte
}

// slotCopies has the accounts of a frozen page that have changed, as they were at Freeze.
type slotCopies struct {
	has     uint64   // one bit for each slot of the page
	encoded [][]byte // in the order of the slots
}

// find returns where in encoded a slot is, or belongs.
func (p *slotCopies) find(slot int) (i int, ok bool) {
	bit := uint64(1) << (slot % PageSlots)
	return bits.OnesCount64(p.has & (bit - 1)), p.has&bit != 0
}

// Freeze begins a checkpoint. The previous one must be complete, and its pages count as stored.
func (t *Table) Freeze(attached Attachment) *Checkpoint {
	invariant.Check(t.checkpoint == nil, "one checkpoint at a time")
	t.checkpoint = &Checkpoint{table: t, attached: attached, slots: t.count, copies: map[int]slotCopies{}}
	t.freezes++
	t.dirtyPages = 0
	return t.checkpoint
}

// copySlot saves a copy of an account in a frozen page before the account changes. It does nothing
// if the account was added after Freeze, or has been copied already.
func (c *Checkpoint) copySlot(slot int) {
	copies := c.copies[slot/PageSlots]
	i, copied := copies.find(slot)
	if copied || slot >= c.slots {
		return
	}
	c.scratch = c.appendSlot(c.scratch[:0], slot)
	copies.encoded = slices.Insert(copies.encoded, i, slices.Clone(c.scratch))
	copies.has |= 1 << (slot % PageSlots)
	c.copies[slot/PageSlots] = copies
}

func (c *Checkpoint) appendSlot(b []byte, slot int) []byte {
	return c.attached.AppendTo(c.table.AppendSlot(b, slot), slot)
}

// Step encodes pages until they have n times PlainPageBytes, and reports whether all are encoded.
func (c *Checkpoint) Step(n int) bool {
	t := c.table
	if t == nil {
		return true
	}
	for spent := 0; c.next*PageSlots < c.slots; c.next++ {
		if spent/PlainPageBytes >= n {
			return false
		}
		if t.pages[c.next]&t.frozenMark() == 0 {
			spent += skipBytes
			continue
		}
		spent += c.encode(c.next)
		t.pages[c.next] &^= t.frozenMark()
	}
	t.checkpoint, c.table = nil, nil
	return true
}

// encode adds a page to those that are ready, and returns its size.
func (c *Checkpoint) encode(page int) int {
	from, to := page*PageSlots, min((page+1)*PageSlots, c.slots)
	c.attached.Prefetch(from, to)
	copies := c.copies[page]
	delete(c.copies, page)
	b := c.scratch[:0]
	for slot := from; slot < to; slot++ {
		if i, ok := copies.find(slot); ok {
			b = append(b, copies.encoded[i]...)
		} else {
			b = c.appendSlot(b, slot)
		}
	}
	c.scratch = b
	c.readyBytes += len(b)
	if len(c.buffer)+len(b) > cap(c.buffer) {
		c.buffer = make([]byte, 0, c.readyBytes+cap(c.buffer)/2) // earlier pages stay in the old one
	}
	start := len(c.buffer)
	c.buffer = append(c.buffer, b...)
	c.ready = append(c.ready, Page{Number: uint32(page), Data: slices.Clip(c.buffer[start:])})
	return len(b)
}

// ReadyBytes returns the size of the pages that Take would return.
func (c *Checkpoint) ReadyBytes() int { return c.readyBytes }

// Take returns the pages that were encoded since the last call. Any goroutine may read them until
// the next call, after which their memory is reused.
func (c *Checkpoint) Take() []Page {
	pages := c.ready
	c.ready, c.readyBytes = nil, 0
	c.buffer, c.lent = c.lent[:0], c.buffer
	return pages
}

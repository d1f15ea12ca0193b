package accounts

import (
	"encoding/binary"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
	"raftbank/internal/support/invariant"
)

// PageSlots is how many accounts a checkpoint saves together.
const PageSlots = 64

// Sizes in bytes of the parts of an encoded slot.
const (
	slotSize     = 6*16 + 4 + 4 + 1 + 1 + 8
	identitySize = 8 + 8 + 1 // without the name
)

// flagMetadata is set in the flags of an encoded slot whose account has metadata.
const flagMetadata = flagLowered << 1

// Page is an encoded run of PageSlots accounts. The last page may have fewer.
type Page struct {
	Number uint32
	Data   []byte
}

// pageState says how a page relates to the checkpoints.
type pageState uint8

const (
	pageClean  pageState = iota // unchanged since a checkpoint saved it
	pageDirty                   // changed since
	pageFrozen                  // the running checkpoint still has to save it as it is now
)

// Attachment is data that the caller keeps for each account, and that is saved in the account's page.
// The caller must call Table.Edit before it changes the data.
type Attachment interface {
	// EncodedSize returns how many bytes AppendTo appends for the slots in [from, to).
	EncodedSize(from, to int) int
	// AppendTo appends the data of one slot.
	AppendTo(b []byte, slot int) []byte
}

// Checkpoint saves the pages that changed since the previous checkpoint, as they were at Freeze. It
// works in steps while the table keeps changing: a page that is about to change is saved first.
type Checkpoint struct {
	table    *Table // nil when complete
	attached Attachment
	todo     []int // pages, ascending; those that an edit has saved are no longer frozen
	saved    []Page
}

// Pages returns the number of pages of the table.
func (t *Table) Pages() int { return len(t.pages) }

// Freeze begins a checkpoint. The previous one must be complete, and its pages count as stored.
func (t *Table) Freeze(attached Attachment) *Checkpoint {
	invariant.Check(t.checkpoint == nil, "one checkpoint at a time")
	t.checkpoint = &Checkpoint{table: t, attached: attached}
	for page, state := range t.pages {
		if state == pageDirty {
			t.pages[page] = pageFrozen
			t.checkpoint.todo = append(t.checkpoint.todo, page)
		}
	}
	return t.checkpoint
}

// markDirty must be called before a page changes.
func (t *Table) markDirty(page int) {
	if t.pages[page] == pageFrozen {
		t.checkpoint.save(page)
	}
	t.pages[page] = pageDirty
}

// Step saves up to n more pages and reports whether the checkpoint is complete. Until then it
// belongs to the table's goroutine. Afterwards it never changes.
func (c *Checkpoint) Step(n int) bool {
	for ; len(c.todo) > 0 && n > 0; c.todo = c.todo[1:] {
		if page := c.todo[0]; c.table.pages[page] == pageFrozen {
			c.save(page)
			c.table.pages[page] = pageClean
			n--
		}
	}
	if len(c.todo) > 0 {
		return false
	}
	if c.table != nil {
		c.table.checkpoint, c.table = nil, nil
	}
	return true
}

// Pages returns the saved pages of a complete checkpoint.
func (c *Checkpoint) Pages() []Page { return c.saved }

func (c *Checkpoint) save(page int) {
	t := c.table
	from, to := page*PageSlots, min((page+1)*PageSlots, t.count)
	size := (to-from)*slotSize + c.attached.EncodedSize(from, to)
	for slot := max(from, t.founding); slot < to; slot++ {
		size += identitySize + len(t.Identity(slot).Name)
	}
	b := make([]byte, 0, size)
	for slot := from; slot < to; slot++ {
		b = c.attached.AppendTo(t.AppendSlot(b, slot), slot)
	}
	c.saved = append(c.saved, Page{Number: uint32(page), Data: b})
}

// amounts lists the amounts of an account in the order of their encoding.
func (a *Account) amounts() [6]*Amount {
	return [6]*Amount{&a.DebitsPosted, &a.CreditsPosted, &a.DebitsPending, &a.CreditsPending, &a.Held, &a.CreditLine}
}

// AppendSlot appends a slot as a page has it, without its attachment: six amounts 16 each, currency
// 4, version 4, state 1, flags 1, last row 8, and with flagMetadata the metadata's row 8. Unless it
// is a founding account, number 8, opening row 8, length of the name 1 and the name follow.
func (t *Table) AppendSlot(b []byte, slot int) []byte {
	a, le := t.At(slot), binary.LittleEndian
	for _, v := range a.amounts() {
		b = v.AppendTo(b)
	}
	b = le.AppendUint32(le.AppendUint32(b, uint32(a.Currency)), a.Version)
	if position, ok := t.metadata[slot]; ok {
		b = le.AppendUint64(le.AppendUint64(append(b, byte(a.State), a.flags()|flagMetadata), a.LastRow), position)
	} else {
		b = le.AppendUint64(append(b, byte(a.State), a.flags()), a.LastRow)
	}
	if slot >= t.founding {
		id := t.Identity(slot)
		b = le.AppendUint64(le.AppendUint64(b, uint64(id.Number)), id.OpenedRow)
		b = append(append(b, byte(len(id.Name))), id.Name...)
	}
	return b
}

// RestorePage adds the accounts of the next page of a table that has total slots when complete. It
// calls readAttached after each account. After an error the table must not be used.
func (t *Table) RestorePage(data []byte, total int, readAttached func(r *codec.Reader, slot int)) error {
	from := t.grow(min(PageSlots, total-t.count))
	r := codec.NewReader(data)
	for slot := from; slot < t.count && r.Err() == nil; slot++ {
		if t.readSlot(r, slot); r.Err() == nil {
			readAttached(r, slot)
		}
	}
	t.pages[from/PageSlots] = pageClean
	return r.End()
}

// readSlot reads what AppendSlot wrote.
func (t *Table) readSlot(r *codec.Reader, slot int) {
	a := t.Edit(slot)
	for _, v := range a.amounts() {
		*v = ReadAmount(r)
	}
	a.Currency, a.Version, a.State = shard.Currency(r.Uint32()), r.Uint32(), State(r.Byte())
	flags := r.Byte()
	a.Bank, a.Lowered, a.LastRow = flags&flagBank != 0, flags&flagLowered != 0, r.Uint64()
	if flags&flagMetadata != 0 {
		t.SetMetadataRow(slot, r.Uint64(), true)
	}
	if flags&^flagMetadata != a.flags() || !a.State.Known() {
		r.Invalid("unknown account flags")
	}
	if slot >= t.founding {
		id := Identity{Number: shard.Account(r.Uint64()), OpenedRow: r.Uint64()}
		id.Name = string(r.Bytes(uint64(r.Byte())))
		twice := t.Find(id.Number, a.Currency) != NoSlot
		if twice || id.Number.OfBank() != a.Bank || a.Bank != (id.Name == "") || a.Bank && id.OpenedRow != 0 {
			r.Invalid("account %d is invalid", id.Number)
			return
		}
		t.index.add(slot, id, a.Currency)
	}
	if a.BelowFloor() != a.Lowered {
		r.Invalid("account %d is invalid", t.Number(slot))
	}
}

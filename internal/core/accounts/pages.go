package accounts

import (
	"encoding/binary"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// PageSlots is how many accounts a checkpoint saves together.
const PageSlots = 64

// Sizes in bytes of the parts of an encoded slot.
const (
	slotSize     = 6*16 + 4 + 4 + 1 + 1 + 8
	identitySize = 8 + 8 + 1 // without the name
)

// These flags of an encoded slot say that its account has metadata, or a cap.
const (
	flagMetadata = flagLowered << 1
	flagCap      = flagLowered << 2
)

// Page is an encoded run of PageSlots accounts. The last page may have fewer.
type Page struct {
	Number uint32
	Data   []byte
}

// Attachment is data that the caller keeps for each account, and that is saved in the account's page.
// The caller must call Table.Edit before it changes the data.
type Attachment interface {
	// Prefetch loads the data of the slots in [from, to), so that their cache misses overlap.
	Prefetch(from, to int)
	// AppendTo appends the data of one slot.
	AppendTo(b []byte, slot int) []byte
}

// Pages returns the number of pages of the table.
func (t *Table) Pages() int { return len(t.pages) }

// amounts lists the amounts of an account in the order of their encoding.
func (a *Account) amounts() [6]*Amount {
	return [6]*Amount{&a.DebitsPosted, &a.CreditsPosted, &a.DebitsPending, &a.CreditsPending, &a.Held, &a.CreditLine}
}

// AppendSlot appends the encoding of a slot in a page, without its attachment. The fields and their
// sizes in bytes are:
//
//   - six amounts (16 each), currency (4), version (4), state (1), flags (1) and last row (8);
//   - with flagMetadata, the position of the metadata's row (8);
//   - with flagCap, the cap (16);
//   - unless it is a founding account, its number (8), its opening row (8), the length of its name
//     (1) and the name.
func (t *Table) AppendSlot(b []byte, slot int) []byte {
	a, le := t.At(slot), binary.LittleEndian
	for _, v := range a.amounts() {
		b = v.AppendTo(b)
	}
	b = le.AppendUint32(le.AppendUint32(b, uint32(a.Currency)), a.Version)
	flags := a.flags()
	if a.Capped {
		flags |= flagCap
	}
	if position, ok := t.metadata[slot]; ok {
		b = le.AppendUint64(le.AppendUint64(append(b, byte(a.State), flags|flagMetadata), a.LastRow), position)
	} else {
		b = le.AppendUint64(append(b, byte(a.State), flags), a.LastRow)
	}
	if a.Capped {
		b = t.Cap(slot).AppendTo(b)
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
		t.readSlot(r, slot)
		if r.Err() == nil {
			readAttached(r, slot)
		}
	}
	t.pages[from/PageSlots] = 0
	t.dirtyPages--
	return r.End()
}

// readSlot reads what AppendSlot wrote.
func (t *Table) readSlot(r *codec.Reader, slot int) {
	a := t.Edit(slot)
	for _, v := range a.amounts() {
		*v = ReadAmount(r)
	}
	a.Currency = shard.Currency(r.Uint32())
	a.Version = r.Uint32()
	a.State = State(r.Byte())
	flags := r.Byte()
	a.Bank = flags&flagBank != 0
	a.Lowered = flags&flagLowered != 0
	a.LastRow = r.Uint64()
	if flags&flagMetadata != 0 {
		t.SetMetadataRow(slot, r.Uint64(), true)
	}
	if flags&flagCap != 0 {
		t.SetCap(slot, ReadCap(r))
	}
	if flags&^(flagMetadata|flagCap) != a.flags() || a.Capped != (flags&flagCap != 0) || !a.State.Known() {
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

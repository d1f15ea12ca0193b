package view

import (
	"encoding/binary"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/support/codec"
)

// docs/internals/formats/storage.md describes this encoding. A change to it must raise sumsFormat.

// The least sizes of the encoded items.
const (
	offsetBytes  = 12
	minLineBytes = 3
	minCellBytes = 7
)

// The flags of an encoded cell.
const (
	cellDebit = 1 << iota
	cellLate
)

func (d *daySums) appendTo(b []byte) []byte {
	le := binary.LittleEndian
	b = le.AppendUint64(b, uint64(d.firstNs))
	b = le.AppendUint64(b, uint64(d.lastNs))
	b = le.AppendUint64(b, uint64(d.knownNs))
	b = le.AppendUint32(b, uint32(len(d.calendar)))
	for _, offset := range d.calendar {
		b = le.AppendUint64(b, uint64(offset.SinceNs))
		b = le.AppendUint32(b, uint32(offset.Seconds))
	}
	b = le.AppendUint32(b, uint32(len(d.lines)))
	var previous serverapi.TrialKey
	for _, line := range d.lines {
		// Most lines have the currency of the previous one, and a similar account number.
		b = binary.AppendUvarint(b, uint64(line.Account^previous.Account))
		b = binary.AppendUvarint(b, uint64(line.Currency^previous.Currency))
		b = appendText(b, markAsset(line.Group, line.Asset))
		previous = line
	}
	b = le.AppendUint32(b, uint32(len(d.cells)))
	for i := range d.cells {
		b = d.cells[i].appendTo(b)
	}
	return b
}

func (c *dayCell) appendTo(b []byte) []byte {
	var flags byte
	if c.debit {
		flags |= cellDebit
	}
	if c.late {
		flags |= cellLate
	}
	b = binary.AppendUvarint(b, uint64(c.line))
	b = binary.LittleEndian.AppendUint16(b, uint16(c.day))
	b = append(b, flags)
	for _, word := range c.sum.Words() {
		b = binary.AppendUvarint(b, word)
	}
	return b
}

// assetMark precedes the name of a group of assets. No name or pattern contains it.
const assetMark = "+"

func markAsset(group string, asset bool) string {
	if asset {
		return assetMark + group
	}
	return group
}

func appendText(b []byte, text string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

func decodeDaySums(raw []byte) (*daySums, error) {
	r := codec.NewReader(raw)
	d := &daySums{firstNs: int64(r.Uint64()), lastNs: int64(r.Uint64()), knownNs: int64(r.Uint64())}
	d.calendar = make(ledger.Calendar, r.Count(offsetBytes))
	for i := range d.calendar {
		d.calendar[i] = ledger.ZoneOffset{SinceNs: int64(r.Uint64()), Seconds: int32(r.Uint32())}
	}
	d.lines = make([]serverapi.TrialKey, r.Count(minLineBytes))
	var line serverapi.TrialKey
	for i := range d.lines {
		line.Account ^= shard.Account(r.Uvarint())
		line.Currency ^= shard.Currency(r.Uvarint())
		line.Group, line.Asset = strings.CutPrefix(string(r.Bytes(r.Uvarint())), assetMark)
		d.lines[i] = line
	}
	d.cells = make([]dayCell, r.Count(minCellBytes))
	for i := range d.cells {
		d.cells[i].decode(r, len(d.lines))
	}
	return d, r.End()
}

func (c *dayCell) decode(r *codec.Reader, lines int) {
	line := r.Uvarint()
	if line >= uint64(lines) {
		r.Invalid("a cell refers to line %d of %d", line, lines)
	}
	c.line = int32(line)
	c.day = ledger.Day(r.Uint16())
	flags := r.Byte()
	c.debit = flags&cellDebit != 0
	c.late = flags&cellLate != 0
	c.sum = ledger.SumOfWords([3]uint64{r.Uvarint(), r.Uvarint(), r.Uvarint()})
}

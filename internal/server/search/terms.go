package search

import (
	"encoding/binary"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/mix"
)

// A term is a list and a tag, which tells the terms of one list apart. A posting is a term followed
// by the offset of a row in its span.
type (
	listID  uint16
	term    uint64
	posting uint64
)

const (
	offsetBits = 22
	tagBits    = 28
	// spanRows is the number of rows in a span.
	spanRows    = 1 << offsetBits
	offsetBytes = 3
)

// The lists. Those below seriesLists have words and metadata pairs.
const (
	seriesLists   listID = 1 << 12                        // opened accounts, by series
	foundingLists        = seriesLists + shard.Series + 1 // founding accounts
	bankLists            = foundingLists + numberLists    // the bank's own accounts
	paymentList          = bankLists + numberLists        // marks: every payment is less than markRows after one
	holdList             = paymentList + 1                // every hold
	listCount            = holdList + 1

	numberLists = 1 << 10
	markRows    = 64
)

func newTerm(list listID, tag uint32) term { return term(list)<<tagBits | term(tag) }

func (t term) list() listID { return listID(t >> tagBits) }
func (t term) tag() uint32  { return uint32(t) & (1<<tagBits - 1) }

func (t term) at(row uint64) posting { return posting(t)<<offsetBits | posting(row%spanRows) }

func (p posting) term() term     { return term(p >> offsetBits) }
func (p posting) offset() uint32 { return uint32(p % spanRows) }

// tagBytes returns the stored size of a tag in the list.
func (l listID) tagBytes() int {
	switch {
	case l < seriesLists:
		return 4
	case l < bankLists:
		return 2
	}
	return 0
}

// accountTerm returns the term of an account. Accounts 65,536 numbers apart may share one.
func accountTerm(a shard.Account) term {
	switch series := a.Series(); {
	case series != 0:
		return newTerm(seriesLists+listID(series), uint32(uint16(a)))
	case a.OfBank():
		return newTerm(bankLists+listID(a%numberLists), 0)
	}
	return newTerm(foundingLists+listID(a%numberLists), uint32(uint16(a/numberLists)))
}

// wordTerm returns the term of a word or pair under a series, or for the whole bank if that is 0.
func wordTerm(hash uint64, series uint32) term {
	return term(mix.Fold(hash^mix.K0, mix.K1+uint64(series)*mix.K2) % (uint64(seriesLists) << tagBits))
}

// hashWord is FNV-1a. The hashes are stored, so they must not depend on the process.
func hashWord(text string) uint64 {
	hash := uint64(14695981039346656037)
	for i := range len(text) {
		hash = (hash ^ uint64(text[i])) * 1099511628211
	}
	return hash
}

func hashPair(p pair) uint64 { return mix.Fold(hashWord(p.key)^mix.K3, hashWord(p.value)^mix.K4) }

// A name is the part of a key between the span and the segment's offset. See doc.go.
type name string

const (
	lateName     name = "c"
	erasuresName name = "e"
	progressName name = "z"

	frequentKind = 'f'
	listKind     = 'l'
	totalsKind   = 't'
)

func listName(l listID) name { return name([]byte{listKind, byte(l >> 8), byte(l)}) }

func frequentName(t term) name {
	return name(binary.BigEndian.AppendUint32([]byte{frequentKind, byte(t.list() >> 8), byte(t.list())}, t.tag()))
}

func totalsName(series uint32) name { return name([]byte{totalsKind, byte(series >> 8), byte(series)}) }

// prefix returns the beginning of the name's keys in a span.
func (n name) prefix(span uint64) []byte {
	return append(binary.BigEndian.AppendUint32(make([]byte, 0, 16), uint32(span)), n...)
}

// key returns the name's key for the segment that begins at an offset of a span. An offset of
// spanRows gives an upper bound of the name's keys.
func (n name) key(span, offset uint64) []byte {
	return binary.BigEndian.AppendUint32(n.prefix(span), uint32(offset))
}

// firstRowOf returns the first row of the segment that a key belongs to.
func firstRowOf(key []byte) uint64 {
	return uint64(binary.BigEndian.Uint32(key))*spanRows + uint64(binary.BigEndian.Uint32(key[len(key)-4:]))
}

// appendEntry appends a posting in its stored form.
func appendEntry(b []byte, p posting, tagBytes int) []byte {
	b = binary.LittleEndian.AppendUint64(b, uint64(p.offset())|uint64(p.term().tag())<<(8*offsetBytes))
	return b[:len(b)-8+offsetBytes+tagBytes]
}

// readEntry is the inverse of appendEntry.
func readEntry(entry []byte) (offset uint64, tag uint32) {
	offset = uint64(entry[0]) | uint64(entry[1])<<8 | uint64(entry[2])<<16
	switch len(entry) - offsetBytes {
	case 2:
		tag = uint32(binary.LittleEndian.Uint16(entry[offsetBytes:]))
	case 4:
		tag = binary.LittleEndian.Uint32(entry[offsetBytes:])
	}
	return offset, tag
}

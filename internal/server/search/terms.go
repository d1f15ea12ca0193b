package search

import (
	"encoding/binary"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/mix"
)

// A term is something that a row can be found by. It consists of a list id and a 16-bit tag, which
// distinguishes the terms of that list.
type (
	listID uint16
	term   uint32
)

// spanRows is the number of rows in a span.
const spanRows = 1 << 22

// The list ids. Most constants are the first id of a range. The lists below seriesLists have words
// and metadata pairs.
const (
	seriesLists   listID = 1 << 12                        // opened accounts, by series
	foundingLists        = seriesLists + shard.Series + 1 // numbered accounts that were created with the bank
	linkLists            = foundingLists + numberLists    // targets of refunds, captures and adjustments (links.go)
	actorLists           = linkLists + linkListCount      // the names of actors (actors.go)
	payerLists           = actorLists + actorListCount    // the payers of declined holds and transfers (declines.go)
	bankLists            = payerLists + payerListCount    // company accounts
	paymentList          = bankLists + numberLists        // every payment, with one posting for up to markRows rows
	holdList             = paymentList + 1                // every hold

	declinedHoldList     = holdList + 1
	declinedTransferList = declinedHoldList + 1
	listCount            = declinedTransferList + 1

	numberLists = 1 << 10
	markRows    = 64

	linkListCount  = 1 << 8
	actorListCount = 1 << 6
	payerListCount = 1 << 8
)

func newTerm(list listID, tag uint16) term { return term(list)<<16 | term(tag) }

func (t term) list() listID { return listID(t >> 16) }
func (t term) tag() uint16  { return uint16(t) }

// tagged reports whether the list stores tags. The others have only the tag 0.
func (l listID) tagged() bool { return l < bankLists }

// accountTerm returns the term of an account. Accounts 65,536 numbers apart may share a term.
func accountTerm(a shard.Account) term {
	switch series := a.Series(); {
	case series != 0:
		return newTerm(seriesLists+listID(series), uint16(a))
	case a.OfBank():
		return newTerm(bankLists+listID(a%numberLists), 0)
	}
	return newTerm(foundingLists+listID(a%numberLists), uint16(a/numberLists))
}

// wordTerm returns the term of a word or metadata pair. The term keeps 28 bits of the hash, so in a
// span with 3 million different words, one lookup in a hundred gets a false candidate.
func wordTerm(hash uint64) term {
	return term(mix.Fold(hash^mix.K0, mix.K1) % (uint64(seriesLists) << 16))
}

// The parameters of FNV-1a.
const (
	fnvBasis = 14695981039346656037
	fnvPrime = 1099511628211
)

// hashWord is FNV-1a. The hashes are stored, so they must not depend on the process.
func hashWord[T string | []byte](text T) uint64 {
	hash := uint64(fnvBasis)
	for i := range len(text) {
		hash = (hash ^ uint64(text[i])) * fnvPrime
	}
	return hash
}

func hashPair(p pair) uint64 { return mix.Fold(hashWord(p.key)^mix.K3, hashWord(p.value)^mix.K4) }

// A name is the part of a key between the span and the offset. See doc.go.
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
	return name(binary.BigEndian.AppendUint16([]byte{frequentKind, byte(t.list() >> 8), byte(t.list())}, t.tag()))
}

func totalsName(series uint32) name { return name([]byte{totalsKind, byte(series >> 8), byte(series)}) }

// prefix returns the beginning of the name's keys in a span.
func (n name) prefix(span uint64) []byte {
	return append(binary.BigEndian.AppendUint32(make([]byte, 0, 16), uint32(span)), n...)
}

// key returns the name's key for the segment or run that begins at an offset of a span. An offset of
// spanRows gives an upper bound of the name's keys.
func (n name) key(span, offset uint64) []byte {
	return binary.BigEndian.AppendUint32(n.prefix(span), uint32(offset))
}

// firstRowOf returns the first row of the segment or run that a key belongs to.
func firstRowOf(key []byte) uint64 {
	return uint64(binary.BigEndian.Uint32(key))*spanRows + uint64(binary.BigEndian.Uint32(key[len(key)-4:]))
}

package search

import (
	"encoding/binary"
	"math/bits"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// mergeBytes is the size at which a tallyLog is first merged. After that, it is merged whenever it
// has doubled.
const mergeBytes = 2 << 10

// The bits of the varint that begins an encoded tally. They say which fields follow. A count or sum
// of zero is omitted, and so is a scope that equals the previous tally's.
const (
	hasScope    = 1 << 0
	hasPayments = 1 << 1
	hasSum      = 1 << 2 // and a further bit for each other sum
	hasRefunds  = hasSum << sumCount
	hasHighBits = hasRefunds << 1 // the sums have their upper 64 bits too
	hasCompany  = hasHighBits << 1
)

// tallyLog holds the tallies of one account series in a segment, in the same form in memory and on
// disk. Most accounts occur once in a segment, so add does not look for an earlier tally with the
// same key. Readers add up such duplicates.
type tallyLog struct {
	data        []byte
	scope       tallyScope // of the last tally
	mergedBytes uint32     // the size after the last merge
}

// add appends a tally. Each field is a varint, and the account is its number within the series.
func (l *tallyLog) add(key tallyKey, t *tally) {
	var has uint64
	if key.tallyScope != l.scope {
		has |= hasScope
	}
	if key.company != 0 {
		has |= hasCompany
	}
	if t.payments != 0 {
		has |= hasPayments
	}
	if t.refunds != 0 {
		has |= hasRefunds
	}
	var used, high uint64 // a bit for each sum that is not zero, and the union of their upper halves
	for i := sumCount - 1; i >= 0; i-- {
		used <<= 1
		if t.sums[i].Lo|t.sums[i].Hi != 0 {
			used |= 1
		}
		high |= t.sums[i].Hi
	}
	has |= used * hasSum
	if high != 0 {
		has |= hasHighBits
	}
	b := binary.AppendUvarint(l.data, has)
	b = binary.AppendUvarint(b, uint64(key.account-shard.InSeries(key.account.Series(), 0)))
	if has&hasScope != 0 {
		for _, n := range [...]uint32{key.quarter, uint32(key.currency), uint32(key.writtenBy)} {
			b = binary.AppendUvarint(b, uint64(n))
		}
	}
	if has&hasCompany != 0 {
		b = binary.AppendUvarint(b, uint64(key.company))
	}
	if has&hasPayments != 0 {
		b = binary.AppendUvarint(b, t.payments)
	}
	if has&hasRefunds != 0 {
		b = binary.AppendUvarint(b, t.refunds)
	}
	for ; used != 0; used &= used - 1 {
		sum := &t.sums[bits.TrailingZeros64(used)]
		b = binary.AppendUvarint(b, sum.Lo)
		if high != 0 {
			b = binary.AppendUvarint(b, sum.Hi)
		}
	}
	l.data, l.scope = b, key.tallyScope
}

// decodeTallies decodes the data of a series' tallyLog, and passes every tally to the callback.
func decodeTallies(series uint32, data []byte, each func(tallyKey, *tally)) {
	var key tallyKey
	var t tally
	for r := codec.NewReader(data); r.Len() > 0 && r.Err() == nil; {
		has := r.Uvarint()
		key.account, t = shard.InSeries(series, r.Uvarint()), tally{}
		if has&hasScope != 0 {
			key.tallyScope = tallyScope{uint32(r.Uvarint()), shard.Currency(r.Uvarint()), shard.ID(r.Uvarint())}
		}
		key.company = 0
		if has&hasCompany != 0 {
			key.company = uint32(r.Uvarint())
		}
		if has&hasPayments != 0 {
			t.payments = r.Uvarint()
		}
		if has&hasRefunds != 0 {
			t.refunds = r.Uvarint()
		}
		for i := range t.sums {
			if has&(hasSum<<i) == 0 {
				continue
			}
			t.sums[i].Lo = r.Uvarint()
			if has&hasHighBits != 0 {
				t.sums[i].Hi = r.Uvarint()
			}
		}
		each(key, &t)
	}
}

// tallyMerger merges logs. It reuses its memory, because with many company accounts a log has
// hundreds of keys.
type tallyMerger struct {
	all   []keyedTally
	index map[tallyKey]int // into all
}

// merged returns a new log with one tally for each key, so that a busy account's totals stay short.
func (m *tallyMerger) merged(l *tallyLog, series uint32) tallyLog {
	if m.index == nil {
		m.index = map[tallyKey]int{}
	}
	clear(m.index)
	all := m.all[:0]
	last := -1
	decodeTallies(series, l.data, func(key tallyKey, t *tally) {
		if last < 0 || all[last].key != key {
			var known bool
			if last, known = m.index[key]; !known {
				last = len(all)
				m.index[key] = last
				all = append(all, keyedTally{key: key})
			}
		}
		all[last].sum.add(t)
	})
	m.all = all
	out := tallyLog{data: make([]byte, 0, cap(l.data))}
	for i := range all {
		out.add(all[i].key, &all[i].sum)
	}
	out.mergedBytes = uint32(len(out.data))
	return out
}

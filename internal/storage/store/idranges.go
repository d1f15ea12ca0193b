package store

import (
	"encoding/binary"
	"errors"
	"slices"
	"sort"

	"raftbank/internal/core/ledger"
	"raftbank/internal/support/codec"
)

// maxRanges is the maximum number of ranges in an idRanges.
const maxRanges = 64

// idRange is an inclusive range of ids.
type idRange struct {
	lo, hi ledger.TransferID
}

// idRanges approximates a set of ids by a few disjoint ranges. An id outside all ranges is
// definitely not in the set. When there are too many ranges, the two closest are merged, so the
// widest gaps remain. If one client's clock is years ahead, its ids thus get a range of their own,
// and the new time-ordered ids of other clients still need no lookup.
type idRanges struct {
	ranges []idRange // ascending
	// narrowest is the width of the narrowest gap between two ranges once there are maxRanges.
	narrowest uint64
}

// high returns the first 8 bytes of an id as a number. Gaps between ids are measured by it.
func high(id *ledger.TransferID) uint64 { return binary.BigEndian.Uint64(id[:8]) }

func less(a, b *ledger.TransferID) bool {
	if x, y := high(a), high(b); x != y {
		return x < y
	}
	return binary.BigEndian.Uint64(a[8:]) < binary.BigEndian.Uint64(b[8:])
}

// clone returns a deep copy.
func (x *idRanges) clone() idRanges {
	return idRanges{ranges: slices.Clone(x.ranges), narrowest: x.narrowest}
}

// place returns the index of the first range that does not end before id, or len(x.ranges).
func (x *idRanges) place(id *ledger.TransferID) int {
	if n := len(x.ranges); n == 0 || less(&x.ranges[n-1].hi, id) {
		return n // the common case for time-ordered ids
	}
	return sort.Search(len(x.ranges), func(i int) bool { return !less(&x.ranges[i].hi, id) })
}

// mayHoldAny reports whether the set may contain an id in [lo, hi].
func (x *idRanges) mayHoldAny(lo, hi *ledger.TransferID) bool {
	i := x.place(lo)
	return i < len(x.ranges) && !less(hi, &x.ranges[i].lo)
}

// highest returns the end of the last range, or zero if there is none.
func (x *idRanges) highest() ledger.TransferID {
	if len(x.ranges) == 0 {
		return ledger.TransferID{}
	}
	return x.ranges[len(x.ranges)-1].hi
}

// cover adds all ids in [lo, hi] to the set.
func (x *idRanges) cover(lo, hi ledger.TransferID) {
	from := x.place(&lo)
	to := from
	for to < len(x.ranges) && !less(&hi, &x.ranges[to].lo) {
		to++
	}
	if from < to { // absorb the ranges that overlap
		if less(&x.ranges[from].lo, &lo) {
			lo = x.ranges[from].lo
		}
		if less(&hi, &x.ranges[to-1].hi) {
			hi = x.ranges[to-1].hi
		}
	} else if from > 0 && len(x.ranges) == maxRanges && high(&lo)-high(&x.ranges[from-1].hi) <= x.narrowest {
		// The gap to the previous range would be the narrowest, so merge would close it. Extend
		// that range instead.
		x.ranges[from-1].hi = hi
		if from < maxRanges {
			x.narrowest = min(x.narrowest, x.gap(from))
		}
		return
	}
	x.ranges = slices.Replace(x.ranges, from, to, idRange{lo, hi})
	x.merge()
}

// gap returns the width of the gap before range i.
func (x *idRanges) gap(i int) uint64 { return high(&x.ranges[i].lo) - high(&x.ranges[i-1].hi) }

// merge joins the two closest ranges if there are more than maxRanges, and updates narrowest.
func (x *idRanges) merge() {
	if len(x.ranges) < maxRanges {
		return
	}
	at := 1
	for i := range x.ranges[1:] {
		if x.gap(i+1) < x.gap(at) {
			at = i + 1
		}
	}
	x.narrowest = x.gap(at)
	if len(x.ranges) > maxRanges {
		x.ranges[at-1].hi = x.ranges[at].hi
		x.ranges = slices.Delete(x.ranges, at, at+1)
		x.merge()
	}
}

// appendTo appends the number of ranges (1 byte), followed by the bounds of each.
func (x *idRanges) appendTo(b []byte) []byte {
	b = append(b, byte(len(x.ranges)))
	for i := range x.ranges {
		b = append(append(b, x.ranges[i].lo[:]...), x.ranges[i].hi[:]...)
	}
	return b
}

var errRanges = errors.New("invalid id ranges")

// decodeRanges reads what appendTo wrote.
func decodeRanges(r *codec.Reader) (x idRanges, err error) {
	n := int(r.Byte())
	if n > maxRanges {
		return x, errRanges
	}
	for i := range n {
		raw := r.Bytes(32)
		if raw == nil {
			return x, errRanges
		}
		v := idRange{lo: ledger.TransferID(raw[:16]), hi: ledger.TransferID(raw[16:])}
		if less(&v.hi, &v.lo) || i > 0 && !less(&x.ranges[i-1].hi, &v.lo) {
			return x, errRanges
		}
		x.ranges = append(x.ranges, v)
	}
	x.merge()
	return x, nil
}

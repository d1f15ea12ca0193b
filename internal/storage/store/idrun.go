package store

import (
	"bytes"
	"errors"
	"runtime"
	"slices"

	"raftbank/internal/core/ledger"
)

// An id is ordered if it looks like a timestamp or a counter: its first byte is below
// orderedFirstByte, as in every ULID and version 7 UUID until the year 2109, and at least
// orderedNeighbors ids of its run begin with the same four bytes, which for a timestamp means the
// same 65 seconds. All other ids are scattered. The distinction affects only speed: it keeps random
// ids from widening the ranges of the ordered ones.
const (
	orderedFirstByte = 4
	orderedNeighbors = 8
)

// idRun writes a full generation of the window to the table. It may run on any goroutine, because
// the index does not modify the data that they share until done is closed.
type idRun struct {
	ids     []windowEntry
	hash    bucketHash
	buffers *runBuffers
	state   indexState    // of the table; includes this run once it is written
	buckets bucketRun     // the scattered ids
	done    chan struct{} // closed when write returns
	err     error
}

// runBuffers is memory for sorting, which successive runs reuse.
type runBuffers struct {
	candidates, sorted []windowEntry
	hashed, bucketed   []hashedID
}

// write puts the ordered ids into groups and the scattered ones into buckets.
func (r *idRun) write(table Table) {
	defer close(r.done)
	s, b := &r.state, r.buffers
	ordered := r.split()
	r.buckets = bucketRun{layout: s.layout, tier: s.layout.tiers(s.scattered+uint64(len(b.hashed))) - 1}
	if n := len(b.hashed); n > 0 {
		b.bucketed = slices.Grow(b.bucketed[:0], n)[:n]
		sortByBucket(b.bucketed, b.hashed, s.layout.bits(r.buckets.tier))
		r.buckets.ids = b.bucketed
		runtime.Gosched()
	}
	if r.err = errors.Join(r.writeGroups(table, ordered), r.buckets.write(table)); r.err != nil {
		return
	}
	end := r.ids[len(r.ids)-1].position + 1
	if len(b.hashed) == 0 && s.groups.indexed >= s.indexed {
		s.groups.indexed = max(s.groups.indexed, end)
	}
	s.indexed = end
	s.scattered += uint64(len(b.hashed))
}

// ended reports whether write has returned.
func (r *idRun) ended() bool {
	select {
	case <-r.done:
		return true
	default:
		return false
	}
}

// split returns the ordered ids, sorted, and leaves the scattered ones in r.buffers.hashed.
func (r *idRun) split() []windowEntry {
	b := r.buffers
	b.hashed = b.hashed[:0]
	candidates := r.ids
	if r.ids[len(r.ids)-1].position >= 1<<positionBits { // the position would not fit into a bucket's entry
		return b.sort(candidates)
	}
	if slices.ContainsFunc(r.ids, func(e windowEntry) bool { return e.id[0] >= orderedFirstByte }) {
		candidates = b.candidates[:0]
		for i := range r.ids {
			if e := &r.ids[i]; e.id[0] < orderedFirstByte {
				candidates = append(candidates, *e)
			} else {
				r.scatter(e)
			}
		}
		b.candidates = candidates
	}
	rest := b.sort(candidates)
	ordered := rest[:0]
	for len(rest) > 0 {
		n := 1
		for n < len(rest) && neighbors(&rest[0].id, &rest[n].id) {
			n++
		}
		if n >= min(orderedNeighbors, len(r.ids)) {
			ordered = append(ordered, rest[:n]...)
		} else {
			for i := range rest[:n] {
				r.scatter(&rest[i])
			}
		}
		rest = rest[n:]
	}
	return ordered
}

func neighbors(a, b *ledger.TransferID) bool { return [4]byte(a[:]) == [4]byte(b[:]) }

func (r *idRun) scatter(e *windowEntry) {
	r.buffers.hashed = append(r.buffers.hashed, hashedID{hash: r.hash.of(&e.id), position: e.position})
}

// sort returns the ids in ascending order, in b.sorted.
func (b *runBuffers) sort(ids []windowEntry) []windowEntry {
	b.sorted = slices.Grow(b.sorted[:0], len(ids))[:len(ids)]
	sortIDs(b.sorted, ids)
	return b.sorted
}

// writeGroups adds sorted ids to their groups in the table.
func (r *idRun) writeGroups(table Table, ids []windowEntry) error {
	s := &r.state
	if r.ids[len(r.ids)-1].position < s.groups.indexed { // 0.2.0 has written them
		for i := range ids {
			s.ordered.cover(ids[i].id, ids[i].id)
		}
		return nil
	}
	if len(ids) == 0 {
		return nil
	}
	groups := idGroups{ids: ids, table: table, stored: &s.ordered, earlier: s.groups.ranges}
	return errors.Join(table.Ingest(groups.run), groups.err)
}

func compareIDs(a, b windowEntry) int { return bytes.Compare(a.id[:], b.id[:]) }

// sortIDs copies from into to, which has the same length, sorted by id. It is a bucket sort on
// high(id) with up to as many buckets as ids, so each bucket has one or two ids if they are evenly
// distributed.
//
// It yields the processor between its phases, so that the event loop does not have to wait 10 ms
// for the scheduler to preempt it.
func sortIDs(to, from []windowEntry) {
	if len(from) == 0 {
		return
	}
	lo, hi := ^uint64(0), uint64(0)
	for i := range from {
		v := high(&from[i].id)
		lo, hi = min(lo, v), max(hi, v)
	}
	shift := 0
	for (hi-lo)>>shift >= uint64(len(from)) {
		shift++
	}
	ends := make([]uint32, (hi-lo)>>shift+2) // first the start of each bucket, and once it is filled, its end
	for i := range from {
		ends[(high(&from[i].id)-lo)>>shift+1]++
	}
	for i := 1; i < len(ends); i++ {
		ends[i] += ends[i-1]
	}
	runtime.Gosched()
	for i := range from {
		b := (high(&from[i].id) - lo) >> shift
		to[ends[b]] = from[i]
		ends[b]++
	}
	runtime.Gosched()
	start := uint32(0)
	for b, end := range ends {
		if end > start+1 {
			slices.SortFunc(to[start:end], compareIDs)
		}
		start = end
		if b%runYield == 0 {
			runtime.Gosched()
		}
	}
}

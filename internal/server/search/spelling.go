package search

import (
	"cmp"
	"slices"
	"time"
)

const (
	// maxSteps limits the words that are looked up for a pattern. The letters after those are only
	// checked against the rows. The longest word that a text may divide needs 820.
	maxSteps = 1024
	// scanPostings is how many postings in memory are examined at once.
	scanPostings = 1024
)

// spellings is the set of rows whose words can spell the letters of a pattern. The index does not
// know the order of a row's words, so the matcher checks that.
type spellings struct {
	steps    []step   // ordered by start, and the longest first
	best     []uint64 // by position in the letters; memory that bound reuses
	deadline time.Time
}

// step is a word that leads from one position in the letters to a later one.
type step struct {
	start, end int
	rows       rowSet
}

// spellingSet returns the candidates for the letters of a pattern, under a series or 0.
func (s *snapshot) spellingSet(p *pattern, series uint32, deadline time.Time) rowSet {
	goal := 0
	for n := 0; goal < len(p.letters) && n < maxSteps; goal++ {
		n += len(p.ends[goal])
	}
	set := &spellings{best: make([]uint64, goal+1), deadline: deadline}
	scan, sets := &recentScan{segments: slices.Clone(s.recent), terms: map[term]*recentTerm{}}, map[term]rowSet{}
	for start, ends := range p.ends[:goal] {
		for _, end := range slices.Backward(ends) {
			t := wordTerm(hashWord(p.letters[start:end]), series)
			if sets[t] == nil {
				sets[t] = s.withStored(scan.add(t), t.list(), []uint32{t.tag()})
			}
			set.steps = append(set.steps, step{start, min(end, goal), sets[t]})
		}
	}
	return set
}

// seek works through one span at a time, so that it notices the deadline.
func (s *spellings) seek(from, floor uint64) uint64 {
	for from > floor {
		spanFloor := max(floor, (from-1)/spanRows*spanRows)
		next := s.bound(from, spanFloor)
		if next == from {
			return from
		}
		if from = next; from > floor && time.Now().After(s.deadline) {
			return from
		}
	}
	return 0
}

// bound returns a position in [floor, from] after which no row up to from is in the set. It is from
// if that row is in the set. A sequence of steps cannot match after the last row of its rarest word.
// Words are looked up only if they can improve on a sequence that is known, which spares most.
func (s *spellings) bound(from, floor uint64) uint64 {
	clear(s.best)
	s.best[0] = from
	goal := &s.best[len(s.best)-1]
	for _, step := range s.steps {
		if known := max(floor, s.best[step.end], *goal); s.best[step.start] > known {
			s.best[step.end] = max(s.best[step.end], min(s.best[step.start], step.rows.seek(from, known)))
		}
	}
	return max(floor, *goal)
}

// recentScan finds many terms in one pass over the segments in memory, newest first.
type recentScan struct {
	segments []segment // with the postings that have not been examined
	terms    map[term]*recentTerm
	filter   [1 << 10]uint64 // has a bit for the low 16 bits of each term
}

// recentTerm is the rows in memory that have one term of a scan.
type recentTerm struct {
	scan  *recentScan
	found []uint64 // positions, in descending order
}

// add returns the rows of a term. All terms must be added before any is read.
func (r *recentScan) add(t term) rowSet {
	r.filter[uint16(t)/64] |= 1 << (t % 64)
	r.terms[t] = &recentTerm{scan: r}
	return r.terms[t]
}

// advance examines some more postings. It reports false if none after floor are left.
func (r *recentScan) advance(floor uint64) bool {
	if len(r.segments) == 0 {
		return false
	}
	s := &r.segments[len(r.segments)-1]
	if len(s.postings) == 0 {
		r.segments = r.segments[:len(r.segments)-1]
		return true
	}
	base, rest := s.first-s.first%spanRows+1, max(0, len(s.postings)-scanPostings)
	if base+uint64(s.postings[len(s.postings)-1].offset()) <= floor {
		return false
	}
	for _, p := range slices.Backward(s.postings[rest:]) {
		if t := p.term(); r.filter[uint16(t)/64]&(1<<(t%64)) != 0 && r.terms[t] != nil {
			r.terms[t].found = append(r.terms[t].found, base+uint64(p.offset()))
		}
	}
	s.postings = s.postings[:rest]
	return true
}

func (r *recentTerm) seek(from, floor uint64) uint64 {
	for {
		i, _ := slices.BinarySearchFunc(r.found, from, func(a, b uint64) int { return cmp.Compare(b, a) })
		if r.found = r.found[i:]; len(r.found) > 0 {
			return positions(r.found[:1]).seek(from, floor)
		}
		if !r.scan.advance(floor) {
			return 0
		}
	}
}

package search

import (
	"slices"
	"time"
)

// maxSteps limits the words that are looked up for a pattern. The letters after those are only
// checked against the rows. The longest word that a text may divide needs 820.
const maxSteps = 1024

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

// spellingSet returns the candidates for the letters of a pattern.
func (l lookup) spellingSet(p *pattern) rowSet {
	goal := 0
	for n := 0; goal < len(p.letters) && n < maxSteps; goal++ {
		n += len(p.ends[goal])
	}
	set := &spellings{best: make([]uint64, goal+1), deadline: l.deadline}
	sets := map[term]rowSet{}
	for start, ends := range p.ends[:goal] {
		for _, end := range slices.Backward(ends) {
			t := wordTerm(hashWord(p.letters[start:end]))
			if sets[t] == nil {
				sets[t] = l.termSet(t)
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

// bound returns a position in [floor, from] after which no row up to from is in the set. It returns
// from if that row is in the set. A sequence of steps cannot match after the last row of its rarest
// word. A word is looked up only if it could improve on a known sequence, which avoids most
// lookups.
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

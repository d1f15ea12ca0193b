package search

import (
	"slices"
	"time"
)

// maxSteps limits the words that are looked up for a pattern. The remaining letters are only
// checked against the rows. A word of maxSpelled characters has 820 substrings, so it fits.
const maxSteps = 1024

// spellings is the set of rows whose words can spell the letters of a pattern. The index does not
// know the order of a row's words, so the matcher checks that.
type spellings struct {
	steps    []step   // ordered by start; among equal starts, the longest first
	best     []uint64 // scratch space of bound, indexed by offset in the letters
	deadline time.Time
}

// step is the word letters[start:end] of a pattern, with the rows that have that word. A row is in
// the set if its steps form a path from the first letter to the last.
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

// bound returns a position p in [floor, from] such that the set has no position in (p, from]. If
// from is in the set, it returns from.
//
// A row that matches a sequence of steps has all their words, so it is no newer than the newest row
// of any of them. bound returns the highest such limit over all sequences. It looks up a word only
// if that could raise the best limit so far, which avoids most lookups.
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

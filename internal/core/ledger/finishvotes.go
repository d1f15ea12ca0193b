package ledger

import (
	"slices"

	"raftbank/internal/support/invariant"
)

// applyFinishVotes commits the votes of some runs that are still in P. A vote with several parts or
// with text takes several rows and so is a run of its own. Prefetching and the decision therefore
// span runs.
func (s *State) applyFinishVotes(runs []FinishVotes, results []Result) []Result {
	indexes := s.prepared.appendIndexes(s.scratch.votes[:0], runs)
	s.scratch.votes = indexes
	f := Finish{Commit: true}
	var last decision
	item := 0
	for r := range runs {
		if !slices.Equal(f.Facts, runs[r].Facts) {
			f.Facts, last = runs[r].Facts, decision{}
		}
		last.textElsewhere = runs[r].TextElsewhere
		for range runs[r].Count {
			if item%warmAhead == 0 {
				s.warmVotes(indexes[item:min(item+warmAhead, len(indexes))])
			}
			x := indexes[item]
			item++
			if x < 0 || s.prepared.votes[x].at == 0 {
				invariant.Sometimes("ledger: finish of a vote that has left P")
				results = s.answer(results, Result{Code: ResultNoEffect})
				continue
			}
			results = s.answer(results, s.finishVote(s.prepared.votes[x].at, x, &f, &last))
		}
	}
	return results
}

// appendIndexes appends the index in p.votes of each position that the runs name, or -1 if it has
// none. The indexes are valid until a vote is added.
func (p *preparedSet) appendIndexes(indexes []int, runs []FinishVotes) []int {
	x := len(p.votes)
	for r := range runs {
		first := runs[r].First
		if x == len(p.votes) || p.votes[x].position != first {
			x = p.search(first)
		}
		for i := range uint64(runs[r].Count) {
			if x == len(p.votes) || p.votes[x].position != first+i {
				indexes = append(indexes, -1)
				continue
			}
			indexes = append(indexes, x)
			x++
		}
	}
	return indexes
}

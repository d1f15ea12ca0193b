package ledger

import (
	"slices"

	"raftbank/internal/support/invariant"
)

// NextFinish returns a command with as many of the leading runs as fit in MaxVotes votes, and the
// remaining runs. level is the shard's format level. The command shares the memory of runs.
func NextFinish(runs []FinishVotes, level uint32) (c Command, rest []FinishVotes) {
	n, votes := 1, runs[0].Count
	for ; n < len(runs) && votes+runs[n].Count <= MaxVotes; n++ {
		votes += runs[n].Count
		if level >= LevelCorrections && repeatsFacts(runs, n) {
			invariant.Sometimes("ledger: finish with facts that are logged once")
			runs[n].SameFacts = true
		}
	}
	return Command{Kind: CmdFinishVotes, Votes: runs[:n:n]}, runs[n:]
}

// repeatsFacts reports whether run i has the facts of the run before it.
func repeatsFacts(runs []FinishVotes, i int) bool {
	return i > 0 && slices.Equal(runs[i].Facts, runs[i-1].Facts)
}

// applyFinishVotes commits those votes of the runs that are still prepared. A vote with several
// parts or with text takes several rows, and so is a run of its own. Prefetching and the cached
// decision therefore span runs.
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
				results = s.appendResult(results, Result{Code: ResultNoEffect})
				continue
			}
			results = s.appendResult(results, s.finishVote(s.prepared.votes[x].at, x, &f, &last))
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

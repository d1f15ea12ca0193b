package search

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/support/mix"
)

// Refunds, captures and adjustments are indexed under their target, the payment or hold that they
// refer to, so that an erasure of the target finds them. Unlike the postings for searches, these
// are made on every shard that has the operation, even if it was refused. A sweep (sweep.go) keeps
// them: a repeated erasure must still find a capture that is already erased, to reach its refunds.

// targetTerm returns the term of a payment or hold. The term keeps 24 bits of a hash, so in a span
// with a million links, one lookup in 16 gets a false candidate.
func targetTerm(o ledger.Target) term {
	place := mix.Fold(uint64(o.Hold.Payer)^mix.K3, o.Hold.Row^mix.K4)
	hash := mix.Fold(hashWord(o.ID[:])^place^mix.K0, mix.K1)
	return newTerm(linkLists+listID(hash>>16%linkListCount), uint16(hash))
}

// postLinks adds the postings of the current operation's targets.
func (x *indexer) postLinks(s *segment, row uint64) {
	for target := range x.op.Targets() {
		s.queue(targetTerm(target), row)
	}
}

// Linked implements view.SearchIndex. It covers at most one span. It does not wait for the index to
// catch up, because reading the missing rows is faster than indexing them.
func (x *Index) Linked(targets []ledger.Target, from, to uint64) (rows []uint64, end uint64) {
	tags := map[listID][]uint16{}
	for _, target := range targets {
		t := targetTerm(target)
		tags[t.list()] = append(tags[t.list()], t.tag())
	}
	var sets []rowSet
	s := x.currentSnapshot(func(s *snapshot, recent []*segment) {
		for list := range tags {
			sets = append(sets, lookup{snapshot: s, recent: recent}.listSet(list, tags[list]))
		}
	})
	defer s.release()
	end = min(to, s.rows, (from/spanRows+1)*spanRows)
	if end <= from {
		return nil, from
	}
	for _, set := range sets {
		for position := set.seek(end, from); position != 0; position = set.seek(position-1, from) {
			rows = append(rows, position-1)
		}
	}
	if s.err != nil {
		return nil, from
	}
	slices.Sort(rows)
	return slices.Compact(rows), end
}

package ledger

import "raftbank/internal/core/accounts"

// Applying a batch is limited by cache misses. The functions in this file load the memory that the
// next items will need. Those loads do not depend on each other, so their misses overlap. Nothing
// here changes a result. The loaded values are added to scratch.warmed, so that the compiler keeps
// the loads.

// warmAhead is how many records are loaded at a time: few enough to stay cached until they are used.
const warmAhead = 64

// warm loads what the records from i on need, unless i is below warmed. It returns the index of the
// first record that is not loaded yet.
func (s *State) warm(records []Record, i, warmed int) int {
	if i < warmed {
		return warmed
	}
	next := records[i:min(i+warmAhead, len(records))]
	loaded := s.warmAccounts(next)
	s.ids.Warm(next)
	if s.prepared.byID.Len() > 0 {
		for i := range next {
			if i == 0 || !next[i-1].Linked() {
				loaded += uint64(s.prepared.byID.warm(next[i].ID()))
			}
		}
	}
	if s.holds.byID.used > 0 {
		loaded += s.holds.warmFor(next)
	}
	s.scratch.warmed += loaded
	return i + len(next)
}

// warmAccounts loads both cache lines of each account that the records change. It finds all slots
// first, so that a mispredicted branch in the search does not hold up the loads.
func (s *State) warmAccounts(records []Record) (loaded uint64) {
	var memory [2 * warmAhead]int
	slots := memory[:0]
	for i := range records {
		r := &records[i]
		if r.kind() == KindText {
			continue
		}
		alone := kinds[r.kind()].alone
		if slot := s.accounts.Find(r.Debit(), r.currency()); slot != accounts.NoSlot {
			if slots = append(slots, slot); alone {
				loaded += uint64(s.holds.of(slot).newest)
			}
		}
		if alone {
			continue // only the payer changes
		}
		if slot := s.accounts.Find(r.Credit(), r.currency()); slot != accounts.NoSlot {
			slots = append(slots, slot)
		}
	}
	for _, slot := range slots {
		a := s.accounts.At(slot)
		loaded += a.DebitsPosted.Lo + a.LastRow
	}
	return loaded
}

// warmFinishes loads what the finishes from i on need, if i begins a group of warmAhead.
func (s *State) warmFinishes(finishes []Finish, i int) {
	if i%warmAhead != 0 {
		return
	}
	next := finishes[i:min(i+warmAhead, len(finishes))]
	for i := range next {
		s.scratch.warmed += uint64(s.prepared.byID.warm(next[i].ID))
	}
	for i := range next {
		if at := s.prepared.at(next[i].ID); at != 0 {
			n := &s.prepared.nodes[at]
			s.scratch.warmed += n.position + s.accounts.At(int(n.slot)).LastRow
		}
	}
}

// warmVotes loads what is needed to finish the votes at some indexes in preparedSet.votes.
func (s *State) warmVotes(indexes []int) {
	p := &s.prepared
	records := s.scratch.ahead[:0]
	for _, x := range indexes {
		if x >= 0 && p.votes[x].at != 0 {
			first := len(records)
			records = p.appendParts(records, &p.nodes[p.votes[x].at])
			Link(records[first:]...) // no text follows the last part here
		}
	}
	for warmed := 0; warmed < len(records); {
		warmed = s.warm(records, warmed, warmed)
	}
	s.scratch.ahead = records
}

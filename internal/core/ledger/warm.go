package ledger

import "raftbank/internal/core/shard"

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
	s.warmAccounts(next)
	s.warmIDs(next)
	return i + len(next)
}

// warmIDs loads what is kept under the ids of the records, and the holds that they place or capture.
func (s *State) warmIDs(records []Record) {
	var loaded uint64
	s.ids.Warm(records)
	if s.prepared.byID.Len() > 0 {
		for i := range records {
			if i == 0 || !records[i-1].Linked() {
				loaded += uint64(s.prepared.byID.warm(records[i].ID()))
			}
		}
	}
	if s.holds.byID.used > 0 {
		loaded += s.holds.warmFor(records)
	}
	s.scratch.warmed += loaded
}

// warmAccounts loads the customers' accounts that the records change. Each step has a short loop of
// its own, so that the processor has many loads under way at once.
func (s *State) warmAccounts(records []Record) {
	numbers, holds := make([]shard.Account, 0, 2*warmAhead), false
	for i := range records {
		switch r := &records[i]; {
		case r.kind() == KindText:
		case kinds[r.kind()].alone: // only the payer changes
			numbers, holds = append(numbers, r.Debit()), true
		case i > 0 && r.Debit() == records[i-1].Debit():
			numbers = append(numbers, r.Credit())
		default:
			numbers = append(numbers, r.Debit(), r.Credit())
		}
	}
	slots := s.accounts.AppendSlots(s.scratch.slots[:0], numbers)
	s.scratch.slots = slots
	s.scratch.warmed += s.accounts.Warm(slots)
	for i := 0; holds && i < len(slots); i++ {
		s.scratch.warmed += uint64(s.holds.of(int(slots[i])).newest)
	}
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
			s.scratch.warmed += n.position + s.accounts.At(int(s.prepared.postings[n.postings].slot)).LastRow
		}
	}
}

// warmVotes loads what is needed to finish the votes at some indexes in preparedSet.votes.
func (s *State) warmVotes(indexes []int) {
	p := &s.prepared
	records, slots := s.scratch.ahead[:0], s.scratch.slots[:0]
	for _, x := range indexes {
		if x < 0 || p.votes[x].at == 0 {
			continue
		}
		n := &p.nodes[p.votes[x].at]
		records = append(records, n.record)
		records[len(records)-1][62] &^= byte(FlagLinked) // no other part follows here
		for at := n.postings; at != 0; at = p.postings[at].sibling {
			slots = append(slots, p.postings[at].slot)
		}
	}
	s.scratch.warmed += s.accounts.Warm(slots)
	s.warmIDs(records)
	s.scratch.ahead, s.scratch.slots = records, slots
}

package txn

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// pending is a leader's state for one prepared transfer.
type pending struct {
	inquiry  Inquiry
	number   int32  // its slot in the pendingSet, from 1
	position uint64 // history position of this shard's vote
	since    uint64 // tick at which this leader began to track it
	askedAt  uint64 // tick of the last inquiry; 0 if there was none, or a new one is needed
	// facts has the latest fact of each other participant that has been heard from.
	facts       []ledger.ShardFact
	inlineFacts [1]ledger.ShardFact // backs facts in the usual case of one other participant
	// nones has, for each participant, the Seq of the newest inquiry that it answered with None. It
	// is parallel to inquiry.Participants, and nil until there is such an answer.
	nones []uint64
	// reason is the reason in an ABORTED fact, which the FINISH records.
	reason      ledger.Reason
	proposed    bool          // a FINISH has been proposed and is not applied yet
	settlements []*Settlement // the settlements that wait for this transfer
	inSettling  bool          // its id is in Participant.settling

	textConfirmed bool // the text shard has certified the same text and actor (text.go)
	bare          bool // this copy has no actor, and is a single record, so no copy has text
	textShard     shard.ID
	textHash      uint64 // hash of this shard's text and actor; not set on the text shard
}

// factFrom returns the index in facts of a shard's fact, or -1.
func (t *pending) factFrom(s shard.ID) int {
	return slices.IndexFunc(t.facts, func(f ledger.ShardFact) bool { return f.Shard == s })
}

// pendingChunk is how many transfers are allocated together.
const pendingChunk = 256

// pendingSet holds the prepared transfers by id. They are stored in chunks of slots that never move
// and are reused, so that a million transfers cause little work for the garbage collector.
type pendingSet struct {
	byID   ledger.IDTable // slot numbers, from 1
	chunks [][]pending
	// free has the numbers of the unused slots.
	free []int32
}

func newPendingSet() pendingSet { return pendingSet{byID: ledger.NewIDTable()} }

// get returns a transfer, or nil if it is not in the set. The pointer is valid until the transfer
// is removed.
func (s *pendingSet) get(id ledger.TransferID) *pending {
	n := s.byID.Get(id)
	if n == 0 {
		return nil
	}
	return s.at(n)
}

func (s *pendingSet) at(n int32) *pending { return &s.chunks[(n-1)/pendingChunk][(n-1)%pendingChunk] }

// add adds a transfer and returns its empty slot, or nil if the id is already in the set.
func (s *pendingSet) add(id ledger.TransferID) *pending {
	if len(s.free) == 0 {
		first := int32(len(s.chunks)*pendingChunk) + 1
		s.chunks = append(s.chunks, make([]pending, pendingChunk))
		for n := first + pendingChunk - 1; n >= first; n-- {
			s.free = append(s.free, n)
		}
	}
	last := len(s.free) - 1
	n := s.free[last]
	if !s.byID.PutNew(id, n) {
		return nil
	}
	s.free = s.free[:last]
	t := s.at(n)
	t.number = n
	t.facts = t.inlineFacts[:0]
	return t
}

// remove removes a transfer, if it is in the set, and returns the settlements that wait for it.
func (s *pendingSet) remove(id ledger.TransferID) []*Settlement {
	n := s.byID.Delete(id)
	if n == 0 {
		return nil
	}
	t := s.at(n)
	settlements := t.settlements
	*t = pending{}
	s.free = append(s.free, n)
	return settlements
}

// factsChunk is how many facts of proposed FINISHes are allocated together.
const factsChunk = 1024

// keepFacts returns a copy of facts for a proposal, which stays valid when the transfer's slot is
// modified or reused.
func (p *Participant) keepFacts(facts []ledger.ShardFact) []ledger.ShardFact {
	if cap(p.factBuffer)-len(p.factBuffer) < len(facts) {
		p.factBuffer = make([]ledger.ShardFact, 0, max(factsChunk, len(facts)))
	}
	from := len(p.factBuffer)
	p.factBuffer = append(p.factBuffer, facts...)
	return p.factBuffer[from:len(p.factBuffer):len(p.factBuffer)]
}

// due schedules the next inquiry about a transfer.
type due struct {
	id     ledger.TransferID
	number int32 // its slot in the pendingSet, which is reused once the transfer has finished
	tick   uint64
}

// dueQueue is a FIFO queue that reuses its array, so that it does not allocate in a steady state.
type dueQueue struct {
	list []due
	head int // index of the first element in list
}

func (q *dueQueue) push(d due) {
	if q.head > len(q.list)/2 && len(q.list) == cap(q.list) {
		q.list = q.list[:copy(q.list, q.list[q.head:])]
		q.head = 0
	}
	q.list = append(q.list, d)
}

// first returns the element at the front, or nil if the queue is empty.
func (q *dueQueue) first() *due {
	if q.head == len(q.list) {
		return nil
	}
	return &q.list[q.head]
}

func (q *dueQueue) pop() { q.head++ }

package txn

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// member is a coordinator's state for one participant.
type member struct {
	// fact is what the participant has reported, or FactNone if its vote is not known.
	fact  ledger.Fact
	pays  bool // it is a payer shard
	last  bool // it has the accounts of the transfer's conditions
	asked bool // it has been sent the transfer, or an inquiry with poison
	// votedEarlier is set if it had voted YES before this coordinator's request arrived.
	votedEarlier bool
	// turn is its position in the order in which payer shards are asked.
	turn uint8
}

// owesVote reports whether the member is a payer shard whose vote is not known.
func (m member) owesVote() bool { return m.pays && m.fact == ledger.FactNone }

// roster holds a coordinator's participants, sorted by shard id, in three parallel lists: members,
// shards and blocks. A client has a roster for every transfer in flight, so up to two participants
// are stored inline, without an allocation.
type roster struct {
	count      uint8
	twoMembers [2]member
	twoShards  [2]shard.ID
	twoBlocks  [2]*Block
	many       *longRoster // replaces the arrays if there are more than two
}

type longRoster struct {
	members []member
	shards  []shard.ID
	blocks  []*Block
}

func (r *roster) init(routing *ledger.Routing) {
	n := len(routing.Shards())
	if n == 0 {
		panic("txn: a transfer without participants")
	}
	r.count = uint8(n)
	if n > len(r.twoShards) {
		r.many = &longRoster{members: make([]member, n), shards: make([]shard.ID, n), blocks: make([]*Block, n)}
	}
	for i, s := range routing.Shards() {
		r.shards()[i], r.members()[i] = s, member{pays: routing.Pays(s), last: routing.VotesLast(s), turn: uint8(i)}
	}
}

func (r *roster) members() []member {
	if r.many != nil {
		return r.many.members
	}
	return r.twoMembers[:r.count]
}

func (r *roster) shards() []shard.ID {
	if r.many != nil {
		return r.many.shards
	}
	return r.twoShards[:r.count]
}

// blocks returns the certificates of the members' facts.
func (r *roster) blocks() []*Block {
	if r.many != nil {
		return r.many.blocks
	}
	return r.twoBlocks[:r.count]
}

// asked counts the members that were asked.
func (r *roster) asked() (n int) {
	for _, m := range r.members() {
		if m.asked {
			n++
		}
	}
	return n
}

// payers counts the payer shards.
func (r *roster) payers() (n int) {
	for _, m := range r.members() {
		if m.pays {
			n++
		}
	}
	return n
}

// onlyLastMissing reports whether every member has answered, except for the one that is asked last.
func (r *roster) onlyLastMissing() bool {
	return !slices.ContainsFunc(r.members(), func(m member) bool { return !m.last && m.fact == ledger.FactNone })
}

// turn returns the turn of the first payer shard whose vote is not known, or r.count if there is
// none. The member that is asked last takes no turn.
func (r *roster) turn() uint8 {
	first := r.count
	for _, m := range r.members() {
		if m.owesVote() && !m.last {
			first = min(first, m.turn)
		}
	}
	return first
}

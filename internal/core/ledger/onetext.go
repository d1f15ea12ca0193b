package ledger

import "raftbank/internal/core/shard"

// Text is not part of an operation's digest, so two senders of one id can leave different texts on
// its participants. The copy on one participant, the text shard, is authoritative. Any other
// participant sets Row.TextElsewhere in its commit if it could not confirm that its copy is the
// same, and readers then ask the text shard (docs/internals/protocol/text.md).
// The same rule applies to the actor.
//
// No decision of Apply may depend on stored text. After a restart, Apply replays entries over rows
// whose text a later entry has already erased.

// ReasonOtherText is not a refusal and is never stored. A leader adds it to the YES or the commit
// with which it answers a retry, if the authoritative text may differ from the retry's text.
const ReasonOtherText Reason = 255

// TextShard returns the shard whose copy of the text is authoritative: the shard on which the first
// part is debited.
func (r *Routing) TextShard() shard.ID { return r.Side(0, true) }

// IsTextShard reports whether this shard is the TextShard of an operation that it has accepted.
func (s *State) IsTextShard(op Operation) bool {
	return partShards(&s.placement.table, op.Parts(), op[0].Accounts())[0] == s.shard
}

// WroteAsTextShard reports whether the shard that wrote a row was the operation's text shard, under
// the placement table of that time.
func (a *Archive) WroteAsTextShard(position uint64, op Operation) bool {
	era := &a.rows.placement.eras[a.rows.placement.eraAt(position)]
	return partShards(&era.table, op.Parts(), op[0].Accounts())[0] == era.shard
}

// TextAt returns the shard that readers must ask for the text of a row that commits a transfer, or 0
// if TextOf is right.
func (s *State) TextAt(r *Row) shard.ID {
	if !r.TextElsewhere {
		return 0
	}
	route, _ := s.Route(s.OperationOf(r))
	return route.TextShard()
}

// StoredText returns this shard's copy of the operation with an id, including its text, and TextAt
// of its newest row. For a hold that has ended, they are those of the row that placed it. The
// operation is nil if the id is unknown.
func (s *State) StoredText(id TransferID) (op Operation, at shard.ID) {
	position, ok := s.find(id)
	if !ok {
		return nil, 0
	}
	var r Row
	s.readOutcome(position, &r)
	if !r.Record.Linked() {
		return Operation{r.Record}, s.TextAt(&r)
	}
	return s.operationAt(s.firstRow(&r).Position), s.TextAt(&r)
}

// unconfirmed reports whether a commit that a restore adds needs Row.TextElsewhere. A restore has
// no certificates, so it cannot confirm that two copies of a text are the same. A commitNs other
// than 0 shows that the bank had reached LevelFacts, which the flag requires.
func (p *Replay) unconfirmed(op Operation, commitNs int64) bool {
	route, _ := p.state.Route(op)
	mayDiffer := op[0].Linked() || len(p.state.actors.recent) > 0
	return commitNs != 0 && mayDiffer && route.TextShard() != p.state.shard
}

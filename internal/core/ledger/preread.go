package ledger

import (
	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// The methods in this file want the old rows that applying an item would read. A leader reads them
// first, so that it proposes no item that needs a damaged block.

// Operation wants what applying an operation reads under its own id, and under that of a hold which
// it releases with force.
func (p *Prefetch) Operation(op Operation) {
	if link, ok := op.HoldLink(); ok && link.ReleaseRest && p.state.holds.find(link.Hold) == 0 {
		p.ID(link.Hold)
	}
	if op.ChangesHold() && p.state.holds.find(op.ID()) != 0 {
		return // an open hold is in memory
	}
	p.ID(op.ID())
}

// Refunded wants what applying an operation reads about the payment that it refunds, if any.
func (p *Prefetch) Refunded(op Operation) {
	if payment, ok := op.RefundOf(); ok && p.state.keepsLeg(op) {
		p.Refunds(payment)
	}
}

// Change wants what applying a change reads.
func (p *Prefetch) Change(c Change) {
	c = c.WithoutCap()
	r := codec.NewReader(c)
	r.Byte() // the kind
	switch c.Kind() {
	case ChangeErase:
		var id TransferID
		r.Fill(id[:])
		p.lookUp(id, func(s *State, newest *Row) { s.operationAt(s.firstRow(newest).Position) })
	case ChangeRefuse:
		id, _, _ := c.Refused()
		p.ID(id)
	case ChangeOpen, ChangeOpenWithMetadata:
		name, _, _ := c.Opens()
		if slot := p.state.accounts.FindName(name); slot != accounts.NoSlot {
			position := p.state.accounts.Identity(slot).OpenedRow
			p.want(func(s *State) { s.Rows(position, 1) })
		}
	case ChangeSetWithMetadata:
		p.Metadata(shard.Account(r.Uint64()))
	case ChangeEraseMetadata:
		p.inheritedMetadata(shard.Account(r.Uint64()), r.Uint32())
	}
}

// inheritedMetadata wants what applying EraseMetadata reads. Unlike the other methods, it can read
// rows itself, as applying would: only the State's goroutine can complete the index of settings.
func (p *Prefetch) inheritedMetadata(a shard.Account, through uint32) {
	if !p.state.mayHaveInherited(a) {
		return
	}
	p.state.settings.Complete()
	p.want(func(s *State) {
		if position := s.newestMetadata(a, through); position != 0 {
			s.operationAt(position)
		}
	})
}

package ledger

import (
	"cmp"
	"slices"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// This file divides a shard's state at SPLIT
// (docs/internals/protocol/splits.md, "What each side keeps"). Parent and child run the same code
// on the same state, and each keeps its part:
//
//   - A customer's account, with its name, holds and rows, goes to the shard that the new table names.
//   - The company accounts keep their balances on the parent, and start empty on the child.
//   - A vote stays on each side that still takes part, with its row, epoch and time.
//   - The id of any other vote or hold stays taken, by a tombstone with ReasonMoved. Otherwise this
//     side could accept content that the parent has already refused by certificate.
//   - Both keep everything else: the history and its indexes, the clocks, the audit epoch, witnesses,
//     revoked tokens, marks, decimal places and the names of the company accounts.
//
// The work grows with the accounts, holds and votes. No row is read.

// logSplit moves the table to its next version, which must be valid. If this shard is the parent,
// the state becomes that of one side.
func (s *State) logSplit(split shard.Split) {
	p := &s.placement
	next, err := p.table.Split(split)
	if err != nil {
		invariant.Fail("log a split that does not apply: %v", err)
	}
	s.endWithholding(s.Withholding(), StageVoid) // all steps of an audit use one version
	if next.Version() >= s.plans.open.Version {
		s.plans.open = Plan{}
	}
	record := Operation{splitRecord(split, next.Version())}
	row := s.newRow(RowSplit, Committed, s.audit.epoch)
	s.write(row, record, nil)
	s.keepTime(row)
	if split.Parent != s.shard {
		p.beginEra(era{s.history.Len(), EntryID{s.index, s.term}, s.shard, next})
		return
	}
	votes, child := s.openVotes(), slices.Contains(p.lineage, split.Child)
	if child {
		s.shard, s.audit.allocated = split.Child, 0
	}
	p.beginEra(era{s.history.Len(), EntryID{s.index, s.term}, s.shard, next})
	if !child {
		s.write(s.newRow(RowHandover, Committed, s.audit.epoch), record, nil)
	}
	s.keepAccounts(!child)
	s.keepVotes(votes, !child)
}

// openVote is a prepared operation at SPLIT.
type openVote struct {
	node
	op   Operation // without text
	bank []posting // on the company accounts, under the old table
}

// openVotes returns the prepared set in vote order.
func (s *State) openVotes() []openVote {
	votes := make([]openVote, 0, s.PreparedCount())
	for n := range s.prepared.all {
		op := s.prepared.appendParts(nil, n)
		route, _ := s.Route(op)
		votes = append(votes, openVote{*n, op, ofBank(s.postings(op, &route))})
	}
	return votes
}

// ofBank returns a copy of the postings on the company accounts.
func ofBank(postings []posting) (bank []posting) {
	for i := range postings {
		if postings[i].account.OfBank() {
			bank = append(bank, postings[i])
		}
	}
	return bank
}

// keepAccounts drops the accounts and holds that the table gives to the other side.
func (s *State) keepAccounts(parent bool) {
	table, old := s.Table(), s.holds
	founding, _ := table.Range(s.shard)
	slots := s.accounts.Keep(founding, func(a shard.Account) bool {
		home, _ := table.Shard(a)
		return home == s.shard || a.OfBank() && parent
	}, &old)
	// The order of the heap is not replicated, and an account's list needs the order of the rows.
	holds := make([]*hold, len(old.due))
	for i, d := range old.due {
		holds[i] = old.get(d.at)
	}
	slices.SortFunc(holds, func(a, b *hold) int { return cmp.Compare(a.Row, b.Row) })
	s.holds = newHoldTable()
	for _, h := range holds {
		if slot := slots[h.slot]; slot != accounts.NoSlot {
			s.holds.add(&h.Hold, int(slot))
		} else {
			s.writeMovedTombstone(h.ID, Digest{}, h.Row)
		}
	}
	s.scheduleEmptyHolds()
}

// keepVotes rebuilds the prepared set under the new table. What is pending on a customer's account
// does not depend on the table. On the company accounts it does, because their side of a part
// happens where the customer's side does.
func (s *State) keepVotes(votes []openVote, parent bool) {
	s.prepared, s.refunds.prepared = newPreparedSet(), map[TransferID][]TransferID{}
	for i := range votes {
		v := &votes[i]
		route, _ := s.Route(v.op)
		postings := s.postings(v.op, &route)
		s.addBankShares(postings)
		changed := ofBank(postings)
		if parent {
			s.withdraw(v.bank)
		}
		for j := range changed {
			s.accounts.Edit(changed[j].slot).Prepare(changed[j].debit, changed[j].amount)
		}
		if parent {
			changed = v.bank // it includes the accounts that stay
		}
		if len(changed) > 0 {
			// The row gets the date of the vote, so that a past balance shows the amount as pending
			// on exactly one of parent and child.
			row := s.newRow(RowMoved, Prepared, v.epoch)
			row.CommitNs = v.timeNs
			s.write(row, v.op, changed)
		}
		if route.Has(s.shard) {
			s.addPrepared(v.op, postings, &v.node)
		} else {
			s.writeMovedTombstone(v.op.ID(), v.digest, v.position)
		}
	}
}

// withdraw takes postings from before the split out of the pending sums, and updates their slots.
func (s *State) withdraw(postings []posting) {
	for i := range postings {
		p := &postings[i]
		p.slot = s.accounts.Find(p.account, p.currency)
		s.accounts.Edit(p.slot).Finish(p.debit, p.amount, false)
	}
}

// writeMovedTombstone keeps the id of a vote or a hold in use after it has moved to the other side.
// A zero digest matches no content.
func (s *State) writeMovedTombstone(id TransferID, digest Digest, position uint64) {
	row := s.newRow(RowTombstone, Aborted, s.audit.epoch)
	row.Reason = ReasonMoved
	row.Digest = digest
	row.Prev = position + 1
	s.write(row, Operation{Transfer{ID: id}.Record()}, nil)
}

// Moved reports whether the outcome is only a tombstone that reserves the id of a transfer or hold
// that a split has moved to another shard. Such a tombstone says nothing about the real outcome.
func (o *Outcome) Moved() bool {
	return o.Reason == ReasonMoved && !o.HasRecord && o.VotePos != o.FinalPos
}

// beforeMove returns the sums of a company account before a RowMoved changed them.
func (s *State) beforeMove(c *Cursor, r *Row) (sums Sums, ok bool) {
	op, i := s.OperationOf(r), s.placement.eraAt(r.Position)
	if i == 0 {
		return sums, false
	}
	now := s.placement.eras[i].bankEffect(op, c)
	if sums, ok = sumsBefore(c.Sums, &Row{Kind: RowPrepare}, &now); !ok {
		return sums, false
	}
	if old := &s.placement.eras[i-1]; old.shard == s.placement.eras[i].shard {
		before := old.bankEffect(op, c)
		return sumsBefore(sums, &Row{Kind: RowAbort}, &before)
	}
	return sums, true
}

// bankEffect returns what an operation does in an era to the shard's share of the cursor's account.
func (in *era) bankEffect(op Operation, c *Cursor) (e effect) {
	route, _ := Route(in.table, op)
	for i := range op.Parts() {
		for side, a := range op[i].Accounts() {
			if a == c.Account && c.Currency == op[i].currency() && route.Side(i, side == 0) == in.shard {
				e.add(&op[i], side == 0)
			}
		}
	}
	return e
}

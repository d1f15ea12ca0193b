package ledger

import (
	"fmt"
	"slices"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
)

// Lost is an operation that another shard has committed, but that this shard has lost. A restore
// applies this shard's side again (docs/internals/protocol/backups.md).
type Lost struct {
	Operation Operation
	Epoch     uint32 // of the commit
	CommitNs  int64  // as in Row
	Actor     Actor  // as the other shard has recorded it
}

// Survivor is what is left of a shard's history: the first Rows rows of State. That is either the
// shard's own state, or the other side of a split, which shares those rows.
type Survivor struct {
	Shard shard.ID
	State *State
	Rows  uint64
}

// voted reports whether the surviving rows have a YES vote or a commit for an operation that
// another shard has committed. If they have a refusal, its entry cannot have reached a majority, so
// it counts as no vote.
func (v Survivor) voted(op Operation) bool {
	o, known := v.State.Lookup(op.ID())
	switch {
	case !known || o.VotePos >= v.Rows:
		return false
	case o.State == Committed && o.FinalPos < v.Rows:
		return true
	case o.State == Aborted && o.FinalPos < v.Rows:
		return false
	}
	return v.State.operationAt(o.VotePos).Same(op) // it was prepared when the rows ended
}

// LostBy returns the operations that a survivor has lost, as far as another shard's state shows:
// those that the other shard has committed and in which the survivor's shard takes part, but for
// which the survivor has no vote. table is the bank's newest placement table.
func LostBy(of Survivor, by *State, table shard.Map) (lost []Lost) {
	for from := uint64(0); from < by.RowCount(); from += 1024 {
		for _, row := range by.Rows(from, 1024) {
			if row.Continuation || row.Kind != RowCommit {
				continue
			}
			op := by.operationAt(row.Prev - 1) // unlike the commit, the vote includes the text
			if route, _ := Route(table, op); route.Has(of.Shard) && !of.voted(op) {
				lost = append(lost, Lost{Operation: slices.Clone(op), Epoch: row.Epoch, CommitNs: row.CommitNs, Actor: by.ActorOf(&row)})
			}
		}
	}
	return lost
}

// SetLost sets the operations that the shard has lost, and that End applies again. It must be
// called before the first Add. An operation that several participants report is applied once.
func (p *Replay) SetLost(lost []Lost) {
	p.lost, p.isLost = nil, make(map[TransferID]bool, len(lost))
	listed := make(map[Digest]bool, len(lost))
	for _, l := range lost {
		if digest := l.Operation.Digest(); !listed[digest] {
			listed[digest], p.isLost[l.Operation.ID()] = true, true
			p.lost = append(p.lost, l)
		}
	}
}

// undoRefusal rewrites the rows that refused a lost operation, so that its id is unused again.
func undoRefusal(rows []Row) {
	for i := range rows {
		if r := &rows[i]; r.State == Aborted {
			r.State = None
			r.Reason = ReasonRestored
			r.Account = 0
			r.Available = Amount{}
		}
	}
}

// reapply commits this shard's side of a lost operation. It prepares and commits it as usual if the
// rules allow that, and otherwise forces it. Accounts that were lost too are opened first.
func (p *Replay) reapply(l Lost) error {
	p.state.acting.use(0)
	p.openLost(l.Operation)
	p.state.acting.use(p.state.linkFor(l.Actor))
	if p.submit(l.Operation, &Row{State: Prepared, Epoch: l.Epoch}) != nil {
		return p.force(l)
	}
	p.state.acting.use(0)
	delete(p.linked, l.Operation.ID())
	p.conclude(p.state.prepared.at(l.Operation.ID()), l.Operation, &Row{
		State: Committed, Epoch: l.Epoch, CommitNs: l.CommitNs, TextElsewhere: p.unconfirmed(l.Operation, l.CommitNs),
	})
	return nil
}

// force commits a lost operation that the rules would refuse. A payer may end up below its floor,
// and a capture is paid from the balance instead of the hold.
func (p *Replay) force(l Lost) error {
	s, op := p.state, l.Operation
	postings := p.postings(op)
	if no := s.decide(postings, noExpiry); no.namesBadAccount() {
		return fmt.Errorf("%s cannot be replayed: account %s, %s", op.ID(), no.account, no.reason)
	}
	s.addBankShares(postings)
	row := s.newRow(RowIntra, Committed, l.Epoch)
	row.Reason = ReasonRestored
	s.setCommitTime(row, l.CommitNs)
	s.write(row, op, postings)
	for i := range postings {
		e, a := postings[i].withoutHold(), s.accounts.Edit(postings[i].slot)
		a.Post(e.debit, e.amount)
		a.Lowered = a.BelowFloor()
	}
	return nil
}

// openLost opens the accounts of an operation that this shard has lost. Only their numbers are
// known, so it names them "lost-N:NUMBER", with an N that puts the name in the account's series.
func (p *Replay) openLost(op Operation) {
	s := p.state
	route, _ := s.Route(op)
	for i := range op.Parts() {
		for side, a := range op[i].Accounts() {
			if s.accounts.Find(a, 0) != accounts.NoSlot || route.Side(i, side == 0) != s.shard || a.OfBank() || a.Series() == 0 {
				continue
			}
			for n := 1; ; n++ {
				name := fmt.Sprintf("lost-%d:%s", n, a)
				if s.accounts.FindName(name) == accounts.NoSlot && shard.SeriesOf(shard.OwnerOf(name)) == a.Series() {
					s.open(Opening{Name: name, Currency: op[i].currency()}, a)
					break
				}
			}
		}
	}
}

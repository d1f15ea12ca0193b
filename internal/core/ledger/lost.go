package ledger

import (
	"fmt"
	"slices"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
)

// Lost is an operation that another shard has committed, and whose side this one has lost.
type Lost struct {
	Operation Operation
	Epoch     uint32 // of the commit
	CommitNs  int64  // as in Row
	Actor     Actor  // as the other shard has recorded it
}

// Survivor is what is left of a shard's history: the first rows of a state. That is the shard's own
// state, or one that has those rows in common with it because of a split.
type Survivor struct {
	Shard shard.ID
	State *State
	Rows  uint64
}

// voted reports whether the surviving rows have a YES vote or a commit for an operation. A refusal
// of an operation that another shard has committed cannot have reached a majority, and does not count.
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

// LostBy returns the operations that by has committed, and whose side a participant has lost.
// table is the bank's newest placement table.
func LostBy(of Survivor, by *State, table shard.Map) (lost []Lost) {
	for from := uint64(0); from < by.RowCount(); from += 1024 {
		for _, row := range by.Rows(from, 1024) {
			if row.Later || row.Kind != RowCommit {
				continue
			}
			op := by.operationAt(row.Prev - 1) // the vote has the text, too
			if route, _ := Route(table, op); route.Has(of.Shard) && !of.voted(op) {
				lost = append(lost, Lost{Operation: slices.Clone(op), Epoch: row.Epoch, CommitNs: row.CommitNs, Actor: by.ActorOf(&row)})
			}
		}
	}
	return lost
}

// Lose says, before the first row, what the shard has lost. End carries it out again. Several
// participants may report the same operation: it is carried out once.
func (p *Replay) Lose(lost []Lost) {
	p.lost, p.isLost = nil, make(map[TransferID]bool, len(lost))
	listed := make(map[Digest]bool, len(lost))
	for _, l := range lost {
		if digest := l.Operation.Digest(); !listed[digest] {
			listed[digest], p.isLost[l.Operation.ID()] = true, true
			p.lost = append(p.lost, l)
		}
	}
}

// refusedInVain takes a refusal back: the id is free.
func refusedInVain(rows []Row) {
	for i := range rows {
		if r := &rows[i]; r.State == Aborted {
			r.State, r.Reason, r.Account, r.Available = None, ReasonRestored, 0, Amount{}
		}
	}
}

// again carries out this shard's side of a transfer that it has lost: by the rules if they allow it, else all the same. An account that is lost, too, is
// opened again.
func (p *Replay) again(l Lost) error {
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

// force carries out what the rules do not allow: what a customer has paid may leave him below his floor, and comes out of his balance, not out of a hold.
func (p *Replay) force(l Lost) error {
	s, op := p.state, l.Operation
	postings := p.postings(op)
	if no := s.decide(postings, noExpiry); no.misnames() {
		return fmt.Errorf("%s cannot be replayed: account %s, %s", op.ID(), no.account, no.reason)
	}
	s.addBankShares(postings)
	row := s.newRow(RowIntra, Committed, l.Epoch)
	row.Reason = ReasonRestored
	s.date(row, l.CommitNs)
	s.write(row, op, postings)
	for i := range postings {
		e, a := postings[i].withoutHold(), s.accounts.Edit(postings[i].slot)
		a.Post(e.debit, e.amount)
		a.Lowered = a.BelowFloor()
	}
	return nil
}

// openLost opens the accounts of an operation that this shard has lost, under names that tell so: the number is known, and the name is not.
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

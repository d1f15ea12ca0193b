package legacy

import (
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// state is the part of a shard's state in 0.1 that determines the effect of its log entries.
type state struct {
	shard    shard.ID
	genesis  *genesis // nil until the cluster is created
	own      shard.Range
	accounts []account // in the order of their numbers

	// known has the ids that the log mentions, and whether the history has a row for each. Other ids
	// are not kept, so memory does not grow with the history.
	known    map[ledger.TransferID]bool
	prepared map[ledger.TransferID]*ledger.Row
	voteAt   map[uint64]*ledger.Row // the same rows by position

	epoch     uint32 // number of the newest audit
	allocated uint32 // highest audit number given out, on the first shard

	index, term uint64 // of the entry being applied
	item        uint32 // position in that entry
	timeNs      int64

	rows uint64 // length of the history
	tail []byte // the encoded rows that the log added after the checkpoint
}

// account is a numbered account. In 0.1 accounts had no credit line and could not be closed.
type account struct {
	spendable ledger.Amount // balance less prepared debits
	credits   ledger.Amount // sum of its posted and prepared credits
	prepared  int           // transfers prepared on it
	last      uint64        // position plus 1 of the newest row that changed it
}

// hasRoom reports whether the sum of the account's credits can grow by an amount. A prepared credit
// counts although the payer may not have it, so it can be huge. Debits are limited by the funds, and
// their sum cannot overflow in practice.
func (a *account) hasRoom(amount ledger.Amount) bool {
	_, ok := a.credits.Add(amount)
	return ok
}

// debit applies a row in which the account pays, and reports whether the amount is possible.
func (a *account) debit(kind ledger.RowKind, amount ledger.Amount) (ok bool) {
	switch kind {
	case ledger.RowCommit: // the vote has reserved the amount
		return true
	case ledger.RowAbort:
		a.spendable, ok = a.spendable.Add(amount)
	default:
		a.spendable, ok = a.spendable.Sub(amount)
	}
	return ok
}

// credit applies a row in which the account is paid, and reports whether the amount is possible.
func (a *account) credit(kind ledger.RowKind, amount ledger.Amount) bool {
	counted, posted := true, true
	if kind == ledger.RowIntra || kind == ledger.RowPrepare {
		a.credits, counted = a.credits.Add(amount)
	} else if kind == ledger.RowAbort {
		a.credits, counted = a.credits.Sub(amount)
	}
	if kind == ledger.RowIntra || kind == ledger.RowCommit {
		a.spendable, posted = a.spendable.Add(amount)
	}
	return counted && posted
}

func newState(id shard.ID) *state {
	return &state{
		shard: id, known: map[ledger.TransferID]bool{},
		prepared: map[ledger.TransferID]*ledger.Row{}, voteAt: map[uint64]*ledger.Row{},
	}
}

// create opens the shard's accounts, and reports whether the genesis applies to this shard.
func (s *state) create(g *genesis) bool {
	own, ok := g.accounts.Range(g.shard)
	if s.genesis != nil || g.shard != s.shard || !ok || own.Len() > shard.MaxAccounts {
		return false
	}
	s.genesis, s.own, s.accounts = g, own, make([]account, own.Len())
	opening := ledger.Units(g.openingBalance)
	for i := range s.accounts {
		s.accounts[i] = account{spendable: opening, credits: opening, last: 1} // the genesis is row 0
	}
	return true
}

// account returns an account of this shard, or nil.
func (s *state) account(a shard.Account) *account {
	if i := uint64(a - s.own.First); i < uint64(len(s.accounts)) {
		return &s.accounts[i]
	}
	return nil
}

// moves reports whether a row changes its accounts. Refusals and tombstones do not.
func moves(r *ledger.Row) bool {
	return r.Kind != ledger.RowGenesis && (r.State != ledger.Aborted || r.Kind == ledger.RowAbort)
}

// add updates the state with the next row of the history.
func (s *state) add(r *ledger.Row) error {
	r.Position = s.rows
	s.rows++
	t := ledger.TransferOf(&r.Record)
	if _, mentioned := s.known[t.ID]; mentioned {
		s.known[t.ID] = true
	}
	if !moves(r) {
		return nil
	}
	change := 0 // in the number of prepared transfers
	switch vote := s.prepared[t.ID]; {
	case r.Kind == ledger.RowPrepare:
		vote := *r
		s.prepared[t.ID], s.voteAt[r.Position], change = &vote, &vote, 1
	case r.Kind == ledger.RowIntra:
	case vote == nil:
		return fmt.Errorf("row %d finishes transfer %s, which is not prepared", r.Position, t.ID)
	default:
		delete(s.prepared, t.ID)
		delete(s.voteAt, vote.Position)
		change = -1
	}
	ok := true
	if payer := s.account(t.Debit); payer != nil {
		payer.prepared, payer.last = payer.prepared+change, s.rows
		ok = payer.debit(r.Kind, t.Amount)
	}
	if payee := s.account(t.Credit); payee != nil {
		payee.prepared, payee.last = payee.prepared+change, s.rows
		ok = payee.credit(r.Kind, t.Amount) && ok
	}
	if !ok {
		return fmt.Errorf("row %d moves an amount that its accounts cannot have", r.Position)
	}
	return nil
}

// write appends a row that the current item has produced.
func (s *state) write(r ledger.Row) error {
	r.Index, r.Term, r.Item, r.TimeNs = s.index, s.term, s.item, s.timeNs
	for side, number := range r.Record.Accounts() {
		if a := s.account(number); a != nil && moves(&r) {
			r.PrevOf[side] = a.last
		}
	}
	var raw [ledger.RowSize]byte
	r.Encode(raw[:])
	s.tail = append(s.tail, raw[:]...)
	return s.add(&r)
}

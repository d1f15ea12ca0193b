package sim

import (
	"maps"
	"math/big"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Before a shard refuses a transfer for insufficient funds or for a cap, its leader must settle the
// account: ask the other shards about the account's prepared transfers, and finish those whose
// votes have already decided them. For example, a wallet with a balance of 90 and a cap of 100 has
// room for a credit of 20 if all participants have voted yes on its prepared debit of 30.
//
// The reference model cannot check this, because it sees only one shard and trusts the leader's
// claim to have settled the account. Whenever the model finds a shortage, this file therefore
// repeats the calculation with the votes of all shards. See docs/internals/protocol/refusals.md.

// shortages checks that a wallet's refusals are justified. A shortage is a lack of funds, or of
// room under the cap. It is real if it remains after counting every transfer that is decided at
// that instant.
type shortages struct {
	w       *world
	inEntry []refShortage        // found in the entry that is being applied
	real    map[refShortage]bool // the real shortages, with need set to zero
}

// record notes a shortage that the reference model has just found.
func (s *shortages) record(t *shardTruth, short refShortage) {
	s.inEntry = append(s.inEntry, short)
	s.markIfReal(t, short)
}

// recheckAfterEntry evaluates the entry's shortages again, because a leader looks at the accounts
// only after it has applied the whole entry.
func (s *shortages) recheckAfterEntry(t *shardTruth) {
	for _, short := range s.inEntry {
		s.markIfReal(t, short)
	}
	s.inEntry = nil
}

func (s *shortages) markIfReal(t *shardTruth, short refShortage) {
	a := t.ref.accounts[keyOf(short.account, 0)]
	if a == nil || a.currency == 0 { // checkrefusal.go covers the founding currency
		return
	}
	has, room := s.fundsAndRoom(t, a)
	if short.reason == ledger.ReasonMaxBalance {
		has = room
	}
	if has.Cmp(short.need.Big()) < 0 {
		short.need = ledger.Amount{}
		s.real[short] = true
	}
}

// fundsAndRoom returns how much an account could pay, and how much it could receive under its cap,
// if all decided operations were finished.
func (s *shortages) fundsAndRoom(t *shardTruth, a *refAccount) (funds, room *big.Int) {
	funds, room = a.available(), a.room()
	lowered := map[*refHold]bool{}
	for _, row := range slices.Sorted(maps.Keys(t.ref.votes)) {
		vote := t.ref.votes[row]
		shares, _, _, _ := t.ref.effects(vote.op)
		i := slices.IndexFunc(shares, func(h *refEffect) bool { return h.account == a })
		if i < 0 {
			continue
		}
		h, outcome := shares[i], s.outcome(vote)
		switch amount := new(big.Int).Abs(h.net); {
		case outcome == ledger.Prepared:
		case (outcome == ledger.Committed) == (h.net.Sign() > 0): // a committed credit or an aborted debit
			funds.Add(funds, amount)
		default: // an aborted credit or a committed debit
			room.Add(room, amount)
		}
		if outcome != ledger.Committed {
			continue
		}
		room.Add(room, h.captured)
		if hold, freed := t.ref.holdLoweredBy(vote.op, a); hold != nil && !lowered[hold] {
			lowered[hold] = true // count one clearing per hold, which gives a lower bound
			funds.Add(funds, freed)
		}
	}
	return funds, room
}

// outcome returns how the participants' votes have decided a transfer, or Prepared if it is
// undecided.
func (s *shortages) outcome(vote *refOutcome) ledger.TransferState {
	c := s.w.load.contents[vote.digest]
	some := func(state ledger.TransferState) bool {
		return slices.ContainsFunc(c.participants, func(id shard.ID) bool { return s.w.check.truth(id).stateOf(c) == state })
	}
	switch {
	case c == nil: // a sweep whose amount was determined only in this entry
		return ledger.Prepared
	case some(ledger.Aborted):
		return ledger.Aborted
	case some(ledger.None):
		return ledger.Prepared
	}
	return ledger.Committed
}

// refusalIsJustified checks that a refusal for funds or a cap follows a real shortage. It skips
// captures and sweeps, which can be settled for one shortage and then refused for another.
func (s *shortages) refusalIsJustified(r *ledger.Outcome, op ledger.Operation) {
	first := ledger.TransferOf(&op[0])
	if r.Reason != ledger.ReasonInsufficientFunds && r.Reason != ledger.ReasonMaxBalance || first.All || first.Kind == ledger.KindCapture {
		return
	}
	if !s.real[refShortage{id: op.ID(), account: r.Account, reason: r.Reason}] {
		s.w.fail(CheckRefusal, "%s was refused as %s, but account %d had enough funds or room once all decided transfers are counted", operationText(op), r.Reason, r.Account)
	}
}

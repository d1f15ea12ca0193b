package sim

import (
	"maps"
	"math/big"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// shortages checks that a wallet's refusals for its funds or its cap are justified. The reference
// model cannot: it believes a leader that calls an account settled. A shortage is real if it remains
// with everything counted in that the other shards have decided at that instant.
type shortages struct {
	w       *world
	inEntry []refShortage        // found in the entry that is being applied
	real    map[refShortage]bool // without their amounts
}

// found takes a shortage from the reference model.
func (s *shortages) found(t *shardTruth, short refShortage) {
	s.inEntry = append(s.inEntry, short)
	s.judge(t, short)
}

// entryEnds judges the entry's shortages again, because a leader looks at the accounts only now.
func (s *shortages) entryEnds(t *shardTruth) {
	for _, short := range s.inEntry {
		s.judge(t, short)
	}
	s.inEntry = nil
}

func (s *shortages) judge(t *shardTruth, short refShortage) {
	a := t.ref.accounts[keyOf(short.account, 0)]
	if a == nil || a.currency == 0 {
		return
	}
	has, room := s.decided(t, a)
	if short.reason == ledger.ReasonMaxBalance {
		has = room
	}
	if has.Cmp(short.need.Big()) < 0 {
		short.need = ledger.Amount{}
		s.real[short] = true
	}
}

// decided returns an account's funds and room once the prepared operations that are decided finish.
func (s *shortages) decided(t *shardTruth, a *refAccount) (funds, room *big.Int) {
	funds, room = a.available(), a.room()
	lowered := map[*refHold]bool{}
	for _, row := range slices.Sorted(maps.Keys(t.ref.votes)) {
		vote := t.ref.votes[row]
		shares, _, _, _ := t.ref.shares(vote.op)
		i := slices.IndexFunc(shares, func(h *refShare) bool { return h.account == a })
		if i < 0 {
			continue
		}
		h, outcome := shares[i], s.outcome(vote)
		switch amount := new(big.Int).Abs(h.net); {
		case outcome == ledger.Prepared:
		case (outcome == ledger.Committed) == (h.net.Sign() > 0): // money arrives or stays
			funds.Add(funds, amount)
		default:
			room.Add(room, amount)
		}
		if outcome != ledger.Committed {
			continue
		}
		room.Add(room, h.captured)
		if hold, freed := t.ref.lowers(vote.op, a); hold != nil && !lowered[hold] {
			lowered[hold] = true // at least by this much
			funds.Add(funds, freed)
		}
	}
	return funds, room
}

// outcome returns what the participants' logs have decided for a vote, or Prepared.
func (s *shortages) outcome(vote *refOutcome) ledger.TransferState {
	c := s.w.load.contents[vote.digest]
	some := func(state ledger.TransferState) bool {
		return slices.ContainsFunc(c.parts, func(id shard.ID) bool { return s.w.check.truth(id).stateOf(c) == state })
	}
	switch {
	case c == nil: // a transfer of everything available, whose amount this entry has fixed
		return ledger.Prepared
	case some(ledger.Aborted):
		return ledger.Aborted
	case some(ledger.None):
		return ledger.Prepared
	}
	return ledger.Committed
}

// refused checks a refusal. It leaves out captures and transfers of everything
// available, which can be settled for one shortage and refused for another.
func (s *shortages) refused(r *ledger.Outcome, op ledger.Operation) {
	first := ledger.TransferOf(&op[0])
	if r.Reason != ledger.ReasonInsufficientFunds && r.Reason != ledger.ReasonMaxBalance || first.All || first.Kind == ledger.KindCapture {
		return
	}
	if !s.real[refShortage{id: op.ID(), account: r.Account, reason: r.Reason}] {
		s.w.fail(CheckRefusal, "%s was refused as %s for account %d, which had enough with all decided transfers counted in", operationText(op), r.Reason, r.Account)
	}
}

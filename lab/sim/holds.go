package sim

import (
	"math"
	"slices"

	"raftbank/internal/core/ledger"
)

// A hold can last for months, so it must survive restarts, checkpoints and backups. It can be
// captured in several steps: a capture of 150 leaves 50 of a hold of 200, and the capture of the
// last unit ends the hold (from ledger.LevelFacts on). An extension names an absolute expiry and
// never shortens the hold, so a repeated extension is harmless (docs/internals/protocol/holds.md).
//
// This file models extensions and emptied holds, and compares the ledger's holds with the model's.

// extendHold models the extension of a hold. t.UserData is the new expiry in Unix seconds.
func (s *refShard) extendHold(t ledger.Transfer) verdict {
	h := s.holds[t.ID]
	switch {
	case h == nil || h.payerNumber != t.Debit:
		return verdict{code: ledger.ResultNoEffect, reason: ledger.ReasonNoHold}
	case int64(t.UserData) <= h.expirySeconds:
		return verdict{code: ledger.ResultChanged}
	case s.timeNs/1e9 >= h.expirySeconds:
		return verdict{code: ledger.ResultNoEffect, reason: ledger.ReasonNoHold}
	case h.payer.state&ledger.AccountNoDebits != 0:
		return verdict{code: ledger.ResultNoEffect, reason: ledger.ReasonNoDebits}
	}
	h.expirySeconds = int64(t.UserData)
	s.nameActor()
	s.rows++
	return verdict{code: ledger.ResultChanged}
}

// endIfEmptied ends a hold if h, the effect of a committed capture, has taken all that was left of
// it.
func (s *refShard) endIfEmptied(h *refEffect) {
	if h.captured.Sign() > 0 && h.hold.rest.Sign() == 0 && s.level >= ledger.LevelFacts {
		s.removeHold(h.hold)
	}
}

// recentHold picks one of the three newest holds, which are likely to be still active.
func (k *clerks) recentHold() placedHold { return pick(k.rng, k.holds[max(0, len(k.holds)-3):]) }

// holdsAreModelled checks, after each entry that adds rows, that the clerks' holds match the model:
// the same holds are active, with the same remaining amount and expiry, and each is listed for its
// payee.
func (k *checker) holdsAreModelled(t *shardTruth) {
	for _, placed := range k.w.load.clerks.holds {
		want := t.ref.holds[placed.ID]
		got, active := t.state.Hold(placed.ID)
		listed := slices.Contains(t.state.HoldsFor(placed.Credit, math.MaxUint64, math.MaxInt), got)
		if active != (want != nil) || active && (got.End != want.expirySeconds || got.Rest != amountOf(want.rest)) || listed != active {
			k.w.fail(CheckHolds, "hold %s of %s is %+v (active: %v, listed for its payee: %v), but the model has %+v", placed.ID, t.id, got, active, listed, want)
		}
	}
}

// sameHolds checks that holds survive checkpoints and backups: state must contain every hold that
// is active in the model, and no others.
func (k *checker) sameHolds(t *shardTruth, state *ledger.State, whose string) {
	if active := int(state.Footprint().HoldBytes / ledger.HoldBytes); active != len(t.ref.holds) {
		k.w.fail(CheckHolds, "%s has %d active holds of %s, but the model has %d", whose, active, t.id, len(t.ref.holds))
	}
	for id := range t.ref.holds { // order does not matter: it affects only the text of a failure
		want, _ := t.state.Hold(id)
		if !slices.Contains(state.HoldsFor(want.Payee, math.MaxUint64, math.MaxInt), want) {
			got, _ := state.Hold(id)
			k.w.fail(CheckHolds, "%s has hold %s as %+v, but replaying the log gives %+v", whose, id, got, want)
		}
	}
}

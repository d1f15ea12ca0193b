package sim

import "raftbank/internal/core/ledger"

// A refusal must be final. Suppose that a payment of 30 is refused for insufficient funds, and the
// caller later pays under a new id. If a delayed copy of the first request could still commit, the
// caller would pay twice. This file records every refusal that a client reports, sends some of the
// refused requests again, and checks each new commit against the record. See
// docs/internals/protocol/outcome.md.

// finalRefusals checks that no request commits after a client has reported it as refused.
type finalRefusals struct {
	w    *world
	rng  random
	byID map[ledger.TransferID][]finalRefusal
}

type finalRefusal struct {
	request ledger.Operation
	by      string
}

func newFinalRefusals(w *world) *finalRefusals {
	return &finalRefusals{w: w, rng: newRandom(w.o.Seed, "refusals"), byID: map[ledger.TransferID][]finalRefusal{}}
}

// noteRefusal records a refusal that a client has reported.
func (f *finalRefusals) noteRefusal(request ledger.Operation, by string) {
	f.byID[request.ID()] = append(f.byID[request.ID()], finalRefusal{request, by})
}

// follow checks that a new row does not commit a refused request. It compares with Matches, because
// the ledger may have filled in the amount, so that the row differs from the request.
func (f *finalRefusals) follow(t *shardTruth, r *ledger.Row) {
	if r.State != ledger.Committed || r.Kind == ledger.RowHoldEnd {
		return
	}
	for _, refused := range f.byID[r.Record.ID()] {
		if o, _ := t.state.Lookup(r.Record.ID()); o.Matches(refused.request.Digest()) {
			f.w.fail(CheckFinal, "%s was told that %s was refused, but %s commits it", refused.by, operationText(refused.request), t.id)
		}
	}
}

// sendAgain makes a random client retry a refused request, with the given probability. The retry
// comes 1 to 8 s later, when the cause of the refusal may be gone.
func (f *finalRefusals) sendAgain(k *content, chance float64) {
	if !f.rng.chance(chance) {
		return
	}
	f.w.after(f.rng.between(second, 8*second), func() {
		if c := pick(f.rng, f.w.clients); c.up && !f.w.faultsStopped {
			f.w.count("transfer", "sent again after its refusal", 1)
			f.w.load.submit(c, k)
		}
	})
}

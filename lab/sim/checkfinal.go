package sim

import "raftbank/internal/core/ledger"

// finalRefusals checks that no request commits after a client was told that it is refused. Its caller
// may have paid under another id by then.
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

// told takes a refusal that a client has reported.
func (f *finalRefusals) told(request ledger.Operation, by string) {
	f.byID[request.ID()] = append(f.byID[request.ID()], finalRefusal{request, by})
}

// follow takes a new row. The ledger may have fixed its amount, so it need not equal its request.
func (f *finalRefusals) follow(t *shardTruth, r *ledger.Row) {
	if r.State != ledger.Committed || r.Kind == ledger.RowHoldEnd {
		return
	}
	for _, refused := range f.byID[r.Record.ID()] {
		if o, _ := t.state.Lookup(r.Record.ID()); o.Matches(refused.request.Digest()) {
			f.w.fail(CheckFinal, "%s was told that %s is refused, and %s commits it", refused.by, operationText(refused.request), t.id)
		}
	}
}

// sendAgain may let any client repeat a refused request seconds later, when the cause may be gone.
func (f *finalRefusals) sendAgain(k *content, chance float64) {
	if !f.rng.chance(chance) {
		return
	}
	f.w.after(f.rng.between(second, 8*second), func() {
		if c := pick(f.rng, f.w.clients); c.up && !f.w.calm {
			f.w.count("transfer", "sent again after its refusal", 1)
			f.w.load.submit(c, k)
		}
	})
}

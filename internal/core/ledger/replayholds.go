package ledger

import "raftbank/internal/core/accounts"

// A replay looks up an id in only one case. If End commits a forced capture that releases the rest
// of a hold, and the hold is not open, then the hold's id is cancelled unless it has an outcome
// already. A state from NewUnindexed must be given these outcomes, or an id would get a second one.

// IDsToLookUp returns the ids that End may look up when it is given these endings.
func (p *Replay) IDsToLookUp(endings []Ending) map[TransferID]bool {
	ids := map[TransferID]bool{}
	add := func(op Operation) {
		if link, ok := op.HoldLink(); ok && link.ReleaseRest && p.state.holds.find(link.Hold) == 0 {
			ids[link.Hold] = true
		}
	}
	for _, e := range endings {
		op := p.Prepared(e.ID)
		if e.Commit && p.state.accounts.Find(op[0].Debit(), 0) != accounts.NoSlot {
			add(op)
		}
	}
	for _, l := range p.lost {
		add(l.Operation)
	}
	return ids
}

// UseOutcomes gives a state from NewUnindexed the positions of the outcomes that the history has for
// IDsToLookUp. Call it just before End, even if there are none, because End looks up its own too.
func (p *Replay) UseOutcomes(positions map[TransferID]uint64) {
	index := partialIndex{positions: map[TransferID]uint64{}}
	for id, position := range positions { // order does not matter: a map is filled
		if !p.isLost[id] { // the refusal of a lost operation has been undone
			index.Put(id, position)
		}
	}
	p.state.ids = index
}

// partialIndex is an Index of a few ids, for Get and Put only.
type partialIndex struct {
	discardIndex
	positions map[TransferID]uint64
}

func (x partialIndex) Get(id TransferID) (uint64, bool) {
	position, ok := x.positions[id]
	return position, ok
}

func (x partialIndex) Put(id TransferID, position uint64) { x.positions[id] = position }

package replica

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// A certificate for a transfer that is not prepared here matters only if the ledger does not know
// its id. Finding that out can need the disk, as when a client has sent old payments again. The
// participant then ignores the certificate at first, and gets it again if a job finds the id unused.

// participantLedger is the txn.Ledger of a leader's participant. It looks up no id on disk.
type participantLedger struct {
	*ledger.State
	unsure []ledger.TransferID        // Knows has claimed them without looking
	unused map[ledger.TransferID]bool // as jobs have just found
}

// Knows implements txn.Ledger.
func (l *participantLedger) Knows(id ledger.TransferID) bool {
	known, sure := l.KnowsInMemory(id)
	if sure {
		return known
	}
	if l.unused[id] {
		return false
	}
	l.unsure = append(l.unsure, id)
	return true
}

// offerBlocks passes certificates to the participant. It returns the ids that it has taken for known,
// each once.
func (r *Replica) offerBlocks(blocks []txn.Block, unused map[ledger.TransferID]bool) []ledger.TransferID {
	l := r.lead.ledger
	l.unsure, l.unused = nil, unused
	r.lead.participant.OnBlocks(blocks)
	slices.SortFunc(l.unsure, ledger.TransferID.Compare)
	return slices.Compact(l.unsure)
}

// takeBlocks passes on the certificates of a message. Nothing waits for the jobs that this may
// need, and nothing is lost if their quota is used up: any message with certificates may be lost.
func (r *Replica) takeBlocks(from call, m wire.Message, blocks []txn.Block) {
	ids := r.offerBlocks(blocks, nil)
	if len(ids) == 0 {
		return
	}
	old := r.prereadIDs(ids, slices.Repeat([]bool{true}, len(ids)))
	participant, version := r.lead.participant, r.smap.Version()
	lookups := r.jobsFor(old, origin{}, func() {
		if r.lead.participant == participant && r.smap.Version() == version {
			r.offerBlocks(blocks, r.unusedAmong(ids, old))
		}
	})
	r.queueLookups(&r.jobs.pools[oldIDPool], from, wire.MemoryOf(m), lookups)
}

// unusedAmong returns the ids that are certainly unused, given their prereads.
func (r *Replica) unusedAmong(ids []ledger.TransferID, old prereads) map[ledger.TransferID]bool {
	unused := map[ledger.TransferID]bool{}
	r.state.WithPrefetched(old.fetched(), func() {
		for _, p := range old {
			unused[ids[p.item]] = p.failure == nil && !r.state.Knows(ids[p.item])
		}
	})
	return unused
}

package txn

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// silentIntervals is for how many intervals of t1 a shard must have left a transfer in doubt, and
// answered no inquiry, to count as silent.
const silentIntervals = 2

// silence tracks which other shards answer inquiries. It only spares requests a hopeless wait, and
// no outcome depends on it.
type silence struct {
	heardAt map[shard.ID]uint64 // the tick of each shard's latest answer
	// overdueAt is the latest tick at which a transfer's timer caused an inquiry. While that is not
	// recent, no transfer is old enough to wait for a silent shard.
	overdueAt uint64
}

// Heard records that a shard has answered an inquiry, and has a leader.
func (p *Participant) Heard(from shard.ID) { p.silence.heardAt[from] = p.now }

// ProbeSilent returns a silent shard whose vote one of the transfers lacks, or 0. It asks that shard
// again as often as a settlement would, so that its return is noticed as soon.
func (p *Participant) ProbeSilent(ids []ledger.TransferID) shard.ID {
	limit := silentIntervals * p.timing.InquireTicks
	if p.now-p.silence.overdueAt > limit {
		return 0
	}
	for _, id := range ids {
		t := p.pending.get(id)
		if t == nil || t.proposed || p.now-t.since < limit {
			continue
		}
		for _, s := range t.inquiry.Participants {
			if s == p.self || t.factFrom(s) >= 0 || p.now-p.silence.heardAt[s] < limit {
				continue
			}
			if p.now-t.askedAt >= p.timing.SettleTicks {
				p.ask(t, false)
			}
			return s
		}
	}
	return 0
}

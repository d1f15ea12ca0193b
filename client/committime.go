package client

import (
	"time"

	"raftbank/internal/serverapi"
)

// committedAt returns a transfer's commit time, which is the time of its last vote. Entries of the
// kind "commit" are written later, so their own time is ignored. Their CommitNs, if set, is the
// commit time, and is correct even if the participant that voted last has not answered.
func committedAt(r *TransferRecord) time.Time {
	if r.Outcome != Committed {
		return time.Time{}
	}
	lastNs := int64(0)
	for i := range r.Shards {
		s := &r.Shards[i]
		if s.State == string(Aborted) || s.State == serverapi.StateMoved { // the id was used there for another transfer
			continue
		}
		for _, e := range s.Entries {
			if e.CommitNs != 0 {
				return decidedAt(e.CommitNs).UTC()
			}
			if e.Kind != "commit" && e.Kind != "hold-end" && e.Kind != "hold-extend" {
				lastNs = max(lastNs, e.TimeNs)
			}
		}
	}
	return decidedAt(lastNs).UTC()
}

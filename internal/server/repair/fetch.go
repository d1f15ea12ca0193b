package repair

import (
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/store"
)

// stuckRounds is the number of rounds without progress after which a peer that has not reached the
// rows counts as having no copy: 10 s or more. The peer may itself be waiting for those rows, or
// for other lost ones.
const stuckRounds = 20

// fetch is the search for a copy of one damaged range. If the range changes, a new fetch begins.
type fetch struct {
	rows     store.RowRange
	foundAt  uint64 // tick
	dueAt    uint64 // tick of the next request
	requests int
	// lacking has the peers whose latest answer had none of the rows, and the number of rows that
	// each had applied, capped at rows.End. A peer that has applied fewer, for example after a
	// restart, may still write the wanted rows.
	lacking map[shard.ServerID]uint64
	// answered has the peers that have sent such an answer since the last request.
	answered map[shard.ServerID]bool
	// idleRounds counts the requests that all peers have answered since lacking last changed. While
	// one is silent, the others may be unable to advance.
	idleRounds int
	refusal    error // why the latest copy could not be used
}

func newFetch(rows store.RowRange, now uint64) *fetch {
	return &fetch{rows: rows, foundAt: now, lacking: map[shard.ServerID]uint64{}, answered: map[shard.ServerID]bool{}}
}

// noteLacking records an answer without rows. peers is the total number of peers.
func (f *fetch) noteLacking(from shard.ServerID, applied uint64, peers int) {
	if !f.answered[from] && len(f.answered) == peers-1 {
		f.idleRounds++
	}
	f.answered[from] = true
	applied = min(applied, f.rows.End)
	if was, ok := f.lacking[from]; !ok || was != applied {
		f.idleRounds = 0
	}
	f.lacking[from] = applied
}

// catchingUp reports whether a peer has no copy only because it has not reached the rows yet.
func (f *fetch) catchingUp() bool {
	for _, applied := range f.lacking { // order does not matter: any one decides
		if applied < f.rows.End {
			return f.idleRounds < stuckRounds
		}
	}
	return false
}

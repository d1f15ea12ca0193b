package loadtest

import (
	"math/rand/v2"
	"time"
)

// unsentStream selects the random stream of unsent, which differs from those of the slots and the
// pacer.
const unsentStream = 1<<63 | 1

// unsent counts the requests of an open loop that were never sent. It uses its own random stream to
// decide which of them would have been reads. The slots' generators advance only for requests that
// are sent, so a seed gives the same transfers however many are shed.
type unsent struct {
	*recorder
	reads int // the percentage of requests that are reads
	batch int
	rng   *rand.Rand // guarded by the recorder's mu
}

func newUnsent(w *window, o *Options) *unsent {
	return &unsent{recorder: newRecorder(w), reads: o.Reads, batch: o.Batch, rng: rand.New(rand.NewPCG(o.Seed, unsentStream))}
}

// shedAt counts a request that was dropped because all slots were busy and the queue was full.
func (u *unsent) shedAt(due time.Time) { u.count(due, &u.shed) }

// lateAt counts a request that was still queued when the drain ended.
func (u *unsent) lateAt(due time.Time) { u.count(due, &u.late) }

// count records a request either as a failed read or as a batch, whose size it adds to *transfers.
// It ignores requests that were due outside the window.
func (u *unsent) count(due time.Time, transfers *int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	s := u.sliceAt(due)
	switch {
	case s == nil:
	case u.rng.IntN(100) < u.reads:
		u.kinds[kindRead].unavailable++
		s.readsFailed++
	default:
		*transfers += u.batch
		s.failed += u.batch
	}
}

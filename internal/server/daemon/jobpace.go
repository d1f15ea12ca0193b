package daemon

import (
	"sync/atomic"
	"time"
)

const (
	// jobBurst is how long a worker runs long jobs before it sleeps for jobRest. Yielding would not be
	// enough: Go polls the network when a processor is idle, and otherwise only every 10 ms.
	jobBurst = time.Millisecond
	jobRest  = 300 * time.Microsecond
	// Jobs run at full speed once no row has been written for quietAfter.
	quietAfter = time.Second
)

// jobPace makes long jobs pause while payments are being made, to leave CPU time for them.
type jobPace struct {
	// Only the loop's goroutine uses these.
	rows   uint64    // length of the history when the last worker started
	grewAt time.Time // when a worker last found that the history had grown

	// restEnd is the end of the latest rest, or nil. All workers rest at the same time. If they took
	// turns, a single processor would never be idle.
	restEnd atomic.Pointer[time.Time]
}

// pauses returns the Pause for a worker that starts now, given the history's length in rows. It
// returns nil if the worker may run at full speed.
func (p *jobPace) pauses(rows uint64) func() {
	awake := time.Now()
	if rows != p.rows {
		p.rows, p.grewAt = rows, awake
	}
	if awake.Sub(p.grewAt) >= quietAfter {
		return nil
	}
	return func() {
		worked := time.Since(awake)
		end := p.restEnd.Load()
		if end == nil || end.Sub(awake) <= worked { // no other worker is resting
			if worked < jobBurst {
				return
			}
			end = new(time.Now().Add(jobRest))
			p.restEnd.Store(end)
		}
		time.Sleep(time.Until(*end))
		awake = time.Now()
	}
}

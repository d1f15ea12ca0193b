package daemon

import "time"

const (
	// scanBurst is how long a report's scan works before it sleeps for scanRest. Yielding would not be
	// enough: Go polls the network when a processor is idle, and otherwise only every 10 ms.
	scanBurst = time.Millisecond
	scanRest  = 300 * time.Microsecond
	// quietAfter is how long after the last new row scans run at full speed.
	quietAfter = time.Second
)

// scanPace makes the scans of reports leave processor time to payments, if there are any. It belongs
// to the loop.
type scanPace struct {
	rows   uint64    // of the history, when the last job started
	grewAt time.Time // when a job last found more of them
}

// pauses returns the Archive.Pause for a job that starts now on a history with some rows.
func (p *scanPace) pauses(rows uint64) func() {
	awake := time.Now()
	if rows != p.rows {
		p.rows, p.grewAt = rows, awake
	}
	if awake.Sub(p.grewAt) >= quietAfter {
		return nil
	}
	return func() {
		if time.Since(awake) >= scanBurst {
			time.Sleep(scanRest)
			awake = time.Now()
		}
	}
}

package daemon

import "time"

const (
	// scanBurst is how long a report's scan works before it sleeps for scanRest. Yielding would not be
	// enough: Go polls the network when a processor is idle, and otherwise only every 10 ms.
	scanBurst = time.Millisecond
	scanRest  = 300 * time.Microsecond
	// Scans run at full speed once no row has been written for quietAfter.
	quietAfter = time.Second
)

// scanPace throttles the scans of reports while payments are being made, to leave CPU time for
// them. Only the loop's goroutine uses it.
type scanPace struct {
	rows   uint64    // length of the history when the last job started
	grewAt time.Time // when a job last found that the history had grown
}

// pauses returns the Archive.Pause for a job that starts now, given the history's length in rows.
// It returns nil if the job may run at full speed.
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

package client

import "sync"

// reportProgress counts the rows that the clusters have added up for a report. The zero value
// reports nothing.
type reportProgress struct {
	report func(done, of uint64)
	total  uint64

	// mu guards done, and is held while report runs.
	mu   sync.Mutex
	done uint64
}

func (p *reportProgress) add(rows uint64) {
	if p.report == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done += rows
	p.report(p.done, p.total)
}

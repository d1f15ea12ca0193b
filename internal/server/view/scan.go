package view

import "raftbank/internal/core/ledger"

// Scan is what a handler returns in place of an answer if the query has to read more than the event
// loop has time for. The replica runs it as a job.
type Scan struct {
	// Run does the reading, on another goroutine. It must be bounded, and must not touch the State.
	Run func(*ledger.Archive)
	// Answer is called in the event loop after Run, and returns the answer. The State may have
	// advanced since the query arrived. It returns another *Scan if it needs further rows.
	Answer func(*View) (any, error)
	// Items is the number of lines, ids or accounts for each of which it reads a few blocks. It is 0 if
	// the scan reads a range of the history, which only View.ScanBudget bounds.
	Items int
}

// Complete does at once the counts and scans that a handler has returned in place of an answer. It is
// for tests that have a state but no replica.
func (v *View) Complete(answer any, err error) (any, error) {
	for err == nil {
		switch work := answer.(type) {
		case AfterCount:
			answer = work(v, v.State.Count())
		case *Scan:
			work.Run(v.State.Archive())
			answer, err = work.Answer(v)
		default:
			return answer, nil
		}
	}
	return nil, err
}

// encoded is an answer that is already in its wire form. Encode returns it unchanged.
type encoded []byte

// scanOnly returns a scan whose whole answer is built and encoded outside the event loop.
func scanOnly[T any](answer func(*ledger.Archive) (T, error)) *Scan {
	var body encoded
	var err error
	return &Scan{
		Run: func(a *ledger.Archive) {
			var v T
			if v, err = answer(a); err == nil {
				body = Encode(v)
			}
		},
		Answer: func(*View) (any, error) { return body, err },
	}
}

package view

import "raftbank/internal/core/ledger"

// Scan is what a handler returns in place of an answer if the query has to read more than the event
// loop has time for.
type Scan struct {
	// Run does the reading, on another goroutine. It must be bounded, and must not touch the State.
	Run func(*ledger.Archive)
	// Answer is called in the event loop after Run, and returns the answer. The State may have
	// advanced since the query arrived.
	Answer func(*View) (any, error)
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

package httpapi

import (
	"context"
	"sync/atomic"
	"time"
)

const (
	// readGrace is how long a shutdown waits for requests that only read. It exceeds the deadline of
	// a read, so only long downloads are cut off. They can be repeated, and the port stays closed
	// while the shutdown waits.
	readGrace = 5 * time.Second
	// changeGrace bounds the wait for other requests: a batch may still be uploading.
	changeGrace = batchReadTimeout + time.Minute
)

// drain is what a shutdown shares with the requests in progress.
type drain struct {
	begun   context.Context // ends when the shutdown begins; waits for events end with it
	begin   context.CancelFunc
	changes atomic.Int64 // requests in progress that may change the bank
}

func newDrain() *drain {
	d := &drain{}
	d.begun, d.begin = context.WithCancel(context.Background())
	return d
}

// Shutdown stops accepting requests, ends the waits for events, and lets the other requests in
// progress finish. It closes the remaining connections after readGrace, unless a request that may
// change the bank still needs its answer, and at the latest after changeGrace or when ctx ends.
func (s *Server) Shutdown(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, changeGrace)
	defer cancel()
	s.drain.begin()
	s.crowd.closeForShutdown(false)
	for last := false; !last && ctx.Err() == nil; {
		// A response is written after its handler returns, so one more round follows the last change.
		last = s.drain.changes.Load() == 0
		round, cancel := context.WithTimeout(ctx, readGrace)
		err := s.http.Shutdown(round)
		cancel()
		if err == nil {
			return
		}
	}
	s.crowd.closeForShutdown(true)
	_ = s.http.Close()
}

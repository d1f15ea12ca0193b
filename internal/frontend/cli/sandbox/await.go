package sandbox

import (
	"cmp"
	"context"
	"time"
)

// Timeout is how long a start, or the recovery from a fault, may make no progress.
const Timeout = 20 * time.Second

const pollInterval = 10 * time.Millisecond

// Check is one attempt of a wait. It returns nil when the wait is over, and otherwise what is still
// missing. progress is a bounded count that grows as the wait nears its end.
type Check func(context.Context) (progress uint64, err error)

// Await repeats a call until it succeeds, it returns the error of Died, or Timeout has passed.
func (b *Bank) Await(ctx context.Context, call func(context.Context) error) error {
	return b.AwaitProgress(ctx, time.Second, func(ctx context.Context) (uint64, error) { return 0, call(ctx) })
}

// AwaitProgress repeats a check until it succeeds, it returns the error of Died, or its progress has
// not grown for Timeout. A slow machine therefore only takes longer.
//
// The first attempts are cancelled after firstTry, so that a server that hangs does not delay them.
// Later ones get more time, in case the servers are only slow.
func (b *Bank) AwaitProgress(ctx context.Context, firstTry time.Duration, check Check) error {
	var furthest uint64
	advanced := time.Now()
	for {
		one, done := context.WithTimeout(ctx, max(firstTry, time.Since(advanced)/4))
		progress, err := check(one)
		done()
		if _, ended := err.(exitedError); err == nil || ended {
			return err
		}
		if progress > furthest {
			furthest = progress
			advanced = time.Now()
		}
		if time.Since(advanced) >= cmp.Or(b.Patience, Timeout) {
			return err
		}
		select {
		case <-time.After(pollInterval):
		case <-ctx.Done():
			return err
		}
	}
}

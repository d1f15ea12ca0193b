package loadtest

import (
	"context"
	"time"
)

const (
	quietInterval = 200 * time.Millisecond
	// quietTime is how long servers must stay quiet. A server packs its history slowly, and puts off
	// its checkpoint, until it has been idle for a second.
	quietTime  = 1600 * time.Millisecond
	quietBound = 30 * time.Second
	// Servers are quiet below quietPercent of one core, plus idlePercent for each of them.
	quietPercent = 20
	idlePercent  = 2
)

// AwaitQuiet waits until server processes have done the work that a load left behind, such as
// indexing and compaction, and returns the CPU time of that work. It stops waiting after 30 seconds.
// Errors: those of ProcessUsage; the end of ctx.
func AwaitQuiet(ctx context.Context, pids ...int) (time.Duration, error) {
	return awaitQuiet(ctx, len(pids), func() (time.Duration, error) {
		usage, err := ProcessUsage(pids...)
		return time.Duration(usage[UsageCPU]) * time.Microsecond, err
	})
}

func awaitQuiet(ctx context.Context, servers int, cpu func() (time.Duration, error)) (time.Duration, error) {
	first, err := cpu()
	if err != nil {
		return 0, err
	}
	quiet := quietInterval * time.Duration(quietPercent+idlePercent*servers) / 100
	last := first
	var work, quietFor time.Duration
	for range quietBound / quietInterval {
		select {
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-time.After(quietInterval):
		}
		now, err := cpu()
		if err != nil {
			return work, err
		}
		quietFor += quietInterval
		if now-last >= quiet {
			work = now - first
			quietFor = 0
		}
		if quietFor >= quietTime {
			break
		}
		last = now
	}
	return work, nil
}

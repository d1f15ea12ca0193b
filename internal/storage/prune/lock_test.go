package prune

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/backup"
)

// remote is a store whose writes take time.
type remote struct {
	*memory
	delay func() time.Duration
}

func (r remote) Create(ctx context.Context) (backup.Draft, error) {
	return &memoryDraft{to: r.memory}, pause(ctx, r.delay())
}

func TestOnlyOnePruneRunsAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := remote{&memory{files: map[string][]byte{}}, func() time.Duration { return time.Millisecond }}
		var ran atomic.Int32
		var wg sync.WaitGroup

		// Five prunes start within the ten minutes that one takes.
		for _, start := range []time.Duration{0, 0, 0, time.Second, 5 * time.Minute} {
			wg.Go(func() {
				check(pause(t.Context(), start))
				err := Exclusively(t.Context(), s, func(string) {}, func(ctx context.Context) error {
					ran.Add(1)
					return pause(ctx, 10*time.Minute)
				})
				if err != nil {
					assert.ErrorIs(t, err, ErrBusy)
				}
			})
		}
		wg.Wait()

		// Only one has run, and it has removed its lock.
		require.Equal(t, int32(1), ran.Load())
		require.Empty(t, s.files)
	})
}

func TestLockOfAKilledPruneIsRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &memory{files: map[string][]byte{"PRUNE-X.lock": {1}}}
		began, watched := time.Now(), ""
		err := Exclusively(t.Context(), s, func(name string) { watched = name }, func(context.Context) error { return nil })

		// The new prune watched the lock until it was stale.
		require.NoError(t, err)
		require.Equal(t, "PRUNE-X.lock", watched)
		require.Equal(t, staleAfter, time.Since(began))
		require.Empty(t, s.files)
	})
}

func TestPruneStopsBeforeItsLockIsStale(t *testing.T) {
	for _, removed := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var delay atomic.Int64
			s := remote{&memory{files: map[string][]byte{}}, func() time.Duration { return time.Duration(delay.Load()) }}
			began := time.Now()
			err := Exclusively(t.Context(), s, nil, func(ctx context.Context) error {
				if removed {
					check(s.Remove(ctx, must(s.List(ctx))[0]))
				} else {
					delay.Store(int64(time.Hour))
				}
				return pause(ctx, time.Hour)
			})
			require.ErrorIs(t, err, errLockLost, "removed: %t", removed)
			require.Less(t, time.Since(began), staleAfter, "removed: %t", removed)
		})
	}
}

package store

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
)

func TestWatchTimesSingleReads(t *testing.T) {
	var w ReadWatch
	w.Tick()

	// Some read is open all the time, but none for longer than two ticks.
	last := w.Begin()
	for range 10 {
		w.Tick()
		next := w.Begin()
		last.End()
		last = next
		require.LessOrEqual(t, w.LongestTicks(), uint64(2))
	}

	// The last read stays open, while others come and go.
	for range 50 {
		w.Tick()
		w.Begin().End()
	}
	require.Equal(t, uint64(50), w.LongestTicks())
	last.End()
	require.Zero(t, w.LongestTicks())
}

func TestReadsOfTheIDIndexAreWatched(t *testing.T) {
	var armed atomic.Bool
	reached, resume := make(chan struct{}), make(chan struct{})
	fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileReadAt && strings.HasSuffix(op.Path, ".sst") && armed.CompareAndSwap(true, false) {
			close(reached)
			<-resume
		}
		return nil
	}))
	s, err := Open(mustDir(t, fs), Options{})
	require.NoError(t, err)
	defer s.Close()
	db := s.table.(*pebbleTable).db
	require.NoError(t, db.Set([]byte("key"), []byte("value"), pebble.NoSync))
	require.NoError(t, db.Flush())

	// A lookup hangs for three ticks.
	s.reads.Tick()
	armed.Store(true)
	done := make(chan struct{})
	go func() {
		defer close(done)
		if _, closer, err := db.Get([]byte("key")); err == nil {
			closer.Close()
		}
	}()
	<-reached
	for range 3 {
		s.reads.Tick()
	}
	longest := s.Reads().LongestTicks()
	close(resume)
	<-done
	require.Equal(t, uint64(3), longest)
}

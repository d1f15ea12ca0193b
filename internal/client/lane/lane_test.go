package lane

import (
	"testing"

	"github.com/stretchr/testify/require"
)

const testDeadlineTicks = 300

type testEntry struct {
	start uint64
	batch int
	ended bool
}

func (e *testEntry) Pending() bool     { return !e.ended }
func (e *testEntry) StartTick() uint64 { return e.start }
func (e *testEntry) BatchSize() int    { return e.batch }

func push(l *Lane[*testEntry], n int, e testEntry) {
	for range n {
		entry := e
		l.Push(&entry)
	}
}

// send takes what the window has room for, and counts it as sent.
func send(l *Lane[*testEntry], now uint64) []*testEntry {
	entries, _ := l.Take(now)
	l.Sent(len(entries))
	return entries
}

func TestWindowShrinksAndGrows(t *testing.T) {
	l := New[*testEntry](NewLoad(testDeadlineTicks), 4000)
	push(l, 20000, testEntry{start: 100, batch: 1})

	// The lane sends one full window, and then nothing.
	inFlight := len(send(l, 100))
	require.Equal(t, 4000, inFlight)
	require.True(t, l.Full())
	require.Empty(t, send(l, 100))
	require.False(t, l.CanBypass(1))

	// Each event changes how much it sends next.
	for _, step := range []struct {
		name  string
		event func()
		want  int
	}{
		{"two BUSY in a row", func() { l.Busy(100); l.Busy(101) }, 3000},
		{"a slow reply", func() { l.Answered(200, testDeadlineTicks/4+1) }, 2250},
		{"a fast reply", func() { l.Answered(200, 1) }, 2762},
		{"many fast replies", func() { l.Answered(200, 1); l.Answered(200, 1); l.Answered(200, 1) }, 4000},
	} {
		step.event()
		l.Release(inFlight)
		inFlight = len(send(l, 200))
		require.Equal(t, step.want, inFlight, "after %s", step.name)
		require.Equal(t, step.want, l.InFlight(), "after %s", step.name)
	}
}

func TestNewestGoFirstOnlyUnderOverload(t *testing.T) {
	for _, test := range []struct {
		overloaded bool
		wantStart  uint64
	}{{false, 1}, {true, 100}} {
		load := NewLoad(testDeadlineTicks)
		l := New[*testEntry](load, 10)

		// Thirty old transfers and ten new ones wait for a window of ten.
		push(l, 40, testEntry{start: 1, batch: 1})
		l.Release(len(send(l, 1)))
		push(l, 10, testEntry{start: 100, batch: 1})
		if test.overloaded {
			load.MarkOverloaded(100)
		}
		got := send(l, 100)
		require.Len(t, got, 10, "overloaded %v", test.overloaded)
		require.Equal(t, test.wantStart, got[0].start, "overloaded %v", test.overloaded)

		// The thirty that remain are a backlog, unless they are one batch.
		require.True(t, l.Backlogged(1))
		require.False(t, l.Backlogged(30))
	}
}

func TestShedStopsAtTheFirstTransferThatStays(t *testing.T) {
	load := NewLoad(testDeadlineTicks)
	l := New[*testEntry](load, 10)
	for _, start := range []uint64{1, 2, 3, 2} {
		l.Push(&testEntry{start: start})
	}
	l.Shed(270, func(*testEntry) {})
	require.False(t, load.Overloaded(270), "overloaded before a transfer has waited for 90% of its deadline")

	// The last transfer is old enough to be shed, but is behind one that stays.
	l.Shed(271, func(e *testEntry) { e.ended = e.start < 3 })
	l.Trim()
	require.Equal(t, 2, l.Queued())
	require.True(t, load.Overloaded(271))
	require.False(t, load.Overloaded(271+calmTicks))
}

func TestOverloadNeedsAGrowingBacklogAndReplies(t *testing.T) {
	for name, test := range map[string]struct {
		served, backlog, growth int // per tick
		want                    bool
	}{
		"far above capacity": {served: 1, growth: 10, want: true},
		"served in time":     {served: 10, growth: 1},
		"constant backlog":   {served: 1, backlog: 10000},
		"stalled":            {growth: 10},
	} {
		load := NewLoad(testDeadlineTicks)
		for now := 1; now <= 100; now++ {
			load.Served(test.served)
			load.Tick(uint64(now), test.backlog+now*test.growth)
		}
		require.Equal(t, test.want, load.Overloaded(100), name)
	}
}

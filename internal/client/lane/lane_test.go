package lane

import "testing"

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
	inFlight := len(send(l, 100))
	if inFlight != 4000 || !l.Full() || len(send(l, 100)) != 0 || l.CanBypass(1) {
		t.Fatalf("sent %d transfers, want 4000 and then nothing", inFlight)
	}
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
		if inFlight = len(send(l, 200)); inFlight != step.want || l.InFlight() != step.want {
			t.Errorf("after %s: sent %d transfers, want %d", step.name, inFlight, step.want)
		}
	}
}

func TestNewestGoFirstOnlyUnderOverload(t *testing.T) {
	for _, test := range []struct {
		overloaded bool
		wantStart  uint64
	}{{false, 1}, {true, 100}} {
		load := NewLoad(testDeadlineTicks)
		l := New[*testEntry](load, 10)
		push(l, 40, testEntry{start: 1, batch: 1})
		l.Release(len(send(l, 1)))
		push(l, 10, testEntry{start: 100, batch: 1})
		if test.overloaded {
			load.MarkOverloaded(100)
		}
		if got := send(l, 100); len(got) != 10 || got[0].start != test.wantStart {
			t.Errorf("overloaded %v: sent %d transfers, want 10 of tick %d", test.overloaded, len(got), test.wantStart)
		}
		if !l.Backlogged(1) || l.Backlogged(30) {
			t.Error("want 30 queued transfers to be a backlog, unless they are one batch")
		}
	}
}

func TestShedStopsAtTheFirstTransferThatStays(t *testing.T) {
	load := NewLoad(testDeadlineTicks)
	l := New[*testEntry](load, 10)
	for _, start := range []uint64{1, 2, 3, 2} {
		l.Push(&testEntry{start: start})
	}
	l.Shed(270, func(*testEntry) {})
	if load.Overloaded(270) {
		t.Error("overloaded before a transfer has waited for 90% of its deadline")
	}
	l.Shed(271, func(e *testEntry) { e.ended = e.start < 3 })
	l.Trim()
	if l.Queued() != 2 || !load.Overloaded(271) || load.Overloaded(271+calmTicks) {
		t.Errorf("%d transfers are queued, want 2 and a short overload", l.Queued())
	}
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
		if got := load.Overloaded(100); got != test.want {
			t.Errorf("%s: overloaded is %v", name, got)
		}
	}
}

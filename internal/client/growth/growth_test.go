package growth

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/lab/fixtures/sessiontest"
)

func newBank() *sessiontest.Bank {
	b := sessiontest.New(shard.DefaultTopology())
	b.RaiseLevel()
	return b
}

func nextSplit(b *sessiontest.Bank, parent shard.ID) shard.Split {
	return b.Topology.NextSplit(parent, "d", "e", "f")
}

// send has the bank handle a request, after delivering the table as a session does if it must.
func send(b *sessiontest.Bank, q Request) *wire.Reply {
	reply := b.Handle(b.Leaders[q.Shard], q.Build(wire.Header{}))
	if reply.Status == wire.StatusWrongShard {
		b.Spread()
		return send(b, q)
	}
	return reply
}

// run takes at most limit steps, and reports whether the Growth has ended.
func run(b *sessiontest.Bank, g *Growth, limit int) (ended bool, err error) {
	for range limit {
		q, more := g.Next()
		if !more {
			return true, nil
		}
		if err := g.Take(send(b, q)); err != nil {
			return true, err
		}
	}
	return false, nil
}

func complete(t rapid.TB, b *sessiontest.Bank, g *Growth) (Progress, error) {
	t.Helper()
	ended, err := run(b, g, 100)
	if !ended {
		t.Fatalf("no end after 100 requests: %+v", g.Progress())
	}
	return g.Progress(), err
}

// checkSettled checks that every shard has a version of the table, and that no plan is open.
func checkSettled(t rapid.TB, b *sessiontest.Bank, want shard.Version) {
	t.Helper()
	for _, s := range b.Topology.Map().Shards() {
		if got := b.State(s).Version(); got != want {
			t.Errorf("%s has version %d, want %d", s, got, want)
		}
	}
	if plan, open := b.State(1).OpenPlan(); open {
		t.Errorf("plan %d is still open", plan.Number)
	}
}

func TestSplitReportsItsStagesInOrder(t *testing.T) {
	b := newBank()
	g, stages := New(b.Topology.Map(), nextSplit(b, 2)), []Stage{}
	for ended := false; !ended; {
		var err error
		if ended, err = run(b, g, 1); err != nil {
			t.Fatal(err)
		}
		stages = append(stages, g.Progress().Stage)
	}
	if got, want := slices.Compact(stages), []Stage{NotStarted, Planned, Copying, Handover, Announcing, Done}; !slices.Equal(got, want) {
		t.Errorf("stages %v, want %v", got, want)
	}
	if p := g.Progress(); p.Version != 2 || p.AlreadyDone {
		t.Errorf("got %+v, want version 2, made by this run", p)
	}
	checkSettled(t, b, 2)
}

// TestRerunAfterEveryRequest interrupts a split at every point. What comes next is the same split,
// which happens once, or another split, which succeeds or names the one that is in its way.
func TestRerunAfterEveryRequest(t *testing.T) {
	for _, parent := range []shard.ID{1, 2} {
		for limit, ended := 0, false; !ended; limit++ {
			b := newBank()
			split := nextSplit(b, parent)
			ended, _ = run(b, New(b.Topology.Map(), split), limit)
			happened := b.Topology.Version() == 2
			if p, err := complete(t, b, New(b.Topology.Map(), split)); err != nil || p.Stage != Done || ended && !p.AlreadyDone || !happened && p.AlreadyDone {
				t.Errorf("%s, rerun after %d requests: %+v, %v", parent, limit, p, err)
			}
			checkSettled(t, b, 2)

			b = newBank()
			_, _ = run(b, New(b.Topology.Map(), split), limit)
			_, open := b.State(1).OpenPlan()
			before := b.Topology.Version()
			other := b.Topology.NextSplit(3, "g")
			_, err := complete(t, b, New(b.Topology.Map(), other))
			if blocked := open && before == 1; blocked != (err != nil) || blocked && !strings.Contains(err.Error(), split.String()) {
				t.Errorf("%s, another split after %d requests: %v; want it refused: %t", parent, limit, err, blocked)
			} else if !blocked {
				checkSettled(t, b, before+1)
			}
		}
	}
}

// TestInterruptedCancel interrupts a cancellation at every point. Both a new cancellation and a new
// attempt at the split must work.
func TestInterruptedCancel(t *testing.T) {
	for _, again := range []bool{false, true} {
		for limit, ended := 0, false; !ended; limit++ {
			b := newBank()
			split, want := nextSplit(b, 2), shard.Version(1)
			b.LearnersDown = true
			_, _ = run(b, New(b.Topology.Map(), split), 20)
			ended, _ = run(b, NewCancel(b.Topology.Map()), limit)
			g := NewCancel(b.Topology.Map())
			if again {
				b.LearnersDown, g, want = false, New(b.Topology.Map(), split), 2
			}
			if _, err := complete(t, b, g); err != nil {
				t.Errorf("after %d requests, splitting again %t: %v", limit, again, err)
			}
			checkSettled(t, b, want)
		}
	}
}

// TestConcurrentRuns interleaves splits and cancellations, with lost replies. Whatever each of them
// reports must be true.
func TestConcurrentRuns(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := newBank()
		m, one, other := b.Topology.Map(), nextSplit(b, 2), b.Topology.NextSplit(1, "g")
		runs := []*Growth{New(m, one), New(m, one), New(m, other), NewCancel(m)}
		for range rapid.IntRange(0, 80).Draw(t, "requests") {
			g := rapid.SampledFrom(runs).Draw(t, "run")
			b.LearnersDown = rapid.Bool().Draw(t, "learners down")
			q, more := g.Next()
			if !more {
				continue
			}
			reply := send(b, q)
			if rapid.IntRange(0, 4).Draw(t, "lost") < 4 {
				err := g.Take(reply)
				if err != nil && !errors.As(err, new(*RefusedError)) && !errors.As(err, new(*InvalidError)) {
					t.Fatal(err)
				}
			}
		}
		b.LearnersDown = false
		for _, g := range runs {
			p, _ := complete(t, b, g)
			if made, _, ok := b.Topology.Map().Origin(4); p.Stage == Done && !(ok && made.Same(p.Split)) {
				t.Fatalf("%s was reported as done, but the table has %s", p.Split, made)
			}
		}
		if v := b.Topology.Version(); v > 2 {
			t.Fatalf("the bank has version %d", v)
		}
	})
}

func TestRefusals(t *testing.T) {
	old := sessiontest.New(shard.DefaultTopology())
	var level *LevelError
	if _, err := complete(t, old, New(old.Topology.Map(), nextSplit(old, 1))); !errors.As(err, &level) || level.Shard != 1 {
		t.Errorf("a bank at level 1: %v", err)
	}
	if p, err := complete(t, old, NewCancel(old.Topology.Map())); err != nil || p.Stage != NotStarted {
		t.Errorf("cancelling in a bank at level 1: %+v, %v", p, err)
	}

	b := newBank()
	split := nextSplit(b, 2)
	g := New(b.Topology.Map(), split)
	for b.Topology.Version() == 1 {
		_, _ = run(b, g, 1)
	}
	if _, err := complete(t, b, NewCancel(b.Topology.Map())); !errors.As(err, new(*RefusedError)) {
		t.Errorf("cancelling after the split: %v", err)
	}
	for name, bad := range map[string]shard.Split{
		"an unknown parent":       nextSplit(b, 9),
		"a founding cluster's id": {Parent: 1, Child: 3, Servers: split.Servers},
		"another child's id":      {Parent: 1, Child: 4, Servers: split.Servers},
	} {
		if _, err := complete(t, b, New(b.Topology.Map(), bad)); !errors.As(err, new(*InvalidError)) {
			t.Errorf("%s: %v", name, err)
		}
	}

	b.LearnersDown = true
	g = New(b.Topology.Map(), b.Topology.NextSplit(3, "g"))
	_, _ = run(b, g, 20)
	if p, err := complete(t, b, NewCancel(b.Topology.Map())); err != nil || p.Stage != Cancelled || p.Split.Child != 5 {
		t.Errorf("cancelling: %+v, %v", p, err)
	}
	if p, err := complete(t, b, g); !errors.As(err, new(*RefusedError)) || p.Stage != Cancelled {
		t.Errorf("a split that is cancelled while it waits: %+v, %v", p, err)
	}
}

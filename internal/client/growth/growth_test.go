package growth

import (
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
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
	require.True(t, ended, "no end after 100 requests: %+v", g.Progress())
	return g.Progress(), err
}

// checkSettled checks that every shard has a version of the table, and that no plan is open.
func checkSettled(t rapid.TB, b *sessiontest.Bank, want shard.Version) {
	t.Helper()
	for _, s := range b.Topology.Map().Shards() {
		require.Equal(t, want, b.State(s).Version(), "%s", s)
	}
	plan, open := b.State(1).OpenPlan()
	require.False(t, open, "plan %d is still open", plan.Number)
}

func TestSplitReportsItsStagesInOrder(t *testing.T) {
	b := newBank()
	g, stages := New(b.Topology.Map(), nextSplit(b, 2)), []Stage{}
	for ended := false; !ended; {
		var err error
		ended, err = run(b, g, 1)
		require.NoError(t, err)
		stages = append(stages, g.Progress().Stage)
	}
	got, want := slices.Compact(stages), []Stage{NotStarted, Planned, Copying, Handover, Announcing, Done}
	require.Equal(t, want, got)
	p := g.Progress()
	require.Equal(t, shard.Version(2), p.Version)
	require.False(t, p.AlreadyDone)
	checkSettled(t, b, 2)
}

// TestRerunAfterEveryRequest interrupts a split at every point. What comes next is the same split,
// which happens once, or another split, which succeeds or names the one that is in its way.
func TestRerunAfterEveryRequest(t *testing.T) {
	for _, parent := range []shard.ID{1, 2} {
		for limit, ended := 0, false; !ended; limit++ {
			// Interrupt the split, and run it again.
			b := newBank()
			split := nextSplit(b, parent)
			ended, _ = run(b, New(b.Topology.Map(), split), limit)
			happened := b.Topology.Version() == 2
			p, err := complete(t, b, New(b.Topology.Map(), split))
			require.NoError(t, err, "%s, rerun after %d requests", parent, limit)
			require.Equal(t, Done, p.Stage, "%s, rerun after %d requests", parent, limit)
			if ended {
				require.True(t, p.AlreadyDone, "%s, rerun after %d requests", parent, limit)
			}
			if !happened {
				require.False(t, p.AlreadyDone, "%s, rerun after %d requests", parent, limit)
			}
			checkSettled(t, b, 2)

			// Interrupt it in a new bank, and run another split.
			b = newBank()
			_, _ = run(b, New(b.Topology.Map(), split), limit)
			_, open := b.State(1).OpenPlan()
			before := b.Topology.Version()
			other := b.Topology.NextSplit(3, "g")
			_, err = complete(t, b, New(b.Topology.Map(), other))
			if open && before == 1 {
				require.ErrorContains(t, err, split.String(), "%s, another split after %d requests", parent, limit)
			} else {
				require.NoError(t, err, "%s, another split after %d requests", parent, limit)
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
			_, err := complete(t, b, g)
			require.NoError(t, err, "after %d requests, splitting again %t", limit, again)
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
				if err != nil && !errors.As(err, new(*RefusedError)) {
					require.ErrorAs(t, err, new(*InvalidError))
				}
			}
		}

		// Let all runs end. A run that reports success has its split in the table.
		b.LearnersDown = false
		for _, g := range runs {
			p, _ := complete(t, b, g)
			made, _, ok := b.Topology.Map().Origin(4)
			if p.Stage == Done {
				require.True(t, ok)
				require.True(t, made.Same(p.Split))
			}
		}

		// At most one split has happened.
		require.LessOrEqual(t, b.Topology.Version(), shard.Version(2))
	})
}

func TestRefusals(t *testing.T) {
	// A bank at format level 1 cannot split, and has nothing to cancel.
	old := sessiontest.New(shard.DefaultTopology())
	var level *LevelError
	_, err := complete(t, old, New(old.Topology.Map(), nextSplit(old, 1)))
	require.ErrorAs(t, err, &level)
	require.Equal(t, shard.ID(1), level.Shard)
	p, err := complete(t, old, NewCancel(old.Topology.Map()))
	require.NoError(t, err)
	require.Equal(t, NotStarted, p.Stage)

	// A split that has happened cannot be cancelled.
	b := newBank()
	split := nextSplit(b, 2)
	g := New(b.Topology.Map(), split)
	for b.Topology.Version() == 1 {
		_, _ = run(b, g, 1)
	}
	_, err = complete(t, b, NewCancel(b.Topology.Map()))
	require.ErrorAs(t, err, new(*RefusedError), "cancelling after the split")

	// A split needs an existing parent and an unused id.
	for name, bad := range map[string]shard.Split{
		"an unknown parent":       nextSplit(b, 9),
		"a founding cluster's id": {Parent: 1, Child: 3, Servers: split.Servers},
		"another child's id":      {Parent: 1, Child: 4, Servers: split.Servers},
	} {
		_, err := complete(t, b, New(b.Topology.Map(), bad))
		require.ErrorAs(t, err, new(*InvalidError), name)
	}

	// A split that waits for its servers can be cancelled.
	b.LearnersDown = true
	g = New(b.Topology.Map(), b.Topology.NextSplit(3, "g"))
	_, _ = run(b, g, 20)
	p, err = complete(t, b, NewCancel(b.Topology.Map()))
	require.NoError(t, err)
	require.Equal(t, Cancelled, p.Stage)
	require.Equal(t, shard.ID(5), p.Split.Child)

	// Its own run then reports the cancellation.
	p, err = complete(t, b, g)
	require.ErrorAs(t, err, new(*RefusedError))
	require.Equal(t, Cancelled, p.Stage)
}

package eventloop

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
)

// stalledCopy returns a bank that grows onto server 4, which keeps asking for a checkpoint and gets
// no part of it.
func stalledCopy(t *testing.T) *site {
	s := newSite(t, siteOptions{seed: 1, servers: 3})
	s.pay(300)
	s.drop = func(_, _ shard.ServerID, m wire.Message) bool {
		part, ok := m.(*wire.CheckpointPart)
		return ok && part.Kind != wire.PartNone
	}
	s.begin(childOptions{parent: 1, servers: 1})
	s.until("the new server fetches", func() bool { return strings.Contains(s.nodes[4].statusText(), "is fetching") })
	return s
}

func TestFullSourceKeepsNoLogForACopy(t *testing.T) {
	s := stalledCopy(t)
	leader := s.leader(1)
	s.pay(400)

	// When its disk fills up, the leader cuts the log that it kept for the copy. Payments continue.
	kept, paid := leader.server.Log().BytesFrom(0), len(s.paid)
	leader.group().SetDisk(1<<20, 1<<30)
	s.pay(100)
	now := leader.server.Log().BytesFrom(0)
	require.Less(t, now, kept)
	require.GreaterOrEqual(t, len(s.paid), paid+100)

	// The split still completes.
	leader.group().SetDisk(1<<29, 1<<30)
	s.finish()
}

func TestCopyThatDoesNotFitIsCancelled(t *testing.T) {
	s := stalledCopy(t)
	n := s.nodes[4]
	const size = 1 << 30
	report := func(free uint64, ticks int) {
		for range ticks {
			n.group().SetDisk(free, size)
			s.pay(1)
		}
	}
	report(size/20+1000, 1) // not nearly full yet
	s.drop = nil
	report(size/20+1000, 100)

	// The learner has dropped its partial copy, and the leader says why.
	st := s.leader(1).group().Learners()
	have, _ := n.server.intake.Done()
	require.Zero(t, n.installs)
	require.Zero(t, have)
	require.Len(t, st, 1)
	require.NotEqual(t, raftgroup.CaughtUp, st[0].Phase)
	require.Contains(t, st[0].Note, "too little to fetch a checkpoint")

	// With more space, the split completes.
	report(size/2, 1)
	s.finish()
}

func TestReplacementSaysThatTheCopyDoesNotFit(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 3})
	s.pay(300)
	id := s.leader(1).id%3 + 1
	s.empty(id)
	n := s.nodes[id]
	n.replace = true
	s.start(id)

	// The new server's disk fills up while it waits for the checkpoint.
	s.drop = func(_, _ shard.ServerID, m wire.Message) bool { return wire.TypeOf(m) == wire.TypeCheckpointPart }
	var err error
	s.until("the replacement is refused", func() bool {
		if n.serves() {
			n.group().SetDisk(1<<20, 1<<30)
		}
		_, err = s.leader(1).group().Replace(id, 1, false)
		return err != nil
	})
	require.ErrorContains(t, err, "has only 1 of 1024 MiB free")

	// With more space, a new attempt succeeds.
	s.drop = nil
	n.group().SetDisk(1<<29, 1<<30)
	s.until("the next attempt succeeds", func() bool {
		r, _ := s.leader(1).group().Replace(id, 2, false) // it fails until the warning has expired
		return r.Phase == raftgroup.Promoted
	})
}

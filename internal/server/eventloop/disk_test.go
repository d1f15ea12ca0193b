package eventloop

import (
	"strings"
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
)

// stalledCopy returns a bank that grows onto server 4, which keeps asking for a checkpoint and gets
// no part of it.
func stalledCopy(t *testing.T) *site {
	s := newSite(t, 1, 3)
	s.pay(300)
	s.drop = func(_, _ shard.ServerID, m wire.Message) bool {
		part, ok := m.(*wire.CheckpointPart)
		return ok && part.Kind != wire.PartNone
	}
	s.begin(1, 1)
	s.until("the new server fetches", func() bool { return strings.Contains(s.nodes[4].statusText(), "is fetching") })
	return s
}

func TestFullSourceKeepsNoLogForACopy(t *testing.T) {
	s := stalledCopy(t)
	leader := s.leader(1)
	s.pay(400)
	kept, paid := leader.server.Log().BytesFrom(0), len(s.paid)
	leader.group().SetDisk(1<<20, 1<<30)
	s.pay(100)
	if now := leader.server.Log().BytesFrom(0); now >= kept || len(s.paid) < paid+100 {
		t.Errorf("the log went from %d to %d bytes, with %d of 100 payments", kept, now, len(s.paid)-paid)
	}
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
	st := s.leader(1).group().Learners()
	if have, _ := n.server.intake.Done(); n.installs > 0 || have > 0 || len(st) != 1 || st[0].Phase == raftgroup.CaughtUp ||
		!strings.Contains(st[0].Note, "too little to fetch a checkpoint") {
		t.Fatalf("%d checkpoints were installed and %d bytes are kept; the leader says %+v", n.installs, have, st)
	}
	report(size/2, 1)
	s.finish()
}

func TestReplacementSaysThatTheCopyDoesNotFit(t *testing.T) {
	s := newSite(t, 1, 3)
	s.pay(300)
	id := s.leader(1).id%3 + 1
	s.empty(id)
	n := s.nodes[id]
	n.replace = true
	s.start(id)
	s.drop = func(_, _ shard.ServerID, m wire.Message) bool { return wire.TypeOf(m) == wire.TypeCheckpointPart }
	var err error
	s.until("the replacement is refused", func() bool {
		if n.serves() {
			n.group().SetDisk(1<<20, 1<<30)
		}
		_, err = s.leader(1).group().Replace(id, 1, false)
		return err != nil
	})
	if !strings.Contains(err.Error(), "has only 1 of 1024 MiB free") {
		t.Error(err)
	}
	s.drop = nil
	n.group().SetDisk(1<<29, 1<<30)
	s.until("the next attempt succeeds", func() bool {
		r, _ := s.leader(1).group().Replace(id, 2, false) // it fails until the warning has expired
		return r.Phase == raftgroup.Promoted
	})
}

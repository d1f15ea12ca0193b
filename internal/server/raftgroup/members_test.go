package raftgroup

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// A running server that is removed from the cluster stops with ErrReplaced, even if it was cut off
// at the time. Its next start is refused.
func TestRemovedMemberStops(t *testing.T) {
	for _, cut := range []bool{false, true} {
		b := newCluster(t, 3).boot()
		leader := b.leader()
		gone := leader%3 + 1
		b.cut[gone] = cut
		r := b.members[leader]
		id, voter := r.members.of(gone)
		if !voter {
			t.Fatalf("server %s is no voter", gone)
		}
		r.replacement.change(raftpb.ConfChangeRemoveNode, id)
		b.tick(3)
		if r.members.current.Has(id) || !slices.Contains(r.members.current.Removed, id) {
			t.Fatalf("members %v, removed %v", r.members.all, r.members.current.Removed)
		}
		b.cut[gone] = false
		b.tick(40)
		if !errors.Is(b.fatal[gone], ErrReplaced) {
			t.Errorf("cut off %v: the removed server ended with %v", cut, b.fatal[gone])
		}
		f := NewBootstrapper(BootstrapOptions{Self: *b.asProbe(gone), Peers: []shard.ServerID{leader}, Members: b.founders(), Log: b.logs[gone], State: ledger.New(1)})
		for _, s := range f.Sends() {
			for _, m := range b.answer(leader, gone, s.Message) {
				f.Step(leader, m)
			}
		}
		if !errors.Is(f.Refused(), ErrReplaced) {
			t.Errorf("a removed server is let in: %v", f.Refused())
		}
	}
}

func (b *cluster) asProbe(s shard.ServerID) *wire.Probe {
	return &wire.Probe{Shard: 1, Server: s, Incarnation: 100 + uint32(s), State: wire.ReplicaInitialised, Term: 1 << 20, LastIndex: 1 << 20}
}

// A replacement does not remove a member if the remaining live members would not form a majority,
// or if the member itself is still alive.
func TestReplaceNeedsAMajority(t *testing.T) {
	b := newCluster(t, 3).boot()
	leader := b.leader()
	lost, other := leader%3+1, (leader+1)%3+1
	r := b.members[leader]
	b.tick(2)
	id, _ := r.members.of(lost)
	if err := r.replacement.keepsQuorum(id); err != nil {
		t.Errorf("with both others alive: %v", err)
	}
	otherID, _ := r.members.of(other)
	delete(r.members.heard, otherID)
	if err := r.replacement.keepsQuorum(id); err == nil || !strings.Contains(err.Error(), "would not form a majority") {
		t.Errorf("with only the leader alive: %v", err)
	}
	b.tick(2)
	// A new process waits to join while the old member is alive, so two processes claim to be this
	// server.
	b.kill(lost)
	join := b.asProbe(lost)
	join.State, join.Incarnation = wire.ReplicaJoining, 7
	b.start(lost)
	var refused error
	for range 60 {
		r.Step(lost, join)
		if _, _, refused = r.replacement.step(attempt{server: lost}, false); refused != nil {
			break
		}
		b.tick(1)
	}
	if refused == nil || !strings.Contains(refused.Error(), "two processes") {
		t.Errorf("replacing a live server: %v", refused)
	}
	if _, voter := r.members.of(lost); !voter {
		t.Error("it was removed")
	}
	b.kill(lost)
	for range 60 {
		r.Step(lost, join)
		if _, _, err := r.replacement.step(attempt{server: lost}, false); err != nil && !strings.Contains(err.Error(), "two processes") {
			t.Fatal(err)
		}
		b.tick(1)
	}
	if got, voter := r.members.of(lost); got != RaftID(lost, 7) || voter {
		t.Errorf("member %x, voter %v; want the new incarnation as a learner", got, voter)
	}
}

// A replacement is promoted and then dies. A new attempt to replace that server must not report
// Promoted, however late the dead server's messages arrive.
func TestNewAttemptIgnoresAnEarlierPromotion(t *testing.T) {
	for _, late := range []bool{false, true} {
		b := newCluster(t, 3).boot()
		leader := b.leader()
		lost := leader%3 + 1
		r := b.members[leader]
		r.options.Founders = nil // as if every founder had already been replaced
		ask := func(number uint64) string {
			phase, _, err := r.replacement.step(attempt{lost, number}, false)
			if err != nil {
				t.Fatal(err)
			}
			return phase
		}
		for i := 0; ask(1) != Promoted; i++ {
			if i > 3*aliveTicks {
				t.Fatalf("server %s takes part, and counts as %q", lost, ask(1))
			}
			b.tick(1)
		}
		var said []wire.Message
		b.drop = func(l envelope) bool {
			if l.from == lost && l.to == leader {
				said = append(said, l.m)
			}
			return false
		}
		b.commit()
		b.drop = nil
		b.kill(lost)
		if len(said) == 0 {
			t.Fatal("nothing was heard of the server")
		}
		for range 2 * aliveTicks {
			if late {
				r.Step(lost, b.copied(said[len(said)-1]))
			}
			ask(1)
			if ask(2) == Promoted {
				t.Fatal("a server that died after its replacement counts as replaced once more")
			}
			b.tick(1)
		}
		if late {
			continue
		}
		for _, attempt := range []uint64{1, 2} {
			if got := ask(attempt); got != Waiting {
				t.Errorf("attempt %d, of a server that has been silent for long: %q; want %q", attempt, got, Waiting)
			}
		}
	}
}

func TestAbandonedReplaceAttemptsExpire(t *testing.T) {
	b := newCluster(t, 3).boot()
	r := b.members[b.leader()]
	for n := range uint64(100) {
		r.now = n * joinerTicks
		r.replacement.noteRequest(attempt{server: 2, number: n})
	}
	if n := len(r.replacement.attempts); n > 2 {
		t.Errorf("%d attempts are kept", n)
	}
}

package raftgroup

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// replacementRun is a cluster in which one server is being replaced by a new incarnation.
type replacementRun struct {
	*cluster
	server      shard.ServerID
	incarnation uint32
	began       bool
}

// newReplacementRun returns a cluster in which one follower is down and has missed 20 entries.
func newReplacementRun(t *testing.T) *replacementRun {
	b := newCluster(t, 3).boot()
	r := &replacementRun{cluster: b, server: b.leader()%3 + 1, incarnation: 7}
	b.kill(r.server)
	for range 20 {
		r.commit()
	}
	return r
}

func (r *replacementRun) id() uint64 { return RaftID(r.server, r.incarnation) }

// startNew starts the new incarnation. The first call gives it an empty log.
func (r *replacementRun) startNew() {
	if !r.began {
		r.began, r.logs[r.server] = true, newMemoryLog()
	}
	r.startAs(r.server, r.incarnation)
}

// ask sends the operator's replace request to the leader, if there is one, and then ticks once. The
// new incarnation only sends probes until it has been added as a member, and is then started.
func (r *replacementRun) ask() (phase string) {
	r.t.Helper()
	if r.members[r.server] == nil {
		for _, s := range r.up() {
			r.members[s].Step(r.server, &wire.Probe{Shard: 1, Server: r.server, Incarnation: r.incarnation, State: wire.ReplicaJoining})
		}
		r.settle()
	}
	if l := r.members[r.leader()]; l != nil {
		var reply Replacement
		reply, err := l.Replace(r.server, 1, false)
		require.NoError(r.t, err)
		phase = reply.Phase
		r.settle()
		if r.members[r.server] == nil && slices.Contains(l.members.all, r.id()) {
			r.startNew()
		}
	}
	r.tick(1)
	return phase
}

// finish asks until the replacement is done.
func (r *replacementRun) finish() {
	r.t.Helper()
	for range 600 {
		if r.ask() == Promoted {
			return
		}
	}
	r.t.Fatalf("not done after 600 requests: leader %d, members %v", r.leader(), r.conf())
}

func (r *replacementRun) conf() []ledger.Members {
	var all []ledger.Members
	for _, s := range r.up() {
		all = append(all, r.members[s].Members())
	}
	return all
}

// restart starts a server that was killed.
func (r *replacementRun) restart(s shard.ServerID) {
	if s == r.server {
		r.startNew()
		return
	}
	r.start(s)
}

// victim returns the server that currently has the role "leader", "new" or "other", or 0 if there
// is none.
func (r *replacementRun) victim(part string) shard.ServerID {
	leader := r.leader()
	switch part {
	case "leader":
		return leader
	case "new":
		if r.members[r.server] != nil {
			return r.server
		}
		return 0
	}
	for _, s := range r.shard.Servers {
		if s.ID != leader && s.ID != r.server && r.members[s.ID] != nil {
			return s.ID
		}
	}
	return 0
}

// TestKillAtEveryStepOfAReplacement kills the leader, the new server or the third server after each
// step of a replacement, for a short or a long time. The replacement must still finish, and no
// committed entry may be lost.
func TestKillAtEveryStepOfAReplacement(t *testing.T) {
	plain := newReplacementRun(t)
	// Record the phase after each step of a run without faults. Most steps only wait for the old
	// incarnation to time out, so only every tenth of those is tested.
	var was []string
	for len(was) == 0 || was[len(was)-1] != Promoted {
		was = append(was, plain.ask())
		require.LessOrEqual(t, len(was), 200, "it is not done after 200 steps")
	}
	phases := map[string]bool{}
	for _, part := range []string{"leader", "new", "other"} {
		for _, away := range []int{2, 60} {
			for at := range was {
				if at%10 != 0 && was[at] == Waiting && was[at+1] == Waiting {
					continue
				}
				t.Run(fmt.Sprintf("%s after step %d for %d ticks", part, at, away), func(t *testing.T) {
					phases[killAndFinish(t, part, at, away)] = true
				})
			}
		}
	}
	for _, p := range []string{Waiting, Removed, Learner} {
		require.True(t, phases[p], "no server was killed in phase %q: %v", p, phases)
	}
}

// killAndFinish takes at steps, kills the server with the role part for away ticks, and finishes
// the replacement. It returns the phase at the time of the kill.
func killAndFinish(t *testing.T, part string, at, away int) (phase string) {
	r := newReplacementRun(t)
	for range at {
		phase = r.ask()
	}
	victim := r.victim(part)
	if victim == 0 {
		return ""
	}
	r.kill(victim)
	for range away {
		r.ask()
	}
	if r.members[victim] == nil {
		r.restart(victim)
	}
	r.finish()
	want := append(slices.DeleteFunc(r.founders(), func(id uint64) bool { return ServerOf(id) == r.server }), r.id())
	slices.Sort(want)
	r.waitLeader()
	for range 5 {
		r.commit()
	}
	r.tick(5)
	for _, m := range r.conf() {
		require.Equal(t, want, m.Voters)
		require.Empty(t, m.Learners)
	}
	r.wantAppliedOnce()
	// The new voter counts towards the majority: the cluster commits without the third server.
	other := r.victim("other")
	r.kill(other)
	r.waitLeader()
	r.commit()
	return phase
}

// One follower learns late that the promotion is committed. The replacement must not be reported as
// done before then: if the leader failed, that follower would still use the old membership.
func TestPromotionIsReportedOnceAllMembersKnowIt(t *testing.T) {
	r := newReplacementRun(t)
	delayedTicks := 0
	knows := func(s shard.ServerID) bool { return slices.Contains(r.members[s].Members().Voters, r.id()) }
	other := r.victim("other")
	r.drop = func(l envelope) bool { return delayedTicks < 5 && l.to == other && knows(l.from) }
	for range 600 {
		phase := r.ask()
		if knows(r.leader()) {
			delayedTicks++
		}
		if phase != Promoted {
			continue
		}
		for _, s := range r.shard.Servers {
			require.True(t, knows(s.ID), "it is done, and server %s does not know of it", s.ID)
		}
		require.GreaterOrEqual(t, delayedTicks, 5, "it was done before the other one heard anything")
		return
	}
	t.Fatal("it is never done")
}

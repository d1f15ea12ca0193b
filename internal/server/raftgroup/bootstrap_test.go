package raftgroup

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// bootstrappers is a set of Bootstrappers that exchange messages. A server without one is down.
type bootstrappers map[shard.ServerID]*Bootstrapper

func newTestBootstrapper(s shard.ServerID, incarnation uint32, members []uint64, change func(*BootstrapOptions)) *Bootstrapper {
	state := wire.ReplicaEmpty
	if members != nil {
		state = wire.ReplicaInitialised
	}
	o := BootstrapOptions{Self: wire.Probe{Shard: 1, Server: s, Incarnation: incarnation, State: state}, Members: members}
	for _, p := range []shard.ServerID{1, 2, 3} {
		if p != s {
			o.Peers = append(o.Peers, p)
		}
	}
	if members != nil {
		o.Log, o.State = newMemoryLog(), ledger.New(1)
	}
	if change != nil {
		change(&o)
	}
	return NewBootstrapper(o)
}

func (fs bootstrappers) tick(n int) {
	for range n {
		for s := shard.ServerID(1); s <= 3; s++ {
			if f := fs[s]; f != nil {
				f.Tick()
			}
		}
		fs.deliver()
	}
}

func (fs bootstrappers) deliver() {
	for moved := true; moved; {
		moved = false
		for s := shard.ServerID(1); s <= 3; s++ {
			if fs[s] == nil {
				continue
			}
			for _, m := range fs[s].Sends() {
				if to := fs[m.Server]; to != nil {
					to.Step(s, m.Message)
					moved = true
				}
			}
		}
	}
}

var founding = []uint64{RaftID(1, 11), RaftID(2, 12), RaftID(3, 13)}

func TestAllEmptyFormTheGroup(t *testing.T) {
	// Two of three servers wait for the third.
	fs := bootstrappers{1: newTestBootstrapper(1, 11, nil, nil), 2: newTestBootstrapper(2, 12, nil, nil)}
	fs.tick(200)
	_, ok := fs[1].Done()
	require.False(t, ok, "formed without hearing server 3")
	require.Equal(t, []shard.ServerID{3}, fs[1].WaitingFor())

	// When it starts, all agree on the founders.
	fs[3] = newTestBootstrapper(3, 13, nil, nil)
	fs.tick(10)
	for s, f := range fs {
		m, ok := f.Done()
		require.True(t, ok, "server %d", s)
		require.Equal(t, founding, m, "server %d", s)
	}
}

func TestEmptyFounderJoinsTheGroupFormedWithIt(t *testing.T) {
	fs := bootstrappers{1: newTestBootstrapper(1, 11, founding, nil), 2: newTestBootstrapper(2, 12, nil, nil)}
	fs.tick(5)
	m, ok := fs[2].Done()
	require.True(t, ok)
	require.Equal(t, founding, m)
}

// A replacement that crashes before it has recorded the founders restarts with an empty directory.
// It must record the founders rather than the current members, or its next start would be refused
// as foreign.
func TestNewMemberRemembersTheFounders(t *testing.T) {
	f := newTestBootstrapper(2, 99, nil, nil)
	f.Step(1, &wire.ProbeReply{Shard: 1, Server: 1, Incarnation: 11, State: wire.ReplicaInitialised, About: RaftID(2, 99), Verdict: wire.VerdictOK,
		Members: []uint64{founding[0], founding[2], RaftID(2, 99)}, Founding: founding})
	m, ok := f.Done()
	require.True(t, ok)
	require.Equal(t, founding, m)
}

func TestEmptiedDirectoryIsRefused(t *testing.T) {
	fs := bootstrappers{1: newTestBootstrapper(1, 11, founding, nil), 2: newTestBootstrapper(2, 99, nil, nil), 3: newTestBootstrapper(3, 13, founding, nil)}
	fs.tick(5)
	require.ErrorIs(t, fs[2].Refused(), ErrEmptied)
	_, ok := fs[2].Done()
	require.False(t, ok, "an emptied directory takes part")
}

func TestForceBootstrapsWithTheReachableServers(t *testing.T) {
	force := func(o *BootstrapOptions) { o.Force = true }
	fs := bootstrappers{1: newTestBootstrapper(1, 11, nil, force), 2: newTestBootstrapper(2, 12, nil, nil)}
	fs.tick(forceTicks - 1)
	_, ok := fs[1].Done()
	require.False(t, ok, "formed before the wait was over")
	fs.tick(10)
	for _, s := range []shard.ServerID{1, 2} {
		m, ok := fs[s].Done()
		require.True(t, ok, "server %d", s)
		require.Equal(t, founding[:2], m, "server %d", s)
	}
}

func TestForceDoesNotOverrideAnExistingGroup(t *testing.T) {
	force := func(o *BootstrapOptions) { o.Force = true }
	fs := bootstrappers{1: newTestBootstrapper(1, 11, founding, nil), 2: newTestBootstrapper(2, 99, nil, force)}
	fs.tick(forceTicks + 10)
	require.ErrorIs(t, fs[2].Refused(), ErrEmptied)
}

func TestInitialisedWaitsForVerdictsThenStarts(t *testing.T) {
	f := newTestBootstrapper(1, 11, founding, nil)
	fs := bootstrappers{1: f}
	fs.tick(verdictTicks - 1)
	_, ok := f.Done()
	require.False(t, ok, "started before the wait for verdicts was over")
	fs.tick(1)
	m, ok := f.Done()
	require.True(t, ok)
	require.Equal(t, founding, m)
}

func TestServerOfAnotherShardIsRefused(t *testing.T) {
	fs := bootstrappers{
		1: newTestBootstrapper(1, 11, founding, nil),
		2: newTestBootstrapper(2, 12, nil, func(o *BootstrapOptions) { o.Self.Shard = 2 }),
	}
	fs.tick(5)
	require.ErrorIs(t, fs[2].Refused(), ErrForeign)
}

func TestRolledBackDirectoryIsRefused(t *testing.T) {
	t.Run("leader refuses a follower", func(t *testing.T) {
		b := newCluster(t, 3).boot()
		lead := b.leader()
		b.wantRolledBackRefused(lead%3+1, lead)
	})
	t.Run("follower refuses the leader", func(t *testing.T) {
		b := newCluster(t, 3).boot()
		lead := b.leader()
		b.wantRolledBackRefused(lead, lead%3+1)
	})
}

// A heartbeat's commit index never exceeds what the follower has acknowledged. If it is beyond the
// follower's log, that log was rolled back, and the follower must stop with ErrRolledBack.
func TestHeartbeatShowsRollBack(t *testing.T) {
	b := newCluster(t, 3).boot()
	leader := b.leader()
	back := leader%3 + 1
	r := b.members[back]
	last, err := r.options.Log.LastIndex()
	require.NoError(t, err)
	term, from := r.Term(), b.members[leader].id
	beat := func(commit uint64) error {
		m := &raftpb.Message{Type: raftpb.MsgHeartbeat.Enum(), From: &from, To: &r.id, Term: &term, Commit: &commit}
		head, _ := encodeRaft(m)
		r.Step(leader, &wire.Raft{Shard: 1, From: from, To: r.id, Messages: [][]byte{head}})
		return r.output.Take().Fatal
	}

	// A commit index at the end of the log is fine. One beyond it is not.
	require.NoError(t, beat(last))
	err = beat(last + 1)
	require.ErrorIs(t, err, ErrRolledBack)
	require.ErrorContains(t, err, fmt.Sprintf("index %d", last+1))
}

// wantRolledBackRefused makes server back probe with a shorter log than it had acknowledged, and
// checks that the witness refuses it.
func (b *cluster) wantRolledBackRefused(back, witness shard.ServerID) {
	t := b.t
	t.Helper()
	for range 9 {
		b.commit()
	}
	b.tick(3)
	b.kill(back)
	probe := &wire.Probe{Shard: 1, Server: back, Incarnation: 100 + uint32(back), State: wire.ReplicaInitialised,
		Term: b.members[witness].Term(), LastIndex: 5, Founding: b.founders()}
	reply, _ := b.answer(witness, back, probe)[0].(*wire.ProbeReply)
	require.NotNil(t, reply)
	require.Equal(t, wire.VerdictRolledBack, reply.Verdict)
	require.Greater(t, reply.RememberedIndex, uint64(5))
	f := NewBootstrapper(BootstrapOptions{Self: *probe, Members: b.founders(), Peers: []shard.ServerID{witness}, Log: newMemoryLog(), State: ledger.New(1)})
	f.Step(witness, reply)
	require.ErrorIs(t, f.Refused(), ErrRolledBack)
}

func TestStaleProbeDoesNotBanAHealthyPeer(t *testing.T) {
	b := newCluster(t, 3).boot()
	lead := b.leader()
	follower := lead%3 + 1
	for range 9 {
		b.commit()
	}
	b.tick(3)

	// A probe from before those commits arrives late.
	b.members[lead].Step(follower, &wire.Probe{Shard: 1, Server: follower, Incarnation: 100 + uint32(follower),
		State: wire.ReplicaInitialised, Term: 1, LastIndex: 1, Founding: b.founders()})
	b.tick(5)
	require.NoError(t, b.fatal[follower], "a healthy server stopped")
	b.commit()
	b.tick(3)
	b.wantAppliedOnce()
}

func TestProbeInAnotherServersNameIsIgnored(t *testing.T) {
	b := newCluster(t, 3).boot()
	lead := b.leader()
	r := b.members[lead]
	follower, third := lead%3+1, (lead+1)%3+1
	b.tick(3)
	old := &wire.Probe{Shard: 1, Server: follower, Incarnation: 100 + uint32(follower), State: wire.ReplicaEmpty}
	r.Step(follower, old)
	banned := RaftID(follower, 100+uint32(follower))
	require.NotNil(t, r.peers.refused[banned], "an emptied directory is not refused")
	r.Step(third, old) // sent in the follower's name
	require.NotNil(t, r.peers.refused[banned], "a probe in another server's name lifts the verdict on it")
}

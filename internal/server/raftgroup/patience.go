package raftgroup

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// A server sends nothing while it waits for a sync, and a vote takes two syncs (see Output.Mark).
// With fixed timeouts, a candidate would give up on a slow voter again and again, and a leader that
// depends on a slow follower would step down at every write. A server that has measured slowness
// therefore runs Raft's clock more slowly: only every n-th tick counts, where n is called the
// stride. Safety does not depend on that clock, because no read relies on a lease.
//
//   - A candidate or leader waits for the slowest voter that its majority needs, including itself.
//   - A follower waits longer only if its own disk is slow. It then neither deposes a leader that is
//     no slower, nor competes with a faster follower. It still votes after the ordinary timeout, so
//     a fast follower replaces a slow or dead leader (see forgetSilentLeader).
//
// A failed election is no measurement, so an ordinary split vote changes nothing.

const (
	tickNs = 50e6
	// maxStride stretches the election timeout to between 4 and 8 s.
	maxStride = 8
	// maxWaitTicks is the longest wait for a peer that counts as slowness and not as an outage: 5 s.
	maxWaitTicks = 100
	// The estimate of a peer's vote is halved after calmTicks (10 s) without a similar measurement,
	// but only if there were calmSyncs writes. An idle cluster learns nothing about its disks.
	calmTicks = 200
	calmSyncs = 4
	// If round trips are nearly as long as Raft's jitter, most elections end in a split vote. The
	// rival with the higher raft id then waits yieldFactor times as long, so that the other one wins.
	yieldFactor = 3
)

// strideFor returns the stride at which the shortest election timeout outlasts a wait by half.
func strideFor(waitTicks uint64) uint64 {
	timeoutTicks := waitTicks + waitTicks/2
	stride := (timeoutTicks + ElectionTicks - 1) / ElectionTicks
	return min(max(stride, 1), maxStride)
}

// slowVoters estimates how long the other voters of a majority take to vote.
type slowVoters struct {
	voteTicks uint64
	// confirmedAt is the tick at which voteTicks was last measured or halved, and syncs counts this
	// server's syncs since then.
	confirmedAt uint64
	syncs       int
	// campaignTerm is the term of this server's last election, and campaignAt the tick at which it
	// requested the votes.
	campaignTerm, campaignAt uint64
}

func (v *slowVoters) measured(voteTicks, now uint64) {
	if voteTicks > v.voteTicks/2 {
		v.confirm(max(voteTicks, v.voteTicks), now)
	}
}

func (v *slowVoters) decay(now uint64) {
	if now-v.confirmedAt >= calmTicks && v.syncs >= calmSyncs {
		v.confirm(v.voteTicks/2, now)
	}
}

func (v *slowVoters) confirm(voteTicks, now uint64) {
	v.voteTicks = voteTicks
	v.confirmedAt = now
	v.syncs = 0
}

// noteCampaign records when a request for a vote is sent.
func (g *Group) noteCampaign(m *raftpb.Message) {
	if m.GetType() == raftpb.MsgVote {
		g.slowVoters.campaignTerm = m.GetTerm()
		g.slowVoters.campaignAt = g.now
	}
}

// measureVoter measures the wait for a response that has needed a write. The response counts even
// if it comes after its election has timed out, or after the leader has stepped down. heardAt is the
// tick of the sender's previous frame.
//
// A leader has waited for a follower only while the others that answered were no majority. The
// commit index cannot tell that, because a late follower may be the first to store a new entry.
//
// A peer that returns from a restart or a partition first answers a heartbeat or rejects an append,
// so its absence is not measured.
func (g *Group) measureVoter(m *raftpb.Message, heardAt uint64) {
	v := &g.slowVoters
	if m.GetTerm() != v.campaignTerm || !slices.Contains(g.members.current.Voters, m.GetFrom()) {
		return
	}
	var waitTicks, voteTicks uint64
	switch {
	case m.GetType() == raftpb.MsgAppResp && !m.GetReject():
		waitTicks = g.now - max(heardAt, v.campaignAt, g.members.majorityAnsweredAt(m.GetFrom()))
		voteTicks = 2 * waitTicks
	case m.GetType() == raftpb.MsgVoteResp && g.lead() == raft.None:
		waitTicks = g.now - v.campaignAt
		voteTicks = waitTicks
		if m.GetReject() && m.GetFrom() < g.id {
			voteTicks *= yieldFactor
		}
	}
	if waitTicks > 0 && waitTicks <= maxWaitTicks {
		v.measured(voteTicks, g.now)
	}
}

// forgetSilentLeader lets a follower answer a pre-vote once its leader has been silent for the
// ordinary timeout. Raft would ignore it until the extended timeout. The follower keeps its term and
// its vote, and the leader's next message restores it. On other roles, this has no effect.
func (g *Group) forgetSilentLeader(m *raftpb.Message) {
	if m.GetType() == raftpb.MsgPreVote && g.now-g.members.leaderHeardAt >= ElectionTicks {
		_ = g.node.ForgetLeader() // it cannot fail
	}
}

// stride returns how many ticks count as one for Raft's timeouts.
func (g *Group) stride(role raft.StateType) uint64 {
	own := &g.fitness.syncs
	if role == raft.StateFollower || role == raft.StatePreCandidate {
		return strideFor(uint64(own.repeatedNs / tickNs))
	}
	// A candidate's last sync is that of its own vote. If that was slow, the other disks may be too.
	ownVoteTicks := uint64(2 * max(own.repeatedNs, own.lastNs) / tickNs)
	return strideFor(max(ownVoteTicks, g.slowVoters.voteTicks))
}

// tickRaft advances Raft's clock. A leader sends heartbeats at every tick whatever its stride, because
// its followers may have a shorter one.
func (g *Group) tickRaft() {
	g.slowVoters.decay(g.now)
	role := g.node.BasicStatus().RaftState
	switch {
	case g.now%g.stride(role) == 0:
		g.node.Tick()
	case role == raft.StateLeader:
		// Raft has no call for this. It accepts a local message only from a local sender.
		_ = g.node.Step(&raftpb.Message{Type: raftpb.MsgBeat.Enum(), From: new(raft.LocalAppendThread)})
	}
}

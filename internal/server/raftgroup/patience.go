package raftgroup

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// A server sends nothing while it waits for a sync, and a vote takes two syncs (see Output.Mark).
// With fixed timeouts, a candidate would give up on a slow voter again and again, and a leader that
// depends on a slow follower would step down at every write. A server therefore stops Raft's clock
// during a silence that a sync can explain. Safety does not depend on that clock, because no read
// relies on a lease.
//
//   - A candidate waits for its votes until another server shows that it is not writing one.
//   - A leader waits for its majority if any voter has been slow. It cannot tell a slow follower
//     from being deaf itself, so it sends nothing meanwhile. The followers of a deaf leader then
//     elect another as soon as if it had stepped down.
//   - A follower waits for its leader as long as one of its own syncs takes. It then neither deposes
//     a leader that is no slower, nor competes with a faster follower. It still votes after the
//     ordinary timeout, so a fast follower replaces a slow or dead leader.
//
// TestPauses has the cases that these rules must serve together.

const (
	tickNs = 50e6
	// maxWaitTicks is the longest silence that counts as slowness and not as an outage: 10 s.
	maxWaitTicks = 200
	// A leader waits for waitSyncs syncs of a follower: one that has begun, and the two of a vote.
	waitSyncs = 3
	// The estimate of a voter's sync is halved after calmTicks (10 s) without a similar measurement,
	// but only if there were calmSyncs writes. An idle cluster learns nothing about its disks.
	calmTicks = 200
	calmSyncs = 4
)

// slowVoters estimates how long the slowest other voter is silent when it writes.
type slowVoters struct {
	silentTicks uint64
	// confirmedAt is the tick at which silentTicks was last measured or halved, and syncs counts this
	// server's syncs since then.
	confirmedAt uint64
	syncs       int
}

func (v *slowVoters) measured(silentTicks, now uint64) {
	if silentTicks > v.silentTicks/2 && silentTicks <= maxWaitTicks {
		v.confirm(max(silentTicks, v.silentTicks), now)
	}
}

func (v *slowVoters) decay(now uint64) {
	if now-v.confirmedAt >= calmTicks && v.syncs >= calmSyncs {
		v.confirm(v.silentTicks/2, now)
	}
}

func (v *slowVoters) confirm(silentTicks, now uint64) {
	v.silentTicks = silentTicks
	v.confirmedAt = now
	v.syncs = 0
}

// campaign is this server's last election.
type campaign struct {
	term uint64
	at   uint64 // the tick at which it requested the votes
	// contested is set once waiting longer than the ordinary timeout is of no use.
	contested bool
}

// noteSending records a request for a vote. It also passes the estimate on to a successor, which
// needs the slow follower at once if this server is stopping. Raft ignores that field of the message.
func (g *Group) noteSending(m *raftpb.Message) {
	switch m.GetType() {
	case raftpb.MsgVote:
		g.campaign = campaign{term: m.GetTerm(), at: g.now}
	case raftpb.MsgTimeoutNow:
		m.RejectHint = new(g.slowVoters.silentTicks)
	}
}

// noteVoter learns from a voter's message how long to wait for it. heardAt is the tick of the
// sender's previous frame.
func (g *Group) noteVoter(m *raftpb.Message, heardAt uint64) {
	if !slices.Contains(g.members.current.Voters, m.GetFrom()) {
		return
	}
	inTerm := m.GetTerm() == g.campaign.term
	switch t := m.GetType(); {
	case t == raftpb.MsgTimeoutNow:
		g.slowVoters.measured(m.GetRejectHint(), g.now)

	// These responses have needed a write. They count even after the leader has stepped down. A peer
	// that returns from a restart or a partition first sends something else, so its absence does not.
	case inTerm && !m.GetReject() && (t == raftpb.MsgAppResp || t == raftpb.MsgVoteResp):
		g.members.answered[m.GetFrom()] = g.now
		g.slowVoters.measured(g.now-max(heardAt, g.campaign.at), g.now)

	// After a split vote, only the rival with the lower raft id tries again. Otherwise most elections
	// would be split if round trips are nearly as long as Raft's jitter.
	case inTerm && t == raftpb.MsgVoteResp && m.GetFrom() > g.id:
		g.campaign.contested = true

	// The sender knows of this election, and has given up on it without a vote for this server.
	case t == raftpb.MsgPreVote && m.GetTerm() > g.campaign.term && g.members.answered[m.GetFrom()] < g.campaign.at:
		g.campaign.contested = true
	}
}

// admitPreVote reports whether Raft may see a message, which is true of all but some pre-votes.
//
// Those that have queued up while a server wrote its vote are dropped, because they would depose the
// leader that the vote elects.
//
// A waiting follower would ignore pre-votes, so it forgets a leader that has been silent for the
// ordinary timeout. It keeps its term and its vote, and the leader's next message restores it.
func (g *Group) admitPreVote(m *raftpb.Message) bool {
	switch m.GetType() {
	case raftpb.MsgVote:
		g.members.votingUntil = g.now + maxDelayTicks
	case raftpb.MsgPreVote:
		if g.now-g.members.leaderHeardAt >= ElectionTicks {
			_ = g.node.ForgetLeader() // it cannot fail, and affects only a follower
		}
		return g.now >= g.members.votingUntil
	}
	return true
}

// mayBeDeaf reports whether a leader must send no appends and heartbeats, which would keep its
// followers from replacing it. A follower that was only syncing ends that with its next response, and
// one that was cut off with its pre-vote. Raft then repeats the entries that were not sent.
func (g *Group) mayBeDeaf() bool { return !g.HearsMajority(ElectionTicks) }

// waiting reports whether Raft's clock stands still.
func (g *Group) waiting(status *raft.BasicStatus) bool {
	ownSyncTicks := uint64(g.fitness.syncs.repeatedNs / tickNs)
	switch status.RaftState {
	case raft.StateFollower:
		return g.now-g.members.leaderHeardAt < min(ownSyncTicks, maxWaitTicks/2)
	case raft.StateCandidate:
		return !g.campaign.contested && g.now-g.campaign.at < maxWaitTicks
	case raft.StateLeader:
		// A slow leader misses the ticks in which it would measure followers that are as slow.
		limit := min(waitSyncs*max(g.slowVoters.silentTicks, ownSyncTicks), maxWaitTicks)
		successor := status.LeadTransferee
		return !g.answeredWithin(maxDelayTicks, successor) && g.answeredWithin(limit, successor)
	}
	return false
}

// answeredWithin reports whether a majority has answered within some ticks, and so has the successor
// if there is one. A leader that gave up its handover would append entries, and a successor that is
// still writing its vote would then lose the election.
func (g *Group) answeredWithin(ticks, successor uint64) bool {
	m := g.members
	if successor != raft.None && g.now-m.answered[successor] > ticks {
		return false
	}
	return m.votersWithin(m.answered, ticks) > len(m.current.Voters)/2
}

// tickRaft advances Raft's clock, unless this server is waiting.
func (g *Group) tickRaft() {
	g.slowVoters.decay(g.now)
	status := g.node.BasicStatus()
	switch {
	case !g.waiting(&status):
		g.node.Tick()
	case status.RaftState == raft.StateLeader:
		// Heartbeats keep their interval. Raft has no call for this, and accepts a local message only
		// from a local sender.
		_ = g.node.Step(&raftpb.Message{Type: raftpb.MsgBeat.Enum(), From: new(raft.LocalAppendThread)})
	}
}

package raftgroup

import (
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// errHandsOver means that a proposal was dropped because leadership is being transferred.
var errHandsOver = errors.New("leadership is being handed over")

// sendableBeforeWrite reports whether a raft message may be sent before this turn's write, because
// it promises nothing about the sender's disk. A leader thus replicates entries while it writes
// them itself (Raft thesis, section 10.2.1). All other messages wait, most importantly votes and
// acknowledgements.
func sendableBeforeWrite(t raftpb.MessageType) bool {
	return t == raftpb.MsgApp || t == raftpb.MsgHeartbeat
}

// sendRaft sends the messages for which chosen returns true, in order, in one frame per receiver.
func (g *Group) sendRaft(ms []*raftpb.Message, chosen func(*raftpb.Message) bool) {
	var frames []*wire.Raft // at most one per member, so a linear search is enough
	for _, m := range ms {
		if !chosen(m) {
			continue
		}
		i := slices.IndexFunc(frames, func(f *wire.Raft) bool { return f.To == m.GetTo() })
		if i < 0 {
			i = len(frames)
			frames = append(frames, &wire.Raft{Shard: g.shardOf(ServerOf(m.GetTo())), From: g.id, To: m.GetTo(), TimeNs: g.clocks[g.options.Server]})
			g.send(m.GetTo(), frames[i])
		}
		g.noteSending(m)
		g.addFitReport(m)
		g.addLogReport(m)
		head, data := encodeRaft(m)
		frames[i].Messages = append(frames[i].Messages, head)
		frames[i].Data = append(frames[i].Data, data)
	}
}

// sendMessage sends a raft message that the library has not produced.
func (g *Group) sendMessage(to uint64, m *raftpb.Message) {
	m.From, m.To = &g.id, &to
	g.sendRaft([]*raftpb.Message{m}, func(*raftpb.Message) bool { return true })
}

// stepRaft processes a frame of raft messages from a peer. It drops frames that are addressed to
// another incarnation of this server, or that come from a sender that is not accepted.
func (g *Group) stepRaft(from shard.ServerID, m *wire.Raft) {
	switch {
	case g.inParent(from) && !g.awaitingSplit():
		g.answerParent(m)
		return
	// The log may already continue after SPLIT with entries of the child. The replica must reach
	// SPLIT again before it accepts entries from either cluster.
	case g.awaitingSplit() && g.Replaying():
		return
	case m.To != g.id:
		g.Counters["wrong_incarnation"]++
		if g.awaitingSplit() && g.inCluster(from) {
			// This may be the directory of a removed member. A voter learns that when it campaigns,
			// but a learner has to ask.
			g.probeUnknown(m.From)
		}
		return
	}
	if !g.acceptsSender(from, m.Shard, m.From) || g.alarm != "" {
		return
	}
	heardAt := g.members.heard[m.From]
	g.members.heard[m.From] = g.now
	if g.inCluster(from) {
		g.noteClock(from, m.TimeNs)
	}
	for _, data := range m.Messages {
		msg, err := decodeRaft(data, m.From, m.To)
		if err != nil || raft.IsLocalMsg(msg.GetType()) || !peerMaySend(msg) {
			g.Counters["bad_messages"]++
			continue
		}
		if msg.GetType() == msgAskReport {
			g.stepAskReport(msg)
			continue
		}
		if !g.doubt.admit(msg) || !g.learner.admit(from, msg) {
			continue
		}
		if g.contradicts(msg) {
			return
		}
		if msg.GetType() == raftpb.MsgSnap && g.fetcher.stepOffer(msg) {
			continue
		}
		if msg.GetType() == raftpb.MsgHeartbeat && msg.GetCommit() > g.disk.lastIndex() {
			// A leader never sends a commit index beyond what this replica has acknowledged. So the
			// directory was rolled back, and this heartbeat has arrived before any verdict on a
			// probe. Raft would panic.
			g.out.Fail(rolledBackError(g.options.Server, from, msg.GetTerm(), msg.GetCommit()))
			return
		}
		g.members.noteContact(msg)
		g.noteVoter(msg, heardAt)
		if !g.admitPreVote(msg) {
			continue
		}
		// Step fails only for responses from non-members, which can safely be ignored.
		_ = g.node.Step(msg)
		g.peers.remember(msg, g.commit())
		g.members.noteBacking(msg)
		g.noteFitReport(from, msg)
		g.noteLastResort(msg)
		if msg.GetType() == raftpb.MsgApp {
			g.leaderCommit = max(g.leaderCommit, msg.GetCommit())
		}
	}
}

// peerMaySend rejects the message types that replicas never send to each other, malformed
// snapshots, and heartbeat contexts that the library would read without checking their length.
func peerMaySend(m *raftpb.Message) bool {
	switch m.GetType() {
	case raftpb.MsgApp, raftpb.MsgAppResp, raftpb.MsgVote, raftpb.MsgVoteResp, raftpb.MsgPreVote,
		raftpb.MsgPreVoteResp, raftpb.MsgTimeoutNow, msgAskReport:
		return true
	case raftpb.MsgSnap:
		_, ok := manifestOf(m)
		return ok
	case raftpb.MsgHeartbeat, raftpb.MsgHeartbeatResp:
		return len(m.GetContext()) == 0 || len(m.GetContext()) == 8
	}
	return false
}

// noteRoleChange logs a change of role or leader, and records a won election. soft is nil if
// neither has changed.
func (g *Group) noteRoleChange(soft *raft.SoftState) {
	if soft == nil {
		return
	}
	term := Elections(g.Term())
	switch soft.RaftState {
	case raft.StatePreCandidate, raft.StateCandidate:
		g.out.Event(LevelInfo, "requesting votes", "term", term, "pre_vote", soft.RaftState == raft.StatePreCandidate)
	case raft.StateFollower:
		if soft.Lead != raft.None {
			g.out.Event(LevelInfo, "following leader", "leader", uint64(ServerOf(soft.Lead)), "term", term, EventKey, EventFollowing)
		}
	case raft.StateLeader:
		g.ledTerm = g.Term()
		g.Counters["elections"]++
		g.out.Event(LevelInfo, "elected leader", "term", term, EventKey, EventElected)
	}
}

// raftStorage adapts the log for raft. It reports the membership of the applied state, and its
// snapshots contain only the manifest of a checkpoint (see fetch.go).
type raftStorage struct {
	raft.Storage
	g *Group
}

// InitialState implements raft.Storage.
func (s raftStorage) InitialState() (*raftpb.HardState, *raftpb.ConfState, error) {
	hs, _, err := s.Storage.InitialState()
	return hs, s.g.members.confState(), err
}

// Snapshot implements raft.Storage.
func (s raftStorage) Snapshot() (*raftpb.Snapshot, error) {
	m, ok := s.g.feeder.pin()
	if !ok {
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	return &raftpb.Snapshot{Data: m.AppendTo(nil), Metadata: &raftpb.SnapshotMetadata{
		Index: &m.Index, Term: &m.Term, ConfState: s.g.members.confState(),
	}}, nil
}

// quietLogger discards the raft library's log, because the Group reports what matters as events.
// Fatal and Panic still panic.
type quietLogger struct{}

func (quietLogger) Debug(...any)              {}
func (quietLogger) Debugf(string, ...any)     {}
func (quietLogger) Error(...any)              {}
func (quietLogger) Errorf(string, ...any)     {}
func (quietLogger) Info(...any)               {}
func (quietLogger) Infof(string, ...any)      {}
func (quietLogger) Warning(...any)            {}
func (quietLogger) Warningf(string, ...any)   {}
func (quietLogger) Fatal(v ...any)            { panic(fmt.Sprint(v...)) }
func (quietLogger) Fatalf(f string, v ...any) { panic(fmt.Sprintf(f, v...)) }
func (quietLogger) Panic(v ...any)            { panic(fmt.Sprint(v...)) }
func (quietLogger) Panicf(f string, v ...any) { panic(fmt.Sprintf(f, v...)) }

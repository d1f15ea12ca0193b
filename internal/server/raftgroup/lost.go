package raftgroup

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/wire"
)

// noteEmptied records when a server first probed with an empty directory that is not a member. It
// clears the record if the server has data again, or has become a member.
func (m *members) noteEmptied(p *wire.Probe) {
	switch _, noted := m.emptied[p.Server]; {
	case p.State == wire.ReplicaInitialised || m.current.Has(RaftID(p.Server, p.Incarnation)):
		delete(m.emptied, p.Server)
	case !noted:
		m.emptied[p.Server] = m.now
	}
	m.logLost()
}

// noteBacking records when a peer grants this replica a vote or pre-vote, or answers its heartbeat.
// Either shows that the peer has no committed entry that this replica lacks.
func (m *members) noteBacking(msg *raftpb.Message) {
	if len(m.emptied) == 0 {
		return
	}
	switch msg.GetType() {
	case raftpb.MsgPreVoteResp, raftpb.MsgVoteResp:
		if msg.GetReject() {
			return
		}
	case raftpb.MsgHeartbeatResp:
		if !m.IsLeader() || msg.GetTerm() != m.Term() {
			return
		}
	default:
		return
	}
	m.backed[msg.GetFrom()] = m.now
	m.logLost()
}

// logLost logs the loss of a majority once.
func (m *members) logLost() {
	lost := m.lost()
	if lost != nil && !m.lostLogged {
		m.out.Event(LevelError, lostError(m.options.Cluster.Shard, lost).Error(), EventKey, EventLostMajority)
	}
	m.lostLogged = lost != nil
}

// lost returns the voters that have lost their data if the remaining ones are not a majority, and
// nil otherwise.
//
// It uses the voters at the end of this replica's log, because a membership change may have been
// committed without this replica's knowledge. In a cluster of five, the change need not even be in
// its log. Every other voter that still has its data must therefore have shown, after the loss,
// that its log is no newer than this replica's. If a voter has a newer log, that voter reports the
// loss instead.
func (m *members) lost() []uint64 {
	if len(m.emptied) == 0 {
		return nil
	}
	var lost, others []uint64
	newest := uint64(0) // tick of the latest loss
	voters := m.lastVoters()
	for _, id := range voters {
		switch since, emptied := m.emptied[ServerOf(id)]; {
		case id == m.id:
		// A member that is still sending has its data: another process is using its server's number.
		case emptied && m.heard[id] <= since+maxDelayTicks:
			lost = append(lost, id)
			newest = max(newest, since)
		default:
			others = append(others, id)
		}
	}
	if n := len(voters); n-len(lost) > n/2 {
		return nil
	}
	mayKnowMore := func(id uint64) bool { return m.backed[id] <= newest+maxDelayTicks }
	if slices.ContainsFunc(others, mayKnowMore) {
		return nil
	}
	// Followers do not hear from each other, but a leader that is still sending has a majority.
	if leader := m.node.BasicStatus().Lead; leader != m.id && m.heard[leader] > newest+maxDelayTicks {
		return nil
	}
	return lost
}

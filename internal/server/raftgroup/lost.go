package raftgroup

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/wire"
)

// noteEmptied records when a server first appeared without the data of its member.
func (m *members) noteEmptied(p *wire.Probe) {
	switch _, noted := m.emptied[p.Server]; {
	case p.State == wire.ReplicaInitialised || m.current.Has(RaftID(p.Server, p.Incarnation)):
		delete(m.emptied, p.Server)
	case !noted:
		m.emptied[p.Server] = m.now
	}
	m.logLost()
}

// noteBacking records a message which shows that its sender has no committed entry that this
// replica lacks: it would vote for this replica, or follows it.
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

// lost returns the voters that have lost their data if they leave no majority, and nil otherwise.
//
// The voters are those at the end of this replica's log, since a membership change may have been
// committed without this replica knowing. In a cluster of five, the change need not even be in its
// log. The verdict therefore also requires that every other voter that still has its data has
// shown, after the loss, that its log is no newer. If one is newer, that replica gives the verdict.
func (m *members) lost() []uint64 {
	if len(m.emptied) == 0 {
		return nil
	}
	var lost, others []uint64
	newest := uint64(0)
	voters := m.lastVoters()
	for _, id := range voters {
		switch since, emptied := m.emptied[ServerOf(id)]; {
		case id == m.id:
		// A member that is still sending has its data: another process is using its server's number.
		case emptied && m.heard[id] <= since+onTheWayTicks:
			lost = append(lost, id)
			newest = max(newest, since)
		default:
			others = append(others, id)
		}
	}
	if n := len(voters); n-len(lost) > n/2 {
		return nil
	}
	mayKnowMore := func(id uint64) bool { return m.backed[id] <= newest+onTheWayTicks }
	if slices.ContainsFunc(others, mayKnowMore) {
		return nil
	}
	// Followers do not hear from each other, but a leader that is still sending has a majority.
	if leader := m.node.BasicStatus().Lead; leader != m.id && m.heard[leader] > newest+onTheWayTicks {
		return nil
	}
	return lost
}

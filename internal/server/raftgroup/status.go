package raftgroup

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"go.etcd.io/raft/v3"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Status is a replica's view of its Raft group.
type Status struct {
	Role   raft.StateType
	Leader shard.ServerID // 0 if unknown
	Term   uint64         // as shown to users (see Elections)
	Commit uint64
	// Learner is set on a new server of a split that has not applied its SPLIT.
	Learner bool
}

// Status returns this replica's view of its group.
func (g *Group) Status() Status {
	st := g.node.BasicStatus()
	s := Status{Role: st.RaftState, Leader: g.Leader(), Term: Elections(st.GetTerm()), Commit: st.GetCommit(), Learner: g.awaitingSplit()}
	if g.alarm != "" {
		s.Role, s.Leader = raft.StateFollower, 0 // the replica no longer takes part in Raft
	}
	return s
}

// RoleText names the role as users see it.
func (s Status) RoleText() string {
	if s.Learner {
		return "learner"
	}
	switch s.Role {
	case raft.StateLeader:
		return "leader"
	case raft.StateFollower:
		return "follower"
	}
	return "candidate"
}

// Peer is what a replica knows of another member.
type Peer struct {
	Server shard.ServerID
	// Behind is how many committed entries it has not acknowledged. Only a leader knows.
	Behind uint64
	// AheadNs is how far this server's clock is ahead of the peer's. It is valid only if Heard is
	// set, which requires a recent message. Followers hear only from their leader.
	AheadNs int64
	Heard   bool
}

// Peers returns what this replica knows of the other members of its cluster.
func (g *Group) Peers() []Peer {
	var peers []Peer
	for _, id := range g.members.all {
		if id == g.id || !g.inCluster(ServerOf(id)) {
			continue
		}
		p := Peer{Server: ServerOf(id)}
		if g.IsLeader() {
			p.Behind = g.commit() - min(g.commit(), g.progress(id).Match)
		}
		if at, ok := g.members.heard[id]; ok && g.now-at <= 2*HeartbeatTicks { // else too old to compare
			p.Heard, p.AheadNs = true, g.clocks[g.options.Server]-g.clocks[p.Server]
		}
		peers = append(peers, p)
	}
	return peers
}

// Alarms reports, for each alarm by name, whether this replica has raised it.
func (g *Group) Alarms() map[string]bool {
	return map[string]bool{
		"lost_data":        g.alarm != "" || g.members.lost() != nil,
		"states_differ":    len(g.states.differs) > 0,
		"disk_nearly_full": g.disks.own != "",
	}
}

// Members returns the membership as of the last applied entry.
func (g *Group) Members() ledger.Members { return g.members.current }

// ReplaysTo returns the commit index that the log had recorded when the Group was created.
func (g *Group) ReplaysTo() uint64 { return g.startCommit }

// Replaying reports whether the replica is still applying what was committed before it started.
func (g *Group) Replaying() bool { return g.disk.lastApplied().Index < g.startCommit }

// NotServing returns the reason why this replica cannot take part in its group, or "".
func (g *Group) NotServing() string {
	lost := g.members.lost()
	switch {
	case g.alarm != "":
		return g.alarm
	case lost != nil:
		return lostError(g.options.Cluster.Shard, lost).Error()
	case g.Replaying():
		return fmt.Sprintf("is replaying its log: %d of %d entries", g.disk.lastApplied().Index, g.startCommit)
	case g.awaitingSplit():
		return g.joiningText()
	case g.fetcher.active:
		have, of := g.options.Intake.Done()
		return fmt.Sprintf("is far behind and is fetching a checkpoint from server %s (%d%% done)", ServerOf(g.fetcher.from), 100*have/max(1, of))
	case g.LogInDoubt():
		return g.doubt.text()
	case g.Leader() == 0:
		return "has no contact with a leader"
	}
	return ""
}

// Lag says how far this replica is behind its leader, or returns "" if it is close enough to lead.
func (g *Group) Lag() string {
	applied := g.disk.lastApplied().Index
	if applied+maxFitLag >= g.leaderCommit {
		return ""
	}
	return fmt.Sprintf("is catching up with its leader: it has applied %d of %d entries", applied, g.leaderCommit)
}

// OtherVoters returns the other servers that have a vote in this replica's cluster.
func (g *Group) OtherVoters() (servers []shard.ServerID) {
	for _, id := range g.members.current.Voters {
		if id != g.id && g.inCluster(ServerOf(id)) {
			servers = append(servers, ServerOf(id))
		}
	}
	return servers
}

// Note describes this replica's most important problem, or returns "" if it has none.
func (g *Group) Note() string {
	if text := g.NotServing(); text != "" {
		return text
	}
	if len(g.states.differs) > 0 {
		return g.differsText(slices.Min(slices.Collect(maps.Keys(g.states.differs)))) // order does not matter
	}
	return cmp.Or(g.disks.own, g.handover.overdue())
}

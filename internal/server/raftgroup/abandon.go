package raftgroup

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/shard"
)

// abandonTicks is how long an operator's decision stays in force: 30 s.
const abandonTicks = 600

// abandoned are the absent voters that an operator has given up. Servers in doubt (doubt.go) stop
// waiting for them, and the next leader removes them. Without the removal, such a voter could
// return with an entry that the cluster has lost, raise the alarm, and stop the cluster again.
type abandoned struct {
	ids   []uint64
	until uint64 // tick at which ids is cleared
}

func (a *abandoned) has(id uint64) bool { return slices.Contains(a.ids, id) }

// Abandon gives up the given servers, except for those that are alive. It has that effect only
// while this replica has no leader. The result is true once this replica is the leader, none of the
// servers is a voter any more, and the running voters know that.
func (g *Group) Abandon(servers []shard.ServerID) (removed bool) {
	a := g.doubt.abandoned
	_, voters := g.doubt.newest()
	var named []uint64
	for _, id := range slices.Concat(voters, g.members.current.Voters) {
		if slices.Contains(servers, ServerOf(id)) {
			named = append(named, id)
		}
	}
	if g.lead() == raft.None && len(named) > 0 {
		if len(a.ids) == 0 {
			g.out.Event(LevelWarn, "an operator has abandoned absent servers", "servers", servers)
		}
		a.ids = slices.DeleteFunc(slices.Clone(named), g.members.alive)
		a.until = g.now + abandonTicks
	}
	return g.IsLeader() && g.OwnTermApplied() && len(named) == 0 && g.replacement.confirm()
}

// tickAbandoned lets a leader remove the abandoned servers, unless they have returned.
func (g *Group) tickAbandoned() {
	a := g.doubt.abandoned
	if g.now > a.until {
		a.ids = nil
	}
	a.ids = slices.DeleteFunc(a.ids, g.members.alive)
	at := slices.IndexFunc(a.ids, g.members.current.Has)
	if at >= 0 && g.IsLeader() && g.OwnTermApplied() {
		g.replacement.change(raftpb.ConfChangeRemoveNode, a.ids[at])
	}
}

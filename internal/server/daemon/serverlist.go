package daemon

import (
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/storage/datadir"
)

// ErrOtherServers means that the configuration's list of a cluster's servers differs from the
// actual one. Clients refuse a server with such a configuration, so it must exit before it can
// become leader.
var ErrOtherServers = errors.New("a cluster's servers cannot be changed in the configuration")

func otherServers(c *shard.Cluster, source string, actual []shard.ServerID) error {
	return fmt.Errorf("%w: it lists the servers %v for %s, but %s has %v. If raftbank add-servers prepare has changed "+
		"the file, stop all servers, and then start them with the new one. Otherwise undo the change, and use that command to add servers",
		ErrOtherServers, serverIDs(c.Servers), c.Shard, source, actual)
}

func serverIDs(servers []shard.Server) (ids []shard.ServerID) {
	for _, s := range servers {
		ids = append(ids, s.ID)
	}
	slices.Sort(ids)
	return ids
}

// checkServers compares the configured servers with the actual ones. It runs before the server
// casts its first Raft vote.
func (n *node) checkServers() error {
	if n.cluster.Parent == 0 {
		founders, _ := n.dir.Members()
		members := slices.Concat(founders, n.server.Replica().Group.Members().Voters)
		if err := n.checkMembers(members); err != nil {
			return err
		}
	}
	return n.checkWithPeers(serverIDs(n.cluster.Servers))
}

// checkMembers compares the configured servers of a cluster that did not come from a split with
// members, the Raft ids of its original and current voters. The configuration may list more servers
// only if they are marked as added, or if the cluster was founded with --force-bootstrap. The
// longer list is then recorded in the data directory, so that the server refuses the earlier
// configuration from then on.
func (n *node) checkMembers(members []uint64) error {
	var actual []shard.ServerID
	for _, id := range members {
		actual = append(actual, raftgroup.ServerOf(id))
	}
	slices.Sort(actual)
	actual = slices.Compact(actual)
	listed := serverIDs(n.cluster.Servers)
	recorded, err := n.dir.Servers()
	if err != nil {
		return err
	}
	if recorded != nil {
		actual = recorded
	}
	if slices.Equal(listed, actual) {
		return nil
	}
	refusal := otherServers(n.cluster, "the data directory", actual)
	unlisted := func(id shard.ServerID) bool { return !slices.Contains(listed, id) }
	unexpected := func(id shard.ServerID) bool { return !slices.Contains(actual, id) && !n.cluster.IsAdded(id) }
	switch {
	case slices.ContainsFunc(actual, unlisted):
		return refusal
	case !slices.ContainsFunc(listed, unexpected):
		// Refuse the new list while most servers still have the old one. Clients could not use this
		// server if it became the leader.
		if err := n.checkWithPeers(actual); err != nil {
			return err
		}
		return n.dir.SetServers(listed)
	case recorded != nil:
		return refusal
	case n.o.ForceBootstrap || len(actual)%2 == 0 || !slices.Contains(actual, n.me.ID):
		return n.dir.SetServers(listed)
	}
	return datadir.Explain(ErrOtherServers, "%v. Only if the list is unchanged, and %s was created with --force-bootstrap, "+
		"start this server once more with that flag", refusal, n.cluster.Shard)
}

// checkWithPeers checks the server lists of all founding clusters, because the data directory
// records only this cluster's. The configuration counts as wrong if a majority of the given servers
// is configured with a different list.
func (n *node) checkWithPeers(servers []shard.ServerID) error {
	for _, c := range n.o.Topology.Founding().Clusters {
		differing := 0
		for _, peer := range servers {
			theirs := n.net.PeerTopology(peer)
			if theirs == nil || theirs.Cluster(c.Shard) == nil {
				continue
			}
			actual := serverIDs(theirs.Cluster(c.Shard).Servers)
			if !slices.Equal(actual, serverIDs(c.Servers)) {
				differing++
			}
			if differing > len(servers)/2 {
				return otherServers(&c, "the configuration of server "+peer.String(), actual)
			}
		}
	}
	return nil
}

// checkSplit compares the configured servers of a cluster that was created by a split with those in
// the applied split.
func (n *node) checkSplit(splits []shard.Split) error {
	for _, s := range splits {
		actual := serverIDs(s.Servers)
		if s.Child == n.cluster.Shard && slices.Contains(actual, n.me.ID) && !slices.Equal(actual, serverIDs(n.cluster.Servers)) {
			return otherServers(n.cluster, "the bank's log", actual)
		}
	}
	return nil
}

package cli

import (
	"context"
	"fmt"
	"slices"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/network/transport"
)

var _ Faults = (*demoBank)(nil)

// Leader returns who leads a cluster, waiting for an election that is under way.
func (b *demoBank) Leader(ctx context.Context, id shard.ID) (int, error) {
	c := b.topology.Cluster(id)
	if c == nil {
		return 0, b.unknown(id)
	}
	l, err := b.awaitLeader(ctx, c)
	return l.Server, err
}

// Servers returns a cluster's servers that are in a state, in order.
func (b *demoBank) Servers(id shard.ID, in serverState) ([]int, error) {
	c := b.topology.Cluster(id)
	if c == nil {
		return nil, b.unknown(id)
	}
	var list []int
	for _, s := range c.Servers {
		if n := int(s.ID); in == serverAny || b.sup.state(n) == in {
			list = append(list, n)
		}
	}
	return list, nil
}

// unknown says that the bank has no such cluster or server.
func (b *demoBank) unknown(what any) error {
	return usageError("%v does not exist: this bank has servers %s", what, serverNumbers(b.topology))
}

// DownSince returns when a server ended; zero: it runs.
func (b *demoBank) DownSince(n int) time.Time {
	_, at := b.sup.end(n)
	return at
}

// Change does something to server n, and returns what its cluster did about it.
func (b *demoBank) Change(ctx context.Context, fault string, n int) (string, error) {
	_, c, ok := b.topology.Server(shard.ServerID(n))
	if !ok {
		return "", b.unknown(fmt.Sprintf("server %d", n))
	}
	var err error
	did := ""
	switch fault {
	case "Kill":
		did, err = "killed", b.sup.kill(n)
	case "Pause":
		did, err = "paused", b.sup.pause(n)
	case "Resume":
		did, err = "resumed", b.sup.resume(n)
	case "Restart":
		did = "restarted"
		if err = b.sup.start(n); err == nil {
			err = b.tell(ctx, n) // a new process has forgotten its partition
		}
	}
	if err != nil {
		e := failure(client.CodeRefused, "%v", err)
		if !b.sup.serving(n) {
			e = e.hint("bring it back with: Restart %d (killed) or Resume %d (paused)", n, n)
		}
		return "", e
	}
	return b.follow(ctx, fmt.Sprintf("%s server %d of %s", did, n, c.Shard), *c)
}

// follow waits until clusters have dealt with what was done, and says how.
func (b *demoBank) follow(ctx context.Context, did string, clusters ...shard.Cluster) (string, error) {
	begin := time.Now()
	for _, c := range clusters {
		if most := b.most(&c); 2*most <= len(c.Servers) {
			did += fmt.Sprintf("\n  %s: %d of %d servers are running; unavailable until a majority is back", c.Shard, most, len(c.Servers))
			continue
		}
		l, err := b.awaitLeader(ctx, &c)
		if err != nil {
			return did, err
		}
		did += fmt.Sprintf("\n  %s: server %d leads in term %d, and %d of %d servers have entry %s, after %s", c.Shard, l.Server, l.Term,
			len(b.sees(&c, l.Server)), len(c.Servers), count(l.Commit), roughly(time.Since(begin)))
	}
	return did, nil
}

// Partition cuts the network between the groups and returns who leads in the clusters that are divided.
func (b *demoBank) Partition(ctx context.Context, groups [][]int) (string, error) {
	blocked := map[int][]int{}
	for i, group := range groups {
		for _, n := range group {
			if _, _, ok := b.topology.Server(shard.ServerID(n)); !ok {
				return "", b.unknown(fmt.Sprintf("server %d", n))
			}
			blocked[n] = slices.Concat(slices.Delete(slices.Clone(groups), i, i+1)...)
		}
	}
	if err := b.setBlocks(ctx, blocked); err != nil {
		return "", err
	}
	var divided []shard.Cluster
	for _, c := range b.topology.Clusters {
		if slices.ContainsFunc(c.Servers, func(s shard.Server) bool {
			return slices.ContainsFunc(c.Servers, func(other shard.Server) bool { return slices.Contains(blocked[int(s.ID)], int(other.ID)) })
		}) {
			divided = append(divided, c)
		}
	}
	if divided == nil {
		return "partitioned the network. No cluster is split, but clusters on different sides cannot reach each other", nil
	}
	return b.follow(ctx, "partitioned the network", divided...)
}

// Heal mends the network.
func (b *demoBank) Heal(ctx context.Context) (string, error) {
	if err := b.setBlocks(ctx, nil); err != nil {
		return "", err
	}
	return b.follow(ctx, "healed the network", b.topology.Clusters...)
}

// setBlocks tells every running server whom it must not see.
func (b *demoBank) setBlocks(ctx context.Context, blocked map[int][]int) error {
	b.mu.Lock()
	b.blocked = blocked
	b.mu.Unlock()
	for _, s := range b.topology.Servers() {
		if n := int(s.ID); b.sup.serving(n) { // the others are told when they restart
			if err := b.tell(ctx, n); err != nil {
				return failure(client.CodeUnavailable, "cannot inject the fault into server %d: %v", n, err)
			}
		}
	}
	return nil
}

// tell tells a server whom it must not see.
func (b *demoBank) tell(ctx context.Context, n int) error {
	b.mu.Lock()
	var q transport.Faults
	for _, other := range b.blocked[n] {
		q.Block = append(q.Block, shard.ServerID(other))
	}
	b.mu.Unlock()
	return b.await(ctx, func(ctx context.Context) error { return clienthook.Fault(ctx, b.topology, shard.ServerID(n), q) })
}

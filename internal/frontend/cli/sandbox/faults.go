package sandbox

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/supervisor"
	"raftbank/internal/network/transport"
	"raftbank/internal/text/human"
)

var _ Faults = (*Bank)(nil)

// Leader implements Faults. It waits for an election that is in progress.
func (b *Bank) Leader(ctx context.Context, id shard.ID) (int, error) {
	c := b.Topology().Cluster(id)
	if c == nil {
		return 0, b.unknown(id)
	}
	l, err := b.AwaitLeader(ctx, c)
	return l.Server, err
}

// Servers implements Faults.
func (b *Bank) Servers(id shard.ID, in ...supervisor.State) ([]int, error) {
	c := b.Topology().Cluster(id)
	if c == nil {
		return nil, b.unknown(id)
	}
	var list []int
	for _, s := range c.Servers {
		if n := int(s.ID); len(in) == 0 || slices.Contains(in, b.Processes.State(n)) {
			list = append(list, n)
		}
	}
	return list, nil
}

// unknown returns the error for a cluster or server that does not exist.
func (b *Bank) unknown(what any) error {
	return exit.Usagef("%v does not exist: this bank has servers %s", what, config.ServerNumbers(b.Topology()))
}

// DownSince implements Faults.
func (b *Bank) DownSince(n int) time.Time {
	_, at := b.Processes.Ended(n)
	return at
}

// processFaults has the commands that change a server's process.
var processFaults = map[string]struct {
	did, meaning string
	apply        func(*supervisor.Supervisor, int) error
}{
	"Kill":    {"killed", "It loses its memory but keeps its disk, and its record ends here.", (*supervisor.Supervisor).Kill},
	"Pause":   {"paused", "It keeps its memory but does nothing, and messages to it wait.", (*supervisor.Supervisor).Pause},
	"Resume":  {"resumed", "It continues where it stopped, unaware of what has happened since.", (*supervisor.Supervisor).Resume},
	"Restart": {"restarted", "It knows only what is on its disk.", (*supervisor.Supervisor).Start},
}

// Inject is Change without the wait for the bank's reaction.
func (b *Bank) Inject(ctx context.Context, fault string, n int) error {
	f := processFaults[fault]
	label := fmt.Sprintf("server %d is %s", n, f.did)
	sentence := fmt.Sprintf("Server %d is %s. %s", n, f.did, f.meaning)
	err := b.observed(ctx, label, sentence, func() error { return f.apply(b.Processes, n) })
	if err != nil || !b.running(n) {
		return err
	}
	return b.sendBlocks(ctx, n) // it has missed any change of the partitions
}

// Change implements Faults.
func (b *Bank) Change(ctx context.Context, fault string, n int) (string, error) {
	_, c, ok := b.Topology().Server(shard.ServerID(n))
	if !ok {
		return "", b.unknown(fmt.Sprintf("server %d", n))
	}
	err := b.Inject(ctx, fault, n)
	if err != nil {
		e := exit.Errorf(client.CodeRefused, "%v", err)
		if !b.Processes.Running(n) {
			e = e.Hint("bring it back with: Restart %d (killed) or Resume %d (paused)", n, n)
		}
		return "", e
	}
	return b.awaitRecovery(ctx, fmt.Sprintf("%s server %d of %s", processFaults[fault].did, n, c.Shard), *c)
}

// awaitRecovery waits until the clusters have reacted to a fault, and appends their state to did.
func (b *Bank) awaitRecovery(ctx context.Context, did string, clusters ...shard.Cluster) (string, error) {
	begin := time.Now()
	for _, c := range clusters {
		if err := b.awaitStepDown(ctx, &c); err != nil {
			return did, err
		}
		if most := b.largestGroup(&c); 2*most <= len(c.Servers) {
			state := fmt.Sprintf("%d of %d servers are running", most, len(c.Servers))
			if running, _ := b.Servers(c.Shard, supervisor.Running); len(running) > most {
				state = "its servers are cut off from each other"
			}
			did += fmt.Sprintf("\n  %s: %s; unavailable until a majority is back", c.Shard, state)
			continue
		}
		l, err := b.AwaitLeader(ctx, &c)
		if err != nil {
			return did, err
		}
		did += fmt.Sprintf("\n  %s: server %d leads in term %d, and %d of %d servers have entry %s, after %s", c.Shard, l.Server, l.Term,
			len(b.reachable(&c, l.Server)), len(c.Servers), human.Count(l.Commit), human.Duration(time.Since(begin)))
	}
	return did, nil
}

// Partition implements Faults.
func (b *Bank) Partition(ctx context.Context, groups [][]int) (string, error) {
	blocked := map[int][]int{}
	for i, group := range groups {
		for _, n := range group {
			if _, _, ok := b.Topology().Server(shard.ServerID(n)); !ok {
				return "", b.unknown(fmt.Sprintf("server %d", n))
			}
			blocked[n] = slices.Concat(slices.Delete(slices.Clone(groups), i, i+1)...)
		}
	}
	sentence := fmt.Sprintf("The network is cut between the servers %s. Clients still reach all of them.", describeGroups(groups))
	err := b.observed(ctx, "the network is partitioned", sentence, func() error { return b.setBlocks(ctx, blocked) })
	if err != nil {
		return "", err
	}
	var divided []shard.Cluster
	for _, c := range b.Topology().Clusters {
		if slices.ContainsFunc(c.Servers, func(s shard.Server) bool {
			return slices.ContainsFunc(c.Servers, func(other shard.Server) bool { return slices.Contains(blocked[int(s.ID)], int(other.ID)) })
		}) {
			divided = append(divided, c)
		}
	}
	if divided == nil {
		return "partitioned the network. No cluster is split, but clusters on different sides cannot reach each other", nil
	}
	return b.awaitRecovery(ctx, "partitioned the network", divided...)
}

// describeGroups returns a text such as "[1] and [2 3]".
func describeGroups(groups [][]int) string {
	var texts []string
	for _, group := range groups {
		texts = append(texts, fmt.Sprint(group))
	}
	return strings.Join(texts, " and ")
}

// Heal implements Faults.
func (b *Bank) Heal(ctx context.Context) (string, error) {
	err := b.observed(ctx, "the network is healed", "The network is healed, so all servers reach each other again.",
		func() error { return b.setBlocks(ctx, nil) })
	if err != nil {
		return "", err
	}
	return b.awaitRecovery(ctx, "healed the network", b.Client.Topology().Clusters...)
}

// setBlocks sends every running server the list of servers that it must not reach.
func (b *Bank) setBlocks(ctx context.Context, blocked map[int][]int) error {
	b.mu.Lock()
	b.blocked = blocked
	b.mu.Unlock()
	for _, s := range b.Topology().Servers() {
		if n := int(s.ID); b.Processes.Running(n) { // the others get it when they run again
			if err := b.sendBlocks(ctx, n); err != nil {
				return exit.Errorf(client.CodeUnavailable, "cannot inject the fault into server %d: %v", n, err)
			}
		}
	}
	return nil
}

// sendBlocks sends server n the list of servers that it must not reach, and its delay.
func (b *Bank) sendBlocks(ctx context.Context, n int) error {
	b.mu.Lock()
	var q transport.Faults
	if b.delayed[n] {
		q.DelayMs = splitDelayMs
	}
	for _, other := range b.blocked[n] {
		q.Block = append(q.Block, shard.ServerID(other))
	}
	b.mu.Unlock()
	return b.Await(ctx, func(ctx context.Context) error { return clienthook.Fault(ctx, b.Topology(), shard.ServerID(n), q) })
}

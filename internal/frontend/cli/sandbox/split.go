package sandbox

import (
	"context"
	"errors"
	"fmt"
	"time"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/supervisor"
	"raftbank/internal/support/freeport"
)

const (
	// maxClusters keeps repeated splits from filling this machine with processes.
	maxClusters = 12
	// splitTimeout limits the wait for a split.
	splitTimeout = time.Minute
)

// AddCluster adds a child of parent to the configuration and starts its servers, which then wait for
// Split. If an earlier split of parent was interrupted, it returns that one.
func (b *Bank) AddCluster(ctx context.Context, parent shard.ID) (s shard.Split, err error) {
	if _, err := b.Client.Status(ctx); err != nil { // the answers update the client's table
		return s, err
	}
	present := b.Client.Topology()
	if len(present.Clusters) >= maxClusters {
		return s, exit.Errorf(client.CodeRefused, "the demo runs at most %d clusters", maxClusters)
	}
	request := deploy.SplitRequest{Parent: parent, Child: present.NextSplit(parent).Child}
	if s, err = request.Choose(present, b.Topology(), nil); err != nil {
		return s, err
	}
	if _, err := b.Client.CheckGrow(ctx, deploy.ToClient(s)); err != nil {
		return s, err
	}
	t, err := present.Grow(s)
	if err == nil {
		_, err = deploy.AppendSplits(b.ConfigPath, t)
	}
	if err != nil {
		return s, err
	}
	b.topology.Store(t)
	for _, server := range s.Servers {
		if n := int(server.ID); b.Processes.State(n) == supervisor.Dead {
			if err := b.Processes.Start(n); err != nil {
				return s, err
			}
		}
	}
	return s, nil
}

// Split carries out a split that AddCluster has returned.
func (b *Bank) Split(ctx context.Context, s shard.Split) error {
	ctx, cancel := context.WithTimeout(ctx, splitTimeout)
	defer cancel()
	_, err := b.Client.Grow(ctx, deploy.ToClient(s), nil)
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return exit.Errorf(client.CodeUnavailable, "the split of %s is not finished after %v: %v", s.Parent, splitTimeout, err).
			Hint("restart any servers that are down, and the split continues")
	}
	return err
}

// withEarlierSplits adds to t, on free ports, the clusters that an earlier run added to the
// configuration file.
func withEarlierSplits(t *shard.Topology, path string) (*shard.Topology, error) {
	earlier, _, err := config.Load(path)
	if err != nil || earlier.Version() == shard.FirstVersion {
		return t, nil // WriteFile refuses a file of another program
	}
	ports, err := freeport.Take(len(earlier.Servers()))
	if err != nil {
		return nil, err
	}
	splits := earlier.Splits()
	for _, s := range splits {
		for i := range s.Servers {
			s.Servers[i].Addr, ports = fmt.Sprintf("127.0.0.1:%d", ports[0]), ports[1:]
		}
	}
	return t.Extend(splits)
}

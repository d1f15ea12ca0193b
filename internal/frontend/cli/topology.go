package cli

import (
	"context"
	"time"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/network/keys"
	"raftbank/internal/server/daemon"
)

// A configuration file may lack splits, so commands that name servers or machines ask the bank.

// topologyWait bounds the wait for silent servers when a command asks the bank for its clusters.
const topologyWait = 3 * time.Second

// loadConfigIn is loadConfig, with the data directory's own file, if it has one, as the default.
func (a *App) loadConfigIn(dataDir string) error {
	if own := deploy.OwnConfig(dataDir); a.ConfigPath == "" && a.Topology == nil && exists(own) {
		a.ConfigPath = own
	}
	return a.loadConfig()
}

// presentTopology returns the bank's clusters as its servers report them. If none answers, the
// result has only the founding clusters.
func presentTopology(ctx context.Context, c backend) *shard.Topology {
	ctx, cancel := context.WithTimeout(ctx, topologyWait)
	defer cancel()
	_, _ = c.Status(ctx) // the answers update the client's table
	return c.Topology()
}

// withSplits returns the configured topology, extended by the splits that only other has.
func (a *App) withSplits(other *shard.Topology) *shard.Topology {
	if t, err := a.Topology.Extend(other.Splits()); err == nil {
		return t
	}
	return other
}

// knownServer checks that the bank has a server. It asks the bank only if the configuration does
// not have it.
func (a *App) knownServer(ctx context.Context, n int) error {
	t := a.Topology
	if _, _, ok := t.Server(shard.ServerID(n)); n > 0 && !ok {
		if c, done, err := a.open(clienthook.Hook{}); err == nil {
			defer done()
			t = a.withSplits(presentTopology(ctx, c))
		}
	}
	if _, _, ok := t.Server(shard.ServerID(n)); n > 0 && ok {
		return nil
	}
	return exit.Usagef("server %d does not exist: the configured servers are %s", n, serverList(t))
}

// topologyByKey returns the configuration with the splits that the bank reports, including one that
// is under way. It is for commands that have the key file instead of a token.
func (a *App) topologyByKey(ctx context.Context, keyFile string) *shard.Topology {
	token, err := daemon.ShortToken(keyFile, "topology", keys.Read)
	if err != nil {
		return a.Topology
	}
	c, done, err := a.openAs(token, clienthook.Hook{})
	if err != nil {
		return a.Topology
	}
	defer done()
	ctx, cancel := context.WithTimeout(ctx, topologyWait)
	defer cancel()
	status, _ := c.Status(ctx) // silent servers report nothing
	t := c.Topology()
	if s := deploy.UnderWay(status); s != nil {
		if planned, err := t.Grow(*s); err == nil {
			t = planned
		}
	}
	return a.withSplits(t)
}

package app

import (
	"context"
	"slices"
	"time"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/network/keys"
	"raftbank/internal/server/daemon"
	"raftbank/internal/text/human"
)

// A configuration file may lack splits, so commands that name servers or machines ask the bank.

// topologyWait bounds the wait for silent servers when a command asks the bank for its clusters.
const topologyWait = 3 * time.Second

// LoadConfigIn is LoadConfig, with the data directory's own file, if it has one, as the default.
func (a *App) LoadConfigIn(dataDir string) error {
	if own := deploy.OwnConfig(dataDir); a.ConfigPath == "" && a.Topology == nil && deploy.Exists(own) {
		a.ConfigPath = own
	}
	return a.LoadConfig()
}

// PresentTopology returns the bank's clusters as its servers report them. If none answers, the
// result has only the founding clusters.
func PresentTopology(ctx context.Context, c Backend) *shard.Topology {
	ctx, cancel := context.WithTimeout(ctx, topologyWait)
	defer cancel()
	_, _ = c.Status(ctx) // the answers update the client's table
	return c.Topology()
}

// WithSplits returns the configured topology, extended by the splits that only other has.
func (a *App) WithSplits(other *shard.Topology) *shard.Topology {
	if t, err := a.Topology.Extend(other.Splits()); err == nil {
		return t
	}
	return other
}

// KnownServer checks that the bank has a server. It asks the bank only if the configuration does
// not have it.
func (a *App) KnownServer(ctx context.Context, n int) error {
	t := a.Topology
	if _, _, ok := t.Server(shard.ServerID(n)); n > 0 && !ok {
		if c, done, err := a.Open(clienthook.Hook{}); err == nil {
			defer done()
			t = a.WithSplits(PresentTopology(ctx, c))
		}
	}
	if _, _, ok := t.Server(shard.ServerID(n)); n > 0 && ok {
		return nil
	}
	return exit.Usagef("server %d does not exist: the configured servers are %s", n, serverList(t))
}

// TopologyByKey returns the configuration with the splits that the bank reports, including one that
// is under way. It is for commands that have the key file instead of a token.
func (a *App) TopologyByKey(ctx context.Context, keyFile string) *shard.Topology {
	token, err := daemon.ShortToken(keyFile, "topology", keys.Read)
	if err != nil {
		return a.Topology
	}
	c, done, err := a.OpenAs(token, clienthook.Hook{})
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
	return a.WithSplits(t)
}

// serverList names the servers of a configuration: "1-9" or "1, 2, 5".
func serverList(t *shard.Topology) string {
	var ids []int
	for _, s := range t.Servers() {
		ids = append(ids, int(s.ID))
	}
	return human.Ranges(ids)
}

// LoadConfig reads the configuration, unless it is already loaded.
func (a *App) LoadConfig() error {
	if a.Topology != nil {
		return nil
	}
	topology, storage, err := config.Load(a.ConfigPath)
	if err != nil {
		return exit.Usagef("%v", err).Hint("see docs/reference/configuration.md")
	}
	a.Topology, a.Storage = topology, storage
	return nil
}

// FindLocalBank uses the configuration file in a data directory as the default, if start or
// add-servers wrote it for a bank on consecutive ports of this machine. A client that has the
// built-in configuration would miss such a bank, or be refused. Any other file is used only with
// --config, because it may describe a remote bank. It returns the first port of the bank that it
// has chosen, or 0.
func (a *App) FindLocalBank(dataDir string) (firstPort int) {
	if a.ConfigPath != "" || a.Topology != nil {
		return 0
	}
	t, _, err := config.Load(deploy.OwnConfig(dataDir))
	if err != nil {
		return 0
	}
	grown := len(t.AddedServers()) > 0
	t = t.Founding().WithoutAdded()
	differs := grown || t.Empty() || !slices.Equal(t.Servers(), shard.DefaultTopology().Servers())
	if differs && deploy.FirstPortOf(t) != 0 && len(t.Servers()) == 3*len(t.Clusters) {
		a.ConfigPath = deploy.OwnConfig(dataDir)
		return deploy.FirstPortOf(t)
	}
	return 0
}

// UseLocalBank is FindLocalBank for the working directory. The user has not named that directory,
// so the command says which bank it uses if that is not the one on the default ports.
func (a *App) UseLocalBank() {
	port := a.FindLocalBank(deploy.DefaultDataDir)
	if port != 0 && port != deploy.FirstPortOf(shard.DefaultTopology()) {
		a.Notef("using the bank of %s, whose first port is %d", a.ConfigPath, port)
	}
}

package runcmd

import (
	"cmp"
	"context"
	"net"
	"path/filepath"
	"strconv"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/server/daemon"
)

// watchServerConfig is WatchAddresses for a server, which keeps listening at its own address. It
// sets o.Addresses and o.ConfigError.
func watchServerConfig(a *app.App, me shard.Server, o *daemon.Options) (stop func()) {
	log := o.Logger.With("node", me.ID)
	w, stop := a.WatchAddresses(func(moved []shard.Server, err error) {
		if err != nil {
			log.Warn("cannot reload the configuration, so the previous addresses stay in use", "err", err)
		}
		for _, s := range moved {
			if s.ID != me.ID {
				log.Info("loaded a new address", "peer", s.ID, "addr", s.Addr)
			} else if s.Addr != me.Addr {
				log.Warn("the configuration has a new address for this server: restart the server to listen there", "addr", s.Addr)
			}
		}
	})
	if w == nil {
		return stop
	}
	o.Addresses = &w.Addresses
	o.ConfigError = func() string {
		if err := w.RestartError(me.ID); err != nil {
			return err.Error()
		}
		return ""
	}
	return stop
}

// findSplitOf extends the configuration if it lacks the server, which a split may have added. It
// reads the file that grow writes next to the data directories, or else asks the bank.
func findSplitOf(ctx context.Context, a *app.App, s serverArgs) {
	n, err := strconv.ParseUint(s.ID, 10, 32)
	has := func(t *shard.Topology) bool {
		_, _, ok := t.Server(shard.ServerID(n))
		return ok
	}
	if err != nil || has(a.Topology) {
		return
	}
	dir := cmp.Or(s.DataDir, filepath.Join(deploy.DefaultDataDir, s.ID))
	if own, _, err := config.Load(deploy.OwnConfig(filepath.Dir(filepath.Clean(dir)))); err == nil && a.ConfigPath == "" && has(own) {
		a.Topology = own
		return
	}
	a.Topology = a.TopologyByKey(ctx, cmp.Or(s.KeyFile, daemon.KeyFileOf(dir)))
}

// findServer returns the server that the arguments name.
func findServer(a *app.App, id, port string) (shard.Server, *shard.Cluster, error) {
	n, err := strconv.ParseUint(id, 10, 32)
	if err != nil {
		return shard.Server{}, nil, exit.Usagef("not a server number: %q", id).Hint("for example: raftbank server 1")
	}
	me, cluster, ok := a.Topology.Server(shard.ServerID(n))
	if !ok {
		return shard.Server{}, nil, exit.Usagef("the configuration has no server %d: its servers are %s", n, config.ServerNumbers(a.Topology)).
			Hint("show it with: raftbank config. If a split has added this server, start the others first, or use a file that has its cluster")
	}
	_, want, err := net.SplitHostPort(me.Addr)
	if err != nil {
		return shard.Server{}, nil, exit.Usagef("address of server %d: %v", n, err)
	}
	if port != "" && port != want {
		return shard.Server{}, nil, exit.Usagef("server %d has port %s in the configuration, not %s", n, want, port)
	}
	return me, cluster, nil
}

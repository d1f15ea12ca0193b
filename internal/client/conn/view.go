package conn

import (
	"context"
	"fmt"
	"sync/atomic"

	"raftbank/api"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// View is a connection with one version of the placement table, which assigns accounts to clusters
// and changes with every split. Requests carry the view's version. Code that depends on the version
// runs inside Follow.
type View struct {
	*Conn
	Topology *shard.Topology
	Routes   shard.Map
	dropped  *atomic.Bool // set inside Follow: a newer table makes this run's result invalid
}

// Latest returns the view with the newest table that the connection knows.
func (c *Conn) Latest() *View { return c.newest.Load() }

func (c *Conn) setLatest(t *shard.Topology) {
	if c.Options.Hook.Latest != nil {
		c.Options.Hook.Latest.Store(t)
	}
	c.newest.Store(&View{Conn: c, Topology: t, Routes: t.Map()})
}

// Follow runs f on a view with the newest placement table. If a request of that view reveals a
// newer table, the result is dropped and f runs again, so a result is always based on a single
// version. A nested call uses the version of the outermost call, and only the outermost call starts
// over.
//
// f must be safe to repeat, and so must not send a transfer.
func Follow[T any](v *View, f func(*View) (T, error)) (T, error) {
	if v.dropped != nil {
		return f(v)
	}
	for {
		run := *v.Latest()
		run.dropped = new(atomic.Bool)
		value, err := f(&run)
		if !run.Outdated() {
			return value, err
		}
	}
}

// Outdated reports whether Follow will drop the result of this run and start over.
func (v *View) Outdated() bool { return v.dropped != nil && v.dropped.Load() }

// DropIfBehind makes Follow start over if the client knows a newer table than this view has.
func (v *View) DropIfBehind() {
	if v.dropped != nil && v.Latest().Routes.Version() > v.Routes.Version() {
		v.dropped.Store(true)
	}
}

// Refresh asks all servers for a newer table, and makes Follow start over if there is one. Call it
// before refusing input that names a cluster, server or version that the view does not have.
func (v *View) Refresh(ctx context.Context) {
	_, _ = Survey[struct{}](ctx, v, wire.AdminStatus, nil) // a silent server changes nothing
}

// tableChanged is the error of a request that was routed by an outdated table.
func tableChanged(phase string) *api.Error {
	return &api.Error{Code: api.CodeUnavailable, Phase: phase, Retryable: true, Message: "a cluster was split during the request"}
}

// FindServer is ClusterOf with the newest table that any server has.
func (v *View) FindServer(ctx context.Context, server int) (*shard.Cluster, error) {
	return Follow(v, func(v *View) (*shard.Cluster, error) {
		cluster, err := v.ClusterOf(server)
		if err != nil && server > 0 {
			v.Refresh(ctx)
		}
		return cluster, err
	})
}

// ClusterOf returns the cluster of a server. Error: this bank has no such server.
func (v *View) ClusterOf(server int) (*shard.Cluster, error) {
	_, cluster, ok := v.Topology.Server(shard.ServerID(server))
	if server < 1 || !ok {
		return nil, &api.Error{Code: api.CodeUsage, Message: fmt.Sprintf("this bank has no server %d", server)}
	}
	return cluster, nil
}

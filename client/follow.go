package client

import (
	"context"
	"sync/atomic"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// viewAt returns a view of the client with another placement table.
func (c *Client) viewAt(t *shard.Topology) *Client {
	return &Client{shared: c.shared, topology: t, routes: t.Map()}
}

// latest returns the view with the newest table that the client knows.
func (c *Client) latest() *Client { return c.newest.Load() }

// makeLatest makes this view the one that latest returns.
func (c *Client) makeLatest() {
	if c.hookLatest != nil {
		c.hookLatest.Store(c.topology)
	}
	c.newest.Store(c)
}

// follow runs f on a view with the newest placement table. If a request of that view meets a newer
// table, the result is dropped and f runs again, so a result is always that of one version. Nested
// calls keep the version of the outermost one, which alone starts over.
//
// f must be safe to repeat, and so must not send a transfer.
func follow[T any](c *Client, f func(*Client) (T, error)) (T, error) {
	if c.dropped != nil {
		return f(c)
	}
	for {
		run := *c.latest()
		run.dropped = new(atomic.Bool)
		if v, err := f(&run); !run.outdated() {
			return v, err
		}
	}
}

// following is follow for a function without a value.
func (c *Client) following(f func(*Client) error) error {
	_, err := follow(c, func(c *Client) (struct{}, error) { return struct{}{}, f(c) })
	return err
}

// outdated reports whether follow will drop the result of this run and start over.
func (c *Client) outdated() bool { return c.dropped != nil && c.dropped.Load() }

// dropIfBehind makes follow start over if the client knows a newer table than this view has.
func (c *Client) dropIfBehind() {
	if c.dropped != nil && c.latest().routes.Version() > c.routes.Version() {
		c.dropped.Store(true)
	}
}

// refresh asks all servers for a newer table, and makes follow start over if there is one. Call it
// before refusing input that names a cluster, server or version that the view does not have.
func (c *Client) refresh(ctx context.Context) {
	_, _ = survey[struct{}](ctx, c, wire.AdminStatus, nil) // a silent server changes nothing
}

// tableChanged is the error of a request that was routed by an outdated table.
func tableChanged(phase string) *Error {
	return &Error{Code: CodeUnavailable, Phase: phase, Retryable: true, Message: "a cluster was split during the request"}
}

// findServer is clusterOf with the newest table that any server has.
func (c *Client) findServer(ctx context.Context, server int) (*shard.Cluster, error) {
	return follow(c, func(c *Client) (*shard.Cluster, error) {
		cluster, err := c.clusterOf(server)
		if err != nil && server > 0 {
			c.refresh(ctx)
		}
		return cluster, err
	})
}

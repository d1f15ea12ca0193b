package client

import (
	"context"
	"time"

	"raftbank/internal/client/conn"
)

// loadWindow is for how long Capacity measures the load.
const loadWindow = time.Second

// Capacity returns each cluster's load, accounts and disk use. It takes about a second.
// Errors: ErrClosed; ErrUnavailable if ctx ends.
func (c *Client) Capacity(ctx context.Context) (Capacity, error) {
	began := time.Now()
	before, err := c.Status(ctx)
	if err != nil {
		return Capacity{}, err
	}
	if before.Error == nil && !conn.Pause(ctx, loadWindow-time.Since(began)) {
		return Capacity{}, &Error{Code: CodeUnavailable, Phase: phaseGrow, Retryable: true, Message: "interrupted while measuring the load"}
	}
	elapsed := time.Since(began) // between the two requests, since a silent server delays only the result
	return follow(c, func(c *Client) (Capacity, error) {
		now, err := c.Status(ctx)
		out := Capacity{Placement: int(c.routes.Version()), Clusters: []ClusterCapacity{}, Growth: now.Growth(), Error: now.Error}
		for _, cluster := range now.Shards {
			out.Clusters = append(out.Clusters, clusterCapacity(cluster, before.Cluster(cluster.Shard), elapsed))
		}
		return out, err
	})
}

// clusterCapacity takes its counts from the server that has applied most.
func clusterCapacity(now, before ShardStatus, elapsed time.Duration) ClusterCapacity {
	v, furthest := ClusterCapacity{Shard: now.Shard, Cluster: now.Cluster, Parent: now.Parent}, -1
	for i := range now.Servers {
		s := &now.Servers[i]
		v.DiskBytes = max(v.DiskBytes, s.DiskBytes)
		if s.Up && (furthest < 0 || s.Applied > now.Servers[furthest].Applied) {
			furthest = i
		}
	}
	if furthest < 0 {
		return v
	}
	s := &now.Servers[furthest]
	v.Accounts = s.Accounts
	// The cluster may be new, and a restart resets the counter.
	if furthest < len(before.Servers) && before.Servers[furthest].Up && s.Transfers > before.Servers[furthest].Transfers {
		v.TransfersPerSecond = float64(s.Transfers-before.Servers[furthest].Transfers) / max(elapsed, time.Millisecond).Seconds()
	}
	return v
}

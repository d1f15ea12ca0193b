package inspect

import (
	"context"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/serverapi/opsapi"
)

// loadWindow is for how long Capacity measures the load.
const loadWindow = time.Second

// Capacity returns each cluster's load, accounts and disk use. It takes about a second.
//
// Errors: ErrClosed; ErrUnavailable if ctx ends.
func (in Inspector) Capacity(ctx context.Context) (opsapi.Capacity, error) {
	began := time.Now()
	before, err := in.Status(ctx)
	if err != nil {
		return opsapi.Capacity{}, err
	}
	if before.Error == nil && !conn.Pause(ctx, loadWindow-time.Since(began)) {
		return opsapi.Capacity{}, &api.Error{Code: api.CodeUnavailable, Phase: "grow", Retryable: true, Message: "interrupted while measuring the load"}
	}
	elapsed := time.Since(began) // measured before the second request, because a silent server delays only its result
	return conn.Follow(in.View, func(v *conn.View) (opsapi.Capacity, error) {
		now, err := Inspector{v}.Status(ctx)
		out := opsapi.Capacity{Placement: int(v.Routes.Version()), Clusters: []opsapi.ClusterCapacity{}, Growth: now.Growth(), Error: now.Error}
		for _, cluster := range now.Shards {
			out.Clusters = append(out.Clusters, clusterCapacity(cluster, before.Cluster(cluster.Shard), elapsed))
		}
		return out, err
	})
}

// clusterCapacity takes its counts from the server that has applied most.
func clusterCapacity(now, before opsapi.ShardStatus, elapsed time.Duration) opsapi.ClusterCapacity {
	v, furthest := opsapi.ClusterCapacity{Shard: now.Shard, Cluster: now.Cluster, Parent: now.Parent}, -1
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

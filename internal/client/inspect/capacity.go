package inspect

import (
	"context"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
)

// loadWindow is for how long Capacity measures the load.
const loadWindow = time.Second

// Capacity implements Client.Capacity of package client, which documents it.
func (in Inspector) Capacity(ctx context.Context) (api.Capacity, error) {
	began := time.Now()
	before, err := in.Status(ctx)
	if err != nil {
		return api.Capacity{}, err
	}
	if before.Error == nil && !conn.Pause(ctx, loadWindow-time.Since(began)) {
		return api.Capacity{}, &api.Error{Code: api.CodeUnavailable, Phase: "grow", Retryable: true, Message: "interrupted while measuring the load"}
	}
	elapsed := time.Since(began) // measured before the second request, because a silent server delays only its result
	return conn.Follow(in.View, func(v *conn.View) (api.Capacity, error) {
		now, err := Inspector{v}.Status(ctx)
		out := api.Capacity{Placement: int(v.Routes.Version()), Clusters: []api.ClusterCapacity{}, Growth: now.Growth(), Error: now.Error}
		for _, cluster := range now.Shards {
			out.Clusters = append(out.Clusters, clusterCapacity(cluster, before.Cluster(cluster.Shard), elapsed))
		}
		return out, err
	})
}

// clusterCapacity takes its counts from the server that has applied most.
func clusterCapacity(now, before api.ShardStatus, elapsed time.Duration) api.ClusterCapacity {
	v, furthest := api.ClusterCapacity{Shard: now.Shard, Cluster: now.Cluster, Parent: now.Parent}, -1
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

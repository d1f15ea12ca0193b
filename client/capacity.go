package client

import (
	"context"
	"time"
)

// loadWindow is for how long Capacity measures the load.
const loadWindow = time.Second

// Capacity shows how full and how busy the clusters are, to help choose one for a split.
type Capacity struct {
	Placement int               `json:"placement_version"` // version of the placement table: 1, plus 1 for each split
	Clusters  []ClusterCapacity `json:"clusters"`          // by number
	Growth    *Growth           `json:"growth,omitempty"`  // the split that is under way
	Error     *Error            `json:"error,omitempty"`   // set if no server of some cluster answers
}

// ClusterCapacity is one cluster's part of Capacity. Its measurements are 0 if no server answers.
type ClusterCapacity struct {
	Shard    int    `json:"shard"`
	Cluster  string `json:"cluster"`
	Parent   int    `json:"parent,omitempty"` // the cluster that it was split from
	Accounts uint64 `json:"accounts"`
	// TransfersPerSecond counts committed transfers. One between clusters counts on each of them.
	TransfersPerSecond float64 `json:"transfers_per_second"`
	DiskBytes          uint64  `json:"disk_bytes"` // of the server that uses most
}

// Capacity returns each cluster's load, accounts and disk use. It takes about a second.
// Errors: ErrClosed; ErrUnavailable if ctx ends.
func (c *Client) Capacity(ctx context.Context) (Capacity, error) {
	began := time.Now()
	before, err := c.Status(ctx)
	if err != nil {
		return Capacity{}, err
	}
	if before.Error == nil && !pause(ctx, loadWindow-time.Since(began)) {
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

// Growth returns the split that is under way, or nil. A cancelled one is not.
func (s Status) Growth() *Growth {
	if s.Split == nil || GrowStage(s.Split.Stage) == GrowCancelled {
		return nil
	}
	g := &Growth{Split: Split{Parent: s.Split.Parent, Child: s.Split.Child, Servers: []SplitServer{}}, Stage: GrowStage(s.Split.Stage)}
	for _, l := range s.Split.Learners {
		g.Servers = append(g.Servers, SplitServer{Server: l.Server, Addr: l.Addr})
	}
	g.addLearners(s.Split)
	return g
}

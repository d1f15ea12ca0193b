package client

import (
	"context"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/api"
	"raftbank/internal/core/wire"
)

// InDoubt lists the transfers that are prepared and not finished, from every cluster's leader; from
// the replica that knows most where none leads, and then Shards says so. Error is set if no server of some cluster answers.
// Errors: ErrClosed.
func (c *Client) InDoubt(ctx context.Context) (InDoubt, error) {
	all, err := conn.Survey[api.ServerInDoubt](ctx, c.view, wire.AdminInDoubt, nil)
	if err != nil {
		return InDoubt{}, err
	}
	out := InDoubt{Transfers: []InDoubtTransfer{}, Shards: []InDoubtShard{}, Error: conn.Silent(all, wire.AdminInDoubt)}
	for _, cluster := range all {
		var best *api.ServerInDoubt
		for i := range cluster.Servers {
			v := &cluster.Servers[i].Value
			if cluster.Servers[i].Err != nil {
				continue
			}
			if best == nil || (v.Leader && !best.Leader) || (v.Leader == best.Leader && v.Total > best.Total) {
				best = v
			}
		}
		sh := InDoubtShard{Shard: int(cluster.Shard), Cluster: cluster.Shard.String()}
		if best != nil {
			out.Transfers = append(out.Transfers, best.Transfers...)
			sh.Server, sh.Total = &best.Server, best.Total
			if best.Leader {
				sh.Leader = &best.Server
			}
		}
		out.Shards = append(out.Shards, sh)
	}
	return out, nil
}

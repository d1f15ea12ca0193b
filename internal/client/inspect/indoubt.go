package inspect

import (
	"context"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
)

// InDoubt implements Client.InDoubt of package client, which documents it.
func (in Inspector) InDoubt(ctx context.Context) (api.InDoubt, error) {
	all, err := conn.Survey[serverapi.ServerInDoubt](ctx, in.View, wire.AdminInDoubt, nil)
	if err != nil {
		return api.InDoubt{}, err
	}
	out := api.InDoubt{Transfers: []api.InDoubtTransfer{}, Shards: []api.InDoubtShard{}, Error: conn.Silent(all, wire.AdminInDoubt)}
	for _, cluster := range all {
		var best *serverapi.ServerInDoubt
		for i := range cluster.Servers {
			v := &cluster.Servers[i].Value
			if cluster.Servers[i].Err != nil {
				continue
			}
			if best == nil || (v.Leader && !best.Leader) || (v.Leader == best.Leader && v.Total > best.Total) {
				best = v
			}
		}
		sh := api.InDoubtShard{Shard: int(cluster.Shard), Cluster: cluster.Shard.String()}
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

package inspect

import (
	"context"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/opsapi"
)

// InDoubt lists the transfers that are prepared but not finished, as each cluster's leader reports
// them. For a cluster without a leader it uses the replica that reports the most, and
// InDoubt.Shards says so. InDoubt.Error is set if no server of some cluster answers.
//
// Errors: ErrClosed.
func (in Inspector) InDoubt(ctx context.Context) (opsapi.InDoubt, error) {
	all, err := conn.Survey[serverapi.ServerInDoubt](ctx, in.View, wire.AdminInDoubt, nil)
	if err != nil {
		return opsapi.InDoubt{}, err
	}
	out := opsapi.InDoubt{Transfers: []opsapi.InDoubtTransfer{}, Shards: []opsapi.InDoubtShard{}, Error: conn.Silent(all, wire.AdminInDoubt)}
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
		sh := opsapi.InDoubtShard{Shard: int(cluster.Shard), Cluster: cluster.Shard.String()}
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

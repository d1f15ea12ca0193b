package client

import (
	"context"

	"raftbank/internal/core/wire"
)

// InDoubtTransfer is a prepared transfer that is not finished at a shard.
type InDoubtTransfer struct {
	ID           string `json:"id"`
	Shard        int    `json:"shard"`
	Cluster      string `json:"cluster"`
	From         string `json:"from"`
	To           string `json:"to"`
	Amount       string `json:"amount"`
	Currency     string `json:"currency,omitempty"`
	Index        uint64 `json:"index"`
	AgeMs        int64  `json:"age_ms"` // since this leader knows it
	Participants []int  `json:"participants"`
}

// InDoubtShard says how far one cluster's part of the list can be relied on.
type InDoubtShard struct {
	Shard   int    `json:"shard"`
	Cluster string `json:"cluster"`
	Leader  *int   `json:"leader"` // the leader whose list it is; null: no leader answered
	Server  *int   `json:"server"` // whose list it is; null: no server answered
	Total   int    `json:"total"`  // unfinished transfers there; the list may hold fewer
}

// serverInDoubt is what one server has prepared and not finished.
type serverInDoubt struct {
	Server    int               `json:"server"`
	Shard     int               `json:"shard"`
	Leader    bool              `json:"leader"`
	Transfers []InDoubtTransfer `json:"transfers"`
	Total     int               `json:"total"`
}

// InDoubt is every unfinished cross-shard transfer of the bank.
type InDoubt struct {
	Transfers []InDoubtTransfer `json:"transfers"`
	Shards    []InDoubtShard    `json:"shards"`
	Error     *Error            `json:"error,omitempty"`
}

// InDoubt lists the transfers that are prepared and not finished, from every cluster's leader; from
// the replica that knows most where none leads, and then Shards says so. Error is set if no server of some cluster answers.
// Errors: ErrClosed.
func (c *Client) InDoubt(ctx context.Context) (InDoubt, error) {
	all, err := survey[serverInDoubt](ctx, c, wire.AdminInDoubt, nil)
	if err != nil {
		return InDoubt{}, err
	}
	out := InDoubt{Transfers: []InDoubtTransfer{}, Shards: []InDoubtShard{}, Error: silent(all, wire.AdminInDoubt)}
	for _, cluster := range all {
		var best *serverInDoubt
		for i := range cluster.servers {
			v := &cluster.servers[i].value
			if cluster.servers[i].err != nil {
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

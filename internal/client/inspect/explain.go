package inspect

import (
	"cmp"
	"context"
	"slices"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/opsapi"
)

// Explain asks every server about one transfer, and merges the answers into a timeline. It has one
// event per cluster, log index and kind of row, with the servers that have applied it. For the
// transfer's outcome, use GetTransfer.
//
// Errors: ErrClosed.
func (in Inspector) Explain(ctx context.Context, id api.ID) (opsapi.Explain, error) {
	all, err := conn.Survey[opsapi.ServerExplain](ctx, in.View, wire.AdminExplain, serverapi.ExplainQuery{ID: id.String()})
	out := opsapi.Explain{Obstacles: map[int]string{}}
	for _, cluster := range all {
		for _, a := range cluster.Servers {
			s := a.Value
			if a.Err != nil {
				s = opsapi.ServerExplain{
					Server: int(a.Server.ID), Shard: int(cluster.Shard), Cluster: cluster.Shard.String(),
					Role: "unknown", State: "unknown", Entries: []api.Entry{},
				}
			}
			if e := conn.Obstacle(a.Err); e != nil {
				out.Obstacles[s.Server] = e.Message
			}
			out.Servers = append(out.Servers, s)
		}
	}
	out.Events = timeline(out.Servers)
	return out, err
}

// timeline merges the rows of all servers. Rows of one cluster keep the order of its log, whatever
// their times, because each time comes from the clock of the leader that wrote it. A row that a
// cluster inherited in a split is listed once, under the cluster that wrote it.
func timeline(servers []opsapi.ServerExplain) []opsapi.ExplainEvent {
	events := []opsapi.ExplainEvent{}
	for _, s := range servers {
		for _, row := range s.Entries {
			cluster := cmp.Or(row.WrittenBy, s.Cluster)
			n := slices.IndexFunc(events, func(e opsapi.ExplainEvent) bool {
				return e.Cluster == cluster && e.Index == row.Index && e.Kind == row.Kind
			})
			if n < 0 {
				n = len(events)
				events = append(events, opsapi.ExplainEvent{
					TimeNs: row.TimeNs, Cluster: cluster, Index: row.Index, Term: row.Term,
					Kind: row.Kind, Outcome: row.Outcome, Reason: row.Reason,
				})
			}
			if !slices.Contains(events[n].Servers, s.Server) {
				events[n].Servers = append(events[n].Servers, s.Server)
			}
		}
	}
	slices.SortFunc(events, func(a, b opsapi.ExplainEvent) int {
		if a.Cluster == b.Cluster {
			return cmp.Compare(a.Index, b.Index)
		}
		return cmp.Or(cmp.Compare(a.TimeNs, b.TimeNs), cmp.Compare(a.Cluster, b.Cluster))
	})
	return events
}

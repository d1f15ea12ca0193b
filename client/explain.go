package client

import (
	"cmp"
	"context"
	"slices"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/api"
	"raftbank/internal/core/wire"
)

// Explain asks every server for one transfer and merges the answers into a timeline: one event per
// cluster, index and kind, with the servers that have applied it. GetTransfer tells the outcome.
// Errors: ErrClosed.
func (c *Client) Explain(ctx context.Context, id ID) (Explain, error) {
	all, err := conn.Survey[ServerExplain](ctx, c.view, wire.AdminExplain, api.ExplainQuery{ID: id.String()})
	out := Explain{}
	for _, cluster := range all {
		for _, a := range cluster.Servers {
			s := a.Value
			if a.Err != nil {
				s = ServerExplain{
					Server: int(a.Server.ID), Shard: int(cluster.Shard), Cluster: cluster.Shard.String(),
					Role: "unknown", State: "unknown", Entries: []Entry{},
				}
			}
			out.Servers = append(out.Servers, s)
		}
	}
	out.Events = timeline(out.Servers)
	return out, err
}

// timeline merges the rows of all servers. Rows of one cluster keep the order of its log, whatever
// their times say: the clocks are the leaders' own. A row that a cluster inherited in a split
// is listed once, under the cluster that wrote it.
func timeline(servers []ServerExplain) []ExplainEvent {
	events := []ExplainEvent{}
	for _, s := range servers {
		for _, row := range s.Entries {
			cluster := cmp.Or(row.WrittenBy, s.Cluster)
			n := slices.IndexFunc(events, func(e ExplainEvent) bool { return e.Cluster == cluster && e.Index == row.Index && e.Kind == row.Kind })
			if n < 0 {
				n = len(events)
				events = append(events, ExplainEvent{
					TimeNs: row.TimeNs, Cluster: cluster, Index: row.Index, Term: row.Term,
					Kind: row.Kind, Outcome: row.Outcome, Reason: row.Reason,
				})
			}
			if !slices.Contains(events[n].Servers, s.Server) {
				events[n].Servers = append(events[n].Servers, s.Server)
			}
		}
	}
	slices.SortFunc(events, func(a, b ExplainEvent) int {
		if a.Cluster == b.Cluster {
			return cmp.Compare(a.Index, b.Index)
		}
		return cmp.Or(cmp.Compare(a.TimeNs, b.TimeNs), cmp.Compare(a.Cluster, b.Cluster))
	})
	return events
}

package client

import (
	"cmp"
	"context"
	"errors"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// explainStatus fills in why a server does not serve. err is nil if the server has sent its status.
func explainStatus(s *ServerStatus, err error, detail string) {
	switch e := (*Error)(nil); {
	case errors.As(err, &e):
		s.Note, s.Cause, s.Detail = e.Message, e.Cause, cmp.Or(detail, e.Message)
	case err != nil:
		s.Note, s.Detail = err.Error(), err.Error()
	case s.Note != "":
		notice := wire.DecodeNotice(s.Note)
		s.Note, s.Detail = notice.String(), notice.From(shard.ServerID(s.Server))
	}
}

// Status asks every server. A server that does not answer is listed as down; Error is set if none
// of some cluster answers.
// Errors: ErrClosed.
func (c *Client) Status(ctx context.Context) (Status, error) {
	all, err := conn.Survey[ServerStatus](ctx, c.view, wire.AdminStatus, nil)
	if err != nil {
		return Status{}, err
	}
	out := Status{Shards: []ShardStatus{}, Error: conn.Silent(all, wire.AdminStatus), Placement: int(shard.FirstVersion)}
	for _, cluster := range all {
		if cluster.Parent != 0 {
			out.Placement++
		}
		st := ShardStatus{
			Shard: int(cluster.Shard), Cluster: cluster.Shard.String(), Parent: int(cluster.Parent),
			First: cluster.Range.First.String(), Last: cluster.Range.Last.String(),
		}
		for _, a := range cluster.Servers {
			s := a.Value
			if a.Err != nil {
				s = ServerStatus{Server: int(a.Server.ID), Shard: int(cluster.Shard), Role: "unknown"}
			}
			explainStatus(&s, a.Err, a.Detail)
			s.Addr = a.Server.Addr
			addZeroCounters(s.Counters)
			st.Servers = append(st.Servers, s)
		}
		if leader := st.LeadingServer(); leader != nil {
			st.Leader = &leader.Server
		}
		out.Shards = append(out.Shards, st)
	}
	out.Split = splitUnderWay(&out)
	return out, nil
}

package inspect

import (
	"cmp"
	"context"
	"errors"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/opsapi"
)

// Inspector asks the servers of a bank about themselves.
type Inspector struct{ *conn.View }

// explainStatus fills in why a server does not serve. err is nil if the server has sent its status.
func explainStatus(s *opsapi.ServerStatus, err error, detail string) {
	switch e := (*api.Error)(nil); {
	case errors.As(err, &e):
		s.Note = e.Message
		s.Cause = e.Cause
		s.Detail = cmp.Or(detail, e.Message)
	case err != nil:
		s.Note, s.Detail = err.Error(), err.Error()
	case s.Note != "":
		s.Detail = wire.Reported(shard.ServerID(s.Server), s.Note)
	}
}

// Status asks every server for its status. A server that does not answer is listed as down, and
// Status.Error is set if that applies to all servers of a cluster. BrokenLinks lists the servers
// that cannot reach each other, and LongInDoubt the transfers that stay in doubt. Status.Health
// describes all problems.
//
// Errors: ErrClosed.
func (in Inspector) Status(ctx context.Context) (opsapi.Status, error) {
	all, err := conn.Survey[serverapi.StatusReply](ctx, in.View, wire.AdminStatus, nil)
	if err != nil {
		return opsapi.Status{}, err
	}
	out := opsapi.Status{Shards: []opsapi.ShardStatus{}, Error: conn.Silent(all, wire.AdminStatus), Placement: int(shard.FirstVersion)}
	out.Label = in.Topology.Label
	lists := map[int]*serverapi.RevocationList{} // by server
	for _, cluster := range all {
		if cluster.Parent != 0 {
			out.Placement++
		}
		numbered := in.Topology.Numbered(cluster.Cluster)
		st := opsapi.ShardStatus{
			Shard: int(cluster.Shard), Cluster: cluster.Shard.String(), Parent: int(cluster.Parent),
			First: numbered.First.String(), Last: numbered.Last.String(),
		}
		for _, a := range cluster.Servers {
			s := a.Value.ServerStatus
			lists[s.Server] = a.Value.RevocationList
			if a.Err != nil {
				s = opsapi.ServerStatus{Server: int(a.Server.ID), Shard: int(cluster.Shard), Role: "unknown"}
			}
			explainStatus(&s, a.Err, a.Detail)
			s.Addr = in.AddrOf(a.Server)
			out.Label = cmp.Or(out.Label, s.Label)
			addZeroCounters(s.Counters)
			st.Servers = append(st.Servers, s)
		}
		if leader := st.LeadingServer(); leader != nil {
			st.Leader = &leader.Server
		}
		out.Shards = append(out.Shards, st)
	}
	compareRevocations(out.Shards, lists)
	out.Split = splitUnderWay(&out)
	out.BrokenLinks, out.LongInDoubt = brokenLinks(&out), in.longInDoubt(ctx, &out)
	return out, nil
}

// splitUnderWay returns the split that is under way. It prefers the parent's report to the first
// cluster's, because the first cluster only opens the plan, and may learn late that it has been
// carried out.
func splitUnderWay(s *opsapi.Status) (planned *opsapi.SplitStatus) {
	for _, c := range s.Shards {
		switch v := newestSplit(&c); {
		case v == nil:
		case v.Stage != serverapi.SplitPlanned && v.Parent == c.Shard:
			return v
		case v.Stage == serverapi.SplitPlanned && s.Cluster(v.Child).Shard == 0:
			planned = v
		}
	}
	return planned
}

// newestSplit returns the split as the leader reports it or, without a leader, the server that has
// applied most.
func newestSplit(c *opsapi.ShardStatus) (v *opsapi.SplitStatus) {
	if leader := c.LeadingServer(); leader != nil {
		return leader.Split
	}
	applied := uint64(0)
	for i := range c.Servers {
		if s := &c.Servers[i]; s.Applied > applied {
			applied, v = s.Applied, s.Split
		}
	}
	return v
}

// Upgrade asks every server which version it runs, and reports what is left of an upgrade.
//
// Errors: ErrClosed.
func (in Inspector) Upgrade(ctx context.Context) (opsapi.Upgrade, error) {
	s, err := in.Status(ctx)
	return s.Upgrade(), err
}

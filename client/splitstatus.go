package client

import "raftbank/internal/core/api"

// splitUnderWay returns the split that is under way. A parent knows more of it than the first cluster, which
// only opens the plan and may learn late that it has been carried out.
func splitUnderWay(s *Status) (planned *SplitStatus) {
	for _, c := range s.Shards {
		switch v := newestSplit(&c); {
		case v == nil:
		case v.Stage != api.SplitPlanned && v.Parent == c.Shard:
			return v
		case v.Stage == api.SplitPlanned && s.Cluster(v.Child).Shard == 0:
			planned = v
		}
	}
	return planned
}

// newestSplit returns the split as the leader reports it or, without a leader, the server that has
// applied most.
func newestSplit(c *ShardStatus) (v *SplitStatus) {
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

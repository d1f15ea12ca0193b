package client

import "raftbank/internal/core/api"

// SplitStatus is a split that has been planned and is not finished.
type SplitStatus struct {
	Parent int `json:"parent"` // the cluster that is split
	Child  int `json:"child"`  // the new cluster
	// Stage is planned, copying, handover or cancelled.
	Stage string `json:"stage"`
	// Learners are the servers of the new cluster.
	Learners []LearnerStatus `json:"learners"`
}

// LearnerStatus is the progress of a new cluster's server.
type LearnerStatus struct {
	Server int    `json:"server"`
	Addr   string `json:"addr"`
	// Phase is waiting, streaming, learner, caught_up or promoted. It is absent if it is not known:
	// only the parent's leader and the server itself know it.
	Phase   string `json:"phase,omitempty"`
	Percent int    `json:"percent"` // of the parent's checkpoint while streaming, then of its log
	Behind  uint64 `json:"behind"`  // log entries of the parent that the server lacks
	Note    string `json:"note,omitempty"`
}

// split returns the split that is under way. A parent knows more of it than the first cluster, which
// only opens the plan and may learn late that it has been carried out.
func (s *Status) split() (planned *SplitStatus) {
	for _, c := range s.Shards {
		switch v := c.newestSplit(); {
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
func (c *ShardStatus) newestSplit() (v *SplitStatus) {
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

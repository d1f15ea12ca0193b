package opsapi

import (
	"cmp"
	"fmt"

	"raftbank/api"
	"raftbank/internal/core/shard"
)

// SplitStatus is a split that has been planned and is not finished.
type SplitStatus struct {
	Parent int `json:"parent"` // the cluster that is split
	Child  int `json:"child"`  // the new cluster
	// Stage is planned, copying, handover or cancelled.
	Stage string `json:"stage"`
	// Learners are the servers of the new cluster.
	Learners []api.LearnerStatus `json:"learners"`
}

// Growth returns the split that is in progress, or nil if there is none or it was cancelled.
func (s Status) Growth() *api.Growth {
	if s.Split == nil || api.GrowStage(s.Split.Stage) == api.GrowCancelled {
		return nil
	}
	g := &api.Growth{Parent: s.Split.Parent, Child: s.Split.Child, Servers: []api.SplitServer{}, Stage: api.GrowStage(s.Split.Stage)}
	for _, l := range s.Split.Learners {
		g.Servers = append(g.Servers, api.SplitServer{Server: l.Server, Addr: l.Addr})
	}
	addLearners(g, s.Split)
	return g
}

// addLearners adds the progress of the new servers, as the parent's leader reports it.
func addLearners(g *api.Growth, s *SplitStatus) {
	if len(s.Learners) == 0 {
		return
	}
	g.Learners = s.Learners
	if g.Stage != api.GrowCopying {
		return
	}
	var absent []int
	var noted string
	g.Percent = 100
	for _, l := range s.Learners {
		g.Percent = min(g.Percent, l.Percent)
		if l.Note != "" {
			noted = cmp.Or(noted, fmt.Sprintf("server %d: %s", l.Server, l.Note))
		} else if l.Phase == ReplaceWaiting {
			absent = append(absent, l.Server)
		}
	}
	switch {
	case absent == nil:
		g.Waiting = noted
	case noted == "":
		g.Waiting = shard.ServerNames(absent) + " to start"
	default:
		g.Waiting = shard.ServerNames(absent) + " to start, and for " + noted
	}
}

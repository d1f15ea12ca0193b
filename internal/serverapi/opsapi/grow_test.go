package opsapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/api"
)

func TestGrowNamesWhatItWaitsFor(t *testing.T) {
	absent, noted := api.LearnerStatus{Server: 7, Phase: ReplaceWaiting}, api.LearnerStatus{Server: 8, Phase: ReplaceWaiting, Note: "not reachable"}
	for want, learners := range map[string][]api.LearnerStatus{
		"server 8: not reachable":                            {{Server: 7, Phase: ReplaceLearner}, noted},
		"server 7 to start, and for server 8: not reachable": {absent, noted},
	} {
		g := api.Growth{Stage: api.GrowCopying}
		addLearners(&g, &SplitStatus{Learners: learners})
		require.Equal(t, want, g.Waiting)
	}
}

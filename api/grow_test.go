package api

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGrowNamesWhatItWaitsFor(t *testing.T) {
	absent, noted := LearnerStatus{Server: 7, Phase: ReplaceWaiting}, LearnerStatus{Server: 8, Phase: ReplaceWaiting, Note: "not reachable"}
	for want, learners := range map[string][]LearnerStatus{
		"server 8: not reachable":                            {{Server: 7, Phase: ReplaceLearner}, noted},
		"server 7 to start, and for server 8: not reachable": {absent, noted},
	} {
		g := Growth{Stage: GrowCopying}
		g.addLearners(&SplitStatus{Learners: learners})
		require.Equal(t, want, g.Waiting)
	}
}

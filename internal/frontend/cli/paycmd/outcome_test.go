package paycmd

import (
	"fmt"
	"testing"
	"time"

	"raftbank/api"
	"raftbank/internal/frontend/report"
	"raftbank/internal/serverapi/opsapi"
)

func TestLeadingServerHasTheHighestLiveTerm(t *testing.T) {
	c := opsapi.ShardStatus{Servers: []opsapi.ServerStatus{
		{Server: 1, Up: true, Role: "leader", Term: 2}, // deposed, but has not noticed
		{Server: 2, Up: true, Role: "leader", Term: 3},
		{Server: 3, Role: "leader", Term: 9}, // down, so its term is ignored
	}}
	if l := c.LeadingServer(); l == nil || l.Server != 2 {
		t.Errorf("leader %+v, want server 2", l)
	}
	if l := (opsapi.ShardStatus{}).LeadingServer(); l != nil {
		t.Errorf("a cluster without servers has the leader %+v", l)
	}
}

func TestFoldSteps(t *testing.T) {
	var steps []api.Step
	for i := range 9 {
		steps = append(steps, api.Step{At: time.Duration(i) * time.Millisecond, Actor: "client", Kind: api.StepSent, To: "C2", Text: fmt.Sprint("to server ", 4+i%2)})
	}
	steps = append(steps, api.Step{At: 9500 * time.Microsecond, Actor: "C2", Text: "committed"})
	folded := foldSteps(steps)
	if len(folded) != 5 || folded[3] != (report.Step{AtUs: 8000, Actor: "client", Text: "repeated 6 more times", Times: 6}) {
		t.Errorf("got %+v; want 5 steps, of which the fourth stands for 6 repeats", folded)
	}
}

package paycmd

import (
	"fmt"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/report"
)

func TestLeadingServerHasTheHighestLiveTerm(t *testing.T) {
	c := client.ShardStatus{Servers: []client.ServerStatus{
		{Server: 1, Up: true, Role: "leader", Term: 2}, // deposed, but has not noticed
		{Server: 2, Up: true, Role: "leader", Term: 3},
		{Server: 3, Role: "leader", Term: 9}, // down, so its term is ignored
	}}
	if l := c.LeadingServer(); l == nil || l.Server != 2 {
		t.Errorf("leader %+v, want server 2", l)
	}
	if l := (client.ShardStatus{}).LeadingServer(); l != nil {
		t.Errorf("a cluster without servers has the leader %+v", l)
	}
}

func TestFoldSteps(t *testing.T) {
	var steps []client.Step
	for i := range 9 {
		steps = append(steps, client.Step{At: time.Duration(i) * time.Millisecond, Actor: "client", Kind: client.StepSent, To: "C2", Text: fmt.Sprint("to server ", 4+i%2)})
	}
	steps = append(steps, client.Step{At: 9500 * time.Microsecond, Actor: "C2", Text: "committed"})
	folded := foldSteps(steps)
	if len(folded) != 5 || folded[3] != (report.Step{AtUs: 8000, Actor: "client", Text: "repeated 6 more times", Times: 6}) {
		t.Errorf("got %+v; want 5 steps, of which the fourth stands for 6 repeats", folded)
	}
}

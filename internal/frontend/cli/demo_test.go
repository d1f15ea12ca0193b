package cli

import (
	"fmt"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/report"
)

func TestLeaderOfIsTheNewest(t *testing.T) {
	c := client.ShardStatus{Servers: []client.ServerStatus{
		{Server: 1, Up: true, Role: "leader", Term: 2}, // cut off, does not know yet
		{Server: 2, Up: true, Role: "leader", Term: 3},
		{Server: 3, Role: "leader", Term: 9}, // down: its last words do not count
	}}
	if l := c.LeadingServer(); l == nil || l.Server != 2 {
		t.Errorf("leader %+v, want server 2", l)
	}
	if l := (client.ShardStatus{}).LeadingServer(); l != nil {
		t.Errorf("leader of nobody: %+v", l)
	}
}

func TestMostServersThatSeeEachOther(t *testing.T) {
	all := &child{done: make(chan struct{})}
	b := &demoBank{topology: shard.DefaultTopology(), sup: &supervisor{children: map[int]*child{1: all, 2: all, 3: all}}}
	for _, c := range []struct {
		blocked map[int][]int
		most    int
	}{
		{nil, 3},
		{map[int][]int{1: {3}, 2: {3}, 3: {1, 2}}, 2},
		{map[int][]int{1: {2, 3}, 2: {1, 3}, 3: {1, 2}}, 1},
		{map[int][]int{4: {5}, 5: {4}}, 3},
	} {
		if b.blocked = c.blocked; b.most(&b.topology.Clusters[0]) != c.most {
			t.Errorf("%v: %d, want %d", c.blocked, b.most(&b.topology.Clusters[0]), c.most)
		}
	}
}

func TestDescribeShards(t *testing.T) {
	e := client.TransferRecord{Shards: []client.ShardTransfer{
		{Cluster: "C1", Up: true, State: "prepared"},
		{Cluster: "C2", Up: true, State: "none"},
		{Cluster: "C3", Up: true, State: "aborted", Reason: "timed_out"},
		{Cluster: "C4", State: "unknown"},
	}}
	if got, want := describeShards(e), "C1 prepared, C3 aborted (timed out)"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if !unsettled(e) {
		t.Error("C1 holds it, and yet nothing is prepared")
	}
}

func TestSmallWords(t *testing.T) {
	for _, c := range []struct{ got, want string }{
		{numbers([]int{4}), "4"},
		{numbers([]int{4, 5, 6}), "4, 5 and 6"},
		{roughly(640 * time.Millisecond), "640 ms"},
		{roughly(1234 * time.Millisecond), "1.2 s"},
		{intRanges([]int{1, 2, 3, 5, 7, 8}), "1-3,5,7,8"},
		{fmt.Sprint(environWithout([]string{"A=1", "RAFTBANK_X=2"}, "RAFTBANK_")), "[A=1]"},
	} {
		if c.got != c.want {
			t.Errorf("%q, want %q", c.got, c.want)
		}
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
		t.Errorf("got %+v", folded)
	}
}

package clustercmd_test

import (
	"context"
	"strings"
	"testing"

	"raftbank/api"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/clitest"
)

// splitting is a bank whose C3 came from a split, and which reports another one.
type splitting struct {
	*clitest.MemBank
	split opsapi.SplitStatus
}

func (b *splitting) Status(ctx context.Context) (opsapi.Status, error) {
	v, err := b.MemBank.Status(ctx)
	v.Placement, v.Split = 2, &b.split
	v.Shards[2].Parent, v.Shards[2].First, v.Shards[2].Last = 2, "0", "0"
	return v, err
}

func TestStatusShowsASplit(t *testing.T) {
	learners := []api.LearnerStatus{
		{Server: 10, Addr: "d:9010", Phase: "waiting"},
		{Server: 11, Addr: "e:9011", Phase: "streaming", Percent: 40},
		{Server: 12, Addr: "f:9012", Phase: "learner", Percent: 90, Behind: 1200},
	}
	for _, c := range []struct{ stage, format, want string }{
		{"planned", "table", "C3 none server 7 leads"},
		{"planned", "table", "Placement version 2: the bank has split off C3 from C2. A plan to split C4 off C1 is open"},
		{"copying", "table", "server 10 (d:9010): not connected server 11 (e:9011): 40% of the checkpoint server 12 (f:9012): 90% of the log, 1,200 entries behind"},
		{"copying", "plain", "C4 - 11 e:9011 learner - - - - 40%_of_the_checkpoint"},
		{"handover", "table", "C1 is handing accounts over to C4."},
		{"cancelled", "table", "The split of C1 was cancelled."},
	} {
		b := &splitting{onMachines(t), opsapi.SplitStatus{Parent: 1, Child: 4, Stage: c.stage, Learners: learners}}
		code, out, errs := clitest.Run(b, "", nil, "status", "-o", c.format)
		if code != exit.OK || !strings.Contains(strings.Join(strings.Fields(out), " "), c.want) {
			t.Errorf("%s: exit %d, want %q:\n%s%s", c.stage, code, c.want, out, errs)
		}
	}
}

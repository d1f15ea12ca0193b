package clustercmd_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/clustercmd"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/clitest"
)

// onMachines is a bank with one server of every cluster on each of three machines.
func onMachines(t *testing.T) *clitest.MemBank {
	return clitest.NewMemBank(t, onHosts("a.example", "b.example", "c.example"))
}

// TestMachineMayStopOnlyIfMajoritiesRemain checks that only healthy, caught-up voters count towards
// a majority.
func TestMachineMayStopOnlyIfMajoritiesRemain(t *testing.T) {
	const now = "Any one machine may be stopped now: "
	// fallBehind lets servers 1 and 3 apply entries that server 2 lacks.
	fallBehind := func(of func(int) *opsapi.ServerStatus, entries uint64) {
		for _, server := range []int{1, 3} {
			of(server).Commit += entries
			of(server).Applied += entries
		}
	}
	for _, c := range []struct {
		want   string
		change func(of func(server int) *opsapi.ServerStatus)
	}{
		{"yes", func(func(int) *opsapi.ServerStatus) {}},
		{"yes", func(of func(int) *opsapi.ServerStatus) { fallBehind(of, 904) }},
		{"no, disk space is nearly used up on servers 1 and 5", func(of func(int) *opsapi.ServerStatus) { of(1).DiskNearlyFull, of(5).DiskNearlyFull = true, true }},
		{"no, it needs server 3", func(of func(int) *opsapi.ServerStatus) { of(3).Note = "is far behind and is fetching a checkpoint" }},
		{"no, it needs server 1", func(of func(int) *opsapi.ServerStatus) { of(1).Note = "an older server's disk is nearly full" }},
		{"no, it needs server 3", func(of func(int) *opsapi.ServerStatus) { of(3).Up = false }},
		{"no, it needs servers 3 and 6", func(of func(int) *opsapi.ServerStatus) { of(3).Up, of(6).Role = false, "learner" }},
		{"no, it needs server 2", func(of func(int) *opsapi.ServerStatus) { fallBehind(of, 1104) }},
		{"no, it needs server 4", func(of func(int) *opsapi.ServerStatus) { of(5).Role, of(5).Term = "leader", 3 }}, // 4 led before
		{"no, it needs server 8", func(of func(int) *opsapi.ServerStatus) { of(8).Leader = nil }},
		{"no, C1 and C3 have no leader and it needs server 5", func(of func(int) *opsapi.ServerStatus) {
			of(1).Role = "candidate"
			of(5).Up = false
			of(7).Role = "candidate"
		}},
		{"no, this client cannot reach the leader of C1", func(of func(int) *opsapi.ServerStatus) { of(1).Up = false }},
		{"no, C3 has no leader", func(of func(int) *opsapi.ServerStatus) { of(7).Role = "candidate" }},
		{"no, C1 has none to spare", func(of func(int) *opsapi.ServerStatus) { of(2).Addr = "a.example:9002" }},
	} {
		v, err := onMachines(t).Status(context.Background())
		if err != nil {
			t.Fatal(err)
		}
		c.change(func(server int) *opsapi.ServerStatus { return &v.Shards[(server-1)/3].Servers[(server-1)%3] })
		if got := clustercmd.SpareText(v); got != now+c.want {
			t.Errorf("%s, want %s", got, c.want)
		}
	}
}

// recovering is a bank whose server 3 is back by the third status query.
type recovering struct {
	*clitest.MemBank
	looks int
}

func (b *recovering) Status(ctx context.Context) (opsapi.Status, error) {
	b.looks++
	v, err := b.MemBank.Status(ctx)
	v.Shards[0].Servers[2].Up = b.looks > 2
	return v, err
}

// TestStatusWaits checks the three ways in which status --wait ends: a machine may be stopped
// again, the bank has no redundancy to wait for, or the timeout expires.
func TestStatusWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		alone := clitest.NewMemBank(t, onHosts("a.example"))
		for want, b := range map[string]app.Backend{"may be stopped now: yes": &recovering{MemBank: onMachines(t)}, "may be stopped now": alone} {
			if code, out, errs := clitest.Run(b, "", nil, "status", "--wait", "-o", "table"); code != exit.OK || !strings.Contains(out, want) {
				t.Errorf("exit %d, want %q: %s%s", code, want, out, errs)
			}
		}
		code, _, errs := clitest.Run(clitest.NewMemBank(t, clitest.Minority), "", nil, "status", "--wait=300ms")
		if code != exit.Unavailable || !strings.Contains(errs, "waited for 300ms. Any one server may be stopped now: no, C1 has no leader") {
			t.Errorf("timeout: exit %d; want unavailable after 300ms, because C1 has no leader: %s", code, errs)
		}
	})
}

// paused is a bank in whose first clusters all servers answer, but do not serve.
type paused struct {
	*clitest.MemBank
	clusters int
}

func (b paused) Status(ctx context.Context) (opsapi.Status, error) {
	v, err := b.MemBank.Status(ctx)
	v.Error = &client.Error{Code: client.CodeUnavailable, Message: "no server of C1 answers"}
	for i := range b.clusters {
		c := &v.Shards[i]
		c.Leader = nil
		for j, s := range c.Servers {
			c.Servers[j] = opsapi.ServerStatus{Server: s.Server, Addr: s.Addr, Cause: client.CauseNotServing, Detail: "has paused"}
		}
	}
	return v, err
}

func TestStatusFailsIfNoServerServesAndStillGivesItsVerdict(t *testing.T) {
	for clusters, want := range map[int]int{1: exit.OK, 3: exit.Unavailable} {
		for _, format := range []string{"table", "plain"} {
			code, out, errs := clitest.Run(paused{onMachines(t), clusters}, "", nil, "status", "-o", format)
			if code != want || !strings.Contains(out+errs, "may be stopped now: no, C1") {
				t.Errorf("%d paused clusters: exit %d, want %d: %s%s", clusters, code, want, out, errs)
			}
		}
	}
}

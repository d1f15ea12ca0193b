package replica

import (
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// One caller's scans are limited and run one at a time, so they delay no other caller.
func TestScansAreSharedAmongCallers(t *testing.T) {
	b := newBank(t).boot()
	a := newAsker(b, b.leader(1))
	scan := &wire.QueryRequest{Kind: query.PastAccounts.Number, Accounts: []shard.Account{1}, Text: "0"}
	for i := range 4 {
		scan.Accounts[0] = shard.Account(1 + i)
		a.ask(1, 20, scan)
		a.turn()
	}
	a.ask(2, 1, scan)
	a.ask(3, 1, scan)
	a.turn()
	first, second := a.r.NextJob(), a.r.NextJob()
	if first.calls[0].conn != 1 || second.calls[0].conn == 1 || a.r.NextJob() != nil || a.refused[1] != 80-maxQueuedScans/2 || len(a.ok) != 0 {
		t.Fatalf("running for %d and %d, refused %v, answered %v", first.calls[0].conn, second.calls[0].conn, a.refused, a.ok)
	}
	a.r.CloseConn(1)
	for _, j := range []*Job{first, second} {
		j.Run()
		a.r.JobDone(j)
	}
	third := a.r.NextJob()
	third.Run()
	a.r.JobDone(third)
	a.turn()
	if a.ok[1] != 0 || a.ok[2] != 1 || a.ok[3] != 1 || a.r.NextJob() != nil || a.r.jobs.scans.Free() != maxQueuedScans {
		t.Errorf("answered %v, with %d of the quota free", a.ok, a.r.jobs.scans.Free())
	}
}

// A scan that a split overtakes would report that an account which has moved did not exist.
func TestScanDoesNotCrossASplit(t *testing.T) {
	b := newBank(t).boot()
	leader := b.leader(1)
	n := b.call(leader, &wire.QueryRequest{Kind: query.PastAccounts.Number, Accounts: []shard.Account{600}, Text: "0"})
	b.tick(1)
	b.split(1)
	job := b.replicas[leader].NextJob()
	job.Run()
	b.replicas[leader].JobDone(job)
	b.tick(1)
	b.wantWrongShard("the scan", b.onlyReply(n), 2)
}

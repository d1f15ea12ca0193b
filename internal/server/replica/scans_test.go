package replica

import (
	"fmt"
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// scanner sends scans to a leader, whose jobs run only when the test says so.
type scanner struct {
	*bank
	r *Replica
}

func newScanner(t *testing.T) scanner {
	b := newBank(t).boot()
	return scanner{b, b.replicas[b.leader(1)]}
}

// statement asks for all lines of an account, and returns the request's number.
func (s scanner) statement(a shard.Account) uint64 {
	n := s.call(s.r.options.Server, &wire.QueryRequest{Kind: query.Period.Number, Account: a, Limit: 10, Text: fmt.Sprint(0, int64(1)<<62)})
	s.settle()
	return n
}

// finish runs a job, and then all queued ones. It returns their number.
func (s scanner) finish(j *Job) (n int) {
	for ; j != nil; j = s.r.NextJob() {
		j.Run()
		s.r.JobDone(j)
		n++
	}
	s.settle()
	if free := s.r.jobs.scans.Free(); free != maxQueuedScans {
		s.t.Errorf("%d of the quota are free, want %d", free, maxQueuedScans)
	}
	return n
}

func (s scanner) keepalivesIn(ticks int) int {
	before := len(s.replies[0])
	s.tick(ticks)
	return len(s.replies[0]) - before
}

func TestKeepalivesDuringAScan(t *testing.T) {
	s := newScanner(t)
	s.statement(1)
	s.tick(keepaliveTicks)
	if n := s.keepalivesIn(10 * keepaliveTicks); n != 10 {
		t.Errorf("%d keepalives for a queued scan, want 10", n)
	}
	job := s.r.NextJob()
	if n := s.keepalivesIn(10 * keepaliveTicks); n != 10 {
		t.Errorf("%d keepalives for a running scan, want 10", n)
	}
	s.finish(job)
	if n := s.keepalivesIn(10 * keepaliveTicks); n != 0 {
		t.Errorf("%d keepalives after the answer", n)
	}
}

func TestPartitionedLeaderSendsNoKeepalives(t *testing.T) {
	s := newScanner(t)
	s.statement(1)
	s.cut[s.r.options.Server] = true
	s.tick(keepaliveTicks)
	if n := s.keepalivesIn(2 * keepaliveTicks); n != 0 || !s.r.Group.IsLeader() {
		t.Errorf("%d keepalives; the server still leads: %t", n, s.r.Group.IsLeader())
	}
}

func TestCopiesOfAQueryShareAScan(t *testing.T) {
	s := newScanner(t)
	want := map[uint64]string{s.statement(1): "10"}
	running := s.r.NextJob()
	want[s.statement(1)] = "10"
	wantResult(t, s.transfer(record(1, 1, 2, 1)), "committed")
	// The running scan is too old for this request, which therefore queues a new scan. The next
	// identical request shares that scan and brings it up to date.
	want[s.statement(1)] = "8"
	wantResult(t, s.transfer(record(2, 1, 2, 1)), "committed")
	want[s.statement(1)] = "8"
	want[s.statement(2)] = "12"
	if n := s.finish(running); n != 3 {
		t.Errorf("%d scans ran, want 3", n)
	}
	for request, balance := range want {
		page, err := view.Decode[serverapi.Period](s.onlyReply(request).Body)
		if err != nil || page.ClosingBalance != balance {
			t.Errorf("request %d: balance %q, want %s: %v", request, page.ClosingBalance, balance, err)
		}
	}
}

func TestScansOfAClosedConnectionAreDropped(t *testing.T) {
	s := newScanner(t)
	first := s.statement(1)
	running := s.r.NextJob()
	s.statement(2)
	s.cut[s.r.options.Server] = true
	s.call(s.r.options.Server, &wire.QueryRequest{Kind: query.PastAccounts.Number, Strong: true, Accounts: []shard.Account{3}, Text: "0"})
	s.settle() // it waits for its read index
	s.r.CloseConn(1)
	clear(s.cut)
	if n := s.keepalivesIn(4 * keepaliveTicks); n != 0 || s.r.reads.waiting != 0 {
		t.Errorf("%d keepalives, and %d reads still wait", n, s.r.reads.waiting)
	}
	if n := s.finish(running); n != 1 || len(s.replies[first]) != 0 {
		t.Errorf("%d scans ran, want 1; replies: %v", n, s.replies[first])
	}
}

func TestQueuedScansExpire(t *testing.T) {
	s := newScanner(t)
	first := s.statement(1)
	running := s.r.NextJob()
	second := s.statement(2)
	s.tick(scanTimeoutTicks)
	if n := s.finish(running); n != 1 || s.onlyReply(first).Status != wire.StatusOK || s.onlyReply(second).Status != wire.StatusBusy {
		t.Errorf("%d scans ran, with the replies %+v and %+v", n, s.onlyReply(first), s.onlyReply(second))
	}
}

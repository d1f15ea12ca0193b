package replica

import (
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// awaitFinal makes a leader wait until the time atNs is final. The returned string is "waiting" at
// first, and becomes "final" or "open" when the wait ends.
func awaitFinal(r *Replica, atNs int64) *string {
	end := new("waiting")
	r.whenFinal(call{conn: 1, request: 1 << 20}, atNs, func() {
		*end = map[bool]string{true: "final", false: "open"}[r.state.Final(atNs)]
	})
	return end
}

func TestIdleLeaderAdvancesBookTimeWhenAsked(t *testing.T) {
	b := newBank(t).boot()
	r := b.replicas[b.leader(1)]
	b.tick(10)
	before, _ := r.state.Applied()
	b.tick(10)
	if end := awaitFinal(r, r.timeNs+2*finalAheadNs); *end != "open" {
		t.Errorf("a moment far in the future is %s", *end)
	}
	first, second := awaitFinal(r, r.timeNs), awaitFinal(r, r.timeNs)
	b.tick(finalTicks - 1)
	if after, _ := r.state.Applied(); *first != "final" || *second != "final" || after != before+1 {
		t.Errorf("the moment is %s and %s after %d entries, want final after one", *first, *second, after-before)
	}
}

func TestPreparedVoteKeepsAMomentOpen(t *testing.T) {
	b := newBank(t)
	b.timing.InquireTicks, b.timing.PoisonTicks = 100, 200
	b.boot()
	r, rec := b.replicas[b.leader(1)], record(1, 3, 1003, 4)
	b.prepare(1, rec)
	atNs := r.state.BookNs()
	end := awaitFinal(r, atNs)
	b.tick(finalTicks)
	if *end != "open" {
		t.Errorf("with a prepared vote, the moment is %s", *end)
	}
	end = awaitFinal(r, atNs)
	b.finish(1, b.prepare(2, rec).Blocks...)
	if *end != "final" {
		t.Errorf("after the commit, the moment is %s", *end)
	}
	end = awaitFinal(r, r.timeNs+finalAheadNs/2)
	b.take(r.options.Server, r.Retire())
	if reply := b.onlyReply(1 << 20); reply.Status != wire.StatusNotLeader || *end != "waiting" {
		t.Errorf("a leader that steps down answers with status %d, and the moment is %s", reply.Status, *end)
	}
}

func TestRetriedBatchGetsEachCommitTime(t *testing.T) {
	b := newBank(t).boot()
	records := []ledger.Record{record(1, 1, 2, 1), record(2, 1, 2, 1), record(3, 1, 2, 1)}
	for _, rec := range records[:2] {
		b.transfer(rec)
		b.tick(3)
	}
	n := b.call(b.leader(1), &wire.TransferRequest{Again: true, Records: append([]ledger.Record(nil), records...)})
	b.settle()
	if len(b.replies[n]) != len(records) {
		t.Fatalf("%d replies, want one for each commit time", len(b.replies[n]))
	}
	for i, reply := range b.replies[n] {
		o, _ := b.replicas[b.leader(1)].state.Lookup(records[i].ID())
		if len(reply.Committed) != 1 || reply.Committed[0] != (wire.Run{First: uint32(i), Count: 1}) || reply.CommitNs() != o.DateNs {
			t.Errorf("reply %d has %v at %d, want the time %d", i, reply.Committed, reply.CommitNs(), o.DateNs)
		}
	}
}

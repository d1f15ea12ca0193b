package replica

import (
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// A client that waits for a proposal gets keepalives only while the leader keeps applying entries.
func TestKeepalivesAreSentOnlyWhileTheLogAdvances(t *testing.T) {
	b := newBank(t).boot()
	s := b.leader(1)
	b.tick(4)
	if n := len(b.replies[0]); n != 0 {
		t.Fatalf("%d keepalives, although no client is waiting", n)
	}
	for _, other := range b.topology.Cluster(1).Servers {
		b.cut[other.ID] = other.ID != s
	}
	n := b.call(s, &wire.TransferRequest{Records: []ledger.Record{record(1, 1, 2, 1)}})
	b.settle()
	b.tick(4)
	if n := len(b.replies[0]); n != 0 {
		t.Fatalf("%d keepalives from a leader whose log is not advancing", n)
	}
	b.replicas[s].keepaliveIndex-- // as if an entry had been applied since the last check
	b.tick(keepaliveTicks)
	if rs := b.replies[0]; len(rs) != 1 || rs[0].Leader != s || rs[0].Status != wire.StatusOK {
		t.Fatalf("want one keepalive from leader %s, got %+v", s, rs)
	}
	clear(b.cut)
	b.tick(4)
	wantResult(t, b.onlyReply(n), "committed")
}

// A client whose transfer waits for a slow shard gets keepalives, because its own leader is
// healthy.
func TestKeepalivesAreSentDuringASettlement(t *testing.T) {
	b := newBank(t).boot()
	b.prepare(1, record(1, 3, 1003, 10))
	b.drop = func(l envelope) bool { _, ok := l.m.(*wire.InquireRequest); return ok }
	n := b.call(b.leader(1), &wire.TransferRequest{Records: []ledger.Record{record(2, 3, 4, 1)}})
	b.settle()
	b.tick(3 * keepaliveTicks)
	if got := len(b.replies[0]); got < 2 {
		t.Errorf("%d keepalives in %d ticks", got, 3*keepaliveTicks)
	}
	if got := b.replies[n]; len(got) != 0 {
		t.Errorf("answered too early: %+v", got)
	}
}

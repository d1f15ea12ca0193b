package sim

import (
	"testing"

	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// A server excuses a delay only if it is slow or flapping, and has been leader in that state.
func TestSlowLeaderExcusesOnlyItsOwnShard(t *testing.T) {
	late := &server{shard: 2, trouble: troubleSlow, ledInTrouble: true}
	n := &nemesis{w: &world{servers: []*server{{shard: 1}, late, {shard: 3, trouble: troubleFlap}, {shard: 4, trouble: troubleCut, ledInTrouble: true}}}}
	if !n.hadSlowLeader() || !n.hadSlowLeader(2) || !n.hadSlowLeader(1, 2) {
		t.Error("a slow leader does not excuse its own shard")
	}
	if n.hadSlowLeader(1) || n.hadSlowLeader(1, 3, 4) {
		t.Error("a slow leader excuses other shards")
	}
	late.ledInTrouble = false
	if n.hadSlowLeader() {
		t.Error("a slow server that was never leader excuses a delay")
	}
}

func TestOnlyASlowSourceGetsMoreTimePerCheckpointPart(t *testing.T) {
	to, slow, flapping := &server{}, &server{trouble: troubleSlow}, &server{trouble: troubleFlap}
	for from, want := range map[*server]int64{nil: tickUs + millisecond, slow: slowPartUs, flapping: tickUs + millisecond} {
		to.partFrom = from
		if to.partUs() != want {
			t.Errorf("%+v: %d us", from, to.partUs())
		}
	}
}

// Each round resolves up to 64 transfers (resolvesAtOnce).
func TestSlowResolveLimitGrowsWithOpenRequests(t *testing.T) {
	for open, rounds := range map[int]int64{0: 0, 1: 1, 64: 1, 65: 2, 6400: 100} {
		if got := (&workload{open: open}).slowResolveUs(); got != slowResolveUs+rounds*slowRoundUs {
			t.Errorf("%d open: %d us", open, got)
		}
	}
}

// The last transfers form a ring over the shards. The first goes from C1 to C2, and a transfer from
// C4 pays its payer. It depends on C3 only through the id check.
func TestSlowLeaderExcusesOnlyTheTransfersThatWaitForIt(t *testing.T) {
	for _, tc := range []struct {
		late             shard.ID
		idCheck, excused bool
	}{{1, false, true}, {2, false, true}, {3, false, false}, {4, false, true}, {3, true, true}} {
		b := newSteadyBank(t, millisecond, func(p *plan) { p.shards = 4 })
		b.o.IDCheck = tc.idCheck
		b.load.lastTransfers()
		leader := b.leader(tc.late)
		leader.trouble = troubleSlow
		leader.ledInTrouble = true
		first := &submission{kind: askTransfer, content: b.load.last.sent[0]}
		b.load.lastDone(first, &session.Result{Decision: txn.DecidedUnknown})
		if b.fired[CheckProgress] == tc.excused {
			t.Errorf("%+v: the violation is %v", tc, b.report.Violation)
		}
	}
}

package sim

import (
	"testing"

	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// The checkers excuse (do not report) a missed time limit if the shard has had a slow or flapping
// leader. Here, only shard 2 qualifies: the server of shard 1 is healthy, the flapping server of
// shard 3 never led, and the server of shard 4 is cut off rather than slow.
func TestSlowLeaderExcusesOnlyItsOwnShard(t *testing.T) {
	slow := &server{shard: 2, trouble: troubleSlow, ledInTrouble: true}
	n := &nemesis{w: &world{servers: []*server{{shard: 1}, slow, {shard: 3, trouble: troubleFlap}, {shard: 4, trouble: troubleCut, ledInTrouble: true}}}}
	if !n.hadSlowLeader() || !n.hadSlowLeader(2) || !n.hadSlowLeader(1, 2) {
		t.Error("hadSlowLeader is false for shards that include shard 2, want true")
	}
	if n.hadSlowLeader(1) || n.hadSlowLeader(1, 3, 4) {
		t.Error("hadSlowLeader is true for shards other than shard 2, want false")
	}
	slow.ledInTrouble = false
	if n.hadSlowLeader() {
		t.Error("hadSlowLeader is true although the slow server never led, want false")
	}
}

// A server that fetches a checkpoint gets a longer time limit for each part only if the sending
// server is slow.
func TestOnlyASlowSourceGetsMoreTimePerCheckpointPart(t *testing.T) {
	to, slow, flapping := &server{}, &server{trouble: troubleSlow}, &server{trouble: troubleFlap}
	for from, want := range map[*server]int64{nil: tickUs + millisecond, slow: slowPartUs, flapping: tickUs + millisecond} {
		to.partFrom = from
		if to.partUs() != want {
			t.Errorf("a part from the server %+v may take %d µs, want %d µs", from, to.partUs(), want)
		}
	}
}

// At the end of a run, the workload resolves its unfinished requests in rounds of up to 64
// (resolvesAtOnce). With a slow leader, the time limit must grow by slowRoundUs for each round.
func TestSlowResolveLimitGrowsWithOpenRequests(t *testing.T) {
	for open, rounds := range map[int]int64{0: 0, 1: 1, 64: 1, 65: 2, 6400: 100} {
		if got := (&workload{finalRequestsLeft: open}).extraResolveUs(); got != slowResolveUs+rounds*slowRoundUs {
			t.Errorf("the limit for %d unfinished requests is %d µs, want %d µs", open, got, slowResolveUs+rounds*slowRoundUs)
		}
	}
}

// At the end of a run, sendLastTransfers pays from each shard to the next: here from C1 to
// C2, and so on, and from C4 back to C1. An unknown outcome is a violation, unless the transfer may
// have waited for a shard with a slow leader.
//
// The test gives the first transfer an unknown outcome. That transfer may wait for its participants
// C1 and C2, and for C4, whose transfers bring money to its payer. It waits for C3 only if the
// client asks every shard whether the id is in use (Options.IDCheck).
func TestSlowLeaderExcusesOnlyTheTransfersThatWaitForIt(t *testing.T) {
	for _, tc := range []struct {
		slow             shard.ID
		idCheck, excused bool
	}{{1, false, true}, {2, false, true}, {3, false, false}, {4, false, true}, {3, true, true}} {
		b := newSteadyBank(t, millisecond, func(p *plan) { p.shards = 4 })
		b.o.IDCheck = tc.idCheck
		b.load.sendLastTransfers()
		leader := b.leader(tc.slow)
		leader.trouble = troubleSlow
		leader.ledInTrouble = true
		first := &submission{kind: askTransfer, content: b.load.last.sent[0]}
		b.load.checkLastTransfer(first, &session.Result{Decision: txn.DecidedUnknown})
		if b.fired[CheckProgress] == tc.excused {
			t.Errorf("slow leader on %s, id check %t: got the violation %v, want a progress violation: %t", tc.slow, tc.idCheck, b.report.Violation, !tc.excused)
		}
	}
}

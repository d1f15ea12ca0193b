package sim

import (
	"slices"
	"testing"
)

// Each scenario scripts one sequence of faults on a steadyBank (steadybank_test.go), and ends with
// the liveness phase and the final checks. Several scenarios damage a server's disk. A server
// repairs a damaged block of its history from a peer (docs/internals/protocol/repair.md), but must
// refuse to start with a damaged or missing log, because it may have forgotten entries that it
// acknowledged. An operator then replaces it: it rejoins as a Raft learner, and votes once it has
// caught up.

// smallFiles gives each history block its own file, and makes servers take checkpoints and truncate
// their logs early.
func smallFiles(p *plan) {
	p.historyBytes = plainBlockBytes
	p.checkpointBytes = 1 << 10
	p.segmentBytes = 8 << 10
	p.fetches.logBytes = 2 * p.segmentBytes
}

// wholeLog keeps every entry in one segment of the log.
func wholeLog(p *plan) {
	p.checkpointBytes = 1 << 20
	p.segmentBytes = 1 << 20
}

// A server repairs a history file that has both a damaged header and an unreadable block.
func TestScenarioDamagedHeaderAndUnreadableBlock(t *testing.T) {
	b := newSteadyBank(t, millisecond, smallFiles)
	s := b.follower(1)
	b.payUntil("two stored blocks", func() bool { return len(s.storedBlocks()) >= 2 })
	b.damageHistory(s, 0, func(block storedBlock) {
		block.node.data[headerBodyAt] ^= 1
		block.node.badSectors = []int64{int64(block.from / sectorBytes)}
	})
	if !s.hasDamagedBlock() {
		t.Fatal("the block is still readable, but the test should have damaged it")
	}
	b.heal(s)
	b.runUntil("the repair", func() bool { return s.machine != nil && s.unrepaired() == "" })
	b.finish()
}

// If each server has a different damaged block, no server has the whole history. The servers must
// still repair each other.
func TestScenarioEveryServerHasAnotherDamagedBlock(t *testing.T) {
	b := newSteadyBank(t, millisecond, smallFiles)
	servers := b.serversOf(1)
	lacksBlocks := func(s *server) bool { return len(s.storedBlocks()) < len(servers) }
	b.payUntil("a block for each server", func() bool { return !slices.ContainsFunc(servers, lacksBlocks) })
	for i, s := range servers {
		b.damageHistory(s, i, func(block storedBlock) { block.node.data[block.from] ^= 1 })
	}
	for _, s := range servers {
		b.heal(s)
	}
	b.runUntil("the repairs", func() bool { return !slices.ContainsFunc(servers, (*server).hasDamagedBlock) })
	b.finish()
}

// A server refuses to start with a flipped bit in its log, and the bank continues without it.
func TestScenarioDamagedLogIsRefused(t *testing.T) {
	b := newSteadyBank(t, millisecond, wholeLog)
	b.payUntil("20 payments", func() bool { return len(b.tookUs) == 20 })
	s := b.follower(1)
	b.damageLog(s)
	b.heal(s)
	b.runUntilMark("storage: refused a damaged log")
	b.finish()
}

// A server with an emptied disk may not rejoin on its own. After its replacement, it is a full
// voter.
func TestScenarioWipedServerIsRefusedUntilItIsReplaced(t *testing.T) {
	b := newSteadyBank(t, millisecond)
	b.payUntil("20 payments", func() bool { return len(b.tookUs) == 20 })
	s := b.follower(1)
	b.wipe(s)
	b.heal(s)
	b.runUntilMark("replica: refused an emptied directory")
	b.runUntil("the end of the process", func() bool { return s.lost })
	b.nemesis.replace(s)
	b.runUntilMark("replica: made a learner a voter")
	b.runUntil("the end of the replacement", func() bool { return !s.replacing })

	// The cluster now depends on the new server's vote.
	b.wipe(b.leader(1))
	b.finish()
}

// A learner on a distant network may become a voter while it lacks the entries that are in flight,
// but not while it lacks older entries. The checker "identity" fails if it is promoted too early.
func TestScenarioStalledReplacementDoesNotVote(t *testing.T) {
	b := newSteadyBank(t, 30*millisecond, wholeLog)
	s := b.follower(1)
	b.wipe(s)
	b.nemesis.replace(s)
	b.heal(s)
	b.runUntil("the learner", func() bool { return s.machine != nil })

	b.nemesis.replacing.servers = nil // the operator stops asking for the next step
	b.runUntil("the learner catches up", b.check.settled)
	b.runFor(second) // lets the learner's acknowledgement reach the leader
	b.runUntil("the leader measures the distance", b.leader(1).machine.Group.Distant)

	// The learner must fall behind, and the entries that it lacks must become old, within the 2 s
	// for which the leader considers a silent learner alive.
	b.cut(s)
	for range 2 * promotionSlack {
		b.transfer(1, 2, nil)
		b.runFor(5 * millisecond)
	}
	b.runFor(800 * millisecond)
	b.nemesis.replacing.servers = []*server{s}
	b.nemesis.askToReplace()
	b.runFor(second)

	b.heal(s)
	b.runUntilMark("replica: made a learner a voter")
	b.finish()
}

// A payment commits even if it first reaches a leader that is cut off from its peers.
func TestScenarioLeaderIsCutOffWithAPayment(t *testing.T) {
	b := newSteadyBank(t, millisecond)
	b.transfer(1, 2, nil)
	b.runUntil("the client knows the leader", func() bool { return len(b.tookUs) == 1 })
	b.cut(b.leader(1))
	b.transfer(1, 2, nil)
	b.runUntilMark("replica: lost leadership with a caller's proposal in the log")
	b.runUntil("the payment commits", func() bool { return len(b.tookUs) == 2 })
	b.finish()
}

// A follower catches up from a checkpoint if its peers have discarded the log entries that it
// needs.
func TestScenarioFollowerIsCutOffUntilTheLogIsGone(t *testing.T) {
	b := newSteadyBank(t, millisecond, smallFiles)
	s := b.follower(1)
	b.cut(s)
	next := uint64(len(b.check.truth(1).entries)) + 1
	hasNext := func(peer *server) bool {
		first, err := peer.log.FirstIndex()
		return peer != s && (err != nil || first <= next)
	}
	b.payUntil("both peers cut their logs", func() bool { return !slices.ContainsFunc(b.serversOf(1), hasNext) })
	b.heal(s)
	b.runUntilMark("storage: installed another replica's checkpoint")
	b.finish()
}

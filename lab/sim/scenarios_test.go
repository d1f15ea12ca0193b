package sim

import (
	"slices"
	"testing"
)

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

func TestScenarioDamagedHeaderAndUnreadableBlock(t *testing.T) {
	b := newSteadyBank(t, millisecond, smallFiles)
	s := b.follower(1)
	b.payUntil("two stored blocks", func() bool { return len(s.storedBlocks()) >= 2 })
	b.damageHistory(s, 0, func(block storedBlock) {
		block.node.data[headerBodyAt] ^= 1
		block.node.badSectors = []int64{int64(block.from / sectorBytes)}
	})
	if !s.hasDamagedBlock() {
		t.Fatal("the block is still readable")
	}
	b.heal(s)
	b.runUntil("the repair", func() bool { return s.machine != nil && s.unrepaired() == "" })
	b.finish()
}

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

func TestScenarioDamagedLogIsRefused(t *testing.T) {
	b := newSteadyBank(t, millisecond, wholeLog)
	b.payUntil("20 payments", func() bool { return len(b.tookUs) == 20 })
	s := b.follower(1)
	b.damageLog(s)
	b.heal(s)
	b.runUntilMark("storage: refused a damaged log")
	b.finish()
}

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

// A distant learner may lack the entries that are in flight, but not older ones. The checker
// identity fails if it votes without them.
func TestScenarioStalledReplacementDoesNotVote(t *testing.T) {
	b := newSteadyBank(t, 30*millisecond, wholeLog)
	s := b.follower(1)
	b.wipe(s)
	b.nemesis.replace(s)
	b.heal(s)
	b.runUntil("the learner", func() bool { return s.machine != nil })

	b.nemesis.replacing.servers = nil // the operator stops asking for the next step
	b.runUntil("the learner catches up", b.check.settled)
	b.runFor(second) // for its acknowledgement
	b.runUntil("the leader measures the distance", b.leader(1).machine.Group.Distant)

	// The gap must open, and become old, within the 2 s for which a silent learner counts as alive.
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

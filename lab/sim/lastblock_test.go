package sim

import "testing"

// The leader and one follower have a payment. The follower loses it, and meets the third server first.
func TestScenarioDamagedLastBlock(t *testing.T) {
	b := newSteadyBank(t, millisecond)
	behind := b.follower(1)
	b.kill(behind)
	leader, damaged := b.leader(1), b.follower(1)
	paid := false
	b.transfer(1, 2, func() { paid = true })
	b.runUntil("the payment's answer", func() bool { return paid })
	// The leader records the commit, so it will ask the others whether they lack the entry.
	if err := leader.log.Mark(); err != nil {
		t.Fatal(err)
	}
	b.kill(leader)
	if !b.nemesis.damageLastBlock(damaged) {
		t.Fatal("no block was damaged")
	}
	b.heal(behind)
	for range 2 {
		b.runUntil("a wait for the leader", func() bool { return damaged.awaited })
		b.runFor(3 * second)
		b.kill(damaged)
		b.heal(damaged)
	}
	b.heal(leader)
	b.finish()
}

func TestScenarioLastBlockDamagedAfterAVote(t *testing.T) {
	b := newSteadyBank(t, millisecond)
	leader, voter := b.leader(1), b.follower(1)
	term := voter.synced.term
	b.kill(leader)
	b.runUntil("a vote", func() bool { return voter.synced.toldTerm > term && voter.synced.toldVote != 0 })
	if !b.nemesis.damageLastBlock(voter) {
		t.Fatal("no block was damaged")
	}
	b.finish()
}

// The awaited server has refused a directory that was put in place of its own.
func TestScenarioAwaitedServerGetsItsDirectoryBack(t *testing.T) {
	b := newSteadyBank(t, millisecond)
	behind := b.follower(1)
	b.kill(behind)
	leader, damaged := b.leader(1), b.follower(1)
	paid := false
	b.transfer(1, 2, func() { paid = true })
	b.runUntil("the payment's answer", func() bool { return paid })
	b.kill(leader)
	if !b.nemesis.damageLastBlock(damaged) {
		t.Fatal("no block was damaged")
	}
	b.heal(behind)
	b.runUntil("a wait for the leader", func() bool { return damaged.awaited })
	leader.current, leader.currentSynced = new(leader.disk.copy()), leader.synced
	leader.lost, leader.suspect = true, string(faultReturn)
	b.finish()
}

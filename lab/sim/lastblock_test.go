package sim

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Only the leader and one follower have a payment. The follower loses it with its last block, and
// must wait for the leader instead of forming a majority with the third server.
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
		t.Fatal("the scenario could not damage the last block of the log")
	}
	b.heal(behind)
	for range 2 {
		b.runUntil("a wait for the leader", func() bool { return damaged.waitedInDoubt })
		b.runFor(3 * second)
		b.kill(damaged)
		b.heal(damaged)
	}
	b.heal(leader)
	b.finish()
	if since := b.lossReported(1); since != 0 {
		t.Errorf("a loss since %d is reported, although the leader had the payment", since)
	}
}

// lossReported returns the earliest time since which a running server of a shard has reported a
// possible loss, or 0.
func (b *steadyBank) lossReported(id shard.ID) (sinceNs int64) {
	for _, s := range b.serversOf(id) {
		if s.possibleLoss != nil && (sinceNs == 0 || s.possibleLoss.SinceNs < sinceNs) {
			sinceNs = s.possibleLoss.SinceNs
		}
	}
	return sinceNs
}

// Both servers that have a payment lose it with their last blocks. A server must report a possible
// loss before the cluster serves again. The damage exceeds the fault model, so the final checks do
// not run.
func TestScenarioLastBlockDamagedOnAMajority(t *testing.T) {
	b := newSteadyBank(t, millisecond)
	behind := b.follower(1)
	b.kill(behind)
	damaged := []*server{b.leader(1), b.follower(1)}
	paid := false
	b.transfer(1, 2, func() { paid = true })
	b.runUntil("the payment's answer", func() bool { return paid })
	paidNs := damaged[0].machine.State().TimeNs()
	b.loss.struck = true
	for _, s := range damaged {
		b.kill(s)
		if !s.disk.flipLastBlock() {
			t.Fatal("the scenario could not damage the last block of the log")
		}
	}
	for _, s := range b.serversOf(1) {
		b.heal(s)
	}
	if b.leader(1).machine.State().TimeNs() >= paidNs {
		t.Fatal("the payment has survived, but the scenario needs it to be lost")
	}
	if since := b.lossReported(1); since == 0 || since >= paidNs {
		t.Errorf("a payment at time %d is lost, but the reported loss begins at %d (0 means no report)", paidNs, since)
	}
}

// A server that has sent its Raft vote must remember the vote even if it loses the last block of
// its log. keptSyncedData checks this at the restart.
func TestScenarioLastBlockDamagedAfterAVote(t *testing.T) {
	b := newSteadyBank(t, millisecond)
	leader, voter := b.leader(1), b.follower(1)
	term := voter.synced.term
	b.kill(leader)
	b.runUntil("a vote", func() bool { return voter.synced.sentTerm > term && voter.synced.sentVote != 0 })
	if !b.nemesis.damageLastBlock(voter) {
		t.Fatal("the scenario could not damage the last block of the log")
	}
	b.finish()
}

// A server in doubt waits for the old leader, which is down because an outdated data directory was
// put in place of its own. The simulated operator must give the leader its directory back, so that
// the bank can recover.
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
		t.Fatal("the scenario could not damage the last block of the log")
	}
	b.heal(behind)
	b.runUntil("a wait for the leader", func() bool { return damaged.waitedInDoubt })
	leader.current, leader.currentSynced = new(leader.disk.copy()), leader.synced
	leader.lost, leader.suspect = true, string(faultReturn)
	b.finish()
}

// A reader of events has seen a payment that the cluster then loses, and a new payment takes its row.
// The reader must be sent back to that row. As above, the final checks do not run.
func TestScenarioReaderOfALostPaymentMissesNoNewOne(t *testing.T) {
	b := newSteadyBank(t, millisecond)
	b.kill(b.follower(1))
	damaged := []*server{b.leader(1), b.follower(1)}
	pay := func() {
		paid := false
		b.transfer(1, 2, func() { paid = true })
		b.runUntil("the payment's answer", func() bool { return paid })
	}
	read := func(after *serverapi.Events) serverapi.Events {
		page, err := eventsIn(b.leader(1).machine.State(), query.EventsArgs{Cursor: after.CursorAt(after.Next).String()})
		require.NoError(t, err)
		return page
	}
	before := read(&serverapi.Events{})
	pay()
	seen := read(&before)
	require.Len(t, seen.Entries, 1)

	b.loss.struck = true
	for _, s := range damaged {
		b.kill(s)
		require.True(t, s.disk.flipLastBlock(), "the scenario could not damage the last block of the log")
	}
	for _, s := range b.serversOf(1) {
		b.heal(s)
	}
	pay()

	require.False(t, read(&before).Lost, "for a reader before the discarded block")
	resume := read(&seen)
	require.True(t, resume.Lost)
	resumed := read(&resume)
	require.Len(t, resumed.Entries, 1)
	require.NotEqual(t, seen.Entries[0].ID, resumed.Entries[0].ID)
}

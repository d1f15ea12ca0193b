package sim

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// slowPaymentUs is how long a payment may take on slow machines, including an election.
const slowPaymentUs = 15 * second

// accountOf returns one of the workload's accounts of a shard. Different n give different accounts.
func (b *steadyBank) accountOf(id shard.ID, n int) shard.Account {
	elsewhere := func(a shard.Account) bool { return !b.topology.Cluster(id).Range.Contains(a) }
	return slices.DeleteFunc(slices.Clone(b.load.accounts), elsewhere)[n]
}

// requirePayment sends payments from one shard to another until one commits, which must happen within
// slowPaymentUs.
func (b *steadyBank) requirePayment(from, to shard.ID) {
	b.t.Helper()
	startUs := b.now
	for committed := false; !committed; {
		var result *session.Result
		b.submit(b.accountOf(from, 0), b.accountOf(to, 1), func(r *session.Result) { result = r })
		b.runUntil("the result of a payment", func() bool { return result != nil })
		require.LessOrEqual(b.t, b.now-startUs, slowPaymentUs, "µs until a payment from %s to %s commits", from, to)
		committed = result.Decision == txn.DecidedCommitted
		b.runFor(100 * millisecond)
	}
	b.t.Logf("from %s to %s after %d ms", from, to, (b.now-startUs)/millisecond)
}

func slowDown(syncUs int64, servers ...*server) {
	for _, s := range servers {
		s.extraSyncUs = syncUs
	}
}

// leaveSlowFollower makes a follower of C1 slow, and kills another server. The slow one has missed a
// payment, so it cannot become the leader itself.
func (b *steadyBank) leaveSlowFollower(victim func(shard.ID) *server) {
	slow := b.follower(1)
	b.cut(slow)
	b.requirePayment(1, 1)
	b.kill(victim(1))
	slowDown(second, slow)
	b.heal(slow)
}

// Payments must go on while the slowness lasts, and under one leader.
func TestScenarioPaymentsContinueOnSlowMachines(t *testing.T) {
	for name, x := range map[string]struct {
		roundTripUs int64
		begin       func(b *steadyBank)
	}{
		"one follower is slow, and the leader dies": {millisecond, func(b *steadyBank) {
			b.leaveSlowFollower(b.leader)
		}},
		"one follower is slow, and the other dies": {millisecond, func(b *steadyBank) {
			b.leaveSlowFollower(b.follower)
		}},
		"all disks are slow, and a leader dies": {millisecond, func(b *steadyBank) {
			slowDown(second, b.servers...)
			b.kill(b.leader(1))
		}},
		"all disks are slow, and a leader restarts": {millisecond, func(b *steadyBank) {
			slowDown(second, b.servers...)
			b.requirePayment(1, 1)
			leader := b.leader(1)
			b.kill(leader)
			b.heal(leader)
		}},
		"round trips are long, and a leader dies": {400 * millisecond, func(b *steadyBank) {
			b.kill(b.leader(1))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newSteadyBank(t, x.roundTripUs)
			b.requirePayment(1, 2)
			x.begin(b)
			b.requirePayment(1, 1)

			// The longest pause outlasts a server's memory of a slow voter, if that were only a timer.
			term := b.leader(1).machine.Group.Term()
			for _, pauseUs := range []int64{0, 300 * millisecond, 1100 * millisecond, 40 * second} {
				b.runFor(pauseUs)
				b.requirePayment(1, 2)
				b.requirePayment(1, 1)
			}
			require.Equal(t, term, b.leader(1).machine.Group.Term())

			slowDown(0, b.servers...)
			b.finish()
		})
	}
}

// As in a rolling upgrade, the fast follower goes down.
func TestScenarioLeaderStaysBesideASlowFollower(t *testing.T) {
	b := newSteadyBank(t, millisecond)
	leader, slow := b.leader(1), b.follower(1)
	term := leader.machine.Group.Term()
	slowDown(2*second, slow)
	b.requirePayment(1, 1)
	b.runFor(5 * second)

	// Each payment now waits for the slow follower.
	for _, s := range b.serversOf(1) {
		if s != leader && s != slow {
			b.kill(s)
		}
	}
	b.requirePayment(1, 1)
	b.requirePayment(1, 1)
	require.Equal(t, term, b.leader(1).machine.Group.Term())

	slowDown(0, slow)
	b.finish()
}

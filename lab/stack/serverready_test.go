package stack

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/memnet"
)

// ready returns what a server's /readyz reports.
func (b *bank) ready(node memnet.Node) error { return b.servers[node].monitor.Ready() }

// requireReadyFor requires that some servers are ready at every moment of a period.
func (b *bank) requireReadyFor(d time.Duration, nodes ...memnet.Node) {
	b.t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); {
		for _, node := range nodes {
			require.NoError(b.t, b.ready(node)) // it waits for the server's next tick
		}
	}
}

func TestServerThatCannotDialItsPeersIsUnready(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		follower := b.followers(1)[0]
		require.NoError(t, b.ready(follower))

		// Its links break, and it cannot make new ones. It still hears its leader.
		for _, c := range b.network.Open() {
			if c.From == follower {
				b.network.Refuse(follower, c.To)
				c.Reset()
			}
		}
		pass(4 * time.Second)
		require.ErrorContains(t, b.ready(follower), "but cannot connect to it")

		b.network.Heal()
		pass(2 * time.Second)
		b.requireReadyFor(time.Second, b.serversOf(1)...)
	})
}

func TestRestartedServerWaitsToBeDialledBack(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		// The other follower has an outdated address of the restarted one.
		followers := b.followers(1)
		restarted, other := followers[0], followers[1]
		b.network.Refuse(other, restarted)
		b.crash(restarted)
		b.start(restarted)
		for end := time.Now().Add(settleTime); time.Now().Before(end); {
			require.Error(t, b.ready(restarted))
		}
		require.ErrorContains(t, b.ready(restarted), "has not connected back")

		b.network.Heal()
		pass(2 * time.Second)
		require.NoError(t, b.ready(restarted))
	})
}

func TestFailedPeerLeavesTheOthersReady(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		victim := b.followers(1)[0]
		others := without(b.serversOf(1), victim)

		// It crashes, and comes back.
		b.crash(victim)
		b.requireReadyFor(settleTime, others...)
		b.start(victim)
		b.requireReadyFor(settleTime, others...)

		// Its machine vanishes, which closes no connection.
		b.isolate(victim)
		b.requireReadyFor(2*settleTime, others...)
	})
}

func TestServerIsUnreadyUntilItHasCaughtUp(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		// A follower misses 700 entries.
		front, leader, follower := b.fronts[0], b.leader(1), b.followers(1)[0]
		b.crash(follower)
		for range 700 {
			requireStatus(t, http.StatusOK, front.pay(1, 1))
		}

		// It hears its leader at once, and needs more than ten seconds for the entries.
		b.start(follower)
		b.network.Throttle(leader, follower, 8000)
		for end := time.Now().Add(8 * time.Second); time.Now().Before(end); {
			require.Error(t, b.ready(follower))
		}

		b.network.Heal()
		pass(settleTime)
		require.NoError(t, b.ready(follower))
	})
}

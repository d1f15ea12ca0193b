package stack

import (
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/network/keys"
	"raftbank/lab/fixtures/memnet"
)

// slowCommitLimit is how long a payment may take while disks are slow, including an election.
const slowCommitLimit = 15 * time.Second

// requireCommit requires that a payment commits within slowCommitLimit.
func requireCommit(t *testing.T, front *clientServer, from, to shard.ID) {
	t.Helper()
	r := front.commitWithin(slowCommitLimit, from, to)
	t.Logf("from %s to %s: %v after %v", from, to, r, r.took)
	requireStatus(t, http.StatusOK, r)
	require.LessOrEqual(t, r.took, slowCommitLimit)
}

// term returns the highest term of C1's servers.
func (b *bank) term() (term uint64) {
	status, err := b.operator.Status(b.t.Context())
	require.NoError(b.t, err)
	for _, s := range status.Shards[0].Servers {
		term = max(term, s.Term)
	}
	return term
}

func TestPaymentsContinueWhileSyncsAreSlow(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	for name, begin := range map[string]func(b *bank, syncTime time.Duration){
		"one follower is slow, and the leader dies": func(b *bank, syncTime time.Duration) {
			// The slow one misses a payment, so it cannot become the leader itself.
			leader, slow := b.leader(1), b.followers(1)[0]
			b.network.Cut(leader, slow)
			requireCommit(b.t, b.fronts[0], 1, 1)
			b.setSyncTime(syncTime, slow)
			b.crash(leader)
		},
		"one follower is slow, and the other dies": func(b *bank, syncTime time.Duration) {
			followers := b.followers(1)
			b.setSyncTime(syncTime, followers[0])
			b.crash(followers[1])
		},
		"the leader is slow, and a follower dies": func(b *bank, syncTime time.Duration) {
			b.setSyncTime(syncTime, b.leader(1))
			b.crash(b.followers(1)[0])
		},
		"all servers are slow, and a leader dies": func(b *bank, syncTime time.Duration) {
			b.setSyncTime(syncTime, b.serversOf(1, 2)...)
			b.crash(b.leader(1))
		},
		"all servers are slow": func(b *bank, syncTime time.Duration) {
			b.setSyncTime(syncTime, b.serversOf(1, 2)...)
		},
	} {
		for _, syncTime := range []time.Duration{600 * time.Millisecond, time.Second} {
			t.Run(name+"/"+syncTime.String(), func(t *testing.T) {
				withBank(t, 2, func(t *testing.T, b *bank) {
					front := b.fronts[0]
					begin(b, syncTime)
					requireCommit(t, front, 1, 1)

					// The leader stays, whatever the pauses between payments.
					term := b.term()
					for _, pause := range []time.Duration{0, 300 * time.Millisecond, 1100 * time.Millisecond, 3 * time.Second} {
						pass(pause)
						requireCommit(t, front, 1, 2)
						pass(pause)
						requireCommit(t, front, 1, 1)
					}
					require.Equal(t, term, b.term())
				})
			})
		}
	}
}

// stall makes one sync of a follower take 3 s, and waits until it has caught up.
func (b *bank) stall(follower memnet.Node) {
	const stallTime = 3 * time.Second
	b.setSyncTime(stallTime, follower)
	payFor(b.t, b.fronts[0], time.Second)
	b.setSyncTime(0, follower)
	pass(stallTime)
}

func TestFailoverIsFastAfterAFollowerHasStalled(t *testing.T) {
	// Extended timeouts take longer. Ordinary ones take up to 1.5 s, or 2.5 s with a deaf leader.
	const failoverLimit = 3500 * time.Millisecond
	for name, fail := range map[string]func(b *bank, leader memnet.Node){
		"the leader crashes": (*bank).crash,
		"the leader is deaf": func(b *bank, leader memnet.Node) {
			for _, follower := range without(b.serversOf(1), leader) {
				b.network.Cut(follower, leader)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			withBank(t, 1, func(t *testing.T, b *bank) {
				// After two stalls the follower does not campaign, so no vote can be split.
				leader, follower := b.leader(1), b.followers(1)[0]
				b.stall(follower)
				b.stall(follower)

				fail(b, leader)
				r := b.fronts[0].commit(1, 1)
				requireStatus(t, http.StatusOK, r)
				require.Less(t, r.took, failoverLimit)
			})
		})
	}
}

// A leader that waits for a slow follower stays for seconds after it has been replaced.
func TestCutOffLeaderDoesNotVouchForATokenAfterAFollowerHasStalled(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		front, leader := b.fronts[0], b.leader(1)
		stolen, claims := b.newToken(keys.Transfer)
		b.stall(b.followers(1)[0])

		// The client server reaches only the old leader, and the operator the new one.
		b.isolate(front.node, leader)
		pass(2500 * time.Millisecond)
		require.NoError(t, b.operator.RevokeToken(t.Context(), claims.ID, claims.Until))
		for range revocationLimit / time.Second {
			_, _ = front.client.Verify(stolen) // it renews the list when that is due
			pass(time.Second)
		}
		_, err := front.client.Verify(stolen)
		require.Error(t, err)
	})
}

// failedIDChecks sends a payment within C1 and one within C2 every 170 ms, for five seconds. Those
// within C1 come from new clients, like commands. It returns the errors of their id checks.
func (b *bank) failedIDChecks() []string {
	const payments = 30
	errs := make([]error, payments)
	var payers sync.WaitGroup
	for i := range payments {
		payers.Go(func() { b.fronts[0].pay(2, 2) })
		payers.Go(func() {
			c := b.connect(operatorNode, clienthook.Hook{}, client.Options{Token: b.admin})
			defer c.Close()
			_, errs[i] = c.Transfer(b.t.Context(), client.Transfer{ID: client.NewID(), From: client.Account(i + 1), To: 1000, Amount: client.Units(1)})
		})
		pass(170 * time.Millisecond)
	}
	payers.Wait()
	var texts []string
	for _, err := range errs {
		if err != nil {
			texts = append(texts, err.Error())
		}
	}
	return texts
}

func TestErrorsNameASlowCluster(t *testing.T) {
	withBank(t, 2, func(t *testing.T, b *bank) {
		b.setSyncTime(2*time.Second, b.serversOf(2)...)
		failures := b.failedIDChecks()
		require.Contains(t, strings.Join(failures, "\n"), "C2 is slow")
		for _, text := range failures { // the slow disks can also cause an election
			require.Regexp(t, `C2 (is slow|has no leader \(3 of 3 servers answer\))`, text)
		}
	})
}

func TestErrorsDoNotCallAClusterSlowThatIsCutOff(t *testing.T) {
	withBank(t, 2, func(t *testing.T, b *bank) {
		// The connections stay open, and have answered pings until now.
		front := b.fronts[0]
		requireStatus(t, http.StatusOK, front.pay(1, 2))
		for _, server := range b.serversOf(2) {
			b.network.Cut(front.node, server)
		}
		r := front.pay(1, 1)
		require.Contains(t, r.Detail, "cannot check whether the id is in use")
		require.NotContains(t, r.Detail, "slow")
	})
}

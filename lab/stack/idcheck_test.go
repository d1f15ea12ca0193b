package stack

import (
	"context"
	"encoding/binary"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/transport"
	"raftbank/lab/fixtures/memnet"
	"raftbank/lab/fixtures/skip"
)

// depositTo returns a deposit of 1, in which only the payee's cluster takes part.
func (b *bank) depositTo(id, payee string) request {
	return request{token: b.admin, method: "PUT", path: "/v1/transfers/" + id, body: transferBody("@world", payee, 1)}
}

// received returns how much a numbered account has above its opening balance.
func (b *bank) received(account client.Account) (amount int) {
	balance, err := b.operator.Balance(b.t.Context(), account)
	require.NoError(b.t, err)
	_, err = fmt.Sscan(balance.Balance, &amount)
	require.NoError(b.t, err)
	return amount - int(b.topology.OpeningBalance)
}

// staleTickets returns how many payments the leaders have sent back for another id check.
func (b *bank) staleTickets() int { return b.counter("raftbank_server_events_total", "stale_tickets") }

// startPaying sends a new payment through a client server every 50 ms, and retries none. It pays
// within and between the given clusters in turn. stop returns the responses.
func (s *clientServer) startPaying(clusters ...shard.ID) (stop func() []response) {
	ctx, cancel := context.WithCancel(context.Background())
	var payers sync.WaitGroup
	var mu sync.Mutex // guards responses
	var responses []response
	payers.Go(func() {
		for n := 0; ctx.Err() == nil; n++ {
			q := s.newPayment(s.bank.admin, clusters[n%len(clusters)], clusters[n/len(clusters)%len(clusters)])
			payers.Go(func() {
				r := s.send(q)
				mu.Lock()
				defer mu.Unlock()
				responses = append(responses, r)
			})
			pass(50 * time.Millisecond)
		}
	})
	s.bank.t.Cleanup(cancel)
	return func() []response {
		cancel()
		payers.Wait()
		return responses
	}
}

// requireAllPaid returns the longest time that a payment took.
func requireAllPaid(t *testing.T, responses []response) (longest time.Duration) {
	t.Helper()
	require.NotEmpty(t, responses)
	for _, r := range responses {
		requireStatus(t, http.StatusOK, r)
		longest = max(longest, r.took)
	}
	return longest
}

func TestExactlyOneOfTwoRacingPaymentsCommits(t *testing.T) {
	const ids = 60
	for name, delay := range map[string]time.Duration{"one network": 0, "30 ms between the machines": 30 * time.Millisecond} {
		t.Run(name, func(t *testing.T) {
			withBank(t, 2, func(t *testing.T, b *bank) {
				b.setDistance(delay)

				// Each id is sent through both client servers, with payees on different clusters. The
				// second copy is up to one round trip late.
				var responses [ids][2]response
				var callers sync.WaitGroup
				for n := range ids {
					id := fmt.Sprint("race-", n)
					callers.Go(func() { responses[n][0] = b.fronts[0].insist(b.depositTo(id, "1"), commitLimit) })
					pass(time.Duration(n%3) * (delay + time.Millisecond))
					callers.Go(func() { responses[n][1] = b.fronts[1].insist(b.depositTo(id, "1001"), commitLimit) })
					pass(37 * time.Millisecond) // so that the races begin at different points of a tick
				}
				callers.Wait()

				var wins [2]int
				for n, pair := range responses {
					winner := 0
					if pair[1].status == http.StatusOK {
						winner = 1
					}
					require.Equal(t, http.StatusOK, pair[winner].status, "race %d: %v", n, pair)
					require.Equal(t, "id_conflict", pair[1-winner].Code, "race %d: %v", n, pair)
					wins[winner]++
				}
				require.Equal(t, wins[0], b.received(1))
				require.Equal(t, wins[1], b.received(1001))
				require.Positive(t, b.staleTickets(), "no two payments have raced")
			})
		})
	}
}

func TestClientServerThatCannotReachAClusterSendsCallersToAnother(t *testing.T) {
	withBank(t, 2, func(t *testing.T, b *bank) {
		front, other := b.fronts[0], b.fronts[1]
		for _, node := range b.serversOf(2) {
			b.network.Cut(node, front.node)
		}

		// The first attempt waits until its deadline, and a later one fails at once.
		deposit := b.depositTo("deposit", "1")
		for range 2 {
			r := front.send(deposit)
			requireStatus(t, http.StatusServiceUnavailable, r)
			require.Equal(t, "unavailable", r.Code)
			require.Equal(t, "same_id", r.Retry)
			require.Contains(t, r.Detail, "cannot check whether the id is in use")
			require.Contains(t, r.Detail, "C2")
			require.True(t, r.unready)
			require.True(t, r.closes)
			pass(settleTime)
		}
		requireStatus(t, http.StatusOK, front.readyz())

		// The retry pays elsewhere. The first client server then has its outcome too.
		requireStatus(t, http.StatusOK, other.send(deposit))
		requireStatus(t, http.StatusOK, front.send(deposit))
		require.Equal(t, 1, b.received(1))
	})
}

func TestClientServerThatSkipsTheIDCheckPaysDuringAnOutage(t *testing.T) {
	withBank(t, 2, func(t *testing.T, b *bank) {
		front := b.fronts[0]
		front.setSkipIDCheck(true)
		for _, node := range b.serversOf(2) {
			b.crash(node)
		}
		payFor(t, front, settleTime)

		// Another client server could do no better, so the caller keeps its connection.
		r := front.pay(2, 2)
		requireStatus(t, http.StatusServiceUnavailable, r)
		require.False(t, r.unready)
		require.False(t, r.closes)
	})
}

func TestElectionDelaysPaymentsAndFailsNone(t *testing.T) {
	for name, cluster := range map[string]shard.ID{"in a participant": 1, "in a cluster that only checks ids": 3} {
		t.Run(name, func(t *testing.T) {
			withBank(t, 3, func(t *testing.T, b *bank) {
				// One follower misses a payment, so it cannot split the vote.
				leader := b.leader(cluster)
				b.network.Cut(leader, b.followers(cluster)[0])
				requireStatus(t, http.StatusOK, b.fronts[0].pay(cluster, cluster))
				stop := b.fronts[0].startPaying(1, 2)
				pass(120 * time.Millisecond)

				b.crash(leader)
				pass(settleTime)
				longest := requireAllPaid(t, stop())
				require.Greater(t, longest, 250*time.Millisecond, "no payment has waited for the election")
			})
		})
	}
}

func TestGrowFailsNoPayment(t *testing.T) {
	for name, clusters := range map[string]int{"the first split brings the id check": 1, "a split adds a cluster to it": 2} {
		t.Run(name, func(t *testing.T) {
			withBank(t, clusters, func(t *testing.T, b *bank) {
				// The last account of C1 will move to the new cluster.
				front, founders := b.fronts[0], b.clusters()
				requireStatus(t, http.StatusOK, front.send(b.depositTo("before", "1000")))
				split := b.topology.NextSplit(1, "127.0.0.1", "127.0.0.1", "127.0.0.1")
				grown, err := b.topology.Grow(split)
				require.NoError(t, err)
				b.topology = grown
				b.install(b.serversOf(split.Child)...)

				stop := front.startPaying(founders...)
				pass(time.Second)
				_, err = b.operator.Grow(t.Context(), deploy.ToClient(split), nil)
				require.NoError(t, err)
				pass(time.Second)
				requireAllPaid(t, stop())

				// An id from before the split still pays once.
				require.Equal(t, "id_conflict", front.send(b.depositTo("before", "1")).Code)
			})
		})
	}
}

// floodLookups keeps a cluster's leader busy with lookups of new ids, under a token of its own, until
// stop is called.
func (b *bank) floodLookups(cluster shard.ID) (stop func()) {
	const inFlight = 8
	token, _ := b.newToken(keys.Transfer)
	dialer := transport.Dialer(b.network.Start(operatorNode - memnet.Node(cluster)).Connect)
	conn, hello, err := dialer.Dial(b.t.Context(), b.leader(cluster).Addr(), wire.Hello{Token: token})
	require.NoError(b.t, err)

	header := wire.Header{Shard: hello.Shard, Placement: hello.Placement}
	ids := make([]ledger.TransferID, wire.MaxLookedUp)
	lookUp := func() error {
		header.Request++
		for i := range ids {
			binary.BigEndian.PutUint64(ids[i][:8], uint64(header.Request))
			binary.BigEndian.PutUint64(ids[i][8:], uint64(i))
		}
		return conn.Send(&wire.StatusRequest{Header: header, IDs: ids, Lookup: true})
	}
	for range inFlight {
		require.NoError(b.t, lookUp())
	}
	var flood sync.WaitGroup
	served := 0
	flood.Go(func() {
		for {
			m, err := conn.Receive()
			if err != nil {
				return
			}
			reply, isReply := m.(*wire.Reply)
			if !isReply {
				continue
			}
			if reply.Status == wire.StatusOK {
				served += len(ids)
			}
			_ = lookUp() // Receive reports the end of the connection
		}
	})
	return func() {
		conn.Close()
		flood.Wait()
		assert.Greater(b.t, served, 1_000_000, "ids that the flood has looked up on %s", cluster)
	}
}

// A slow check takes over half a second, during which a flood makes the payment's leader mark several
// hundred thousand other ids. The payment's ticket must outlast them.
func TestSlowClusterAndFloodOfLookupsRepeatNoCheck(t *testing.T) {
	skip.Slow(t)
	for name, c := range map[string]struct {
		syncTime time.Duration // of C2
		flooded  []shard.ID
	}{
		"one cluster is slow":                               {syncTime: 600 * time.Millisecond},
		"a token floods the cluster that checks the ids":    {flooded: []shard.ID{2}},
		"one cluster is slow, and the other one is flooded": {syncTime: 600 * time.Millisecond, flooded: []shard.ID{1}},
	} {
		t.Run(name, func(t *testing.T) {
			withBank(t, 2, func(t *testing.T, b *bank) {
				// Lookups on C2 wait for its syncs, which its own payments cause.
				b.setSyncTime(c.syncTime, b.serversOf(2)...)
				defer b.fronts[1].startPaying(2)()
				for _, cluster := range c.flooded {
					defer b.floodLookups(cluster)()
				}

				// The load outlasts the 5 s after which a leader discards its first marks.
				stop := b.fronts[0].startPaying(1)
				pass(6 * time.Second)
				longest := requireAllPaid(t, stop())
				require.Zero(t, b.staleTickets())
				require.Greater(t, longest, c.syncTime/2, "no check has waited for C2")
				if len(c.flooded) > 0 {
					require.Positive(t, b.counter("raftbank_server_throttled_total", "id_lookups"))
				}
			})
		})
	}
}

package stack

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed of TestSeeds")
	seeds     = flag.Uint64("seeds", 4, "how many seeds TestSeeds runs")
)

const (
	faultsPerSeed = 3
	// faultTime outlasts the 10 s for which a list of revocations is believed.
	faultTime = 14 * time.Second
	// commitLimit is how long a payment may take if the fault spares its clusters and its client
	// server.
	commitLimit = 10 * time.Second
)

// TestSeeds runs customers and a thief through faults. Consecutive seeds go through the list of
// faults, so four seeds meet each of them.
func TestSeeds(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { runSeed(t, seed) })
		})
	}
}

func runSeed(t *testing.T, seed uint64) {
	// A bank has one cluster or two, and one in ten has three.
	random := rand.New(rand.NewPCG(seed, 0))
	clusters := 1 + int(seed%2)
	if seed%10 == 0 {
		clusters = 3
	}
	b := newBank(t, clusters)

	// The users run until the last fault is over, and check what they see.
	ctx, stopUsers := context.WithCancel(t.Context())
	var users sync.WaitGroup
	defer users.Wait()
	defer stopUsers()
	var customers []*customer
	for n := range uint64(3) {
		c := newCustomer(b, fmt.Sprint("customer", n), rand.New(rand.NewPCG(seed, 1+n)))
		customers = append(customers, c)
		users.Go(func() { c.run(ctx) })
	}
	thief := &thief{bank: b}
	users.Go(func() { thief.run(ctx) })

	// Each fault strikes a bank that has recovered from the previous one, and just after a capture.
	// Its clusters have not heard the outcome yet, and its customer is about to read the balances.
	for n := range uint64(faultsPerSeed) {
		pass(settleTime + time.Duration(random.IntN(5000))*time.Millisecond)
		select {
		case <-b.captured:
		case <-time.After(settleTime):
		}
		f := faults[(seed+n*faultsPerSeed)%uint64(len(faults))]
		d := f.begin(b, random)
		t.Logf("%s: %s: %+v", time.Now().Format(time.TimeOnly), f.name, d)
		b.checkService(d)
		b.repair(d)
	}
	pass(settleTime)
	stopUsers()
	users.Wait()

	// In the end every balance is exact.
	for _, c := range customers {
		before := c.compared
		for _, account := range c.accounts {
			c.compare(account, "")
		}
		require.Equal(t, before+accountsPerCustomer, c.compared)
		require.Positive(t, before, "balances that were compared during the run")
	}
	require.Positive(t, thief.paid)
	require.Positive(t, thief.refused)
}

// checkService keeps paying between all clusters and through all client servers that a fault spares,
// for faultTime. While a cluster is down, only a client server that skips the id check may pay. It
// then checks which client servers are ready.
func (b *bank) checkService(d damage) {
	end := time.Now().Add(faultTime)
	working := without(b.clusters(), d.down...)
	var spared []*clientServer
	if len(working) > 0 {
		spared = without(b.fronts[:], d.cutOff)
	}
	var payers sync.WaitGroup
	for _, front := range spared {
		for _, from := range working {
			if len(d.down) > 0 && !front.skipsIDCheck {
				payers.Go(func() { front.keepFailing(from, end) })
				continue
			}
			payers.Go(func() { front.keepPaying(from, working, end) })
		}
	}
	pass(commitLimit)
	for _, front := range b.fronts {
		want := http.StatusServiceUnavailable
		if slices.Contains(spared, front) {
			want = http.StatusOK
		}
		r := front.readyz()
		assert.Equal(b.t, want, r.status, "/readyz of client server %d: %v", front.node, r)
	}
	payers.Wait()
	pass(time.Until(end))
}

// keepPaying checks that payments from one cluster to some others commit in time.
func (s *clientServer) keepPaying(from shard.ID, payees []shard.ID, end time.Time) {
	for n := 0; time.Now().Before(end); n++ {
		to := payees[n%len(payees)]
		r := s.commit(from, to)
		assert.Equal(s.bank.t, http.StatusOK, r.status, "from %s to %s through client server %d: %v", from, to, s.node, r)
		assert.LessOrEqual(s.bank.t, r.took, commitLimit, "from %s to %s through client server %d", from, to, s.node)
		pass(time.Second)
	}
}

// keepFailing checks that payments within a cluster are unavailable, and may be retried.
func (s *clientServer) keepFailing(cluster shard.ID, end time.Time) {
	for ; time.Now().Before(end); pass(time.Second) {
		r := s.pay(cluster, cluster)
		assert.Equal(s.bank.t, "unavailable", r.Code, "within %s through client server %d: %v", cluster, s.node, r)
		assert.Equal(s.bank.t, "same_id", r.Retry, "within %s through client server %d: %v", cluster, s.node, r)
	}
}

// commit is commitWithin with commitLimit.
func (s *clientServer) commit(from, to shard.ID) response {
	return s.commitWithin(commitLimit, from, to)
}

// commitWithin makes one payment as an application would. It retries under the same id, and under a
// new one if the bank has given up on the old.
func (s *clientServer) commitWithin(limit time.Duration, from, to shard.ID) response {
	began := time.Now()
	for {
		r := s.insist(s.newPayment(s.bank.admin, from, to), limit-time.Since(began))
		r.took = time.Since(began)
		if r.Code != "timed_out" || r.took > limit {
			return r
		}
	}
}

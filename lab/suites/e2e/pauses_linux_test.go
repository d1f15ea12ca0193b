//go:build e2e

package e2e

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/network/transport"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

var (
	allPauses = flag.Bool("pauses.all", false, "run every case of TestPauses, and not only the rolling upgrade")
	// With the default, a leader that did not wait for its follower would always step down.
	pauseSyncTime = flag.Duration("pauses.sync", 1200*time.Millisecond, "how long a slow disk takes for a sync")
	pauseProgram  = flag.String("pauses.program", "", "the program of the servers, such as an older release")
)

// pauseBound ends the wait for a cluster that does not recover.
const pauseBound = 2 * time.Minute

// TestPauses lets one of three servers fail beside slow disks, and logs the longest wait of a payment.
// The test of the same name in package raftgroup enforces bounds for these cases.
func TestPauses(t *testing.T) {
	t.Parallel()
	const leader, otherFollower = 2, 1 // see roles
	for _, x := range []struct {
		name      string
		slowDisks int
		recovers  bool // the disk is fast again before the failure
		victim    int
		fail      func(b *slowBank, server int)
	}{
		{"one slow follower, the other stops", 1, false, otherFollower, (*slowBank).stop},
		{"one slow follower, the other crashes", 1, false, otherFollower, (*slowBank).crash},
		{"one slow follower, the leader stops", 1, false, leader, (*slowBank).stop},
		{"one slow follower, the leader crashes", 1, false, leader, (*slowBank).crash},
		{"two slow followers, one stops", 2, false, otherFollower, (*slowBank).stop},
		{"two slow followers, the leader stops", 2, false, leader, (*slowBank).stop},
		{"two slow followers, the leader crashes", 2, false, leader, (*slowBank).crash},
		{"three slow disks, a follower crashes", 3, false, otherFollower, (*slowBank).crash},
		{"three slow disks, the leader stops", 3, false, leader, (*slowBank).stop},
		{"three slow disks, the leader crashes", 3, false, leader, (*slowBank).crash},
		{"no stall, the leader crashes", 0, false, leader, (*slowBank).crash},
		{"no stall, the leader is deaf", 0, false, leader, (*slowBank).deafen},
		{"after a stall, the leader crashes", 1, true, leader, (*slowBank).crash},
		{"after a stall, the leader is deaf", 1, true, leader, (*slowBank).deafen},
	} {
		t.Run(x.name, func(t *testing.T) {
			t.Parallel()
			b := newSlowBank(t)
			slow := b.roles()[:x.slowDisks]
			for _, n := range slow {
				b.slowDown(n)
			}
			if x.recovers {
				b.disks[slow[0]].syncTime.Store(0)
				b.awaitPayments(int(*pauseSyncTime/thinkTime) + 10)
			}

			victim, elections := b.roles()[x.victim], b.elections()
			b.awaitPayments(1) // it may have begun before the disks were slow
			b.resetLongest()
			x.fail(b, victim)
			b.awaitPayments(4)
			elections = b.elections() - elections
			t.Logf("the longest payment took %.1f s, with %d elections", b.resetLongest().Seconds(), elections)
			if x.victim != leader {
				require.Zero(t, elections)
			}
		})
		if !*allPauses {
			break
		}
	}
}

// thinkTime is the customer's pause between payments.
const thinkTime = 100 * time.Millisecond

// A slowBank is one cluster whose disks can be slowed, and a customer who pays all the time.
type slowBank struct {
	*bank
	disks [4]slowDisk // by server
	// patient has a long deadline, because the default is shorter than two slow syncs.
	patient *client.Client

	mu sync.Mutex
	// guarded by mu
	payments int
	longest  time.Duration
	lastErr  error
}

func newSlowBank(t *testing.T) *slowBank {
	topology := shard.DefaultTopology()
	topology.Clusters = topology.Clusters[:1]
	ports, err := freeport.Take(3)
	require.NoError(t, err)
	for i, port := range ports {
		topology.Clusters[0].Servers[i].Addr = fmt.Sprintf("127.0.0.1:%d", port)
	}
	files, err := process.NewBank(cmp.Or(*pauseProgram, binary), t.TempDir(), topology)
	require.NoError(t, err)
	files.Flags = []string{"--allow-faults", "--log-segment", "1"}
	b := &slowBank{bank: &bank{files, t}}
	t.Cleanup(func() { b.must(b.Close()) })
	for _, n := range b.All() {
		b.must(b.disks[n].use(func() error { return b.Start(n) }))
	}
	b.serving(b.All()...)

	b.patient, err = client.OpenWith(clienthook.Topology(topology), "", client.Options{Deadline: pauseBound})
	require.NoError(t, err)
	t.Cleanup(func() { _ = b.patient.Close() })
	var customer sync.WaitGroup
	customer.Go(func() { b.pay(t.Context()) })
	t.Cleanup(customer.Wait)
	b.awaitPayments(3)
	return b
}

// pay moves one unit back and forth, and retries each payment until it commits.
func (b *slowBank) pay(ctx context.Context) {
	for from, to := client.Account(1), client.Account(2); ctx.Err() == nil; from, to = to, from {
		payment := client.Transfer{ID: client.NewID(), From: from, To: to, Amount: client.Units(1)}
		began := time.Now()
		for committed := false; !committed && ctx.Err() == nil; {
			_, err := b.patient.Transfer(ctx, payment)
			committed = err == nil
			b.mu.Lock()
			b.lastErr = err
			if committed {
				b.payments++
				b.longest = max(b.longest, time.Since(began))
			}
			b.mu.Unlock()
			<-time.After(thinkTime)
		}
	}
}

func (b *slowBank) awaitPayments(n int) {
	progress := func() (int, error) {
		b.mu.Lock()
		defer b.mu.Unlock()
		return b.payments, b.lastErr
	}
	before, _ := progress()
	_, err := process.Await(pauseBound, fmt.Sprintf("%d payments commit", n), func() (bool, string) {
		payments, err := progress()
		return payments >= before+n, fmt.Sprint(payments-before, err)
	})
	b.must(err)
}

// resetLongest returns the longest time for a payment since the last call.
func (b *slowBank) resetLongest() time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	longest := b.longest
	b.longest = 0
	return longest
}

// slowDown makes a server's disk slow, and waits until it has been so for some syncs.
func (b *slowBank) slowDown(n int) {
	b.disks[n].syncTime.Store(int64(*pauseSyncTime))
	_, err := process.Await(pauseBound, "three slow syncs", func() (bool, string) {
		syncs := b.disks[n].slowSyncs.Load()
		return syncs >= 3, fmt.Sprint(syncs)
	})
	b.must(err)
	b.awaitPayments(1)
}

// roles returns the follower with the slower disk, the other follower, and the leader.
func (b *slowBank) roles() []int {
	balance, err := b.patient.Balance(b.t.Context(), 3)
	b.must(err)
	leader := int(balance.Server)
	followers := slices.DeleteFunc(b.All(), func(n int) bool { return n == leader })
	slices.SortFunc(followers, func(x, y int) int { return cmp.Compare(b.disks[y].syncTime.Load(), b.disks[x].syncTime.Load()) })
	return append(followers, leader)
}

func (b *slowBank) elections() (n int) {
	for _, server := range b.All() {
		n += strings.Count(b.Server(server).Log(), "elected leader")
	}
	return n
}

func (b *slowBank) stop(n int) { b.must(b.Server(n).Signal(syscall.SIGTERM)) }

func (b *slowBank) crash(n int) { b.must(b.Server(n).Signal(syscall.SIGKILL)) }

// deafen drops all that a server's peers send to it.
func (b *slowBank) deafen(n int) {
	var peers []shard.ServerID
	for _, s := range b.Topology.Servers() {
		if int(s.ID) != n {
			peers = append(peers, s.ID)
		}
	}
	b.must(clienthook.Fault(b.t.Context(), b.Topology, shard.ServerID(n), transport.Faults{BlockIn: peers}))
}

//go:build e2e

package e2e

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/process"
)

var (
	flipBits     = flag.Int("flips.bits", 20, "how many bits TestBitFlipsUnderLoad flips")
	flipPayments = flag.Int("flips.payments", 2000, "how many payments it makes between two damaged blocks")
	flipSeed     = flag.Uint64("flips.seed", 1, "selects the bits")
)

// TestBitFlipsUnderLoad damages the history of all three replicas, but never the same block on all,
// while payments run. No operator acts.
func TestBitFlipsUnderLoad(t *testing.T) {
	t.Parallel()
	b := newAgedBank(t, "--scrub-rate=32", "--scrub-pause=500ms", "--history-memory=1", "--checkpoint-size=8", "--max-log=1024")
	b.age(max(10_000, 10**flipPayments))
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var callers sync.WaitGroup
	var fresh, retried caller
	old := b.paid
	callers.Go(func() { fresh.err = fresh.run(ctx, b.Client, func() int { return 1<<30 + fresh.paid }) })
	// The answer to a retry comes from the old history.
	callers.Go(func() { retried.err = retried.run(ctx, b.Client, func() int { return rand.IntN(old) }) })

	b.pay(6000) // so that full plain files exist
	plain, packed := b.flipWhilePaying(*flipBits)
	for range 2 { // the second pass begins after the last flip
		sinceMs := map[int]int64{} // by each server's uptime
		b.untilAll("a pass has ended, and no damage is left", func(s *opsapi.ServerStatus) bool {
			sinceMs[s.Server] = cmp.Or(sinceMs[s.Server], s.UptimeMs)
			endedMs := s.UptimeMs - s.Storage.ScrubAgeMs
			return s.Storage.Scrubbed && endedMs > sinceMs[s.Server]+100 && s.Storage.HistoryDamage == ""
		})
	}
	stop()
	callers.Wait()
	b.must(errors.Join(fresh.err, retried.err))
	b.serving(b.All()...)

	var repaired uint64
	for _, s := range b.Status().Cluster(1).Servers {
		repaired += s.Storage.RepairedBlocks
	}
	t.Logf("flipped %d bits in plain and %d in packed files during %d payments; %d blocks were repaired", plain, packed, b.paid-old+fresh.paid, repaired)
	t.Logf("longest pause: %v of new payments, %v of retries", fresh.longest.Round(time.Millisecond), retried.longest.Round(time.Millisecond))
	if plain == 0 || packed == 0 || repaired == 0 {
		t.Error("the test must damage both kinds of file, and see repairs")
	}
	for _, s := range decode[opsapi.StorageCheck](t, b.want(0, "check storage -o json")).Servers {
		if s.Result != opsapi.StorageIntact {
			t.Errorf("the scrub had left damage: %+v", s)
		}
	}
	b.backupVerifies()
	b.want(0, "check conservation")
	if v := decode[opsapi.IDCheck](t, b.want(0, "check ids -o json")); v.Payments != uint64(b.paid+fresh.paid) {
		t.Errorf("the bank has %d payments, want %d", v.Payments, b.paid+fresh.paid)
	}
}

// flipWhilePaying damages blocks on one or two servers each, and counts the bits by kind of file.
func (b *agedBank) flipWhilePaying(bits int) (plain, packed int) {
	parts := []process.HistoryPart{process.HistoryRows, process.HistoryRows, process.HistoryRows, process.HistoryExtent, process.HistoryHeader}
	damaged := map[int]bool{}
	for round := 0; plain+packed < bits; round++ {
		b.pay(*flipPayments)
		var files [3][]string
		for i := range files {
			files[i] = process.HistoryFiles(b.DataDir(i + 1))
		}
		file := min(len(files[0]), len(files[1]), len(files[2])) - 2 // the newest that is full on all
		if plain > packed {
			file = b.random.IntN(file/2 + 1)
		}
		block := b.random.IntN(smallFileBlocks)
		if damaged[file*smallFileBlocks+block] {
			continue
		}
		damaged[file*smallFileBlocks+block] = true
		for _, i := range b.random.Perm(3)[:min(1+round%2, bits-plain-packed)] {
			isPacked, err := process.FlipHistoryBit(files[i][file], block, parts[round%len(parts)], b.random.IntN)
			b.must(err)
			if isPacked {
				packed++
			} else {
				plain++
			}
		}
	}
	return plain, packed
}

// caller sends one payment after the other.
type caller struct {
	paid    int
	longest time.Duration // that one of them took
	err     error
}

// run pays until ctx ends. next returns the number of each payment.
func (c *caller) run(ctx context.Context, to *client.Client, next func() int) error {
	for ; ctx.Err() == nil; c.paid++ {
		began, n := time.Now(), next()
		if _, err := to.Transfer(context.WithoutCancel(ctx), agedPayment(n)); err != nil {
			return fmt.Errorf("payment %d: %w", n, err)
		}
		c.longest = max(c.longest, time.Since(began))
	}
	return nil
}

//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/storage/datadir"
)

var lastBlockRounds = flag.Int("last-block-rounds", 1, "repetitions in the tests of the log's last block")

// loseLastCopy makes a payment that only servers 1 and 2 have, and damages it on server 2. It then
// starts 2 and 3, which must wait for 1.
func (b *agedBank) loseLastCopy() {
	b.t.Helper()
	b.must(b.Kill(3))
	b.serving(1, 2)
	b.pay(1)
	b.must(b.Kill(1, 2))
	b.damageLastPayment(2)

	b.must(b.Start(2, 3))
	b.until("C1 waits for server 1", func() (bool, string) {
		c := b.Status().Cluster(1)
		if c.Leader != nil {
			b.t.Fatalf("server %d leads without the payment", *c.Leader)
		}
		return strings.Contains(fmt.Sprint(c), "raftbank abandon 1"), fmt.Sprint(c)
	})
}

// damageLastPayment flips a bit in the last block of a stopped server's log, which has that payment.
func (b *agedBank) damageLastPayment(server int) {
	b.t.Helper()
	id := agedPayment(b.paid - 1).ID
	name := filepath.Join(b.DataDir(server), datadir.Segments.Name(1))
	raw, err := os.ReadFile(name)
	b.must(err)
	at, magic := bytes.LastIndex(raw, id[:]), []byte("RBLK")
	if next := bytes.Index(raw[at:], magic); next >= 0 {
		clear(raw[at+next:]) // on a slow machine, the idle mark comes before the kill
	}
	first := bytes.LastIndex(raw[:at], magic)
	raw[first+b.random.IntN(at+len(id)-first)] ^= 1 << b.random.IntN(8)
	b.must(os.WriteFile(name, raw, 0o600))
}

// hasLastPayment looks at the last payment's payer, which has made no other.
func (b *agedBank) hasLastPayment() bool {
	out := b.want(0, fmt.Sprint("account show -o json ", agedPayment(b.paid-1).From)).Out
	return strings.Contains(out, "999999999")
}

func (b *agedBank) hasDiscarded(server int) bool {
	log, err := os.ReadFile(filepath.Join(b.Dir, fmt.Sprintf("server-%d.log", server)))
	b.must(err)
	return bytes.Contains(log, []byte("discarded the last block"))
}

func TestDamagedLastBlock(t *testing.T) {
	t.Parallel()
	b := newAgedBank(t)
	b.pay(1)
	for round := range *lastBlockRounds {
		b.loseLastCopy()
		b.must(b.Start(1))
		b.want(0, "status --wait=2m")
		if !b.hasLastPayment() || !b.hasDiscarded(2) {
			t.Fatalf("round %d: the payment is gone, or the log does not name the block:\n%s", round, b.LastWords(2))
		}
	}

	b.loseLastCopy()
	if notes := b.want(0, "status").Err; !strings.Contains(notes, "raftbank abandon 1") {
		t.Errorf("status does not name the command: %s", notes)
	}
	b.want(3, "abandon 3")
	if status := b.want(0, "status -o table").Out; strings.Contains(status, "may be lost") {
		t.Errorf("status warns before anything is lost: %s", status)
	}
	b.want(0, "abandon 1")
	b.want(0, "status -o table", "server 2 reports that payments which C1 has acknowledged since")
	if b.hasLastPayment() {
		t.Fatal("the damaged block did not have the payment")
	}
	b.paid--
	b.pay(1)
	b.must(b.Start(1))
	b.must(b.EndsSaying(1, "raftbank replace 1"))
	b.must(os.RemoveAll(b.DataDir(1)))
	b.must(b.Start(1))
	b.want(0, "replace 1")
	b.want(0, "audit")
	if !b.hasLastPayment() {
		t.Fatal("the payment that was sent again is missing")
	}
}

func TestKillsCauseNoDoubt(t *testing.T) {
	t.Parallel()
	b := newAgedBank(t)
	b.must(b.Kill(3))
	b.serving(1, 2)
	var took []time.Duration
	for range *lastBlockRounds {
		for !b.writesToReusedSegment(2) {
			b.pay(2000)
		}
		ctx, stop := context.WithCancel(t.Context())
		var load sync.WaitGroup
		load.Go(func() {
			for ctx.Err() == nil {
				_, _ = b.Client.TransferMany(ctx, slices.Repeat([]client.Transfer{{From: 1, To: 2, Amount: client.Units(1)}}, 2000))
			}
		})
		b.pay(2000)
		b.must(b.Kill(1, 2))
		stop()
		began := time.Now()
		b.must(b.Start(1, 2))
		b.serving(1, 2)
		took = append(took, time.Since(began))
		load.Wait()
	}
	if b.hasDiscarded(1) || b.hasDiscarded(2) {
		t.Errorf("a kill has caused a doubt:\n%s\n%s", b.LastWords(1), b.LastWords(2))
	}
	slices.Sort(took)
	t.Logf("recovery: median %s, longest %s", took[len(took)/2], took[len(took)-1])
}

// writesToReusedSegment reports whether a segment has blocks of its own, and stale ones after them.
func (b *agedBank) writesToReusedSegment(server int) bool {
	names, _ := filepath.Glob(filepath.Join(b.DataDir(server), "log-*.seg"))
	for _, name := range names {
		raw, _ := os.ReadFile(name) // it may have been cut
		first, last := bytes.Index(raw, []byte("RBLK")), bytes.LastIndex(raw, []byte("RBLK"))
		if first >= 0 && raw[first+8] != raw[last+8] { // the segment numbers in their headers
			return true
		}
	}
	return false
}

func TestReaderOfALostPaymentIsSentBack(t *testing.T) {
	t.Parallel()
	b := newAgedBankOf(t, 1)
	b.pay(2)
	read := func(after string) client.Events {
		page, err := b.Client.Events(t.Context(), after)
		require.NoError(t, err)
		return page
	}
	before := read("").Next
	b.pay(1)
	seen := read(before).Next

	// The only server loses the third payment, and a fourth takes its row.
	b.must(b.Kill(1))
	b.damageLastPayment(1)
	b.must(b.Start(1))
	b.serving(1)
	require.False(t, b.hasLastPayment())
	b.pay(1)

	page, err := b.Client.Events(t.Context(), seen)
	require.ErrorIs(t, err, client.ErrOtherBank)
	require.Equal(t, before, page.Resume)
	b.want(3, "events --after "+seen, "were lost", "--after "+before)
	resumed := read(before).Events
	require.Len(t, resumed, 1)
	require.Equal(t, agedPayment(3).ID, resumed[0].ID)
}

package stack

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/core/shard"
)

const (
	// coldRead makes a statement of 100 lines take as long as the longest election timeout.
	coldRead = 10 * time.Millisecond
	// oldAccount takes part in each of the payments that age returns.
	oldAccount = 900
)

// age fills the history of C1, and returns some payments of which each is in another block.
func (b *bank) age(payments int) (old []client.Transfer) {
	const apart = 31 // the rows of a block
	var all []client.Transfer
	for n := range payments * apart {
		t := client.Transfer{ID: client.NewID(), From: 902, To: 903, Amount: client.Units(1)}
		if n%apart == 0 {
			t.From, t.To = oldAccount, 901
		}
		if n%2 == 1 { // the money goes back and forth
			t.From, t.To = t.To, t.From
		}
		if n%apart == 0 {
			old = append(old, t)
		}
		all = append(all, t)
	}
	_, err := b.operator.TransferBatch(b.t.Context(), all)
	require.NoError(b.t, err)
	pass(settleTime)
	return old
}

// keepReading has four callers read statements until stop is called. They keep both workers busy,
// and get their answers before the deadline in whichever order the workers take them.
func (s *clientServer) keepReading() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			for ; ctx.Err() == nil; pass(retryPause) {
				r := s.send(request{token: s.bank.admin, method: "GET", path: fmt.Sprintf("/v1/accounts/%d/entries?limit=100", oldAccount)})
				assert.Equal(s.bank.t, http.StatusOK, r.status, r)
			}
		})
	}
	return func() {
		cancel()
		readers.Wait()
	}
}

// wantPromptPayments makes four payments a second, and checks that none waits for a read.
func (s *clientServer) wantPromptPayments(cluster shard.ID, times int) {
	s.pay(cluster, cluster) // the first may wait a tick to find the leader
	for n := range times {
		r := s.pay(cluster, cluster)
		assert.Equal(s.bank.t, http.StatusOK, r.status, r)
		assert.Less(s.bank.t, r.took, coldRead, "payment %d", n)
		pass(retryPause)
	}
}

func TestPaymentsDoNotWaitForSlowStatements(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		b.age(200)
		b.setReadTime(coldRead, b.serversOf(1)...)
		defer b.fronts[0].keepReading()()
		b.fronts[0].wantPromptPayments(1, 40)
	})
}

func TestPaymentsDoNotWaitForOldOnesOfTheSameClient(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		old, front := b.age(700), b.fronts[0]
		b.setReadTime(coldRead, b.serversOf(1)...)
		var payer sync.WaitGroup
		defer payer.Wait()
		payer.Go(func() { front.wantPromptPayments(1, 40) })
		for range 3 {
			results, err := front.client.TransferBatch(t.Context(), old)
			require.NoError(t, err)
			for _, r := range results {
				require.NoError(t, r.Err())
				require.NotZero(t, r.Already)
			}
		}
	})
}

func TestReusedIDsAreRefusedOnASlowDisk(t *testing.T) {
	withBank(t, 3, func(t *testing.T, b *bank) {
		reused, front := b.age(200), b.fronts[0]
		b.setReadTime(coldRead, b.serversOf(b.clusters()...)...)
		defer front.keepReading()()
		pass(time.Second)

		// Only C1 knows the ids, and it takes no part in these payments.
		for i := range reused {
			reused[i].From, reused[i].To = client.Account(1001+i), 2001
		}
		results, err := front.client.TransferBatch(t.Context(), reused)
		require.ErrorIs(t, err, client.ErrIDConflict)
		require.Len(t, results, len(reused))
		for _, r := range results {
			require.ErrorIs(t, r.Err(), client.ErrIDConflict)
		}
	})
}

func TestIDCheckThatOutlastsTheDeadlinePaysNothing(t *testing.T) {
	withBank(t, 2, func(t *testing.T, b *bank) {
		reused, front := b.age(300)[:200], b.fronts[0]
		b.setReadTime(20*coldRead, b.leader(1))
		for i := range reused {
			reused[i].From, reused[i].To = client.Account(1501+i), 2000
		}

		// Payments with new ids go on meanwhile, although C1 checks them too.
		var payer sync.WaitGroup
		defer payer.Wait()
		payer.Go(func() {
			pass(retryPause)
			front.wantPromptPayments(2, 8)
		})
		results, _ := front.client.TransferBatch(t.Context(), reused)
		require.Len(t, results, len(reused))
		for _, r := range results {
			require.Equal(t, client.Unavailable, r.Outcome)
		}
	})
}

// The pace of old refunds must not make them miss their deadlines on an ordinary cloud disk.
func TestManyOldRefundsCommitInTime(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		var payments []client.Transfer
		for n := range client.Account(800) {
			payments = append(payments, client.Transfer{ID: client.NewID(), From: 1 + n, To: 950, Amount: client.Units(1)})
		}
		_, err := b.operator.TransferBatch(t.Context(), payments)
		require.NoError(t, err)
		b.age(100)
		b.setReadTime(time.Millisecond, b.serversOf(1)...)
		b.setSyncTime(5*time.Millisecond, b.serversOf(1)...)
		var callers sync.WaitGroup
		for _, p := range payments {
			callers.Go(func() {
				_, err := b.operator.Refund(t.Context(), client.Refund{ID: client.NewID(), Payment: p.ID, All: true})
				assert.NoError(t, err)
			})
		}
		callers.Wait()
	})
}

func TestShortStatementsDoNotWaitForLongOnes(t *testing.T) {
	for name, c := range map[string]struct {
		callers  int
		patience time.Duration
	}{
		"sixteen callers read long pages": {callers: 16, patience: time.Minute},
		"twenty callers a second hang up": {callers: 2, patience: 100 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			withBank(t, 1, func(t *testing.T, b *bank) {
				b.age(400)
				b.setReadTime(3*time.Millisecond, b.serversOf(1)...)
				ctx, cancel := context.WithCancel(t.Context())
				var readers sync.WaitGroup
				defer readers.Wait()
				defer cancel()
				for range c.callers {
					readers.Go(func() {
						for ctx.Err() == nil {
							once, stop := context.WithTimeout(ctx, c.patience)
							_, _ = b.fronts[0].client.History(once, oldAccount, client.HistoryOptions{Limit: 1000})
							stop()
						}
					})
				}

				// Callers of the same client server and token get their pages in time.
				short := request{token: b.admin, method: "GET", path: fmt.Sprintf("/v1/accounts/%d/entries?limit=20", oldAccount)}
				for range 8 {
					pass(time.Second)
					r := b.fronts[0].send(short)
					requireStatus(t, http.StatusOK, r)
					require.Less(t, r.took, 500*time.Millisecond)
				}
			})
		})
	}
}

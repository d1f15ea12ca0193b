package stack

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// ageWithBadBlock fills the history of C1, and returns the offset of a block that a default page of
// oldAccount's statement reads.
func (b *bank) ageWithBadBlock() int64 {
	const blockRows, blockBytes = 31, 4096
	b.age(100)
	status, err := b.operator.Status(b.t.Context())
	require.NoError(b.t, err)
	var rows uint64
	for _, s := range status.Shards[0].Servers {
		rows = max(rows, s.Counters["search_rows"])
	}
	return int64(rows/blockRows-40) * blockBytes
}

// keepRetryingBadBlock has eight callers ask for oldAccount's statement until stop is called.
func (s *clientServer) keepRetryingBadBlock() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var callers sync.WaitGroup
	for range 8 {
		callers.Go(func() {
			for ; ctx.Err() == nil; pass(retryPause) {
				s.send(s.bank.statementOf(oldAccount))
			}
		})
	}
	return func() {
		cancel()
		callers.Wait()
	}
}

func (b *bank) statementOf(account int) request {
	return request{token: b.admin, method: "GET", path: fmt.Sprintf("/v1/accounts/%d/entries", account)}
}

func (b *bank) diskWarnings() []string {
	status, err := b.operator.Status(b.t.Context())
	require.NoError(b.t, err)
	return status.SlowDiskWarnings()
}

func TestOthersAreServedWhileOneBlockHangs(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		offset, old := b.ageWithBadBlock(), b.leader(1)
		b.setBadOffset(offset, old)
		defer b.setBadOffset(0, old)
		defer b.fronts[0].keepRetryingBadBlock()()
		pass(time.Second)

		// By now, the retries occupy every worker for statements.
		for _, front := range b.fronts {
			r := front.insist(b.statementOf(903), commitLimit)
			requireStatus(t, http.StatusOK, r)
			require.Less(t, r.took, 3*time.Second)
		}
		require.NotEqual(t, old, b.leader(1))
		warnings := b.diskWarnings()
		require.Len(t, warnings, 1)
		require.Contains(t, warnings[0], fmt.Sprintf("a read of the history or the id index of server %d", old))
	})
}

func TestLeaderWithoutAFitFollowerOnlyReportsAHungRead(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		b.setBadOffset(b.ageWithBadBlock(), b.serversOf(1)...)
		defer b.setBadOffset(0, b.serversOf(1)...)
		defer b.fronts[0].keepRetryingBadBlock()()

		// Each server leads once. The last one stays, and still pays.
		term := b.term()
		pass(40 * time.Second)
		require.Equal(t, term+2, b.term())
		require.Len(t, b.diskWarnings(), 3)
		requireStatus(t, http.StatusOK, b.fronts[0].pay(1, 1))
	})
}

func TestSaturatedDiskCausesNoHandover(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		b.age(100)
		term := b.term()

		// Each statement takes over a minute, but no single read takes two seconds.
		b.setReadTime(1800*time.Millisecond, b.leader(1))
		defer b.setReadTime(0, b.serversOf(1)...)
		defer b.fronts[0].keepRetryingBadBlock()()
		pass(20 * time.Second)
		require.Equal(t, term, b.term())
		require.Empty(t, b.diskWarnings())
	})
}

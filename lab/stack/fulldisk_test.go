package stack

import (
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// The free bytes of a disk of 100 GiB, whose reserve is 2 GiB.
const (
	mostOfReserve   = 1500 << 20
	littleOfReserve = 500 << 20
)

// setFreeSpace makes the disks of some clusters report that few bytes are free. Writes still succeed.
func (b *bank) setFreeSpace(bytes uint64, clusters ...shard.ID) {
	for _, node := range b.serversOf(clusters...) {
		b.servers[node].disk.TestingSetDiskUsage(vfs.DiskUsage{AvailBytes: bytes, TotalBytes: 100 << 30})
	}
	pass(time.Second)
}

// placeHolds places the holds hold-0 and following, of 2 each. Their payers are on C1.
func (s *clientServer) placeHolds(count int, payees shard.ID) {
	for n := range count {
		body := fmt.Sprintf(`{"from": "%d", "to": "%d", "amount": "2", "expires_at": "2031-01-01T00:00:00Z"}`, 900+n, s.bank.topology.Cluster(payees).Range.Last)
		requireStatus(s.bank.t, http.StatusOK, s.send(request{token: s.bank.admin, method: "PUT", path: fmt.Sprint("/v1/holds/hold-", n), body: body}))
	}
}

// capture captures half of the hold n.
func (s *clientServer) capture(n int) response {
	path := fmt.Sprintf("/v1/holds/hold-%d/captures/capture-%d", n, n)
	return s.send(request{token: s.bank.admin, method: "PUT", path: path, body: `{"amount": "1"}`})
}

func (s *clientServer) release(n int) response {
	return s.send(request{token: s.bank.admin, method: "PUT", path: fmt.Sprintf("/v1/holds/hold-%d/release", n)})
}

// keepPayingInVain starts 200 payments a second within a cluster whose disks are full, until stop is
// called. The client server puts them into the same requests as its captures.
func (s *clientServer) keepPayingInVain(cluster shard.ID) (stop func()) {
	var payers sync.WaitGroup
	stopped := make(chan struct{})
	payers.Go(func() {
		for {
			select {
			case <-stopped:
				return
			case <-time.After(5 * time.Millisecond):
			}
			payers.Go(func() {
				r := s.pay(cluster, cluster)
				assert.Equal(s.bank.t, http.StatusServiceUnavailable, r.status, r)
				assert.NotContains(s.bank.t, r.Detail, "funds", "the reason of a dropped payment")
			})
		}
	})
	return func() {
		close(stopped)
		payers.Wait()
	}
}

func TestHoldsAreCapturedOnFullDisks(t *testing.T) {
	if testing.Short() {
		t.Skip("sends thousands of payments")
	}
	for name, c := range map[string]struct{ payees, full shard.ID }{
		"one cluster":         {payees: 1, full: 1},
		"the payer's cluster": {payees: 2, full: 1},
		"the payee's cluster": {payees: 2, full: 2},
	} {
		t.Run(name, func(t *testing.T) {
			withBank(t, 2, func(t *testing.T, b *bank) {
				const holds = 30
				front := b.fronts[0]
				front.placeHolds(holds+1, c.payees)
				b.setFreeSpace(mostOfReserve, c.full)

				// Each capture and release succeeds at its first attempt, among refused payments.
				stop := front.keepPayingInVain(c.full)
				var merchants sync.WaitGroup
				for n := range holds {
					pass(130 * time.Millisecond) // no multiple of the client's pause after BUSY
					merchants.Go(func() {
						r := front.capture(n)
						assert.Equal(t, http.StatusOK, r.status, "capture %d: %s", n, r)
						r = front.release(n)
						assert.Equal(t, http.StatusOK, r.status, "release %d: %s", n, r)
					})
				}
				merchants.Wait()
				stop()

				// The second half of the reserve is not for captures.
				b.setFreeSpace(littleOfReserve, c.full)
				require.NotEqual(t, http.StatusOK, front.capture(holds).status)
			})
		})
	}
}

// The other cluster has voted, so the payment is aborted instead of unavailable.
func TestAbortedPaymentNamesTheFullDisk(t *testing.T) {
	withBank(t, 2, func(t *testing.T, b *bank) {
		b.setFreeSpace(mostOfReserve, 2)
		r := b.fronts[0].pay(1, 2)
		requireStatus(t, http.StatusUnprocessableEntity, r)
		require.Contains(t, r.Detail, "C2 is unavailable")
		require.Contains(t, r.Detail, "free on its disk")
	})
}

package client

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/sessiontest"
)

// A batch must not report a refusal, which suggests a new id, while another transfer may have paid.
func TestBatchReportsItsMostSevereError(t *testing.T) {
	for name, note := range map[string]Note{"plain": {}, "with text": {Reference: "rent"}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNetwork()
				n.bank = sessiontest.New(topologyOfClusters(3))
				c := n.open(t, Options{SkipIDCheck: true})
				defer c.Close()
				ctx := t.Context()
				line := func(from Account, amount uint64) Transfer {
					return Transfer{ID: NewID(), From: from, To: from + 1, Amount: Units(amount), Note: note}
				}
				paid, refused, unknown, unavailable := line(1, 1), line(1, 99), line(11, 1), line(21, 1)
				must(c.Transfer(ctx, paid))
				conflict := paid
				conflict.Amount = Units(2)
				wantBatchError := func(want error, place string, batch ...Transfer) {
					t.Helper()
					for _, err := range []error{second(c.TransferBatch(ctx, batch)), second(c.TransferMany(ctx, batch))} {
						require.ErrorIs(t, err, want)
						require.ErrorContains(t, err, place)
					}
				}
				wantBatchError(ErrRefused, "transfer 2 of 3", paid, refused, line(3, 99))
				wantBatchError(ErrIDConflict, "transfer 2 of 2", refused, conflict)

				// Cluster 2 swallows requests, and cluster 3 is down.
				n.set(func() {
					for s := range shard.ServerID(3) {
						n.mute[4+s] = true
						n.down[7+s] = true
					}
				})
				synctest.Wait() // until the client has noticed the closed connections
				wantBatchError(ErrUnavailable, "transfer 2 of 2", refused, unavailable)
				wantBatchError(ErrUnknownOutcome, "transfer 3 of 4", refused, unavailable, unknown, paid)
			})
		})
	}
}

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
				// Cluster 2 swallows requests, and cluster 3 is down.
				n := newNetwork()
				n.bank = sessiontest.New(topologyOfClusters(3))
				for s := range shard.ServerID(3) {
					n.mute[4+s] = true
					n.down[7+s] = true
				}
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

				for _, test := range []struct {
					batch []Transfer
					want  error
					place string
				}{
					{[]Transfer{refused, unavailable, unknown, conflict}, ErrUnknownOutcome, "transfer 3 of 4"},
					{[]Transfer{refused, conflict, unavailable}, ErrUnavailable, "transfer 3 of 3"},
					{[]Transfer{refused, conflict}, ErrIDConflict, "transfer 2 of 2"},
					{[]Transfer{paid, refused, line(3, 99)}, ErrRefused, "transfer 2 of 3"},
				} {
					for _, err := range []error{second(c.TransferBatch(ctx, test.batch)), second(c.TransferMany(ctx, test.batch))} {
						require.ErrorIs(t, err, test.want)
						require.ErrorContains(t, err, test.place)
					}
				}
			})
		})
	}
}

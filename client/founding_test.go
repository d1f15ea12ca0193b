package client

import (
	"encoding/json"
	"errors"
	"io"
	"math"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/lab/fixtures/sessiontest"
)

// isFounding reports whether a reply answers the query with which a connection begins.
func isFounding(r *wire.Reply) bool { return r.Request == math.MaxUint64 }

func foundedAt(ns int64) func(*wire.Reply) {
	return func(r *wire.Reply) { r.Body, _ = json.Marshal(serverapi.Finality{FoundedNs: ns}) }
}

// restartEmpty restarts all servers with a new bank. The caller holds n.mu, or has no client yet.
func (n *network) restartEmpty(founding func(*wire.Reply)) {
	n.bank, n.founding = sessiontest.New(smallTopology()), founding
	for c := range n.conns {
		c.Close()
	}
}

func TestClientComparesTheFoundingOnEachConnection(t *testing.T) {
	refusals := 0

	// later is like foundedAt, but the first nine replies say that the server is not ready.
	later := func(ns int64) func(*wire.Reply) {
		return func(r *wire.Reply) {
			foundedAt(ns)(r)
			refusals++
			if refusals < 10 {
				r.Status = wire.StatusNotReady
			}
		}
	}
	for name, x := range map[string]struct {
		founding func(*wire.Reply)
		want     Cause
	}{
		"founded again":       {foundedAt(2), CauseOtherBank},
		"founded again later": {later(2), CauseOtherBank},
		"restored":            {foundedAt(1), ""},
		"damaged first row":   {foundedAt(0), ""},
		"slow to start":       {later(1), ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			refusals = 0
			n := newNetwork()
			n.founding = foundedAt(1)
			c := n.open(t, Options{})
			defer c.Close()
			_, err := c.Transfer(t.Context(), Transfer{From: 1, To: 2, Amount: Units(1)})
			require.NoError(t, err)

			// The servers restart without their data.
			n.set(func() { n.restartEmpty(x.founding) })
			synctest.Wait()

			// Payments are sent only if it is still the same bank.
			for _, from := range []Account{1, 11} { // the client has never used the second cluster
				home, _ := n.bank.Topology.ShardOf(shard.Account(from))
				rows := n.bank.State(home).RowCount()
				r, err := c.Transfer(t.Context(), Transfer{From: from, To: from + 1, Amount: Units(1)})
				paid := n.bank.State(home).RowCount() > rows
				require.Equal(t, x.want, r.Cause, "%s: from %s: %v", name, from, err)
				require.Equal(t, x.want == "", paid, "%s: from %s", name, from)
				require.NotEqual(t, Unknown, r.Outcome, "%s: from %s", name, from)
			}

			// Reads and pings fail for the same cause, and cannot be retried.
			_, readErr := c.Balance(t.Context(), 1)
			for _, err := range []error{readErr, c.Ping(t.Context())} {
				e, failed := errors.AsType[*Error](err)
				require.Equal(t, x.want != "", failed, name)
				if failed {
					require.Equal(t, x.want, e.Cause, name)
					require.False(t, e.Retryable, name)
				}
			}
		})
	}
}

func TestPaymentSentToTheLostBankStaysUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n.founding = foundedAt(1)
		n.editReply = func(_ shard.ServerID, r *wire.Reply) error {
			if r.Status != wire.StatusOK {
				return nil
			}
			n.editReply = nil
			n.restartEmpty(foundedAt(2))
			return io.ErrClosedPipe // the payment has committed, and its reply is lost
		}
		c := n.open(t, Options{})
		defer c.Close()
		r, err := c.Transfer(t.Context(), Transfer{From: 1, To: 2, Amount: Units(1)})
		require.ErrorIs(t, err, ErrUnknownOutcome)
		require.Equal(t, CauseOtherBank, r.Cause)

		// The new bank cannot resolve the payment either.
		again, _ := c.Resolve(t.Context(), r.Transfer.ID)
		require.Equal(t, Unknown, again.Outcome)
	})
}

func TestPingNeedsOneServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n.down = map[shard.ServerID]bool{1: true, 2: true, 3: true, 4: true}
		n.mute[5] = true
		c := n.open(t, Options{})
		defer c.Close()
		require.NoError(t, c.Ping(t.Context()))
		n.set(func() { n.down[6] = true })
		require.ErrorIs(t, c.Ping(t.Context()), ErrUnavailable, "without a server")
	})
}

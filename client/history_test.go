package client

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

func TestHistoryInPages(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		for range 5 {
			mustTransfer(t, c, 1, 2, 1)
			mustTransfer(t, c, 2, 1, 1)
		}
		mustTransfer(t, c, 1, 11, 3)
		mustDecline(t, c, 1, 2, 100)

		// One page has all twelve transfers, and ends with the opening balance.
		all, err := c.History(t.Context(), 1, HistoryOptions{})
		require.NoError(t, err)
		require.Empty(t, all.Next)
		require.Len(t, all.Lines, 13)
		require.Equal(t, "opening", all.Lines[12].Result)
		require.Equal(t, "7", all.Balance)
		require.Equal(t, "7", all.Lines[0].Balance)
		require.True(t, all.Strong)
		require.Equal(t, 1, all.Server)
		require.Equal(t, "C1", all.Cluster)
		require.Zero(t, all.Behind)

		// Pages of any size add up to the same statement, and all but the last are full.
		for limit := 1; limit < 14; limit++ {
			var lines []HistoryLine
			o := HistoryOptions{Limit: limit, Stale: limit%2 == 0}
			for {
				h, err := c.History(t.Context(), 1, o)
				require.NoError(t, err, "limit %d", limit)
				require.NotEqual(t, o.Stale, h.Strong, "limit %d", limit)
				lines = append(lines, h.Lines...)
				o.Cursor = h.Next
				if h.Next == "" {
					break
				}
				require.Len(t, h.Lines, limit, "limit %d", limit)
			}
			require.Equal(t, all.Lines, lines, "limit %d", limit)
		}
	})
}

// Each page must begin where the previous one ended, even if payments are posted between queries.
func TestHistoryPagesAreStableDuringNewPayments(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		for range 9 {
			mustTransfer(t, c, 1, 2, 1)
		}
		all, err := c.History(t.Context(), 2, HistoryOptions{})
		require.NoError(t, err)
		n.set(func() {
			n.editReply = func(_ shard.ServerID, r *wire.Reply) error {
				for range min(2, len(r.Body)) { // two payments after each reply to a query
					x := ledger.Transfer{ID: ledger.TransferID(NewID()), Debit: 2, Credit: 3, Amount: ledger.Units(1)}
					n.bank.Handle(n.bank.Leaders[1], &wire.TransferRequest{Records: []ledger.Record{x.Record()}})
				}
				return nil
			}
		})

		// The pages have exactly the lines from before those payments.
		var lines []HistoryLine
		for o := (HistoryOptions{Limit: 4, To: time.Unix(0, all.Lines[0].TimeNs+1)}); ; {
			h, err := c.History(t.Context(), 2, o)
			require.NoError(t, err)
			lines = append(lines, h.Lines...)
			o.Cursor = h.Next
			if h.Next == "" {
				break
			}
		}
		require.Equal(t, all.Lines, lines)
	})
}

func TestStaleHistoryReportsItsLag(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		mustTransfer(t, c, 1, 2, 1)

		// Server 1 claims to have committed entry 50, so server 2 is 48 entries behind.
		n.set(func() {
			n.down[3] = true
			n.editReply = func(to shard.ServerID, r *wire.Reply) error {
				if to == 1 && len(r.Body) > 0 {
					r.Body = []byte(`{"server":1,"commit":50,"applied":40}`)
				}
				return nil
			}
		})
		h, err := c.History(t.Context(), 1, HistoryOptions{Server: 2})
		require.NoError(t, err)
		require.False(t, h.Strong)
		require.Equal(t, 2, h.Server)
		require.Equal(t, 2, h.Heard)
		require.Equal(t, uint64(2), h.Applied)
		require.Equal(t, uint64(48), h.Behind)

		// A stale read finds the only server that is up, which knows of no lag.
		n.set(func() { n.down[1], n.editReply = true, nil })
		for range 5 {
			h, err = c.History(t.Context(), 1, HistoryOptions{Stale: true})
			require.NoError(t, err)
			require.Equal(t, 2, h.Server)
			require.Equal(t, 1, h.Heard)
			require.Zero(t, h.Behind)
			require.Len(t, h.Lines, 2)
		}

		// Reads that need another server fail.
		_, err = c.History(t.Context(), 1, HistoryOptions{Server: 3})
		apiError(t, err, "unavailable")
		_, err = c.History(t.Context(), 1, HistoryOptions{})
		apiError(t, err, "unavailable")
	})
}

func TestInterruptedHistoryResumesFromItsCursor(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		for range 10 {
			mustTransfer(t, c, 1, 2, 1)
		}

		// The third page fails, so the result has two pages, the error and a cursor.
		pages := 0
		n.set(func() {
			n.editReply = func(_ shard.ServerID, r *wire.Reply) error {
				if pages++; pages == 3 {
					r.Status, r.Text, r.Body = wire.StatusBadRequest, "out of paper", nil
				}
				return nil
			}
		})
		h, err := c.History(t.Context(), 1, HistoryOptions{})
		require.NoError(t, err)
		require.NotNil(t, h.Error)
		require.Equal(t, "refused", h.Error.Code)
		require.Len(t, h.Lines, 8)
		require.NotEmpty(t, h.Next)

		// The cursor leads to the remaining lines.
		rest, err := c.History(t.Context(), 1, HistoryOptions{Cursor: h.Next})
		require.NoError(t, err)
		require.Len(t, rest.Lines, 3)
		require.Equal(t, "8", rest.Lines[0].Balance)
		require.Empty(t, rest.Next)

		// Invalid options, an unknown account and another account's cursor are rejected.
		for _, o := range []HistoryOptions{
			{Limit: -1}, {Limit: MaxHistoryLines + 1}, {Server: 99}, {Server: 4},
		} {
			_, err := c.History(t.Context(), 1, o)
			apiError(t, err, "usage")
		}
		_, err = c.History(t.Context(), 21, HistoryOptions{})
		apiError(t, err, "refused")
		_, err = c.History(t.Context(), 2, HistoryOptions{Cursor: h.Next})
		apiError(t, err, "refused")
	})
}

// TestGetTransfer checks the outcome that is derived from each combination of the shards' states.
func TestGetTransfer(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		want := func(what string, id ID, outcome Outcome, reason Reason) TransferRecord {
			t.Helper()
			v, err := c.GetTransfer(t.Context(), id)
			require.NoError(t, err, what)
			require.Nil(t, v.Error, what)
			require.Equal(t, outcome, v.Outcome, what)
			require.Equal(t, reason, v.Reason, what)
			return v
		}

		// A cross-shard transfer is in doubt after one vote, and committed after both.
		x := Transfer{ID: NewID(), From: 1, To: 11, Amount: Units(3)}
		want("never sent", x.ID, "not-found", "")
		n.prepare(1, x)
		v := want("one vote", x.ID, "in-doubt", "")
		require.Equal(t, "1", v.From)
		require.Equal(t, "11", v.To)
		require.Equal(t, "3", v.Amount)
		require.Equal(t, Kind("cross"), v.Kind)
		require.Len(t, v.Shards, 2)
		require.Equal(t, "prepared", v.Shards[0].State)
		require.Equal(t, "none", v.Shards[1].State)
		n.prepare(2, x)
		want("all votes", x.ID, "committed", "")

		// Finished transfers have their recorded outcome.
		refused := mustDecline(t, c, 12, 2, 1000)
		want("refused", refused.Transfer.ID, "aborted", "insufficient_funds")
		intra := mustTransfer(t, c, 3, 4, 1)
		require.Equal(t, Kind("intra"), want("intra", intra.Transfer.ID, "committed", "").Kind)

		// A cancellation counts only once every cluster has it.
		gone := NewID()
		_, err := c.Cancel(t.Context(), gone)
		require.NoError(t, err)
		want("cancelled", gone, "aborted", "cancelled")
		half := NewID()
		n.set(func() {
			n.bank.Handle(1, &wire.CancelRequest{Shard: 1, Placement: 1, IDs: []ledger.TransferID{ledger.TransferID(half)}})
		})
		want("a cancel that stopped half-way", half, "in-doubt", "cancelled")

		// Two different transfers under one id have one vote each, so neither can commit.
		for what, change := range map[string]func(*Transfer){
			"two amounts": func(t *Transfer) { t.Amount = Units(2) },
			"two codes":   func(t *Transfer) { t.Code = 2 },
		} {
			a := Transfer{ID: NewID(), From: 5, To: 15, Amount: Units(1)}
			b := a
			change(&b)
			n.prepare(1, a)
			n.prepare(2, b)
			want(what, a.ID, "aborted", "id_conflict")
		}
	})
}

// A commit on C1 is reported without C2's answer. An id that C1 does not know is reported as
// unavailable, because C2 may have it.
func TestGetTransferWhileAClusterIsDown(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		intra, cross := mustTransfer(t, c, 1, 2, 1), mustTransfer(t, c, 1, 11, 1)
		<-time.After(30 * time.Millisecond) // on the fake clock; FINISH is sent within 20 ms
		n.set(func() {
			for s := shard.ServerID(4); s <= 6; s++ {
				n.down[s] = true
			}
		})

		// A transfer within C1 is found without a long wait.
		start := time.Now()
		v, err := c.GetTransfer(t.Context(), intra.Transfer.ID)
		require.NoError(t, err)
		require.Equal(t, Outcome("committed"), v.Outcome)
		require.Nil(t, v.Error)
		require.LessOrEqual(t, time.Since(start), time.Second)

		// C1 also knows the outcome of the cross-shard transfer.
		v, err = c.GetTransfer(t.Context(), cross.Transfer.ID)
		require.NoError(t, err)
		require.Equal(t, Outcome("committed"), v.Outcome)
		require.Nil(t, v.Error)
		require.False(t, v.Shards[1].Up)

		// An unknown id has no outcome.
		v, err = c.GetTransfer(t.Context(), NewID())
		require.ErrorIs(t, err, ErrUnavailable)
		require.Empty(t, v.Outcome)
		require.NotNil(t, v.Error)
		require.Equal(t, "unavailable", v.Error.Code)
		require.Equal(t, 2, v.Error.Shard)

		// A closed client returns an error instead of a record.
		c.Close()
		_, err = c.GetTransfer(t.Context(), NewID())
		require.ErrorIs(t, err, ErrClosed, "closed")
		_, err = c.History(t.Context(), 1, HistoryOptions{})
		require.ErrorIs(t, err, ErrClosed, "closed")
	})
}

// GetTransfer does not wait for a cluster that takes no part in the transfer. It must not list that
// cluster as down, because it may only be slow.
func TestGetTransferListsOnlyParticipants(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		intra, cross := mustTransfer(t, c, 1, 2, 1), mustTransfer(t, c, 1, 11, 1)
		n.set(func() { n.mute[4], n.mute[5], n.mute[6] = true, true, true }) // up, but slower than C1
		v, err := c.GetTransfer(t.Context(), intra.Transfer.ID)
		require.NoError(t, err)
		require.Equal(t, Outcome("committed"), v.Outcome)
		require.Len(t, v.Shards, 1)
		require.True(t, v.Shards[0].Up)
		require.Equal(t, 1, v.Shards[0].Shard)

		// Even if all clusters answer, only participants are listed.
		n.set(func() { clear(n.mute) })
		for _, x := range []struct {
			id    ID
			parts int
		}{{intra.Transfer.ID, 1}, {cross.Transfer.ID, 2}} {
			v, err := c.GetTransfer(t.Context(), x.id)
			require.NoError(t, err)
			require.Len(t, v.Shards, x.parts)
		}
	})
}

package client

import (
	"errors"
	"reflect"
	"testing"
	"time"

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
		mustTransfer(t, c, 1, 2, 100) // refused
		all, err := c.History(t.Context(), 1, HistoryOptions{})
		if err != nil || all.Next != "" || len(all.Lines) != 13 || all.Lines[12].Result != "opening" || all.Balance != "7" ||
			all.Lines[0].Balance != "7" || !all.Strong || all.Server != 1 || all.Cluster != "C1" || all.Behind != 0 {
			t.Fatalf("%d lines, %+v, %v", len(all.Lines), all, err)
		}
		for limit := 1; limit < 14; limit++ {
			var lines []HistoryLine
			o := HistoryOptions{Limit: limit, Stale: limit%2 == 0}
			for {
				h, err := c.History(t.Context(), 1, o)
				if err != nil || h.Strong == o.Stale {
					t.Fatalf("limit %d after %d lines: %+v, %v", limit, len(lines), h, err)
				}
				lines = append(lines, h.Lines...)
				o.Cursor = h.Next
				if h.Next == "" {
					break
				}
				if len(h.Lines) != limit {
					t.Fatalf("limit %d: a page of %d lines", limit, len(h.Lines))
				}
			}
			if !reflect.DeepEqual(lines, all.Lines) {
				t.Errorf("limit %d: %d lines, not the statement", limit, len(lines))
			}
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
		if err != nil {
			t.Fatal(err)
		}
		n.set(func() {
			n.editReply = func(_ shard.ServerID, r *wire.Reply) error {
				for range min(2, len(r.Body)) { // two payments after each reply to a query
					x := ledger.Transfer{ID: ledger.TransferID(NewID()), Debit: 2, Credit: 3, Amount: ledger.Units(1)}
					n.bank.Handle(n.bank.Leaders[1], &wire.TransferRequest{Records: []ledger.Record{x.Record()}})
				}
				return nil
			}
		})
		var lines []HistoryLine
		for o := (HistoryOptions{Limit: 4, To: time.Unix(0, all.Lines[0].TimeNs+1)}); ; {
			h, err := c.History(t.Context(), 2, o)
			if err != nil {
				t.Fatal(err)
			}
			lines = append(lines, h.Lines...)
			o.Cursor = h.Next
			if h.Next == "" {
				break
			}
		}
		if !reflect.DeepEqual(lines, all.Lines) {
			t.Errorf("%d lines, want the %d that were there then", len(lines), len(all.Lines))
		}
	})
}

func TestStaleHistoryReportsItsLag(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		mustTransfer(t, c, 1, 2, 1)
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
		if err != nil || h.Strong || h.Server != 2 || h.Heard != 2 || h.Applied != 2 || h.Behind != 48 {
			t.Errorf("%+v, %v", h, err)
		}
		n.set(func() { n.down[1], n.editReply = true, nil })
		for range 5 {
			h, err = c.History(t.Context(), 1, HistoryOptions{Stale: true})
			if err != nil || h.Server != 2 || h.Heard != 1 || h.Behind != 0 || len(h.Lines) != 2 {
				t.Errorf("the one that is up: %+v, %v", h, err)
			}
		}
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
		if err != nil || h.Error == nil || h.Error.Code != "refused" || len(h.Lines) != 8 || h.Next == "" {
			t.Fatalf("%d lines, next %q, %+v, %v", len(h.Lines), h.Next, h.Error, err)
		}
		rest, err := c.History(t.Context(), 1, HistoryOptions{Cursor: h.Next})
		if err != nil || len(rest.Lines) != 3 || rest.Lines[0].Balance != "8" || rest.Next != "" {
			t.Errorf("got %+v, %v; want a last page of 3 lines, beginning with balance 8", rest, err)
		}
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
			if err != nil || v.Error != nil || v.Outcome != outcome || v.Reason != reason {
				t.Errorf("%s: %+v, %v; want %s %s", what, v, err, outcome, reason)
			}
			return v
		}
		x := Transfer{ID: NewID(), From: 1, To: 11, Amount: Units(3)}
		want("never sent", x.ID, "not-found", "")
		n.prepare(1, x)
		v := want("one vote", x.ID, "in-doubt", "")
		if v.From != "1" || v.To != "11" || v.Amount != "3" || v.Kind != "cross" || len(v.Shards) != 2 || v.Shards[0].State != "prepared" || v.Shards[1].State != "none" {
			t.Errorf("got %+v, want a transfer of 3 from 1 to 11, prepared only on the first shard", v)
		}
		n.prepare(2, x)
		want("all votes", x.ID, "committed", "")

		refused := mustTransfer(t, c, 12, 2, 1000)
		want("refused", refused.Transfer.ID, "aborted", "insufficient_funds")
		intra := mustTransfer(t, c, 3, 4, 1)
		if v := want("intra", intra.Transfer.ID, "committed", ""); v.Kind != "intra" {
			t.Errorf("got %+v, want the kind intra", v)
		}
		gone := NewID()
		if _, err := c.Cancel(t.Context(), gone); err != nil {
			t.Fatal(err)
		}
		want("cancelled", gone, "aborted", "cancelled")
		half := NewID()
		n.set(func() {
			n.bank.Handle(1, &wire.CancelRequest{Header: wire.Header{Shard: 1, Placement: 1}, IDs: []ledger.TransferID{ledger.TransferID(half)}})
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
		start := time.Now()
		v, err := c.GetTransfer(t.Context(), intra.Transfer.ID)
		if err != nil || v.Outcome != "committed" || v.Error != nil || time.Since(start) > time.Second {
			t.Errorf("after %s: %+v, %v; want committed within a second", time.Since(start), v, err)
		}
		v, err = c.GetTransfer(t.Context(), cross.Transfer.ID)
		if err != nil || v.Outcome != "committed" || v.Error != nil || v.Shards[1].Up {
			t.Errorf("got %+v, %v; want committed, with the second shard down", v, err)
		}
		v, err = c.GetTransfer(t.Context(), NewID())
		if err != nil || v.Outcome != "" || v.Error == nil || v.Error.Code != "unavailable" || v.Error.Shard != 2 {
			t.Errorf("got %+v, %v; want no outcome, because C2 is unavailable", v, err)
		}
		c.Close()
		if _, err := c.GetTransfer(t.Context(), NewID()); !errors.Is(err, ErrClosed) {
			t.Errorf("closed: %v, want ErrClosed", err)
		}
		if _, err := c.History(t.Context(), 1, HistoryOptions{}); !errors.Is(err, ErrClosed) {
			t.Errorf("closed: %v, want ErrClosed", err)
		}
	})
}

// GetTransfer does not wait for a cluster that takes no part in the transfer. It must not list that
// cluster as down, because it may only be slow.
func TestGetTransferListsOnlyParticipants(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		intra, cross := mustTransfer(t, c, 1, 2, 1), mustTransfer(t, c, 1, 11, 1)
		n.set(func() { n.mute[4], n.mute[5], n.mute[6] = true, true, true }) // up, but slower than C1
		v, err := c.GetTransfer(t.Context(), intra.Transfer.ID)
		if err != nil || v.Outcome != "committed" || len(v.Shards) != 1 || !v.Shards[0].Up || v.Shards[0].Shard != 1 {
			t.Errorf("got %+v, %v; want committed, listing only C1", v, err)
		}
		n.set(func() { clear(n.mute) })
		for _, x := range []struct {
			id    ID
			parts int
		}{{intra.Transfer.ID, 1}, {cross.Transfer.ID, 2}} {
			if v, err := c.GetTransfer(t.Context(), x.id); err != nil || len(v.Shards) != x.parts {
				t.Errorf("with all clusters answering: %+v, %v; want %d clusters", v, err, x.parts)
			}
		}
	})
}

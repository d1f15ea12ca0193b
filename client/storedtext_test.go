package client

import (
	"errors"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// withReference returns a transfer from C2 to C1, so that C1 reports its event and C2 has its text.
func withReference(id ID, reference string) Transfer {
	return Transfer{ID: id, From: 11, To: 1, Amount: Units(1), Note: Note{Reference: reference}}
}

// atLevelFacts raises every cluster to the highest format level.
func (n *network) atLevelFacts() {
	n.set(func() {
		for _, leader := range n.bank.Leaders {
			n.bank.Handle(leader, &wire.ChangeRequest{Changes: []ledger.Change{ledger.RaiseLevel(ledger.Level)}})
		}
	})
}

// voteFirst makes one cluster vote on a transfer, as if a concurrent sender had reached only it.
func (n *network) voteFirst(t *testing.T, c *Client, s shard.ID, x Transfer) {
	op, err := c.operation(t.Context(), nil, &x, ledger.KindTransfer)
	if err != nil {
		t.Fatal(err)
	}
	n.set(func() {
		n.bank.Handle(n.bank.Leaders[s], &wire.PrepareRequest{Records: op, Digests: []ledger.Digest{op.Digest()}})
	})
}

// referencesOf returns the distinct references that the readers of a transfer get.
func referencesOf(t *testing.T, c *Client, id ID) map[string]int {
	t.Helper()
	seen := map[string]int{}
	for _, a := range []Account{1, 11} {
		for o := (HistoryOptions{Limit: 1}); ; { // a vote and its commit are on different pages
			h, err := c.History(t.Context(), a, o)
			if err != nil {
				t.Fatal(err)
			}
			if h.Lines[0].ID == id.String() {
				seen[ParseNote(h.Lines[0].Text).Reference]++
			}
			o.Cursor = h.Next
			if h.Next == "" {
				break
			}
		}
	}
	record, err := c.GetTransfer(t.Context(), id)
	seen[ParseNote(record.Text).Reference]++
	events, failed := c.Events(t.Context(), "")
	for _, e := range events.Events {
		if e.ID == id {
			seen[e.Note.Reference]++
		}
	}
	if err := errors.Join(err, failed); err != nil {
		t.Fatal(err)
	}
	return seen
}

func TestAllReadersSeeTheSameText(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.atLevelFacts()
		id := NewID()
		n.voteFirst(t, c, 1, withReference(id, "payee's"))
		if r, err := c.Transfer(t.Context(), withReference(id, "payer's")); err != nil || r.TextDiffers {
			t.Fatalf("the sender whose text counts: %+v, %v", r, err)
		}
		const readers = 6 // two lines in each statement, GetTransfer and the event
		if got := referencesOf(t, c, id); got["payer's"] != readers {
			t.Errorf("readers got %v, want the payer's text for all %d", got, readers)
		}
		// C1 has flagged its copy of the text as not authoritative. Its reply alone must tell the
		// other sender that a different text was stored.
		retry := withReference(id, "payee's")
		op, _ := c.operation(t.Context(), nil, &retry, ledger.KindTransfer)
		n.set(func() {
			reply := n.bank.Handle(n.bank.Leaders[1], &wire.PrepareRequest{Records: op, Digests: []ledger.Digest{op.Digest()}})
			if reply.Results[0].Reason != ledger.ReasonOtherText {
				t.Errorf("the flagged cluster answered %+v", reply.Results[0])
			}
		})
		if r, err := c.Transfer(t.Context(), retry); err != nil || !r.TextDiffers || r.StoredNote.Reference != "payer's" || r.Transfer.Note.Reference != "payee's" {
			t.Errorf("the other sender: %+v, %v", r, err)
		}
		if _, err := c.EraseText(t.Context(), id); err != nil {
			t.Fatal(err)
		}
		if got := referencesOf(t, c, id); got[""] != readers {
			t.Errorf("after the erasure, readers got %v", got)
		}
		for s := range shard.ID(2) {
			if op, _ := n.bank.State(s + 1).StoredText(ledger.TransferID(id)); op.Text() != "" {
				t.Errorf("%s still has %q", s+1, op.Text())
			}
		}
	})
}

// TestOnlyFlaggedTextNeedsItsCluster checks that a statement depends on the payer's cluster only if
// the texts differed, and then never shows the wrong one.
func TestOnlyFlaggedTextNeedsItsCluster(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.atLevelFacts()
		same, other := NewID(), NewID()
		n.voteFirst(t, c, 1, withReference(other, "wrong"))
		for _, id := range []ID{other, same} {
			if _, err := c.Transfer(t.Context(), withReference(id, "right")); err != nil {
				t.Fatal(err)
			}
			referencesOf(t, c, id) // waits for the FINISH
		}
		n.set(func() { n.bank.Status[2] = wire.StatusNotReady })
		if h, err := c.History(t.Context(), 1, HistoryOptions{Limit: 2}); err != nil || ParseNote(h.Lines[0].Text).Reference != "right" {
			t.Errorf("confirmed lines: %+v, %v", h.Lines, err)
		}
		if r, err := c.GetTransfer(t.Context(), same); err != nil || r.Error != nil || ParseNote(r.Text).Reference != "right" {
			t.Errorf("a confirmed transfer: %+v, %v", r, err)
		}
		if _, err := c.History(t.Context(), 1, HistoryOptions{}); !errors.Is(err, ErrUnavailable) {
			t.Errorf("flagged lines: %v", err)
		}
		if h, err := c.History(t.Context(), 1, HistoryOptions{Stale: true}); err != nil || h.Lines[2].Text != "" || h.Lines[2].TextAt != 2 {
			t.Errorf("a stale read: %+v, %v", h.Lines, err)
		}
		if r, err := c.GetTransfer(t.Context(), other); err != nil || r.Error == nil || r.Text != "" {
			t.Errorf("a flagged transfer: %+v, %v", r, err)
		}
		if e, err := c.Events(t.Context(), ""); err != nil || len(e.Events) != 0 || len(e.Silent) != 1 {
			t.Errorf("events: %+v, %v; want no events and one silent cluster", e, err)
		}
	})
}

func TestRetryWithOtherText(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.atLevelFacts()
		for _, to := range []Account{1, 12} {
			for _, x := range []struct{ first, retry string }{{"a", "a"}, {"a", "b"}, {"a", ""}, {"", "b"}, {"", ""}} {
				sent := withReference(NewID(), x.first)
				sent.To = to
				if r, err := c.Transfer(t.Context(), sent); err != nil || r.TextDiffers {
					t.Fatalf("got %+v, %v; want success without TextDiffers", r, err)
				}
				sent.Note.Reference = x.retry
				one, err := c.Transfer(t.Context(), sent)
				batch, batchErr := c.TransferBatch(t.Context(), []Transfer{sent})
				tally, tallyErr := c.TransferMany(t.Context(), []Transfer{sent})
				if err := errors.Join(err, batchErr, tallyErr); err != nil {
					t.Fatal(err)
				}
				differs := x.first != x.retry
				for _, r := range []Result{one, batch[0]} {
					if r.TextDiffers != differs || differs && r.StoredNote.Reference != x.first {
						t.Errorf("%q after %q, to %s: %+v", x.retry, x.first, to, r)
					}
				}
				if (len(tally.TextDiffers) == 1) != differs || len(tally.Committed) != 1 {
					t.Errorf("%q after %q, to %s: %+v", x.retry, x.first, to, tally)
				}
			}
		}
	})
}

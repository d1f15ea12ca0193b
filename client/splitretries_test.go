package client

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// TestRetriesAfterSplits repeats requests after each split, and compares the answers with those of a
// bank that does not split. C1 keeps the accounts 1-3; 4-5, 6-8 and 9-10 move.
func TestRetriesAfterSplits(t *testing.T) {
	if testing.Short() {
		t.Skip("sends thousands of requests")
	}
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newTwins(t, 0), t.Context()
		var requests []func(*Client) (Result, error)
		id := func() ID { id, _ := w.nextID(); return id }
		add := func(f func(*Client) (Result, error)) { requests = append(requests, f) }
		pay := func(x Transfer) {
			add(func(c *Client) (Result, error) { return c.Transfer(ctx, x) })
			add(func(c *Client) (Result, error) { r, err := c.TransferBatch(ctx, []Transfer{x}); return r[0], err })
			add(func(c *Client) (Result, error) { k, err := c.LookUp(ctx, []Transfer{x}); return k[0].Result, err })
			add(func(c *Client) (Result, error) { return c.Resolve(ctx, x.ID) })
			add(func(c *Client) (Result, error) { return c.Cancel(ctx, x.ID) })
			add(func(c *Client) (Result, error) {
				r, err := c.GetTransfer(ctx, x.ID)
				return Result{Outcome: r.Outcome, Reason: r.Reason, CommittedAt: r.CommittedAt}, err
			})
		}
		for _, a := range [][2]Account{{1, 9}, {9, 1}, {7, 9}, {9, 11}, {11, 9}} {
			from, to, one := a[0], a[1], Units(1)
			paid, cancelled := Transfer{ID: id(), From: from, To: to, Amount: Units(9), Note: Note{Reference: "r"}}, id()
			pay(paid)
			pay(Transfer{ID: paid.ID, From: from, To: to, Amount: Units(9)})
			pay(Transfer{ID: paid.ID, From: from, To: to, Amount: one})
			pay(Transfer{ID: id(), From: from, To: to, Amount: Units(1e9)})
			pay(Transfer{ID: id(), From: 2, To: to, Amount: one, And: []Part{{From: from, To: Fees, Amount: Units(1e9)}}})
			pay(Transfer{ID: id(), From: World, To: Fees, Amount: one, And: []Part{{From: from, To: to, Amount: one}}})
			add(func(c *Client) (Result, error) { return c.Cancel(ctx, cancelled) })
			pay(Transfer{ID: cancelled, From: from, To: to, Amount: one})
			for _, q := range []Refund{{ID: id(), Amount: one}, {ID: id(), Amount: Units(9)}, {ID: id(), All: true}} {
				q.Payment = paid.ID
				add(func(c *Client) (Result, error) { return c.Refund(ctx, q) })
			}
			for _, captured := range []uint64{1, 5, 6} { // the hold stays, ends, or is too small
				h := Hold{ID: id(), From: from, To: to, Amount: Units(5), End: w.now.AddDate(1, 0, 0)}
				q := Capture{ID: id(), Hold: h.ID, Amount: Units(captured)}
				add(func(c *Client) (Result, error) { return c.PlaceHold(ctx, h) })
				add(func(c *Client) (Result, error) { return c.CaptureHold(ctx, q) })
				pay(Transfer{ID: h.ID, From: from/10*10 + 2, To: to, Amount: one})
			}
			pay(Transfer{ID: id(), From: from, To: to, All: true})
			pay(Transfer{ID: id(), From: from, To: to, All: true})
			pay(Transfer{ID: id(), From: World, To: from, Amount: Units(100)})
		}
		for round, parent := range []shard.ID{1, 3, 1, 0} {
			w.both(func(b *indexedBank) { b.c = b.client() }) // without caches
			for i, request := range requests {
				w.tick()
				w.same(fmt.Sprintf("request %d of round %d", i, round), func(c *Client) any {
					r, err := request(c)
					if r.Outcome == Committed {
						r.Available = Amount{} // Available matters only for refusals
					}
					if i == 0 && round > 0 {
						// The split happens during this request. If its refusal overtakes the other shard's
						// answer, the client cannot rule out that its own copy has paid.
						r.Already = time.Time{}
					}
					return []any{r.Outcome, r.Reason, r.Account, r.Available, r.Transfer.Amount, r.CommittedAt, r.Already, err == nil, errors.Is(err, ErrCommitted)}
				})
			}
			if parent != 0 {
				w.grown.splitAfter(1, parent, true)
			}
		}
	})
}

// TestRepeatedChangeKeepsInheritedMetadata: a backup reads the rows before a split from the parent
// alone, so the parent must keep the metadata that the account still has.
func TestRepeatedChangeKeepsInheritedMetadata(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		change := Settings{State: AccountOpen, Metadata: &Metadata{"k": "current"}}
		must(0, c.ChangeAccount(t.Context(), 9, change))
		b.set(func() { b.split(1, true) })
		must(0, c.ChangeAccount(t.Context(), 9, change))
		b.set(func() {
			assert.Contains(t, string(b.bank.State(1).RawRows(0, 100)), "current", "the parent has erased the account's current metadata")
		})
	})
}

// TestCancelledAfterARestore: a restore has discarded a vote that had moved away from C1, and the id
// was then cancelled.
func TestCancelledAfterARestore(t *testing.T) {
	r := TransferRecord{Shards: []api.ShardTransfer{
		{Shard: 1, Up: true, State: serverapi.StateMoved},
		{Shard: 2, Up: true, State: string(Aborted), Reason: string(ReasonCancelled)},
	}}
	deriveOutcome(&r)
	require.Equal(t, Aborted, r.Outcome)
	require.Equal(t, ReasonCancelled, r.Reason)
}

// TestGetTransferWaitsForWhatMoved: a hold moves to C3, and its id was also given to a transfer that
// C1 refused. The answers of that transfer's participants must not end the search.
func TestGetTransferWaitsForWhatMoved(t *testing.T) {
	r := TransferRecord{Shards: []api.ShardTransfer{
		{Shard: 1, Up: true, State: serverapi.StateMoved},
		{Shard: 2, Up: true, State: string(Aborted), Parts: []Part{{From: 2, To: 11, Amount: Units(1)}}, Participants: []int{1, 2}},
		unanswered(3),
	}}
	require.False(t, deriveOutcome(&r), "the outcome %s is final without C3", r.Outcome)
}

package client

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

func fuelHold(n int, amount uint64) Hold {
	return Hold{ID: ID{1, byte(n >> 8), byte(n)}, From: 9, To: 11, Amount: Units(amount),
		End: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC), Note: Note{Reference: "fuel"}}
}

func TestDeclinedHoldsAreListed(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		ctx := t.Context()

		// Only the first hold is covered.
		for n, amount := range []uint64{1, 9000001, 9000002, 9000003} {
			_, _ = c.PlaceHold(ctx, fuelHold(n, amount))
		}
		mustDecline(t, c, 9, 10, 9000004) // not a hold

		// expect follows the cursors of a search, and compares the requested amounts.
		expect := func(q SearchQuery, want ...string) {
			t.Helper()
			var got []string
			for more := true; more; more = q.Cursor != "" {
				q.Limit = 1
				page := must(c.SearchHolds(ctx, q))
				for _, h := range page.Holds {
					got = append(got, h.Requested)
					require.Equal(t, string(ReasonInsufficientFunds), h.Reason)
					require.Nil(t, page.Silent)
				}
				q = SearchQuery{Cursor: page.Next}
			}
			require.Equal(t, want, got)
		}

		// Declined holds are listed for their payer, newest first, but not for their payee.
		ofPayer := SearchQuery{Declined: true, Account: 9, Limit: 1}
		expect(ofPayer, "9000003", "9000002", "9000001")
		expect(SearchQuery{Declined: true, Account: 11, Text: fuelHold(1, 0).ID.String()})

		// A cursor survives a split.
		cursor := must(c.SearchHolds(ctx, ofPayer)).Next
		b.set(func() { b.split(1, true) })
		expect(SearchQuery{Cursor: cursor}, "9000002", "9000001")
		expect(SearchQuery{Declined: true}, "9000003", "9000002", "9000001")

		// Erased text is neither found nor shown.
		must(c.Erase(ctx, Erasure{IDs: []ID{fuelHold(3, 0).ID}}))
		expect(SearchQuery{Declined: true, Text: "fuel"}, "9000002", "9000001")
		h := must(c.SearchHolds(ctx, ofPayer)).Holds
		require.Len(t, h, 1)
		require.Empty(t, h[0].Text)

		// The payer's list does not need the payee's cluster.
		b.silence(2, true)
		expect(ofPayer, "9000003", "9000002", "9000001")
	})
}

// For an owner with very many accounts, servers return the declines of its whole series.
func TestTheClientHidesADeclineFromItsPayee(t *testing.T) {
	for account, want := range map[uint64]bool{9: true, 11: false} {
		hit := serverapi.SearchHit{Parts: []Part{{From: 9, To: 11}}, CommitNs: 1}
		q := serverapi.SearchQuery{Declined: true, Accounts: []uint64{account}}
		got := must(new(Client).restrictHit(t.Context(), &hit, &q, "owner"))
		require.Equal(t, want, got, "visible to the owner of %d", account)
	}
}

// declines follows the cursors of a search for declined transfers, and describes each result.
func declines(t *testing.T, c *Client, q SearchQuery) (got []string) {
	t.Helper()
	q.Declined = true
	for more := true; more; more = q.Cursor != "" {
		q.Limit = 1
		page := must(c.Search(t.Context(), q))
		for _, x := range page.Transfers {
			got = append(got, fmt.Sprintf("%s: %s of %d", x.Note.Reference, x.Reason, x.ReasonAccount))
			require.Equal(t, Aborted, x.Outcome)
			require.False(t, x.RefusedAt.IsZero())
			require.True(t, x.CommittedAt.IsZero())
			require.Nil(t, page.Silent)
			require.Nil(t, page.Behind)
		}
		q = SearchQuery{Cursor: page.Next}
	}
	slices.Sort(got)
	return got
}

func TestDeclinedTransfersAreListed(t *testing.T) {
	const tooMuch = 9_000_000
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		ctx := t.Context()
		// The accounts up to 10 are on the first cluster. 8 and 12 are frozen, and 3 is empty.
		for _, a := range []Account{8, 12} {
			require.NoError(t, c.ChangeAccount(ctx, a, Settings{State: AccountFrozen}))
		}
		mustTransfer(t, c, 3, 4, 1_000_000)
		_, _ = c.PlaceHold(ctx, fuelHold(0, tooMuch))
		for i, x := range []struct {
			name string
			Transfer
		}{
			{"local", Transfer{From: 9, To: 2, Amount: Units(tooMuch)}},
			{"by payer", Transfer{From: 9, To: 11, Amount: Units(tooMuch)}},
			{"by payee", Transfer{From: 9, To: 12, Amount: Units(1)}},
			{"by both", Transfer{From: 13, To: 8, Amount: Units(tooMuch)}},
			// The cluster of the first part is never asked, because it is the second that pays.
			{"two payers", Transfer{From: 13, To: 14, Amount: Units(1), And: []Part{{From: 9, To: 14, Amount: Units(tooMuch)}}}},
			{"all", Transfer{From: 3, To: 11, All: true}},
		} {
			x.ID, x.Note.Reference = ID{2, byte(i)}, x.name
			r, _ := c.Transfer(ctx, x.Transfer)
			require.Equal(t, Aborted, r.Outcome, x.name)
		}
		expect := func(q SearchQuery, want ...string) {
			t.Helper()
			require.Equal(t, want, declines(t, c, q))
		}
		all, byBoth := "all: insufficient_funds of 3", "by both: insufficient_funds of 13"
		byPayee, byPayer := "by payee: no_credits of 12", "by payer: insufficient_funds of 9"
		local, twoPayers := "local: insufficient_funds of 9", "two payers: insufficient_funds of 9"
		expectAll := func() {
			t.Helper()
			expect(SearchQuery{}, all, byBoth, byPayee, byPayer, local, twoPayers)
			expect(SearchQuery{Account: 9}, byPayee, byPayer, local, twoPayers)
			expect(SearchQuery{Account: 13}, byBoth, twoPayers)
			expect(SearchQuery{Account: 3}, all)
			expect(SearchQuery{Account: 11})
			expect(SearchQuery{Text: ID{2, 2}.String()}, byPayee)
		}

		// Each transfer is listed once, even if two clusters have refused it, and after splits.
		synctest.Wait()
		r := must(c.GetTransfer(ctx, ID{2, 3}))
		require.NotEqual(t, r.Shards[1].Reason, r.Shards[0].Reason, "both clusters should have refused")
		expectAll()
		for _, parent := range []shard.ID{1, 2} {
			b.set(func() { b.split(parent, parent == 1) })
			expectAll()
		}

		// Erased text is neither found nor shown.
		must(c.Erase(ctx, Erasure{IDs: []ID{{2, 2}}}))
		must(c.Erase(ctx, Erasure{IDs: []ID{{2, 4}}}))
		expect(SearchQuery{Text: "by"}, byBoth, byPayer)
		expect(SearchQuery{Account: 9}, ": insufficient_funds of 9", ": no_credits of 12", byPayer, local)

		// Some filters do not apply to declined transfers.
		for _, q := range []SearchQuery{{Hold: "h"}, {RefundOf: "p"}, {EffectiveFrom: "2026-01-01"}} {
			q.Declined = true
			_, err := c.Search(ctx, q)
			apiError(t, err, CodeUsage)
		}
	})
}

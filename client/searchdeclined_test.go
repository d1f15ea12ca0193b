package client

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
)

func fuelHold(n int, amount uint64) Hold {
	return Hold{ID: ID{1, byte(n >> 8), byte(n)}, From: 9, To: 11, Amount: Units(amount),
		End: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC), Note: Note{Reference: "fuel"}}
}

func TestDeclinedHoldsAreListed(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		ctx := t.Context()
		for n, amount := range []uint64{1, 9000001, 9000002, 9000003} {
			_, _ = c.PlaceHold(ctx, fuelHold(n, amount))
		}
		mustTransfer(t, c, 9, 10, 9000004) // refused, but not a hold
		expect := func(q SearchQuery, want ...string) {
			t.Helper()
			var got []string
			for more := true; more; more = q.Cursor != "" {
				q.Limit = 1
				page := must(c.SearchHolds(ctx, q))
				for _, h := range page.Holds {
					got = append(got, h.Requested)
					if h.Reason != string(ReasonInsufficientFunds) || page.Silent != nil {
						t.Errorf("got %+v", page)
					}
				}
				q = SearchQuery{Cursor: page.Next}
			}
			if !slices.Equal(got, want) {
				t.Errorf("found %q, want %q", got, want)
			}
		}
		ofPayer := SearchQuery{Declined: true, Account: 9, Limit: 1}
		expect(ofPayer, "9000003", "9000002", "9000001")
		expect(SearchQuery{Declined: true, Account: 11, Text: fuelHold(1, 0).ID.String()})

		cursor := must(c.SearchHolds(ctx, ofPayer)).Next
		b.set(func() { b.split(1, true) })
		expect(SearchQuery{Cursor: cursor}, "9000002", "9000001")
		expect(SearchQuery{Declined: true}, "9000003", "9000002", "9000001")

		must(c.EraseText(ctx, fuelHold(3, 0).ID))
		expect(SearchQuery{Declined: true, Text: "fuel"}, "9000002", "9000001")
		if h := must(c.SearchHolds(ctx, ofPayer)).Holds; len(h) != 1 || h[0].Text != "" {
			t.Errorf("the erased text is listed: %+v", h)
		}

		b.silence(2, true)
		expect(ofPayer, "9000003", "9000002", "9000001")

		b.set(func() {
			b.twist = func(_ shard.ServerID, r *wire.Reply) error {
				r.Body = bytes.ReplaceAll(r.Body, []byte(`,"declined":true`), nil)
				return nil
			}
		})
		if _, err := c.SearchHolds(ctx, ofPayer); !errors.Is(err, ErrRefused) {
			t.Errorf("a server that ignores the filter: %v", err)
		}
	})
}

// For an owner with very many accounts, servers return the declines of its whole series.
func TestTheClientHidesADeclineFromItsPayee(t *testing.T) {
	for account, want := range map[uint64]bool{9: true, 11: false} {
		hit := serverapi.SearchHit{Payment: serverapi.Payment{Parts: []Part{{From: 9, To: 11}}, CommitNs: 1}}
		q := serverapi.SearchQuery{Declined: true, Accounts: []uint64{account}}
		if got := must(new(Client).restrictHit(t.Context(), &hit, &q, "owner")); got != want {
			t.Errorf("visible to the owner of %d: %t", account, got)
		}
	}
}

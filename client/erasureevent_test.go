package client

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// erasureEvents returns the ids of a bank's erasure events, and their subjects in sorted order.
func erasureEvents(t *testing.T, c *Client) (ids []string, subjects string) {
	var list []string
	for _, e := range must(c.EventsOf(t.Context(), EventQuery{Types: []EventType{EventTextErased}})).Events {
		ids, list = append(ids, e.EventID), append(list, fmt.Sprint(e.Erased.Kind, " ", e.Erased.Key[0], " ", e.Erased.Account))
	}
	slices.Sort(list)
	return ids, strings.Join(list, ", ")
}

func TestEachErasureHasOneOptInEvent(t *testing.T) {
	for _, splitFirst := range []bool{false, true} {
		inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
			ctx := t.Context()
			orderAcrossClusters(t, c)
			// C1 reports this payment's event, although the authoritative copy of its text is on
			// C2.
			must(c.Transfer(ctx, Transfer{ID: ID{4}, From: 11, To: 9, Amount: Units(1), Note: Note{Reference: "secret"}}))
			must(c.Transfer(ctx, Transfer{ID: ID{5}, From: 9, To: 10, Amount: Units(1)}))
			must(0, c.ChangeAccount(ctx, 9, Settings{State: AccountOpen, Metadata: &Metadata{"a": "secret"}}))
			b.set(b.bank.Recover)
			if splitFirst {
				b.set(func() { b.split(1, true) })
			}
			others := func() (ids []string) {
				for _, e := range must(c.EventsOf(ctx, EventQuery{Types: EventTypes()})).Events {
					ids = append(ids, e.EventID)
				}
				return ids
			}

			// Erasing twice gives one event for each subject.
			before := others()
			must(c.Erase(ctx, Erasure{Account: 9}))
			must(c.Erase(ctx, Erasure{Account: 9}))
			ids, subjects := erasureEvents(t, c)
			require.Equal(t, "account 0 9, hold 1 0, transfer 2 0, transfer 3 0, transfer 4 0", subjects)

			// Readers that have not asked for erasures see only the change of the account.
			require.Len(t, slices.DeleteFunc(others(), func(id string) bool { return slices.Contains(before, id) }), 1)

			// A later split changes no event id.
			if !splitFirst {
				b.set(func() { b.split(1, true) })
				again, _ := erasureEvents(t, c)
				require.Equal(t, ids, again)
			}
		})
	}
}

// TestErasureHasAnEventIfOnlyThePayersClusterHasText: two senders of one id have raced.
func TestErasureHasAnEventIfOnlyThePayersClusterHasText(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		op := func() ledger.Operation {
			return ledger.Operation{ledger.Transfer{ID: ledger.TransferID{1}, Debit: 11, Credit: 1, Amount: ledger.Units(1)}.Record()}
		}
		b.vote(op().WithText("secret"), 2)
		b.vote(op(), 1)
		b.set(b.bank.Recover)
		must(c.Erase(t.Context(), Erasure{IDs: []ID{{1}}}))
		_, subjects := erasureEvents(t, c)
		require.Equal(t, "transfer 1 0", subjects)
	})
}

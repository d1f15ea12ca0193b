package client

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// bulkPage is the size of one cluster's page in smallTopology.
const bulkPage = serverapi.BulkEvents / 2

// topUps makes n payments on the first cluster, of the amounts 1 to n.
func topUps(t *testing.T, c *Client, n int) {
	ts := make([]Transfer, n)
	for i := range ts {
		ts[i] = Transfer{From: World, To: 1, Amount: Units(uint64(i + 1))}
	}
	must(c.TransferMany(t.Context(), ts))
}

// wantTopUps checks that the events are those of topUps, each once.
func wantTopUps(t *testing.T, events []Event, n int) {
	t.Helper()
	seen := make([]bool, n)
	for _, e := range events {
		seen[e.Amount.Lo-1] = true
	}
	require.Len(t, events, n)
	require.NotContains(t, seen, false)
}

// asksForALaterPage reports whether a request is for events of the first cluster after its first page.
func asksForALaterPage(m wire.Message) bool {
	q, ok := m.(*wire.QueryRequest)
	return ok && q.Kind == query.Events.Number && len(query.Events.Args(q).Cursor) > 3
}

func TestBulkReadsAheadOnlyWithinACall(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		ctx := t.Context()
		topUps(t, c, bulkRounds*bulkPage)
		must(c.Transfer(ctx, Transfer{ID: ID{1}, From: 1, To: 2, Amount: Units(1), Note: Note{Reference: "secret"}}))

		// The first call ends just before the payment with text.
		first := must(c.EventsOf(ctx, EventQuery{Bulk: true}))
		wantTopUps(t, first.Events, bulkRounds*bulkPage)
		require.True(t, first.More, "the call does not report the waiting event")
		synctest.Wait() // anything that reads on in the background has the text now

		// The next call does not return text that was erased in between.
		must(c.Erase(ctx, Erasure{IDs: []ID{{1}}}))
		last := must(c.EventsOf(ctx, EventQuery{After: first.Next, Bulk: true}))
		require.Len(t, last.Events, 1)
		require.Equal(t, ID{1}, last.Events[0].ID)
		require.True(t, last.Events[0].Note.empty())
		require.False(t, last.More)

		// A reader can resume on either side of a page boundary.
		for _, i := range []int{bulkPage - 1, bulkPage} {
			again := must(c.EventsOf(ctx, EventQuery{After: first.Events[i].After, Bulk: true, PageSize: 1}))
			require.Equal(t, first.Events[i+1].EventID, again.Events[0].EventID, "event %d", i)
			require.Len(t, again.Events, bulkPage/2, "event %d", i)
		}
	})
}

func TestBulkKeepsItsFirstPageIfTheNextFails(t *testing.T) {
	const payments = bulkPage + 10
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		topUps(t, c, payments)
		refuse := func(_ shard.ServerID, m wire.Message) string {
			if asksForALaterPage(m) {
				return "not now"
			}
			return ""
		}
		for _, fault := range []struct {
			start  func()
			silent []string
		}{
			{start: func() { n.refuse = refuse }},
			{start: func() { n.lose = asksForALaterPage }, silent: []string{"C1"}},
		} {
			// The second page fails, and the call returns the first.
			n.set(fault.start)
			first := must(c.EventsOf(t.Context(), EventQuery{Bulk: true}))
			require.Len(t, first.Events, bulkPage)
			require.Equal(t, fault.silent, first.Silent)

			// The next call returns the rest.
			n.set(func() { n.refuse, n.lose = nil, nil })
			<-time.After(2 * time.Second) // lets the client find the leader again
			rest := must(c.EventsOf(t.Context(), EventQuery{After: first.Next, Bulk: true}))
			wantTopUps(t, append(first.Events, rest.Events...), payments)
		}
	})
}

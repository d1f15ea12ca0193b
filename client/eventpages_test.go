package client

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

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
	if len(events) != n || slices.Contains(seen, false) {
		t.Errorf("got %d events, want each of %d once", len(events), n)
	}
}

// asksForALaterPage reports whether a request is for events of the first cluster after its first page.
func asksForALaterPage(m wire.Message) bool {
	q, ok := m.(*wire.QueryRequest)
	return ok && q.Kind == query.Events.Number && len(q.Cursor) > 3
}

func TestBulkReadsAheadOnlyWithinACall(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		ctx := t.Context()
		topUps(t, c, bulkRounds*bulkPage)
		must(c.Transfer(ctx, Transfer{ID: ID{1}, From: 1, To: 2, Amount: Units(1), Note: Note{Reference: "secret"}}))

		first := must(c.EventsOf(ctx, EventQuery{Bulk: true}))
		wantTopUps(t, first.Events, bulkRounds*bulkPage)
		if !first.More {
			t.Error("the call does not report the waiting event")
		}
		synctest.Wait() // anything that reads on in the background has the text now
		must(c.EraseText(ctx, ID{1}))
		last := must(c.EventsOf(ctx, EventQuery{After: first.Next, Bulk: true}))
		if len(last.Events) != 1 || last.Events[0].ID != (ID{1}) || !last.Events[0].Note.empty() || last.More {
			t.Errorf("after the erasure: %+v", last)
		}

		for _, i := range []int{bulkPage - 1, bulkPage} {
			again := must(c.EventsOf(ctx, EventQuery{After: first.Events[i].After, Bulk: true, PageSize: 1}))
			if got, want := again.Events[0].EventID, first.Events[i+1].EventID; got != want || len(again.Events) != bulkPage/2 {
				t.Errorf("after event %d come %d events from %s, want one page from %s", i, len(again.Events), got, want)
			}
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
			n.set(fault.start)
			first := must(c.EventsOf(t.Context(), EventQuery{Bulk: true}))
			if len(first.Events) != bulkPage || !slices.Equal(first.Silent, fault.silent) {
				t.Errorf("got %d events with %v silent, want %d with %v", len(first.Events), first.Silent, bulkPage, fault.silent)
			}
			n.set(func() { n.refuse, n.lose = nil, nil })
			<-time.After(2 * time.Second) // lets the client find the leader again
			rest := must(c.EventsOf(t.Context(), EventQuery{After: first.Next, Bulk: true}))
			wantTopUps(t, append(first.Events, rest.Events...), payments)
		}
	})
}

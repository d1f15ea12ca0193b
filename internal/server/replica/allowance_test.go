package replica

import (
	"fmt"
	"slices"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// One token keeps long reads of every kind queued on many connections. A second token pays 40,000
// times a second, and reads events and rows page by page. The second token must never have to wait
// for a tick.
func TestGreedyReaderDoesNotStarveOthers(t *testing.T) {
	const perTick = 2000
	b := newBank(t).boot()
	b.addRows(4000)
	b.makeBusy()
	lead := b.leader(1)
	r := b.replicas[lead]
	r.Identify(1, "shop")
	for conn := uint64(100); conn < 150; conn++ {
		r.Identify(conn, "greedy")
		for _, m := range []wire.Message{eventPage("0"), rowPage("0"), &wire.QueryRequest{Kind: query.Accounts.Number}} {
			b.nextCall++
			*wire.HeaderOf(m) = wire.Header{Request: b.nextCall, Shard: 1, Placement: 1}
			r.StepClient(conn, m)
		}
	}
	for tick := range 6 {
		b.tick(1)
		first, now := r.state.RowCount(), r.Group.Now()
		payments := &wire.TransferRequest{}
		for i := range perTick {
			p := record(0, 1+shard.Account(i%2), 2-shard.Account(i%2), 1)
			copy(p[:], []byte{4, byte(tick), byte(i >> 8), byte(i)})
			payments.Records = append(payments.Records, p)
		}
		if got := b.ask(lead, payments).Committed; !slices.Equal(got, []wire.Run{{Count: perTick}}) {
			t.Fatalf("tick %d: committed %v", tick, got)
		}
		if got := b.pageSizes(first, 1000); !slices.Equal(got, []int{1000, 1000}) {
			t.Fatalf("tick %d: pages of %v events", tick, got)
		}
		if got := len(b.ask(lead, rowPage(fmt.Sprint(first))).Body) / ledger.RowSize; got != perTick {
			t.Fatalf("tick %d: %d rows", tick, got)
		}
		if r.Group.Now() != now {
			t.Fatalf("tick %d: the shop waited for %d ticks", tick, r.Group.Now()-now)
		}
	}
	throttled := r.Metrics().Throttled
	var want, logged []string
	for _, class := range []queryClass{eventQuery, rowQuery, expensiveQuery} {
		if waiting := len(r.queries.classes[class].order); waiting == 0 || waiting == 50 {
			t.Errorf("%s: %d of 50 greedy queries still wait", class.quota(), waiting)
		}
		if n := throttled[class.quota()]; n < 40 || n >= 50 {
			t.Errorf("%s: %d queries count as throttled, want each delayed one once", class.quota(), n)
		}
		want = append(want, "[token greedy quota "+class.quota()+"]")
	}
	for _, e := range b.events {
		if e.Text == "throttling a token" {
			logged = append(logged, fmt.Sprint(e.Attrs))
		}
	}
	if !slices.Equal(logged, want) {
		t.Errorf("logged %v, want %v", logged, want)
	}
}

func TestSizeOfEventPages(t *testing.T) {
	b := newBank(t).boot()
	first := b.replicas[b.leader(1)].state.RowCount()
	b.addRows(1300)
	for limit, want := range map[uint32][]int{
		0:       {512, 512, 276}, // clients of earlier releases send no limit
		1:       {512, 512, 276},
		650:     {650, 650},
		1000:    {1000, 300},
		1 << 31: {1300},
	} {
		if got := b.pageSizes(first, limit); !slices.Equal(got, want) {
			t.Errorf("limit %d: pages of %v events, want %v", limit, got, want)
		}
	}
}

// pageSizes reads the first shard's events. Each row from next on must have one.
func (b *bank) pageSizes(next uint64, limit uint32) (sizes []int) {
	b.t.Helper()
	for more := true; more; {
		m := eventPage(fmt.Sprint(next))
		m.Limit = limit
		page, err := view.Decode[serverapi.Events](b.ask(b.leader(1), m).Body)
		if err != nil || page.Entries[0].Row != next || page.Next != next+uint64(len(page.Entries)) {
			b.t.Fatalf("%d events from row %d to %d: %v", len(page.Entries), next, page.Next, err)
		}
		sizes = append(sizes, len(page.Entries))
		next, more = page.Next, page.More
	}
	return sizes
}

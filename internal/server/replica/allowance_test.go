package replica

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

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

	// The greedy token queues three kinds of long reads on each of 50 connections.
	for conn := uint64(100); conn < 150; conn++ {
		r.Identify(conn, "greedy")
		for _, m := range []wire.Message{eventPage("0"), rowPage("0"), fullStatement()} {
			b.nextCall++
			*wire.HeaderOf(m) = wire.Header{Request: b.nextCall, Shard: 1, Placement: 1}
			r.StepClient(conn, m)
		}
	}

	// In each tick, the shop pays and reads all that it has written, before the next tick.
	for tick := range 6 {
		b.tick(1)
		first, now := r.state.RowCount(), r.Group.Now()
		payments := &wire.TransferRequest{}
		for i := range perTick {
			p := transfer{id: 0, from: 1 + shard.Account(i%2), to: 2 - shard.Account(i%2), amount: 1}.record()
			copy(p[:], []byte{4, byte(tick), byte(i >> 8), byte(i)})
			payments.Records = append(payments.Records, p)
		}
		require.Equal(t, []wire.Run{{Count: perTick}}, b.ask(lead, payments).Committed, "tick %d", tick)
		require.Equal(t, []int{1000, 1000}, b.pageSizes(first, 1000), "tick %d", tick)
		got := len(b.ask(lead, rowPage(fmt.Sprint(first))).Body) / ledger.RowSize
		require.Equal(t, perTick, got, "tick %d", tick)
		require.Equal(t, now, r.Group.Now(), "tick %d: the shop had to wait", tick)
	}

	// Of each kind, some greedy queries are answered and some still wait. Each delayed one counts
	// as throttled once.
	throttled := r.Metrics().Throttled
	var want, logged []string
	for _, class := range []queryClass{eventQuery, rowQuery, expensiveQuery} {
		waiting := len(r.queries.classes[class].order)
		require.NotZero(t, waiting, class.quota())
		require.NotEqual(t, 50, waiting, class.quota())
		n := throttled[class.quota()]
		require.GreaterOrEqual(t, n, uint64(40), class.quota())
		require.Less(t, n, uint64(50), class.quota())
		want = append(want, "[token greedy quota "+class.quota()+"]")
	}

	// The server logs one message for each quota.
	for _, e := range b.events {
		if e.Text == "throttling a token" {
			logged = append(logged, fmt.Sprint(e.Attrs))
		}
	}
	require.Equal(t, want, logged)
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
		require.Equal(t, want, b.pageSizes(first, limit), "limit %d", limit)
	}
}

// pageSizes reads the first shard's events. Each row from next on must have one.
func (b *bank) pageSizes(next uint64, limit uint32) (sizes []int) {
	b.t.Helper()
	for more := true; more; {
		m := query.Events.With(query.EventsArgs{Cursor: fmt.Sprint(next), Limit: limit}).Message(wire.Header{}, true)
		page, err := view.Decode[serverapi.Events](b.ask(b.leader(1), m).Body)
		require.NoError(b.t, err)
		require.Equal(b.t, next, page.Entries[0].Row)
		require.Equal(b.t, next+uint64(len(page.Entries)), page.Next)
		sizes = append(sizes, len(page.Entries))
		next, more = page.Next, page.More
	}
	return sizes
}

package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi/query"
	"raftbank/internal/support/quota"
)

const ticksPerSecond = 1000 / tickMs

// workload is a steady stream of payments.
type workload struct {
	perSecond, batch, rowsEach int
}

// rates returns the answers per second that each token gets to a query. All tokens ask as fast as
// they can, and in the same order in every tick.
func (w workload) rates(r *Replica, m wire.Message, tokens int) []float64 {
	const warmUp, seconds = 5 * ticksPerSecond, 20
	var l load
	a := allowance{used: map[quota.Holder]int{}}
	class, work := r.costOf(m).class, r.costOf(m).work
	rates := make([]float64, tokens)
	for tick := range warmUp + seconds*ticksPerSecond {
		entries := tick * w.perSecond / ticksPerSecond / w.batch
		l.accepted = (entries - int(l.applied)) * w.batch
		a.renew(l.grants()[class])
		l.tick(uint64(entries), uint64(entries*w.batch*w.rowsEach))
		for i := range rates {
			for h := quota.HolderOf("", uint64(i+1)); a.permits(h); a.charge(h, work) {
				if tick >= warmUp {
					rates[i] += 1.0 / seconds
				}
			}
		}
	}
	return rates
}

func eventPage(cursor string) *wire.QueryRequest {
	return query.Events.With(query.EventsArgs{Cursor: cursor, Limit: 1000}).Message(wire.Header{}, true)
}

func rowPage(cursor string) *wire.QueryRequest {
	return query.Rows.With(query.RowsArgs{Cursor: cursor, Limit: view.MaxRawRows}).Message(wire.Header{}, false)
}

// Readers of events and backups must read rows faster than payments add them, on a machine of any
// speed, and even while another token reads as much as it can.
func TestReadersOfTheHistoryOutrunAnyLoad(t *testing.T) {
	b := newBank(t).boot()
	b.addRows(4000)
	r := b.replicas[b.leader(1)]
	for _, w := range []workload{
		{perSecond: 5, batch: 1, rowsEach: 4},
		{perSecond: 1000, batch: 1, rowsEach: 4},
		{perSecond: 12_000, batch: 8000, rowsEach: 4},
		{perSecond: 35_000, batch: 1000, rowsEach: 4},
		{perSecond: 35_000, batch: 100, rowsEach: 20},
		{perSecond: 2_000_000, batch: 8000, rowsEach: 1},
	} {
		for _, x := range []struct {
			name    string
			query   wire.Message
			rows    int // rows per page
			catchUp int // pages a second
		}{
			{"events", eventPage("0"), min(1000*w.rowsEach, 4000), 8},
			{"rows", rowPage("0"), view.MaxRawRows, 15},
		} {
			// Each of two tokens reads more pages a second than the payments fill.
			written := float64(w.perSecond*w.rowsEach) / float64(x.rows)
			for token, got := range w.rates(r, x.query, 2) {
				require.GreaterOrEqual(t, got, written+float64(x.catchUp), "%+v: %s of token %d", w, x.name, token)
				require.LessOrEqual(t, got, written+4*float64(x.catchUp), "%+v: %s of token %d", w, x.name, token)
			}
		}
	}
}

// Under a light load of payments, each kind of read is as fast as on an idle server. Under any
// load, full pages keep a useful minimum rate.
func TestRatesOfReads(t *testing.T) {
	b := newBank(t).boot()
	b.addRows(4000)
	r := b.replicas[b.leader(1)]
	for _, x := range []struct {
		name  string
		query wire.Message
		busy  float64 // queries a second
	}{
		{"events", eventPage("0"), 45},
		{"backup", rowPage("0"), 25},
		{"statement", query.Statement.With(query.StatementArgs{Limit: 50}).Message(wire.Header{}, false), 450},
		{"period", &wire.QueryRequest{Kind: query.Period.Number}, 90},
		{"accounts", &wire.QueryRequest{Kind: query.Accounts.Number}, 90},
		{"holds", &wire.QueryRequest{Kind: query.Holds.Number}, 90},
		{"balances", &wire.BalanceRequest{Accounts: make([]shard.Account, 1000)}, 45},
		{"search", query.Search.With(query.SearchArgs{Limit: 50}).Message(wire.Header{}, false), 800},
		{"account search", query.AccountSearch.With(query.AccountSearchArgs{Limit: 100}).Message(wire.Header{}, false), 150},
		{"report", &wire.QueryRequest{Kind: query.TrialBalance.Number}, 900},
		{"ids", fullLookup(), 700},
		{"names", fullNameLookup(), 150},
		{"aborts", &wire.InquireRequest{Poison: true, Items: make([]wire.Inquiry, 100)}, 45},
	} {
		total := func(w workload) float64 {
			rates := w.rates(r, x.query, 3)
			return rates[0] + rates[1] + rates[2]
		}

		// Five payments a second hardly slow the reads.
		idle := total(workload{perSecond: 0, batch: 1, rowsEach: 4})
		trickle := total(workload{perSecond: 5, batch: 1, rowsEach: 4})
		require.GreaterOrEqual(t, trickle, 0.95*idle, x.name)

		// Under a heavy load, they keep about the rate in the table.
		got := workload{perSecond: 35_000, batch: 1000, rowsEach: 4}.rates(r, x.query, 1)[0]
		require.GreaterOrEqual(t, got, x.busy, x.name)
		require.LessOrEqual(t, got, 1.5*x.busy, x.name)
	}
}

func TestStatementsAreChargedByTheirLines(t *testing.T) {
	for account, want := range map[shard.Account]int{1: 5, 3: 19} { // full pages, and empty ones
		b := newBank(t).boot()
		b.addRows(300)
		b.makeBusy()
		var requests []uint64
		for range 30 {
			requests = append(requests, b.call(b.leader(1), query.Statement.With(query.StatementArgs{Account: account}).Message(wire.Header{}, false)))
		}
		b.settle()
		got, _ := b.answered(requests)
		require.Equal(t, want, got, "account %d", account)
	}
}

// Holds that are due together end in entries of bounded size, at 32,768 a second.
func TestRateOfExpiry(t *testing.T) {
	const holds = 9000
	b := newBank(t).boot()
	r := b.replicas[b.leader(1)]

	// All holds expire at second 1.
	for batch := range holds / 1000 {
		m := &wire.TransferRequest{}
		for payer := range shard.Account(1000) {
			hold := ledger.Transfer{Kind: ledger.KindHold, Debit: payer + 1, Credit: 1001, Amount: ledger.Units(1), UserData: 1}
			hold.ID = ledger.TransferID{5, byte(batch), byte(payer >> 8), byte(payer)}
			m.Records = append(m.Records, hold.Record())
		}
		b.ask(b.leader(1), m)
	}

	// When they are due, 8,192 end at once, and the rest within a quarter of a second.
	placed := r.state.RowCount()
	b.clockNs += 3e9
	for i := 0; r.state.RowCount() == placed && i < 100; i++ {
		b.tick(1)
	}
	first := r.state.RowCount() - placed
	b.tick(ticksPerSecond / 4)
	all := r.state.RowCount() - placed
	require.Equal(t, uint64(8192), first)
	require.Equal(t, uint64(holds), all)
}

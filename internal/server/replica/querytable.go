package replica

import (
	"fmt"

	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi/query"
)

// queryTable has a row for each kind of query: its cost (querycosts.go), what a strong query waits
// for (querywaits.go), and its handler.
var queryTable = byKind(
	serves(query.Statement, statementCost, awaitStatement, (*view.View).Statement),
	serves(query.Transfer, byIDCost, noWait, view.Prefetching(view.WantTransfer, (*view.View).TransferByID)),
	serves(query.Events, eventsCost, noWait, (*view.View).Events),
	serves(query.Accounts, accountsCost, awaitAccounts, view.Prefetching(view.WantMetadata, (*view.View).Accounts)),
	serves(query.Holds, holdsCost, awaitForcedCaptures, view.Prefetching(view.WantHolds, (*view.View).Holds)),
	serves(query.Closing, closingCost, noWait, view.Prefetching(view.WantClosing, (*view.View).Closing)),
	serves(query.Rows, rowsCost, noWait, (*view.View).Rows),
	serves(query.Decimals, decimalsCost, noWait, (*view.View).Decimals),
	serves(query.HoldsFor, pageCost, noWait, view.Prefetching(view.WantHoldsFor, (*view.View).HoldsFor)),
	serves(query.Refunds, byIDCost, awaitRefunds, view.Prefetching(view.WantRefunds, (*view.View).Refunds)),
	serves(query.AccountChanges, pageCost, noWait, view.Prefetching(view.WantChanges, (*view.View).AccountChanges)),
	serves(query.Related, fixedCost, noWait, (*view.View).Related),

	serves(query.Finality, fixedCost, awaitTime, view.Prefetching(view.WantOriginRows, (*view.View).Finality)),
	serves(query.PastAccounts, pastAccountsCost, awaitPastAccounts, (*view.View).PastAccounts),
	serves(query.PastTotals, fixedCost, noWait, (*view.View).PastTotals),
	serves(query.Period, periodCost, awaitPeriod, (*view.View).Period),

	serves(query.Search, searchCost, noWait, view.Prefetching(view.WantNamed, (*view.View).Search)),
	serves(query.PaymentTotals, totalsCost, awaitTotals, (*view.View).PaymentTotals),
	serves(query.AccountSearch, accountSearchCost, awaitAccountSearch, (*view.View).SearchAccounts),
	serves(query.Ranking, rankingCost, awaitRanking, (*view.View).Ranking),

	serves(query.Chart, chartCost, awaitTime, view.Prefetching(view.WantFoundingRow, (*view.View).ChartCopy)),
	serves(query.TrialBalance, reportCost, noWait, (*view.View).TrialBalance),
	serves(query.Journal, reportCost, noWait, (*view.View).Journal),
	serves(query.Dated, datedCost, awaitDated, (*view.View).Dated),
	serves(query.Group, reportCost, noWait, (*view.View).Group),
	serves(query.Overdrawn, overdrawnCost, noWait, (*view.View).Overdrawn),
	serves(query.CustomerSums, fixedCost, noWait, (*view.View).CustomerSums),
)

// queryRow says how a server treats one kind of query.
type queryRow struct {
	kind   wire.QueryKind
	cost   func(*Replica, *wire.QueryRequest) cost
	wait   func(*pendingQuery)
	handle func(*view.View, *wire.QueryRequest) (any, error)
}

// serves builds a row of queryTable. handle returns the answer, or a *view.Scan or view.AfterCount
// that produces it later.
func serves[A, R, H any](k query.Kind[A, R], estimate func(*Replica, A) cost, wait func(*pendingQuery, A),
	handle func(*view.View, A) (H, error)) queryRow {
	return queryRow{
		kind: k.Number,
		cost: func(r *Replica, m *wire.QueryRequest) cost { return estimate(r, k.Args(m)) },
		wait: func(q *pendingQuery) { wait(q, k.Args(q.request)) },
		handle: func(v *view.View, m *wire.QueryRequest) (any, error) {
			v.Strong = m.Strong
			return handle(v, k.Args(m))
		},
	}
}

func byKind(rows ...queryRow) map[wire.QueryKind]queryRow {
	table := map[wire.QueryKind]queryRow{}
	for _, row := range rows {
		table[row.kind] = row
	}
	return table
}

// rowFor returns the row for a kind of query. For an unknown kind, such as one of a later release,
// it returns a row that rejects the query.
func rowFor(kind wire.QueryKind) queryRow {
	if row, ok := queryTable[kind]; ok {
		return row
	}
	return serves(query.Kind[struct{}, any]{}, fixedCost, noWait, func(v *view.View, _ struct{}) (any, error) {
		return nil, fmt.Errorf("server %s does not support queries of kind %d", v.Server, kind)
	})
}

// HandleQuery calls the handler of a query at once. It is for tests that have a state but no
// replica.
func HandleQuery(v *view.View, m *wire.QueryRequest) (any, error) { return rowFor(m.Kind).handle(v, m) }

// query serves a QueryRequest. A stale query is answered immediately from the applied state. A
// strong one has its read index already, and first waits for whatever its row of queryTable requires.
func (r *Replica) query(c call, m *wire.QueryRequest, bill *bill) {
	q := &pendingQuery{r: r, call: c, request: m, row: rowFor(m.Kind), bill: bill}
	switch {
	case !r.initialized(c):
	case !m.Strong:
		q.answer()
	case r.leading(c):
		q.row.wait(q)
	}
}

// pendingQuery is a query that has left the queue and has not been answered yet.
type pendingQuery struct {
	r         *Replica
	call      call
	request   *wire.QueryRequest
	row       queryRow
	bill      *bill
	unsettled bool // as in view.View
}

// answer calls the handler, and replies or queues the rest of the work.
func (q *pendingQuery) answer() {
	now := q.r.view()
	now.Unsettled = q.unsettled
	result, err := q.row.handle(now, q.request)
	if err != nil {
		q.r.answerWith(q.call, nil, err)
		return
	}
	switch result := result.(type) {
	case view.AfterCount:
		q.r.answerAfterCount(q.call, q.request.Kind, result)
	case *view.Scan:
		q.bill.ranHandler(now.Visited, lineWork*result.Items)
		q.r.queueScan(origin{
			calls: []call{q.call}, bills: []*bill{q.bill}, kind: q.request.Kind, request: q.request, unsettled: q.unsettled,
		}, result, 0)
	default:
		q.r.answerWith(q.call, result, nil)
		body := q.r.answers.ok(q.call).Body
		q.bill.ranHandler(now.Visited, replyWork(body))
		q.bill.refund(body)
	}
}

package replica

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// cost has the estimated work of a query, which is charged to class.
type cost struct {
	work  int
	class queryClass
	// pageWork is the part of work that assumes a full page, or a visit to every account that the
	// query may examine. The query pays only for what it uses of that (bill.go).
	pageWork int
}

// readCost returns the cost of an ordinary read that does the given work and answers in JSON.
func readCost(work int) cost { return cost{work: jsonWork + work, class: expensiveQuery} }

// listCost is like readCost, for a read that may need all of pageWork in addition. Even an
// empty list costs cheapWork, because its request and its reply take time too.
func listCost(work, pageWork int) cost {
	c := readCost(work + pageWork)
	c.pageWork = min(pageWork, max(c.work-cheapWork, 0))
	return c
}

// fixedCost is for a query that makes a few lookups in the loop, whatever its arguments are.
func fixedCost[A any](*Replica, A) cost { return readCost(4 * lookupWork) }

// byIDCost does not depend on the number of refunds, because counting them would read the disk.
func byIDCost(*Replica, query.ByID) cost { return readCost(prefetchWork) }

func pageCost(_ *Replica, a query.AccountPage) cost { return listCost(0, rowsWork*view.Lines(a.Limit)) }

// statementCost is not only work in the event loop, where any page takes about 25 us. Its job takes
// 15 us for each line, of which a quarter is charged. That keeps long pages from taking the
// processors of a busy cluster. Short pages are cheap, and limited only by the workers of their pool.
func statementCost(_ *Replica, a query.StatementArgs) cost {
	lines := view.Lines(a.Limit)
	if short := readCost(lineWork * lines); short.work <= cheapWork {
		return short
	}
	return listCost(lineWork*lines, foundLineWork*lines)
}

func periodCost(r *Replica, a query.PeriodArgs) cost { return statementCost(r, a.StatementArgs) }

// eventsCost includes the job that builds the page. The job runs outside the event loop, but still
// takes processor time from payments.
func eventsCost(r *Replica, a query.EventsArgs) cost {
	_, rows, _ := view.EventRows(r.state, a)
	if a.Encoding == serverapi.CompactEvents {
		return cost{work: jsonWork + compactWork*rows, class: eventQuery}
	}
	return cost{work: jsonWork + eventRowWork*rows, class: eventQuery}
}

func rowsCost(_ *Replica, a query.RowsArgs) cost {
	return cost{work: baseWork + int(min(a.Limit, view.MaxRawRows))/rawRowsWork, class: rowQuery}
}

// accountsCost gives lookups by name or number their own class, because payments wait for them.
func accountsCost(r *Replica, a query.AccountsArgs) cost {
	named := len(a.Names) + len(a.Accounts)
	settling := 0
	if isPlainList(a) {
		settling = firstPageWork(r, a.AccountList)
	}
	switch o := a.Options; {
	case named > 0 && o.Metadata:
		return readCost(rowsWork * named)
	case named > 0 && o.Identity:
		return cost{work: jsonWork + identityWork*named, class: nameQuery}
	case named > 0:
		return cost{work: jsonWork + rowsWork*named, class: nameQuery}
	case a.Currency != 0 || o.ByState || o.Overdrawn:
		return listCost(settling, rowsWork*view.Lines(a.Limit)+min(r.state.Customers(), ledger.MaxAccountsScanned)/filterWork)
	}
	return listCost(settling, rowsWork*view.Lines(a.Limit))
}

func holdsCost(r *Replica, a query.HoldsArgs) cost {
	if a.ID.IsZero() {
		return pageCost(r, a.AccountPage)
	}
	return listCost(0, rowsWork*max(1, view.Adjustments(a)))
}

func closingCost(r *Replica, a query.ClosingArgs) cost {
	work := rowsWork * view.Lines(a.Limit)
	if cut, known := r.state.Cut(view.CutOf(a)); known {
		work += int(min(r.state.RowCount()-cut.Rows, ledger.MaxClosingRows)) / cutRowsWork
	}
	return readCost(work)
}

func decimalsCost(r *Replica, _ query.DecimalsArgs) cost {
	recorded, _ := r.state.Decimals()
	return readCost((len(recorded) + len(r.options.Topology.Decimals)) / 4)
}

func pastAccountsCost(_ *Replica, a query.PastAccountsArgs) cost {
	return readCost(rowsWork * len(a.Accounts))
}

// searchCost has no pageWork, because a search that finds little can take as long as any other.
func searchCost(_ *Replica, a query.SearchArgs) cost {
	return readCost(len(a.Query)/jsonBytesWork + lookupWork*view.Lines(a.Limit))
}

// totalsCost includes encoding the answer, which grows with the number of periods in the request.
func totalsCost(r *Replica, a query.TotalsArgs) cost {
	return readCost(len(a.Query)/periodBytesWork + settleAllWork(r))
}

// settleAllWork is the work of the first round of settleAll.
func settleAllWork(r *Replica) int {
	return min(r.state.PreparedCount(), maxSettledAtOnce) / settledWork
}

// firstPageWork is the work of awaitFirstPage.
func firstPageWork(r *Replica, list query.AccountList) int {
	if list.Cursor != "" {
		return 0
	}
	return settleAllWork(r)
}

func accountSearchCost(r *Replica, a query.AccountSearchArgs) cost {
	scanned := min(r.state.Customers(), ledger.MaxAccountsScanned)
	return listCost(len(a.Query)/jsonBytesWork+scanned/placesWork+firstPageWork(r, a.AccountList), rowsWork*view.Lines(a.Limit))
}

func rankingCost(r *Replica, a query.RankingArgs) cost {
	scanned := min(r.state.Customers(), ledger.MaxAccountsScanned)
	return listCost(len(a.Query)/jsonBytesWork+firstPageWork(r, a.AccountList), rowsWork*view.Lines(a.Limit)+scanned/filterWork)
}

func chartCost(r *Replica, _ query.AtTime) cost {
	entries, timesNs := r.state.EncodedChart()
	others := len(r.state.GroupTimesNs())
	for _, list := range []ledger.ChartList{ledger.OffsetList, ledger.RefundList, ledger.PayoutList, ledger.GroupList} {
		others += len(r.state.EncodedList(list))
	}
	return readCost((len(entries) + len(timesNs) + others) / encodedBytesWork)
}

func reportCost(_ *Replica, a query.ReportArgs) cost {
	return cost{work: reportWork + len(a.Query)/jsonBytesWork, class: expensiveQuery}
}

func datedCost(r *Replica, a query.DatedArgs) cost {
	return reportCost(r, query.ReportArgs{Query: a.Query})
}

func overdrawnCost(r *Replica, a query.ReportArgs) cost {
	c := reportCost(r, a)
	c.work += min(r.state.Customers(), view.OverdrawnSlots) / filterWork
	return c
}

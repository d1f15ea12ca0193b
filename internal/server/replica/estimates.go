package replica

import (
	"raftbank/internal/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
)

// Estimated work for the parts of a query. A lookup may have to read from disk.
const (
	askWork      = 2
	jsonWork     = 12
	lookupWork   = 2
	poisonedWork = 8   // an id that may get a row, on every replica, and a certificate
	statusWork   = 300 // a server's status, which needs system calls
	checkWork    = 60
	reportWork   = 100 // a snapshot of the names for a page of a report
	rowsWork     = 4   // of the datastore, with its JSON
	eventRowWork = 2   // a row that is searched for events, with its part of their JSON
	identityWork = 1   // an account's number, name and currency, with their JSON
	lineWork     = 1   // of a statement
	cutRowsWork  = 10  // rows of an audit's cut that are scanned in a microsecond
	filterWork   = 20  // accounts that are checked against a filter in a microsecond
	placesWork   = 5   // accounts whose metadata is located, and later confirmed, in a microsecond
	rawRowsWork  = 3   // raw rows that are returned in a microsecond

	unknownIDsWork = 2 // ids of a lookup that are ruled out in a microsecond
	foundLineWork  = 3 // a line that a statement returns, which is charged afterwards
	foundIDWork    = 4 // an id that a lookup finds, which is charged afterwards

	jsonBytesWork    = 64  // bytes of a search that are decoded in a microsecond
	periodBytesWork  = 16  // bytes of a query for totals that are decoded and answered in a microsecond
	encodedBytesWork = 512 // bytes of the chart that are returned in a microsecond
	settledWork      = 4   // prepared transfers that are queued for settling in a microsecond
)

// chargeLines charges for the lines of a long statement once they are known. An estimate from the
// limit alone would charge the many accounts with few lines for full pages.
func (q *queries) chargeLines(conn uint64, answer any) {
	lines := 0
	switch a := answer.(type) {
	case *api.History:
		lines = len(a.Lines)
	case *api.Period:
		lines = len(a.Lines)
	}
	if jsonWork+lineWork*lines > cheapWork {
		q.classes[expensiveQuery].allowance.charge(q.holder(conn), foundLineWork*lines)
	}
}

// workOf estimates what a query costs.
func (r *Replica) workOf(m wire.Message) int {
	switch m := m.(type) {
	case *wire.InquireRequest:
		if m.Poison {
			return askWork + poisonedWork*len(m.Items)
		}
	case *wire.StatusRequest:
		if m.IsLookup() {
			return askWork + len(m.IDs)/unknownIDsWork
		}
	case *wire.QueryRequest:
		if isNameLookup(m) && m.AccountOptions().Identity {
			return jsonWork + identityWork*(len(m.Names)+len(m.Accounts))
		}
		if m.Kind == wire.QueryPastAccounts { // the scans themselves run outside the loop
			return jsonWork + rowsWork*wire.Items(m)
		}
		if m.Kind == wire.QueryStatement || m.Kind == wire.QueryPeriod {
			return jsonWork + lineWork*view.Lines(m)
		}
		if m.Kind == wire.QueryAccountChanges {
			return jsonWork + 2*lookupWork*view.Lines(m)
		}
		if m.Kind == wire.QueryRefunds {
			return jsonWork + 4*lookupWork + rowsWork*r.state.RefundCount(m.ID)
		}
		if m.Kind == wire.QueryDecimals {
			return r.decimalsWork()
		}
		if m.Kind == wire.QuerySearch { // the search itself runs outside the loop
			return jsonWork + len(m.Text)/jsonBytesWork + lookupWork*view.Lines(m)
		}
		if m.Kind == wire.QueryAccountSearch { // the metadata is read outside the loop
			return jsonWork + len(m.Text)/jsonBytesWork + rowsWork*view.Lines(m) + min(r.state.Customers(), ledger.MaxAccountsScanned)/placesWork
		}
		if m.Kind == wire.QueryPaymentTotals { // the answer grows with the periods in the request
			return jsonWork + len(m.Text)/periodBytesWork + min(r.state.PreparedCount(), maxSettledForTotals)/settledWork
		}
		if m.Kind == wire.QueryChart {
			entries, timesNs := r.state.EncodedChart()
			others := len(r.state.EncodedList(ledger.OffsetList)) + len(r.state.EncodedList(ledger.RefundList))
			return jsonWork + (len(entries)+len(timesNs)+others)/encodedBytesWork
		}
		if m.Kind == wire.QueryOverdrawn {
			return reportWork + len(m.Text)/jsonBytesWork + min(r.state.Customers(), view.OverdrawnSlots)/filterWork
		}
		if m.Kind >= wire.QueryTrialBalance && m.Kind <= wire.QueryGroup { // all but this runs outside the loop
			return reportWork + len(m.Text)/jsonBytesWork
		}
		if m.Kind == wire.QueryRows {
			return askWork + min(int(m.Limit), maxRawRows)/rawRowsWork
		}
		if m.Kind == wire.QueryEvents {
			_, rows, _ := view.EventRows(r.state, m)
			return jsonWork + eventRowWork*rows
		}
		if list := m.Kind == wire.QueryAccounts || m.Kind == wire.QueryHolds || m.Kind == wire.QueryHoldsFor || m.Kind == wire.QueryClosing; list {
			rows := 0
			if cut, known := r.state.Cut(view.CutOf(m)); known && m.Kind == wire.QueryClosing {
				rows = int(min(r.state.RowCount()-cut.Rows, ledger.MaxClosingRows)) / cutRowsWork
			}
			named := len(m.Names) + len(m.Accounts)
			if named == 0 && m.ID.IsZero() {
				named = view.Lines(m)
			} else if !m.ID.IsZero() {
				named += view.Adjustments(m)
			}
			if m.Kind == wire.QueryAccounts && len(m.Names) == 0 && (m.Currency != 0 || m.AccountOptions().ByState || m.AccountOptions().Overdrawn) {
				rows = min(r.state.Customers(), ledger.MaxAccountsScanned) / filterWork
			}
			return jsonWork + rowsWork*max(1, named) + rows
		}
		return jsonWork + 4*lookupWork
	case *wire.AuditRequest:
		if m.Step == wire.AuditCollect { // counts have their own pace (recount.go)
			return jsonWork
		}
		return askWork
	case *wire.AdminRequest:
		switch m.Kind {
		case wire.AdminDatastore:
			return rowsWork * view.MaxRows
		case wire.AdminInDoubt:
			return jsonWork + rowsWork*min(r.state.PreparedCount(), view.MaxUnfinished)
		case wire.AdminCheck:
			return checkWork
		case wire.AdminStatus:
			return statusWork
		}
		return jsonWork + 4*lookupWork
	}
	return askWork + lookupWork*wire.Items(m)
}

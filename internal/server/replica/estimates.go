package replica

import (
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
)

// Estimated work for the parts of a query, in microseconds of the event loop. Where a comment says
// "in a microsecond", the constant is a rate instead, and is used as a divisor.
const (
	baseWork       = 2   // any request
	jsonWork       = 12  // a request that is answered in JSON
	lookupWork     = 2   // looking up one id or account in memory
	prefetchWork   = 28  // trying a handler without the disk, queueing a job, and running the handler again
	poisonedWork   = 8   // an id that may need a certificate, and a row on every replica
	statusWork     = 300 // a server's status, which needs system calls
	revocationWork = 2   // hashing and encoding one revocation for a status
	checkWork      = 60  // the check that money is conserved, without adding up the accounts
	reportWork     = 100 // a snapshot of the names for a page of a report
	rowsWork       = 4   // a row of the datastore, including its JSON
	eventRowWork   = 2   // a row that is searched for events, including its share of their JSON
	compactWork    = 1   // like eventRowWork, for serverapi.CompactEvents
	identityWork   = 1   // an account's number, name and currency, with their JSON
	lineWork       = 1   // an item that is left to a job, such as a line of a statement
	cutRowsWork    = 10  // rows of an audit's cut that are scanned in a microsecond
	filterWork     = 20  // accounts that are checked against a filter in a microsecond
	placesWork     = 5   // accounts whose metadata is located, and later confirmed, in a microsecond
	rawRowsWork    = 3   // raw rows that are returned in a microsecond

	unknownIDsWork = 3 // ids of a lookup that are ruled out in a microsecond
	foundLineWork  = 3 // a line that a statement returns, in addition to lineWork
	foundIDWork    = 4 // an id that a lookup finds, which is charged afterwards

	replyBytesWork   = 48  // bytes of a page that are found and encoded in a microsecond
	jsonBytesWork    = 64  // bytes of a search that are decoded in a microsecond
	periodBytesWork  = 16  // bytes of a query for totals that are decoded and answered in a microsecond
	encodedBytesWork = 512 // bytes of the chart that are returned in a microsecond
	settledWork      = 4   // prepared transfers that are queued for settling in a microsecond
)

// workOf estimates the work of a request that costOf has no rule for.
func (r *Replica) workOf(m wire.Message) int {
	switch m := m.(type) {
	case *wire.AuditRequest:
		if m.Step == wire.AuditCollect { // counts have their own rate limit (recount.go)
			return jsonWork
		}
		return baseWork
	case *wire.AdminRequest:
		switch m.Kind {
		case wire.AdminDatastore:
			return rowsWork * view.MaxRows
		case wire.AdminInDoubt:
			return jsonWork + rowsWork*min(r.state.PreparedCount(), view.MaxUnfinished)
		case wire.AdminCheck:
			return checkWork
		case wire.AdminStatus:
			return statusWork + revocationWork*len(r.state.Revoked())
		}
		return jsonWork + 4*lookupWork
	}
	return baseWork + lookupWork*wire.Items(m)
}

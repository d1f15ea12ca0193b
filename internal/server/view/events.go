package view

import (
	"fmt"
	"slices"

	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// RowsPerEvent is how many rows a page covers for each event that the query's limit allows. A
// payment with a fee and a reference has that many rows.
const RowsPerEvent = 4

// eventLimit returns the number of events at which a page ends, once it has covered MaxRows rows.
// Without a limit, a page covers MaxRows rows.
func eventLimit(m query.EventsArgs) int { return int(min(m.Limit, serverapi.BulkEvents)) }

// EventRows returns the rows that a query for events covers: n rows, starting at first. ok is false
// if the cursor is invalid, or beyond the history without a term. A shard created by a split skips the
// rows from before the split, because its parent reports those.
func EventRows(s *ledger.State, m query.EventsArgs) (first uint64, n int, ok bool) {
	count := s.RowCount()
	if m.Cursor == "" {
		return count, 0, true
	}
	cursor, ok := serverapi.ParseEventCursor(m.Cursor)
	if !ok || cursor.Row > count && cursor.Term == 0 {
		return 0, 0, false
	}
	first = max(min(cursor.Row, count), s.FirstOwnRow())
	rows := max(RowsPerEvent*eventLimit(m), MaxRows)
	return first, int(min(count-first, uint64(rows))), true
}

// inlineRows is the size, in rows, up to which a page that needs no disk is built in the event loop.
// That is faster than taking a snapshot for a Scan, so a reader that has caught up causes no Scan.
const inlineRows = 64

// Events returns the events of the requested types in some rows, oldest first: an encoded
// serverapi.Events, or a *Scan that leads to one.
func (v *View) Events(m query.EventsArgs) (any, error) {
	first, n, ok := EventRows(v.State, m)
	if !ok {
		return nil, fmt.Errorf("row %q does not exist in the history", m.Cursor)
	}
	page := newEventPage(v.State, m, first, n)
	if n <= inlineRows && v.State.InMemory(func() { page.build(v.State, func() {}) }) {
		return page.finish(v)
	}
	return &Scan{Run: func(a *ledger.Archive) { page.build(a, a.Pause) }, Answer: page.finish}, nil
}

// eventSource is a ledger.State or a ledger.Archive.
type eventSource interface {
	holdSource
	Read(position uint64, r *ledger.Row)
	Shard() shard.ID
	Table() shard.Map
	TableAt(position uint64) shard.Map
}

// eventType returns the type of a row's event, or "" if it has none.
func eventType(row *ledger.Row) string {
	if row.Continuation || row.State != ledger.Committed {
		return ""
	}
	return eventTypes[row.Kind]
}

// needsState reports whether events of a type need the ledger's state in addition to the history.
func needsState(kind string) bool {
	return kind == serverapi.EventTextErased || kind == serverapi.EventAccountOpened || kind == serverapi.EventAccountChanged
}

// historyEvent returns the event of a transfer or a hold. own is false if another shard reports it.
func historyEvent(history eventSource, row *ledger.Row) (e serverapi.Event, own bool) {
	if eventType(row) == serverapi.EventCommitted {
		return transferEvent(history, row)
	}
	return holdEvent(history, row), true
}

// eventTypes has the type of event for each kind of row that causes one.
var eventTypes = map[ledger.RowKind]string{
	ledger.RowIntra:   serverapi.EventCommitted,
	ledger.RowCommit:  serverapi.EventCommitted,
	ledger.RowHold:    serverapi.EventHoldPlaced,
	ledger.RowExtend:  serverapi.EventHoldExtended,
	ledger.RowResize:  serverapi.EventHoldAdjusted,
	ledger.RowHoldEnd: serverapi.EventHoldEnded,
	ledger.RowOpen:    serverapi.EventAccountOpened,
	ledger.RowSet:     serverapi.EventAccountChanged,
	ledger.RowErase:   serverapi.EventTextErased,
}

// transferEvent returns the event of a row that commits a transfer. Every participant has such a
// row, but only the one that comes first in the placement table reports it: own is false on the
// others. A split puts the child directly after its parent, so participants agree on the reporter
// even if they commit under different versions of the table.
func transferEvent(history eventSource, row *ledger.Row) (e serverapi.Event, own bool) {
	op, table := history.OperationOf(row), history.TableAt(row.Position)
	route, _ := ledger.Route(table, op)
	if reporter(table, &route) != history.Shard() {
		return e, false
	}
	p := paymentAt(history, row, op)
	p.Hold = holdOf(history, op)
	e = serverapi.NewEvent(entryOf(row))
	e.SetPayment(p)
	e.Capture = !p.Hold.IsZero() || ledger.TransferOf(&row.Record).Kind == ledger.KindCapture
	return e, true
}

// reporter returns the participant that reports an operation.
func reporter(table shard.Map, route *ledger.Routing) shard.ID {
	return slices.MinFunc(route.Shards(), func(a, b shard.ID) int { return table.Position(a) - table.Position(b) })
}

// typedEvent returns the common fields of an event other than a committed transfer. The caller adds
// the hold, account or erasure.
func typedEvent(history rowSource, row *ledger.Row) serverapi.Event {
	e := serverapi.NewEvent(entryOf(row))
	e.Type = eventTypes[row.Kind]
	e.Actor = actorOf(history, row)
	return e
}

func holdEvent(history eventSource, row *ledger.Row) serverapi.Event {
	e, h := typedEvent(history, row), history.HoldAt(row)
	if row.Kind == ledger.RowHoldEnd {
		e.HoldInfo = new(endedHoldInfo(history, &h, row))
	} else {
		e.HoldInfo = new(holdInfo(history, &h, "held"))
	}
	if row.Kind == ledger.RowResize {
		e.Adjustment = new(adjustmentInfo(history, history.AdjustmentOf(row)))
	}
	e.EndedBy = e.HoldInfo.EndedBy
	return e
}

func (v *View) accountEvent(row *ledger.Row) (e serverapi.Event, indexed bool) {
	a, version := row.ChangedAccount()
	e = typedEvent(v.State, row)
	e.Account = &serverapi.ChangedAccount{Account: api.Account(a), Currency: e.Currency}
	switch {
	case v.hasAccount(a):
		e.Account.Name = v.State.NameOf(a)
		e.Account.Change, indexed = v.accountChange(a, version)
		return e, indexed
	case row.Kind == ledger.RowOpen: // a split has moved the account, but this row has all that the event needs
		opening := ledger.AccountChange{CreditLine: row.Record.Amount(), Cap: row.Record.Cap(), TimeNs: row.TimeNs}
		opening.Actor = v.State.ActorOf(row)
		e.Account.Name, e.Account.Change = v.State.TextOf(row), changeOf(&opening, 0)
	default:
		e.Account.Moved, e.Account.Change = true, serverapi.AccountChange{Version: version}
	}
	return e, true
}

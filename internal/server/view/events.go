package view

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"

	public "raftbank/api"
	"raftbank/internal/api"
	"raftbank/internal/api/query"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// RowsPerEvent is how many rows a page covers for each event in its limit. A payment with a fee and
// a reference has that many.
const RowsPerEvent = 4

// eventLimit returns the number of events at which a page ends, once it has covered MaxRows rows.
// Clients up to version 0.3.0 send no limit, and get just those rows.
func eventLimit(m query.EventsArgs) int { return int(min(m.Limit, api.PageEvents)) }

// EventRows returns the rows that a question for events looks at: n from first on. ok is false if there is no such first row.
// A child skips the rows that it inherited, because its parent reports those.
func EventRows(s *ledger.State, m query.EventsArgs) (first uint64, n int, ok bool) {
	count := s.RowCount()
	if m.Cursor == "" {
		return count, 0, true
	}
	first, err := strconv.ParseUint(m.Cursor, 10, 64)
	if err != nil || first > count {
		return 0, 0, false
	}
	first = max(first, s.FirstOwnRow())
	rows := max(RowsPerEvent*eventLimit(m), MaxRows)
	return first, int(min(count-first, uint64(rows))), true
}

// Events returns the events of the requested types in some rows, oldest first.
func (v *View) Events(m query.EventsArgs) (*api.Events, error) {
	first, n, ok := EventRows(v.State, m)
	if !ok {
		return nil, fmt.Errorf("row %q does not exist in the history", m.Cursor)
	}
	types := m.Types
	if len(types) == 0 {
		types = []string{api.EventCommitted}
	}
	bank := v.State.Genesis().Bank
	page := &api.Events{Bank: hex.EncodeToString(bank[:]), Next: first + uint64(n), Entries: []api.Event{}, Typed: true, Erasures: true, First: v.State.FirstOwnRow()}
	if m.Cursor == "" {
		for _, a := range v.State.Ancestors() {
			page.Ancestors = append(page.Ancestors, api.Ancestor{Bank: hex.EncodeToString(a.Bank[:]), Rows: a.Rows})
		}
	}
	rows := v.State.Rows(first, n)
	for i := range rows {
		row := &rows[i]
		if i >= MaxRows && len(page.Entries) >= eventLimit(m) {
			page.Next = row.Position
			break
		}
		kind := eventTypes[row.Kind]
		if row.Later || row.State != ledger.Committed || kind == "" || !slices.Contains(types, kind) {
			continue
		}
		switch kind {
		case api.EventCommitted:
			if e, own := v.transferEvent(row); own {
				page.Entries = append(page.Entries, e)
			}
		case api.EventTextErased:
			if e, own := v.erasureEvent(row); own {
				page.Entries = append(page.Entries, e)
			}
		case api.EventAccountOpened, api.EventAccountChanged:
			e, indexed := v.accountEvent(row)
			if !indexed { // the reader continues here once the index is complete
				page.Next = row.Position
				return page, nil
			}
			page.Entries = append(page.Entries, e)
		default:
			page.Entries = append(page.Entries, v.holdEvent(row))
		}
	}
	page.More = page.Next < v.State.RowCount()
	return page, nil
}

// eventTypes has the type of event for each kind of row that causes one.
var eventTypes = map[ledger.RowKind]string{
	ledger.RowIntra:   api.EventCommitted,
	ledger.RowCommit:  api.EventCommitted,
	ledger.RowHold:    api.EventHoldPlaced,
	ledger.RowExtend:  api.EventHoldExtended,
	ledger.RowResize:  api.EventHoldAdjusted,
	ledger.RowHoldEnd: api.EventHoldEnded,
	ledger.RowOpen:    api.EventAccountOpened,
	ledger.RowSet:     api.EventAccountChanged,
	ledger.RowErase:   api.EventTextErased,
}

// transferEvent returns the event of a row that commits a transfer. Every participant has such a
// row, and only the first one in table order reports it: own is false on the others. A split puts the
// child directly after its parent, so participants that commit under different tables agree on that.
func (v *View) transferEvent(row *ledger.Row) (e api.Event, own bool) {
	op, table := v.State.OperationOf(row), v.State.TableAt(row.Position)
	route, _ := ledger.Route(table, op)
	if reporter(table, &route) != v.State.Shard() {
		return e, false
	}
	p := paymentAt(v.State, row, op)
	p.Hold = holdOf(v.State, op)
	e = api.NewEvent(entryOf(row))
	e.SetPayment(p)
	e.Capture = !p.Hold.IsZero() || ledger.TransferOf(&row.Record).Kind == ledger.KindCapture
	return e, true
}

// reporter returns the participant that reports an operation.
func reporter(table shard.Map, route *ledger.Routing) shard.ID {
	return slices.MinFunc(route.Shards(), func(a, b shard.ID) int { return table.Position(a) - table.Position(b) })
}

// typedEvent returns the event of a row that does not commit a transfer, without its subject.
func typedEvent(row *ledger.Row) api.Event {
	e := api.NewEvent(entryOf(row))
	e.Type = eventTypes[row.Kind]
	return e
}

func (v *View) holdEvent(row *ledger.Row) api.Event {
	e, h := typedEvent(row), v.State.HoldAt(row)
	if row.Kind == ledger.RowHoldEnd {
		e.HoldInfo = new(v.endedHold(&h, ledger.TransferOf(&row.Record).Kind == ledger.KindExpire))
	} else {
		e.HoldInfo = new(v.hold(&h, "held"))
	}
	if row.Kind == ledger.RowResize {
		e.Adjustment = new(v.adjustment(v.State.AdjustmentOf(row)))
	}
	e.EndedBy = e.HoldInfo.EndedBy
	return e
}

func (v *View) accountEvent(row *ledger.Row) (e api.Event, indexed bool) {
	a, version := row.ChangedAccount()
	e = typedEvent(row)
	e.Account = &api.ChangedAccount{Account: public.Account(a), Currency: e.Currency}
	switch {
	case v.has(a):
		e.Account.Name = v.State.NameOf(a)
		e.Account.Change, indexed = v.accountChange(a, version)
		return e, indexed
	case row.Kind == ledger.RowOpen: // the account has moved since, but this row says it all
		opening := ledger.AccountChange{Settings: ledger.Settings{CreditLine: row.Record.Amount(), Cap: row.Record.Cap()}, TimeNs: row.TimeNs}
		e.Account.Name, e.Account.Change = v.State.TextOf(row), changeOf(&opening, 0)
	default:
		e.Account.Moved, e.Account.Change = true, api.AccountChange{Version: version}
	}
	return e, true
}

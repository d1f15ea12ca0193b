package view

import (
	"fmt"
	"slices"
	"sort"
	"strconv"

	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Datastore returns the newest history rows that match q, up to the limits of one request. If there
// may be more, Next is the value of q.Before for the following page.
func (v *View) Datastore(q *serverapi.DatastoreQuery) (*serverapi.ServerDatastore, error) {
	s := v.State.Shard()
	d := &serverapi.ServerDatastore{Server: int(v.Server), Shard: int(s), Cluster: s.String(), Up: true, Entries: []serverapi.Entry{}}
	limit := q.Limit
	if limit <= 0 || limit > MaxRows {
		limit = MaxRows
	}
	// The rows asked for are [lo, hi) of the history, which is in index order.
	hi := v.State.RowCount()
	lo := uint64(sort.Search(int(hi), func(i int) bool { return v.State.Rows(uint64(i), 1)[0].Index >= q.From }))
	if q.Before > 0 {
		hi = min(hi, q.Before)
	}
	lo = min(lo, hi)
	account, err := parseAccount(q.Account)
	switch {
	case err != nil:
		return nil, err
	case q.ID != "":
		id, err := ledger.ParseTransferID(q.ID)
		if err != nil {
			return nil, err
		}
		rows := v.State.RowsOf(id)
		for i := len(rows) - 1; i >= 0; i-- {
			if row := &rows[i]; row.Position >= lo && row.Position < hi {
				v.addRow(d, row, account)
			}
		}
	case account != 0:
		v.findAccountRows(d, account, lo, hi, limit)
	case hi > lo:
		// Without a filter, the older rows can be counted without reading them.
		from := hi - min(hi-lo, uint64(limit))
		rows := v.State.Rows(from, int(hi-from))
		for i := len(rows) - 1; i >= 0; i-- {
			v.addRow(d, &rows[i], 0)
		}
		d.Total, d.FirstIndex = hi-lo, v.State.Rows(lo, 1)[0].Index
		if from > lo {
			d.Truncated, d.Next = from-lo, from
		}
	}
	slices.Reverse(d.Entries)
	return d, nil
}

// findAccountRows adds to d the rows in [lo, hi) that touch an account, newest first. It stops
// after limit matches or MaxScanned rows, and then sets d.Next.
func (v *View) findAccountRows(d *serverapi.ServerDatastore, account shard.Account, lo, hi uint64, limit int) {
	stop := hi - min(hi-lo, MaxScanned)
	const page = 1024
	for end := hi; end > stop; {
		from := end - min(end-stop, page)
		rows := v.State.Rows(from, int(end-from))
		for i := len(rows) - 1; i >= 0; i-- {
			if len(d.Entries) == limit {
				d.Next = rows[i].Position + 1
				return
			}
			v.addRow(d, &rows[i], account)
		}
		end = from
	}
	if stop > lo {
		d.Next = stop
	}
}

// addRow adds a row to d if it touches the account, or if account is 0.
func (v *View) addRow(d *serverapi.ServerDatastore, row *ledger.Row, account shard.Account) {
	if account == 0 || row.Record.Touches(account) {
		d.Total++
		d.FirstIndex = row.Index
		d.Entries = append(d.Entries, v.entry(row))
	}
}

func parseAccount(text string) (shard.Account, error) {
	if text == "" {
		return 0, nil
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil || n == 0 {
		return 0, fmt.Errorf("account %q is not a positive number", text)
	}
	return shard.Account(n), nil
}

// Rows returns rows of the history in their stored form, which is the same on every replica.
func (v *View) Rows(m query.RowsArgs) (any, error) {
	first, err := strconv.ParseUint(m.Cursor, 10, 64)
	if err != nil {
		return nil, fmt.Errorf("invalid row number %q", m.Cursor)
	}
	return encoded(v.State.RawRows(first, int(min(m.Limit, MaxRawRows)))), nil
}

// Lines returns how many lines a page has at most, given the limit in its query.
func Lines(limit uint32) int {
	if limit == 0 || limit > MaxLines {
		return MaxLines
	}
	return int(limit)
}

// Statement returns a page of an account's history, together with its current balances.
func (v *View) Statement(m query.StatementArgs) (*serverapi.History, error) {
	h, err := v.statementHead(m)
	if err != nil {
		return nil, err
	}
	var from *ledger.Cursor
	cursor, err := v.State.UntagCursor(m.Cursor)
	if cursor != "" {
		from, err = ledger.ParseCursor(cursor)
	}
	if err != nil {
		return nil, err
	}
	lines, next, err := v.State.Statement(m.Account, m.Currency, from, Lines(m.Limit))
	if err != nil {
		return nil, err
	}
	for i := range lines {
		h.Lines = append(h.Lines, historyLine(v.State, &lines[i]))
	}
	v.markVotes(lines, h.Lines)
	if next != nil {
		h.Next = v.State.TagCursor(next.String())
	}
	return h, nil
}

// statementHead returns a statement without its lines.
func (v *View) statementHead(m query.StatementArgs) (*serverapi.History, error) {
	s := v.State.Shard()
	now, ok := v.State.Share(m.Account, m.Currency)
	switch {
	case v.emptyOnChild(m):
		now.Currency = m.Currency
	case !ok && m.Account.OfBank():
		return nil, fmt.Errorf("on %s the account has no entries in currency %q: choose another currency", s, m.Currency)
	case !ok:
		return nil, fmt.Errorf("%s does not hold account %s", s, m.Account)
	}
	return &serverapi.History{
		Account: m.Account.String(), Shard: int(s), Cluster: s.String(), Freshness: v.freshness(v.Strong),
		Name: v.State.NameOf(m.Account), Currency: now.Currency.String(), Held: now.Held.String(),
		Balance: now.Balance().String(), Available: availableOf(&now),
		PendingIn: now.CreditsPending.String(), PendingOut: now.DebitsPending.String(), Lines: []serverapi.HistoryLine{},
	}, nil
}

// emptyOnChild reports whether this shard was created by a split, and the query is for a company
// account that has no entries here yet. The account's earlier entries stayed on the parent shard.
func (v *View) emptyOnChild(m query.StatementArgs) bool {
	_, child := v.State.Origin()
	_, has := v.State.Share(m.Account, m.Currency)
	return child && !has && m.Account.OfBank()
}

// markVotes sets TextAt in the lines of votes. Only the row that commits a transfer records whether
// its text must be read from another shard. Most commits are on the same page as their votes, which
// saves looking them up.
// looking them up.
func (v *View) markVotes(lines []ledger.StatementLine, out []serverapi.HistoryLine) {
	finished := map[string]int{}
	for i := range lines {
		switch row, l := &lines[i].Row, &out[i]; {
		case !row.Continuation && !row.Record.Linked() && l.Actor.IsZero(): // no text or actor that could differ between shards
		case row.Kind != ledger.RowPrepare:
			finished[l.ID] = l.TextAt
		default:
			var seen bool
			if l.TextAt, seen = finished[l.ID]; !seen {
				_, at := v.State.StoredText(row.Record.ID())
				l.TextAt = int(at)
			}
		}
	}
}

// availableOf formats the amount that an account can spend. Company accounts have no limit.
func availableOf(a *ledger.Account) string {
	if a.Bank {
		return "unlimited"
	}
	return a.Spendable().String()
}

// linePayment returns the payment or hold of a statement line. The parts before the first one that
// names the statement's account are left out.
func linePayment(rows rowSource, l *ledger.StatementLine) serverapi.Payment {
	if l.Opening {
		return serverapi.Payment{}
	}
	p := paymentAt(rows, &l.Row, l.Parts)
	p.RefundOf = api.ID(l.RefundOf)
	switch {
	case l.Debit && p.Forced && !l.Row.Continuation: // l.Parts lacks the record that links to the hold
		p.Hold = holdOf(rows, rows.OperationOf(&l.Row))
	case l.Debit || l.Row.Kind == ledger.RowAdjust:
		p.Hold = holdOf(rows, l.Parts)
	}
	return p
}

func historyLine(rows rowSource, l *ledger.StatementLine) serverapi.HistoryLine {
	row := &l.Row
	payment := linePayment(rows, l)
	out := payment.HistoryLine()
	out.Row, out.TimeNs = row.Position, row.TimeNs
	out.Index, out.Term = row.Index, raftgroup.Elections(row.Term)
	out.Balance, out.Available = l.After.Balance().String(), availableOf(&l.After)
	if l.SettingsKnown {
		out.MaxBalance = l.Cap.String()
		out.CreditLine, out.State = l.After.CreditLine.String(), ledger.AccountStateName(l.After.State)
	}
	if l.Opening {
		out.Result, out.Amount = serverapi.LineOpening, l.After.Balance().String()
		return out
	}
	t := ledger.TransferOf(&row.Record)
	out.Amount, out.Counterparty = l.Amount.String(), t.Debit.String()
	if l.Debit && !l.Amount.IsZero() {
		out.Amount = "-" + out.Amount
	}
	if l.Debit || row.Kind == ledger.RowHoldEnd || row.Kind == ledger.RowHoldLowered {
		out.Counterparty = t.Credit.String()
	}
	switch {
	case row.Kind == ledger.RowHold:
		out.Result = serverapi.LineHeld
	case row.Kind == ledger.RowAdjust:
		out.Result, out.Counterparty = api.LineHoldAdjusted, t.Credit.String()
	case row.Kind == ledger.RowHoldEnd:
		out.Result = serverapi.LineHoldEnded
	case row.Kind == ledger.RowHoldLowered:
		out.Result = api.LineHoldLowered
	case row.Kind == ledger.RowAbort:
		out.Result, out.Reason = serverapi.LineReleased, row.Reason.String()
	case row.Kind != ledger.RowPrepare:
		out.Result = serverapi.LinePosted
	case l.Debit:
		out.Result = serverapi.LineReserved
	default:
		out.Result = serverapi.LineAnnounced
	}
	return out
}

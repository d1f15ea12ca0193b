package view

import (
	"fmt"

	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Lines returns how many lines a page has at most, given the limit in its query.
func Lines(limit uint32) int {
	if limit == 0 || limit > MaxLines {
		return MaxLines
	}
	return int(limit)
}

// Statement returns a scan for a page of an account's history, together with its current balances.
func (v *View) Statement(m query.StatementArgs) (any, error) {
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
	account, ok := v.State.Timeline(m.Account, m.Currency)
	if !ok { // see emptyOnChild
		return h, nil
	}
	p := v.newStatementPage(account, h, func() []byte { return h.Encode(m.Encoding) })
	scan := p.scan(func(a *ledger.Archive) error {
		lines, next, err := a.Statement(&p.account, from, Lines(m.Limit))
		p.setLines(a, lines)
		p.markVotes()
		if next != nil {
			h.Next = p.cursorTag + next.String()
		}
		return err
	})
	scan.Items = Lines(m.Limit)
	return scan, nil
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

// balanceOf formats an account's balance. It avoids big.Int, which is slow for the lines of a page.
func balanceOf(a *ledger.Account) string {
	if balance, positive := a.CreditsPosted.Sub(a.DebitsPosted); positive {
		return balance.String()
	}
	return "-" + a.DebitsPosted.MustSub(a.CreditsPosted).String()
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
	p := paymentAt(rows, &l.Row, l.Records)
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
	out.Balance, out.Available = balanceOf(&l.After), availableOf(&l.After)
	if l.SettingsKnown {
		out.MaxBalance = l.Cap.String()
		out.CreditLine, out.State = l.After.CreditLine.String(), ledger.AccountStateName(l.After.State)
	}
	if l.Opening {
		out.Result, out.Amount = serverapi.LineOpening, out.Balance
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

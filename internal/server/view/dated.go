package view

import (
	"math/big"

	public "raftbank/api"
	"raftbank/internal/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// dated returns a scan for a page of an account's statement by effective date. The first page starts
// from the account's present balance, and the pages go back to where no row can count in the period.
func (v *View) dated(m *wire.QueryRequest, q *api.ReportQuery) *Scan {
	at := ledger.Cursor{}
	for _, c := range v.State.Rewind([]shard.Account{m.Account}) {
		if !m.Account.OfBank() || c.Currency == m.Currency {
			at = c
		}
	}
	var head *api.History
	if at.Account != 0 && q.Row == 0 {
		head, _ = v.statementHead(m) // it fails only for a missing account
	} else if at.Account != 0 {
		at.Row = q.Row
	}
	if q.Limit == 0 {
		return v.datedBalance(at, &q.Span, head)
	}
	budget := v.budget()
	return scanOnly(func(a *ledger.Archive) (*api.DatedPage, error) {
		page, err := datedPage(a, &at, q, budget)
		page.Head = head
		return page, err
	})
}

// keyedPayment is a candidate for a page.
type keyedPayment struct {
	key             api.LineKey
	debits, credits ledger.Amount
}

func datedPage(a *ledger.Archive, at *ledger.Cursor, q *api.ReportQuery, budget int) (*api.DatedPage, error) {
	var debits, credits, laterDebits, laterCredits ledger.Sum
	lines := best[keyedPayment]{n: q.Limit, compare: func(a, b keyedPayment) int { return b.key.Compare(a.key) }}
	sinceNs := min(q.From.EarliestNs(), q.To.EarliestNs(), q.KnownNs)
	_, err := a.AccountPayments(at, ledger.ChainLimit{SinceNs: sinceNs, Budget: budget}, func(p *ledger.AccountPayment) {
		switch day := q.DayOf(&p.Booked); {
		case q.After(&p.Booked, day):
			laterDebits.Add(p.Debits)
			laterCredits.Add(p.Credits)
		case day >= q.From && !(p.Debits.IsZero() && p.Credits.IsZero()):
			debits.Add(p.Debits)
			credits.Add(p.Credits)
			l := keyedPayment{api.LineKey{Day: day, CommitNs: p.CommitNs, Row: p.Link.Position, Shard: a.ShardAt(p.Row)}, p.Debits, p.Credits}
			if (q.Below == nil || l.key.Compare(*q.Below) < 0) && lines.wants(l) {
				lines.add(l)
			}
		}
	})
	page := &api.DatedPage{Later: new(big.Int).Sub(laterCredits.Big(), laterDebits.Big()), Debits: debits.Big(), Credits: credits.Big(), Next: at.Row}
	for _, l := range lines.sorted() {
		line := historyLine(a, new(a.Line(at.Account, at.Currency, &a.Rows(l.key.Row, 1)[0])))
		line.Amount, line.EffectiveDate = new(big.Int).Sub(l.credits.Big(), l.debits.Big()).String(), public.DateOf(l.key.Day)
		line.Balance, line.Available = "", ""
		page.Lines = append(page.Lines, api.DatedLine{Key: l.key, Line: line})
	}
	return page, err
}

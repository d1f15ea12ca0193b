package view

import (
	"math/big"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// OverdrawnSlots is the most accounts that the event loop copies for a serverapi.OverdrawnPage.
const OverdrawnSlots = 2048

// CustomerSums adds up the customers' balances in each currency.
func (*View) CustomerSums(struct{}) (AfterCount, error) { return customerSums, nil }

func customerSums(_ *View, count *ledger.Count) any {
	sums := []serverapi.CustomerSum{}
	for _, t := range count.Totals() {
		sums = append(sums, serverapi.CustomerSum{Currency: t.Currency, Net: t.Customers, Overdrawn: count.Overdrawn(t.Currency)})
	}
	return sums
}

// Overdrawn returns a scan that computes the balances of a page of accounts at the end of a span,
// and adds up the negative ones.
func (v *View) Overdrawn(m query.ReportArgs) (*Scan, error) {
	q, err := v.finalReport(m.Query)
	if err != nil {
		return nil, err
	}
	s := &overdrawnScan{query: q, budget: v.budget()}
	s.payers, s.next = v.State.Payers(q.Row, OverdrawnSlots)
	return scanOnly(s.page), nil
}

type overdrawnScan struct {
	query         *serverapi.ReportQuery
	payers        []ledger.Payer
	next          uint64
	budget, spent int
}

// page reads at most twice the budget, because the last account that it starts gets a full budget
// of its own.
func (s *overdrawnScan) page(a *ledger.Archive) (*serverapi.OverdrawnPage, error) {
	page := &serverapi.OverdrawnPage{Next: s.next}
	sums := map[serverapi.TrialKey]*big.Int{}
	sinceNs := min(s.query.To.EarliestNs(), s.query.KnownNs)
	limit := ledger.ChainLimit{StopRow: a.RowsUntil(max(sinceNs, 0) - 1), Budget: s.budget}
	for i := range s.payers {
		p := &s.payers[i]
		if s.spent >= s.budget {
			page.Next = p.Slot
			break
		}
		debt, err := s.debt(a, p, limit)
		switch {
		case err != nil:
			return nil, err
		case debt == nil:
			page.Busy = p.Number
		case debt.Sign() > 0:
			key := s.query.TrialKey(p.Name, p.Currency)
			if sums[key] == nil {
				sums[key] = new(big.Int)
				page.Sums = append(page.Sums, serverapi.OverdrawnSum{TrialKey: key, Amount: sums[key]})
			}
			sums[key].Add(sums[key], debt)
		}
	}
	return page, nil
}

// debt returns an account's debits minus its credits at the end of the span, or nil if the budget
// runs out first.
func (s *overdrawnScan) debt(a *ledger.Archive, p *ledger.Payer, limit ledger.ChainLimit) (*big.Int, error) {
	var debits, credits ledger.Sum
	debits.Add(p.Debits)
	credits.Add(p.Credits)
	at := ledger.Cursor{Account: p.Number, Currency: p.Currency, Row: p.LastRow}
	spent, err := a.AccountPayments(&at, limit, func(x *ledger.AccountPayment) {
		if s.query.After(&x.Booked, s.query.DayOf(&x.Booked)) { // undo a payment that is after the span
			debits.Add(x.Credits)
			credits.Add(x.Debits)
		}
	})
	s.spent += spent
	if err != nil || at.Row > limit.StopRow {
		return nil, err
	}
	return new(big.Int).Sub(debits.Big(), credits.Big()), nil
}

package cli

import (
	"fmt"
	"io"
	"math/big"
	"slices"
	"strings"

	"raftbank/client"
	"raftbank/internal/frontend/report"
)

// currencyTotals adds up amounts by currency.
type currencyTotals map[client.Currency]*currencyTotal

type currencyTotal struct {
	lines int
	sum   big.Int
}

func (t currencyTotals) add(code client.Currency, amount *big.Int) {
	if t[code] == nil {
		t[code] = &currencyTotal{}
	}
	t[code].lines++
	t[code].sum.Add(&t[code].sum, amount)
}

func (t currencyTotals) list() (totals []report.CurrencyTotal) {
	for code, total := range t {
		totals = append(totals, report.CurrencyTotal{Currency: string(code), Lines: total.lines, Amount: total.sum.String()})
	}
	slices.SortFunc(totals, func(a, b report.CurrencyTotal) int { return strings.Compare(a.Currency, b.Currency) })
	return totals
}

// printTotals ends a dry run. In formats for programs, the totals go to stderr.
func (a *App) printTotals(w io.Writer, totals []report.CurrencyTotal, thing string, notes ...string) {
	var lines []string
	for _, t := range totals {
		lines = append(lines, fmt.Sprintf("total: %s in %s", a.money(t.Amount, client.Currency(t.Currency)), plural(t.Lines, thing)))
	}
	for _, line := range append(append(lines, notes...), "dry run: nothing was sent") {
		if a.Format == FormatTable {
			_, _ = fmt.Fprintln(w, "  "+line)
		} else {
			a.tellf("%s", line)
		}
	}
}

// preview adds a checked line to what --dry-run shows.
func (r *fileRun) preview(p *payment) {
	status, refused := "new", p.refusal
	if refused == nil && p.before.IsZero() {
		if p.transfer.Amount.IsZero() {
			refused = &refusal{client.ReasonBadAmount, "amount must be positive: 0"}
		} else if p.transfer.From == p.transfer.To {
			refused = &refusal{client.ReasonSameAccount, p.From + " cannot pay itself"}
		}
		if refused != nil {
			r.plan.invalid++
		}
	}
	switch {
	case p.refused != nil:
		status = "refused_before"
	case !p.before.IsZero():
		status = "paid_before"
	case refused != nil:
		status = string(refused.reason)
		if len(r.plan.willRefuse) < linesListed {
			r.plan.willRefuse = append(r.plan.willRefuse, r.refusedLine(p, refused.sentence))
		}
	default:
		r.plan.totals.add(r.currency(p), p.transfer.Amount.Big())
	}
	if len(r.plan.first) < previewLines {
		line := report.PlannedTransfer{Line: p.Line, From: p.From, To: p.To, Currency: string(r.currency(p)), Reference: p.Reference, Date: p.Date, LineID: p.ID, Status: status}
		if !p.transfer.Amount.IsZero() {
			line.Amount = p.transfer.Amount.String()
		}
		r.plan.first = append(r.plan.first, line)
	}
}

// finishDryRun prints what a run would pay. end is the error with which that run would stop.
func (r *fileRun) finishDryRun(end error) error {
	a, v := r.app, &r.v
	v.DryRun, v.Preview, v.Totals, v.Refused = true, r.plan.first, r.plan.totals.list(), r.plan.willRefuse
	return a.answer(v, &v.Error, end, func(w io.Writer) {
		var rows [][]string
		for _, p := range v.Preview {
			rows = append(rows, []string{fmt.Sprint(p.Line), p.From, p.To, a.decimals(p.Amount, client.Currency(p.Currency)), p.Currency, p.Reference, p.Date, p.LineID, p.Status})
		}
		a.grid(w, ">line from to #amount currency reference date id status", "id date", rows)
		var notes []string
		if done := v.AlreadyCommitted + v.AlreadyAborted; done > 0 {
			notes = append(notes, fmt.Sprintf("not in the total: %s from earlier runs of batch %s", plural(done, "line"), v.Batch))
		}
		if n := v.Total - v.AlreadyCommitted - v.AlreadyAborted - r.plan.open + r.plan.invalid; n > 0 {
			notes = append(notes, fmt.Sprintf("not in the total: %s that would be refused", plural(n, "line")))
			notes = append(notes, v.Refused[:min(len(v.Refused), refusedNamed)]...)
		}
		a.printTotals(w, v.Totals, "transfer", notes...)
	})
}

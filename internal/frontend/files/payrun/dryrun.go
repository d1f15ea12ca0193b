package payrun

import (
	"context"
	"math/big"
	"slices"
	"strings"

	"raftbank/client"
	"raftbank/internal/frontend/cli/precheck"
	"raftbank/internal/frontend/report"
)

// PreviewLines is how many lines a dry run shows.
const PreviewLines = 10

// maxAmountBits is the width of the largest amount of a transfer.
const maxAmountBits = 96

// Totals adds up amounts by currency.
type Totals map[client.Currency]*currencyTotal

type currencyTotal struct {
	lines int
	sum   big.Int
}

// Add adds one line's amount, in minor units.
func (t Totals) Add(code client.Currency, amount *big.Int) {
	if t[code] == nil {
		t[code] = &currencyTotal{}
	}
	t[code].lines++
	t[code].sum.Add(&t[code].sum, amount)
}

// List returns the totals, sorted by currency.
func (t Totals) List() (totals []report.CurrencyTotal) {
	for code, total := range t {
		totals = append(totals, report.CurrencyTotal{Currency: string(code), Lines: total.lines, Amount: total.sum.String()})
	}
	slices.SortFunc(totals, func(a, b report.CurrencyTotal) int { return strings.Compare(a.Currency, b.Currency) })
	return totals
}

// previewAll adds checked lines to what --dry-run shows. Of the accounts' states it considers only
// closing, which is permanent. Other states and the balances may change before the real run.
func (r *Run) previewAll(ctx context.Context, lines []*line) error {
	if !r.o.DryRun {
		return nil
	}
	var accounts []client.Account
	for _, p := range lines {
		if p.refusal == nil && p.finishedAt.IsZero() && r.plan.lookUpErr == nil {
			accounts = append(accounts, p.transfer.From, p.transfer.To)
		}
	}
	closed, err := r.bank.files.Closed(ctx, accounts)
	for _, p := range lines {
		r.preview(p, closed)
	}
	return err
}

func (r *Run) preview(p *line, closed map[client.Account]bool) {
	status, refused := "new", p.refusal
	if refused == nil && p.finishedAt.IsZero() {
		if p.transfer.Amount.IsZero() {
			refused = &precheck.Refusal{Reason: client.ReasonBadAmount, Message: "amount must be positive: 0"}
		} else if p.transfer.Amount.Big().BitLen() > maxAmountBits {
			refused = &precheck.Refusal{Reason: client.ReasonBadAmount, Message: "the amount exceeds the maximum of 2^96-1 minor units"}
		} else if p.transfer.From == p.transfer.To {
			refused = &precheck.Refusal{Reason: client.ReasonSameAccount, Message: p.From + " cannot pay itself"}
		} else if err := r.calendar.Locked(p.EffectiveDate); err != nil {
			refused = &precheck.Refusal{Reason: client.ReasonPeriodLocked, Message: err.Error()}
			r.plan.locked++
		} else if closed[p.transfer.From] || closed[p.transfer.To] {
			name := p.To
			if closed[p.transfer.From] {
				name = p.From
			}
			refused = &precheck.Refusal{Reason: client.ReasonAccountClosed, Message: name + " is closed"}
			r.plan.locked++
		}
	}
	held := r.holdsBack(p)
	switch {
	case p.refused != nil:
		status = "refused_before"
	case !p.finishedAt.IsZero():
		status = "paid_before"
	case refused != nil:
		status = string(refused.Reason)
		if len(r.plan.willRefuse) < maxListed {
			r.plan.willRefuse = append(r.plan.willRefuse, r.listedLine(p, refused.Message))
		}
	case held:
		status = "held_back"
	default:
		r.plan.totals.Add(r.currency(p), p.transfer.Amount.Big())
	}
	if len(r.plan.first) < PreviewLines {
		shown := report.PlannedTransfer{Line: p.Line, From: p.From, To: p.To, Currency: string(r.currency(p)), Reference: p.Reference, Date: p.Date, LineID: p.ID, Status: status,
			EffectiveDate: p.EffectiveDate, Overdraw: p.Overdraw}
		if !p.transfer.Amount.IsZero() {
			shown.Amount = p.transfer.Amount.String()
		}
		r.plan.first = append(r.plan.first, shown)
	}
}

// Preview records in the summary what the run would pay, and returns how many lines would be
// refused. Call it after Check, with Options.DryRun.
func (r *Run) Preview() (wouldRefuse int) {
	v := r.summary
	v.DryRun, v.Preview, v.Totals, v.Refused = true, r.plan.first, r.plan.totals.List(), r.plan.willRefuse
	return r.plan.invalid + r.plan.locked
}

package payrun

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/text/human"
)

// chooseTerms sets the date of a payment's reversal, or the reason why the token or the books do not
// permit one.
func (v *Reversal) chooseTerms(ctx context.Context, p *payment) (err error) {
	own, given := p.date, v.o.Terms.EffectiveDate
	p.date = given
	if p.reason != "" || p.Left.IsZero() {
		return nil
	}
	calendar, chart := v.run.calendar, &client.Chart{}
	if own != "" || given != "" || p.To.OfBank() {
		if chart, err = calendar.Chart(ctx); err != nil {
			return err
		}
	}
	switch denied, locked := v.run.rights.MayReverse(&p.PaidLine, v.o.Terms, chart), calendar.Locked(given); {
	case p.From.OfBank() && p.To.OfBank() && !v.o.CompanyRefunds():
		p.reason, p.detail = string(client.ReasonNotRefundable), "a line between two company accounts can be reversed only after raftbank upgrade finish"
	case denied != nil:
		p.reason, p.detail = client.CodeUnauthorised, denied.Error()
		v.denied.Add(p.line, p.detail)
	case locked != nil:
		p.reason, p.detail = string(client.ReasonPeriodLocked), locked.Error()
	case given != "":
		// If the time zone cannot be loaded, only a warning is lost, so the error is ignored.
		committed, _ := calendar.dayOf(time.Unix(0, p.committedNs))
		if given < cmp.Or(own, committed) {
			v.early++
		}
	case own != "":
		terms, invalid, err := calendar.Terms(ctx, bank.Terms{EffectiveDate: own}, "")
		if why := cmp.Or(v.run.rights.MayReverse(&p.PaidLine, terms, chart), calendar.Locked(own), invalid); why == nil {
			p.date = own
		} else if own != chart.Today {
			v.today.Add(p.line, why.Error())
			if calendar.Locked(own) != nil {
				v.closedFrom = min(own, cmp.Or(v.closedFrom, own))
			}
		}
		return err
	}
	return nil
}

// DateWarning says which dated lines would be reversed in today's books, and why. It is empty if
// there are none, or if nothing will be sent. Call it after Check.
func (v *Reversal) DateWarning() string {
	if v.today.Count == 0 || v.denied.Count > 0 {
		return ""
	}
	return fmt.Sprintf("%s will be reversed in today's books, and not on the payment's date. The first is %v", human.Plural(v.today.Count, "line"), &v.today.First[0])
}

// ClosedFrom returns the day from which the books must be reopened to reverse every line on its own
// date, or "". Call it after Check.
func (v *Reversal) ClosedFrom() string { return v.closedFrom }

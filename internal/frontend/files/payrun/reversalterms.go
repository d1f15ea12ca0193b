package payrun

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"raftbank/client"
)

// chooseTerms sets the date of a payment's reversal, or the reason why the token or the books do not
// permit one. A reversal counts on its payment's effective date, unless the user gives another.
func (v *Reversal) chooseTerms(ctx context.Context, p *payment) (err error) {
	own, given := p.date, v.o.Terms.EffectiveDate
	p.date = cmp.Or(given, own)
	if p.reason != "" || p.Left.IsZero() {
		return nil
	}
	calendar, chart := v.run.calendar, &client.Chart{}
	if p.date != "" || p.To.OfBank() {
		if chart, err = calendar.Chart(ctx); err != nil {
			return err
		}
	}
	denied := v.checkRights(p, chart)
	switch locked := calendar.Locked(p.date); {
	case p.From.OfBank() && p.To.OfBank() && !v.o.CompanyRefunds():
		p.reason, p.detail = string(client.ReasonNotRefundable), "a line between two company accounts can be reversed only after raftbank upgrade finish"
	case denied != nil:
		p.reason, p.detail = client.CodeUnauthorised, denied.Error()
		v.denied.Add(p.line, p.detail)
	case locked != nil:
		p.reason, p.detail = string(client.ReasonPeriodLocked), locked.Error()
		v.closedFrom = min(p.date, cmp.Or(v.closedFrom, p.date))
	case given != "":
		// If the time zone cannot be loaded, only a warning is lost, so the error is ignored.
		committed, _ := calendar.dayOf(time.Unix(0, p.committedNs))
		if given < cmp.Or(own, committed) {
			v.early++
		}
	}
	return nil
}

// checkRights returns why the token may not reverse a payment on its date. Today needs no right,
// because the date can then be left out.
func (v *Reversal) checkRights(p *payment, chart *client.Chart) error {
	terms := v.o.Terms
	terms.EffectiveDate = ""
	if err := v.run.rights.MayReverse(&p.PaidLine, terms, chart); err != nil {
		return err
	}
	terms.EffectiveDate = p.date
	err := v.run.rights.MayReverse(&p.PaidLine, terms, chart)
	if err == nil {
		return nil
	}
	if p.date != chart.Today {
		return fmt.Errorf("%w. To reverse it in today's books, pass --effective-date %s", err, chart.Today)
	}
	p.date = ""
	return nil
}

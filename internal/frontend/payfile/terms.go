package payfile

// This file reads the columns that change how the bank books a payment.

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// effectiveHeader matches the words of a header that says "effective date", perhaps with the form of
// its dates. Similar headers, such as "booking date", have always been the date that is only stored.
var effectiveHeader = regexp.MustCompile(`^(effective ?(date|dt|day|datum)|eff (date|dt)|date (effective|d effet)|(effektiv(es )?|wirksamkeits)datum|` +
	`fecha efectiva|data (effettiva|efetiva))( (yy|yyyy|jj|jjjj|aa|aaaa|mm|dd|tt|yyyymmdd|iso|utc|optional))*$`)

// termRole returns roleEffectiveDate, roleOverdraw or roleNone.
func termRole(h heading) role {
	switch {
	case h.is(effectiveHeader):
		return roleEffectiveDate
	case h.words == "overdraw":
		return roleOverdraw
	}
	return roleNone
}

// HasTerms reports whether the payment has an effective date or may overdraw.
func (p *Payment) HasTerms() bool { return p.EffectiveDate != "" || p.Overdraw }

// StoredDateColumn returns the column of dates that are only stored, as --columns names it. It returns ""
// if there is none, or if the header or the user has settled which column has the effective dates.
func (f *Payments) StoredDateColumn() string { return f.storedDateColumn }

func (t *table) storedDateColumn() string {
	l := t.layout
	if l.index[roleDate] < 0 || l.index[roleEffectiveDate] >= 0 || slices.Contains(t.choices, choice{role: roleEffectiveDate}) {
		return ""
	}
	i := l.index[roleDate]
	header := l.columns[i].text
	if found, err := l.find(header); err != nil || found != i || header == "" || strings.ContainsAny(header, ",\"\n") {
		return columnLetter(i)
	}
	return header
}

// readTerms reads a row's effective date and its mark for overdrawing.
func (r *paymentReader) readTerms(p *Payment, cells []cell, line int) (err error) {
	l := r.table.layout
	if p.EffectiveDate, err = r.dates.read(at(cells, l.index[roleEffectiveDate]), roleEffectiveDate, line); err != nil {
		return l.blame(l.index[roleEffectiveDate], err)
	}
	if mark := at(cells, l.index[roleOverdraw]).text; mark != "" {
		if p.Overdraw = yesValues[fold(mark)]; !p.Overdraw && !noValue.MatchString(fold(mark)) {
			return l.blame(l.index[roleOverdraw], fmt.Errorf("invalid value %s: write yes or no, or leave the column out with --columns overdraw=", quote(mark)))
		}
	}
	r.HasTerms = r.HasTerms || p.HasTerms()
	return nil
}

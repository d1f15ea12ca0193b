package payfile

// This file reads the columns that change how the bank books a payment.

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// effectiveHeader matches the words of a header that says "effective date", perhaps with the form
// of its dates. Similar headers, such as "booking date", name the date that is stored with a
// payment but does not affect its booking.
var effectiveHeader = regexp.MustCompile(`^(effective ?(date|dt|day|datum)|eff (date|dt)|date (effective|d effet)|(effektiv(es )?|wirksamkeits)datum|` +
	`fecha efectiva|data (effettiva|efetiva))( (yy|yyyy|jj|jjjj|aa|aaaa|mm|dd|tt|yyyymmdd|iso|utc|optional))*$`)

var (
	bookingHeader = regexp.MustCompile(`^(post(ing|ed)?|booked|entry|settlement|accounting|gl|payroll|payout|check|zahl|auszahlungs) ?(date|datum|tag|on|at)\b|^(pay ?day|buchungstag)$`)
	dateCell      = regexp.MustCompile(`^(\d{1,4}[-/. ]+(\d\d?|\pL{3,9})[-/. ]+\d{1,4}|\pL{3,9}\.? \d\d?,? \d{4}|20\d{6})($|[T, ]+\d\d?:)`)
)

// HasTerms reports whether the payment has an effective date or may overdraw.
func (p *Payment) HasTerms() bool { return p.EffectiveDate != "" || p.Overdraw }

// effectiveDate reads a row's effective date, and its time of day if that has a zone.
func (t *table) effectiveDate(cells []cell, line int) (date, zonedTime string, err error) {
	i := t.layout.index[roleEffectiveDate]
	if m := timeOfDay.FindStringSubmatch(at(cells, i).text); m != nil && m[3] != "" {
		zonedTime = strings.ToUpper(m[1] + m[2] + " " + m[3])
	}
	date, err = t.dates.read(at(cells, i), roleEffectiveDate, line)
	return date, zonedTime, t.layout.blame(i, err)
}

// readings returns the dates that a cell can mean, without drawing conclusions for other cells.
func (d *dates) readings(c cell) string {
	alone := dates{given: d.given, from1904: d.from1904, seen: map[DateOrder]int{}}
	all, _ := alone.read(c, roleNone, 0)
	return all
}

// booksToday reports whether the user has said that no column has the effective dates.
func (t *table) booksToday() bool { return slices.Contains(t.choices, choice{role: roleEffectiveDate}) }

// noteUnusedDates adds an entry's cells to Summary.UnusedDates.
func (t *table) noteUnusedDates(cells []cell) {
	l, oldest := t.sheetColumns(), t.summary.UnusedDates
	if t.layout != nil && l.index[roleEffectiveDate] >= 0 || t.booksToday() {
		return
	}
	for i, c := range cells {
		unused := i >= len(l.columns) || l.columns[i].isFree() && !l.columns[i].marks.expiry || l.columns[i].role == roleDate
		if unused && (dateCell.MatchString(c.text) || c.number && formOf(c) == formText) {
			for date := range strings.FieldsSeq(t.dates.readings(c)) {
				oldest[columnLetter(i)] = min(cmp.Or(oldest[columnLetter(i)], date), date)
			}
		}
	}
}

// findRivalDates looks for a second column that could be the booking date. Beside "Pay date",
// "Effective date" may be the day of the last raise. A plain "date" is no rival: it is stored, but
// does not affect the booking.
func (r *paymentReader) findRivalDates(l *layout) {
	effective := slices.IndexFunc(l.columns, func(c column) bool { return c.is(effectiveHeader) && c.first != "" })
	rival := slices.IndexFunc(l.columns, func(c column) bool {
		named, _ := paymentRole(c.heading, c.first)
		return c.first != "" && (named == roleDate && c.words != "date" && !c.is(unpaidHeader) || c.is(bookingHeader))
	})
	if effective < 0 || rival < 0 {
		return
	}
	r.earlierDateColumn = effective
	if l.index[roleEffectiveDate] == effective && !l.columns[effective].chosen && !l.columns[rival].chosen {
		r.DateDoubt = fmt.Errorf("%w, or book every line today with --columns effective_date=", l.either(roleEffectiveDate, []int{effective, rival}))
	}
}

// readTerms reads a row's effective date and its mark for overdrawing.
func (r *paymentReader) readTerms(p *Payment, cells []cell, line int) (err error) {
	l := r.table.layout
	if p.EffectiveDate, p.ZonedTime, err = r.table.effectiveDate(cells, line); err != nil {
		return err
	}
	if c := at(cells, r.earlierDateColumn); c.text != "" {
		p.EarlierDates = r.dates.readings(c)
	}
	if mark := at(cells, l.index[roleOverdraw]).value(); mark != "" {
		if p.Overdraw = yesValues[fold(mark)]; !p.Overdraw && !noValue.MatchString(fold(mark)) {
			return l.blame(l.index[roleOverdraw], fmt.Errorf("invalid value %s: write yes or no, or leave the column out with --columns overdraw=", quote(mark)))
		}
	}
	r.HasTerms = r.HasTerms || p.HasTerms()
	return nil
}

package payfile

// This file reads the columns that change how the bank books a payment.

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"
)

// effectiveHeader matches the words of a header that says "effective date", perhaps with the form
// of its dates. Similar headers, such as "booking date", name the date that is stored with a
// payment but does not affect its booking.
var effectiveHeader = regexp.MustCompile(`^(effective ?(date|dt|day|datum)|eff (date|dt)|date (effective|d effet)|(effektiv(es )?|wirksamkeits)datum|` +
	`fecha efectiva|data (effettiva|efetiva))( (yy|yyyy|jj|jjjj|aa|aaaa|mm|dd|tt|yyyymmdd|iso|utc|optional))*$`)

var (
	dateCell = regexp.MustCompile(`^(\d{1,4}[-/. ]+(\d\d?|\pL{3,9})[-/. ]+\d{1,4}|\pL{3,9}\.? \d\d?,? \d{4}|20\d{6})($|[T, ]+\d\d?:)`)
)

// HasTerms reports whether the payment has an effective date or may overdraw.
func (p *Payment) HasTerms() bool { return p.EffectiveDate != "" || p.Overdraw }

// effectiveDate reads a row's effective date, and its time of day if the cell or the header gives
// that a zone.
func (t *table) effectiveDate(cells []cell, line int) (date, zonedTime string, err error) {
	i := t.layout.index[roleEffectiveDate]
	c := at(cells, i)
	if c.text == "" {
		return "", "", nil
	}
	if t.dates.zone == nil {
		t.dates.zone = new(zoneOf(t.layout.columns[i].text))
	}
	clock, zone := clockOf(c)
	zone = cmp.Or(zone, *t.dates.zone)
	if clock != "" && zone != "" {
		zonedTime = clock + " " + zone
	}
	date, err = t.dates.read(c, roleEffectiveDate, line)
	return date, zonedTime, t.layout.blame(i, err)
}

// clockOf returns a cell's time of day, such as "23:00" or "9:15PM", and its zone. Each may be "".
func clockOf(c cell) (clock, zone string) {
	if m := timeOfDay.FindStringSubmatch(c.text); m != nil {
		return strings.ToUpper(m[1] + m[2]), strings.ToUpper(m[3])
	}
	if c.shown == "" {
		return "", ""
	}
	serial, ok := serialOf(c)
	_, fraction := math.Modf(nearestMidnight(serial))
	if !ok || fraction == 0 && !strings.Contains(c.shown, ":") {
		return "", ""
	}
	const day = 24 * time.Hour
	since := time.Duration(fraction * float64(day)).Round(time.Millisecond) // 8:00 is stored as 0.3333333333
	return time.Time{}.Add(since).Format("15:04"), ""
}

var (
	zoneName   = regexp.MustCompile(`\b(Africa|America|Antarctica|Asia|Atlantic|Australia|Canada|Etc|Europe|Indian|Pacific|US)/[\w/+-]+`)
	zoneOffset = regexp.MustCompile(`(?i)(?:UTC|GMT|[ (\[]) ?([-+])(\d\d?)(?:[:.]?(\d\d))?(?:$|[ )\]])`)
	zoneUTC    = regexp.MustCompile(`(?i)\b(UTC|GMT|Zulu)\b|\(Z\)`)
	// zoneVague matches zones that stand for several offsets: PST is also used in summer, and IST in
	// three countries.
	zoneVague = regexp.MustCompile(`\b([PMCE]T)\W*$|\(([A-Z]{1,3}[SD]T|[A-Z]{2}T|MSK)\)|` +
		`(?i:\b((?:[PMCEA]|AK|AE|AC|NZ)[SD]T|[CEW]ES?T|MES?Z|[BIJK]ST|SGT|HKT)\W*$|\b(pacific|eastern|central|mountain)\b|\(([\pL ]+) time\))`)
)

// zoneOf returns the time zone that a header names, for Payment.ZonedTime, or "".
func zoneOf(header string) string {
	if name := zoneName.FindString(header); name != "" {
		return name
	}
	words := strings.NewReplacer("_", " ", "−", "-").Replace(camelCase.ReplaceAllString(header, "$1 $2"))
	if m := zoneOffset.FindStringSubmatch(words); m != nil {
		return fmt.Sprintf("%s%02s:%02s", m[1], m[2], m[3])
	}
	if zoneUTC.MatchString(words) {
		return "UTC"
	}
	if m := zoneVague.FindStringSubmatch(words); m != nil {
		if zone := strings.Join(m[1:], ""); !strings.EqualFold(zone, "local") {
			return zone
		}
	}
	return ""
}

// readings returns the dates that a cell can mean, without drawing conclusions for other cells.
func (d *dates) readings(c cell) string {
	alone := dates{given: d.given, from1904: d.from1904, seen: map[DateOrder]int{}}
	all, err := alone.read(c, roleNone, 0)
	if err != nil {
		return d.earlierReading(c) // a check of the cell must not pass because its month is unknown
	}
	return all
}

// booksToday reports whether the user has said that no column has the effective dates.
func (t *table) booksToday() bool { return slices.Contains(t.choices, choice{role: roleEffectiveDate}) }

// noteUnusedDates adds an entry's cells to Summary.UnusedDate.
func (t *table) noteUnusedDates(cells []cell) {
	l, oldest := t.sheetColumns(), &t.summary.UnusedDate
	if l.header != nil || t.layout != nil && l.index[roleEffectiveDate] >= 0 || t.booksToday() {
		return
	}
	for i, c := range cells {
		unused := i >= len(l.columns) || l.columns[i].isFree()
		if !unused || !looksLikeDate(c) {
			continue
		}
		for day := range strings.FieldsSeq(t.dates.readings(c)) {
			if oldest.Day == "" || day < oldest.Day {
				oldest.Day, oldest.Letter = day, columnLetter(i)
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
		return c.first != "" && paymentKind.roleOf(c.heading) == roleDate && c.name != "date"
	})
	if effective < 0 || rival < 0 {
		return
	}
	r.earlierDateColumn = effective
	if l.index[roleEffectiveDate] == effective && !l.columns[effective].chosen && !l.columns[rival].chosen {
		r.DateDoubt = fmt.Errorf("two columns could be the effective date: choose --columns effective_date=%s for %s, or --columns effective_date=%s for %s, "+
			"or book every line today with --columns effective_date=",
			columnLetter(effective), quote(l.columns[effective].text), columnLetter(rival), quote(l.columns[rival].text))
	}
}

// readTerms reads a row's effective date and its mark for overdrawing.
func (r *paymentReader) readTerms(p *Payment, cells []cell, line int) (err error) {
	l := r.table.layout
	if p.EffectiveDate, p.ZonedTime, err = r.table.effectiveDate(cells, line); err != nil {
		return err
	}
	rival := at(cells, r.earlierDateColumn)
	if rival.text != "" {
		p.EarlierDates = r.dates.readings(rival)
	}
	for _, c := range []cell{rival, at(cells, l.index[roleEffectiveDate]), at(cells, l.index[roleDate])} {
		if days := r.dates.earlierReading(c); days != "" {
			p.EarlierDates += " " + days
		}
	}
	if mark := at(cells, l.index[roleOverdraw]).value(); mark != "" {
		if p.Overdraw = yesValues[fold(mark)]; !p.Overdraw && !noValue.MatchString(fold(mark)) {
			return l.blame(l.index[roleOverdraw], fmt.Errorf("invalid value %s: write yes or no, or leave the column out with --columns overdraw=", quote(mark)))
		}
	}
	r.HasTerms = r.HasTerms || p.HasTerms()
	return nil
}

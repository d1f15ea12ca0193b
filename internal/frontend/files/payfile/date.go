package payfile

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/xuri/excelize/v2"
)

// DateOrder says how to read a date such as 01/02/2026.
type DateOrder string

// The orders of day, month and year. If none is given, other dates of the same file have to show it.
const (
	DayFirst   DateOrder = "dmy"
	MonthFirst DateOrder = "mdy"
	YearFirst  DateOrder = "ymd" // for years with two digits; a file cannot show it
)

// dates reads the dates of one file. All its columns have the same order of day and month.
type dates struct {
	given    DateOrder
	from1904 bool
	today    string            // as in Options
	seen     map[DateOrder]int // for each order, the latest line that can be read only that way
	open     *openDate         // the first date whose day and month may be swapped
	openYear *openDate         // the first date that may begin with its year
	yearLast bool              // some date shows that years of two digits come last
	zone     *string           // the zone in the effective date's header; nil until it is needed
	lastText string            // the last argument of split
	last     dateText          // and its result
}

// openDate is an ambiguous date in the column of a role.
type openDate struct {
	Problem
	role role
}

// unsettled returns an ambiguous date whose order no other date has shown, or nil.
func (d *dates) unsettled() *openDate {
	switch {
	case d.openYear != nil && !d.yearLast:
		return d.openYear
	case len(d.seen) != 1:
		return d.open
	}
	return nil
}

var (
	timeOfDay = regexp.MustCompile(`(?i)(?:T|,? +)(\d{1,2}:\d\d)(?::\d\d(?:\.\d+)?)? ?([ap]m)? ?(Z|UTC|GMT|[-+]\d\d(?::?\d\d)?)?$`)
	datePart  = regexp.MustCompile(`\d+|\pL+`)
	// croatianMonths has the words that are another month in Polish.
	croatianMonths = map[string]int{"lip": 6, "lis": 10, "listopad": 10, "listopada": 10}
	// monthPrefixes has the abbreviations of the months, without accents. Releases up to 0.10.0 took
	// every word that begins with one for that month.
	monthPrefixes = [12]string{"jan ene gen sty", "feb fev lut", "mar maa mrt mrz", "apr avr abr kwi", "may mai mag mei maj", "jun juin giu cze",
		"jul juil lug lip", "aug aou ago sie", "sep set wrz", "oct okt ott out paz", "nov lis", "dec dez dic gru"}
	// monthNames has the other words for a month. Each begins with one of its monthPrefixes.
	monthNames = setOf(`january januar januari januara januarja janner janvier janv janeiro enero gennaio genn gener styczen stycznia
		february februar februari februara februarja februarie febr febbraio febb febbr febrero febrer fevrier fevr fevereiro luty lutego
		march marz mars marzo marco marc marca marzec maart marts mart marta martie maret
		april aprile aprila aprilie avril abril kwiecien kwietnia mayo maio maggio magg maig maja mayis
		june juni junio junho juny junij junija juna giugno czerwiec czerwca july juli julio julho juliol julij julija jula juillet juill luglio lugl lipiec lipca
		august augusti augustus augusta aout agosto agost sierpien sierpnia
		september septembre septiembre septembra septembrie sept setiembre setembro setembre settembre sett wrzesien wrzesnia
		october octobre octubre octombrie oktober oktobra ottobre outubro pazdziernik pazdziernika
		november novembre noviembre novembro novembra listopad listopada listopadu
		december decembre decembra decembrie dezember dezembro diciembre dicembre grudzien grudnia`)
)

// monthOf returns the month whose abbreviation begins a word, or 0. whole says that the word is the
// month's name or abbreviation, and not another one, such as the Finnish November "marraskuuta".
func monthOf(word string) (month int, whole bool) {
	for i, prefixes := range monthPrefixes {
		for prefix := range strings.FieldsSeq(prefixes) {
			if strings.HasPrefix(word, prefix) {
				return i + 1, word == prefix || monthNames[word]
			}
		}
	}
	return 0, false
}

// dateText is a date without its time, split into numbers and the name of a month.
type dateText struct {
	text    string
	numbers []string
	month   int // 0: no word names one
	// earlierMonth is what releases up to 0.10.0 took for the month, from earlierWord.
	earlierMonth int
	earlierWord  string
}

// split caches splitDate, because earlierReading follows read, and lines often share a date.
func (d *dates) split(text string) *dateText {
	if text != d.lastText {
		d.lastText = text
		d.last = splitDate(text)
	}
	return &d.last
}

func splitDate(text string) dateText {
	text = timeOfDay.ReplaceAllString(text, "")
	if len(text) == 8 && allDigits(text) {
		text = text[:4] + "-" + text[4:6] + "-" + text[6:]
	}
	x := dateText{text: text}
	for _, part := range datePart.FindAllString(fold(text), -1) {
		if allDigits(part) {
			x.numbers = append(x.numbers, part)
			continue
		}
		month, whole := monthOf(part)
		if month != 0 {
			x.earlierMonth, x.earlierWord = month, part
		}
		if whole && (x.month == 0 || part != "mar") { // beside a month, "mar" is Tuesday
			x.month = month
		}
	}
	return x
}

// in returns the date that two numbers give in a month, or "".
func (x *dateText) in(month int) string {
	switch n := x.numbers; {
	case len(n) != 2:
		return ""
	case len(n[0]) == 4:
		return isoDate(n[0], strconv.Itoa(month), n[1])
	default:
		return isoDate(n[1], strconv.Itoa(month), n[0])
	}
}

// serialOf returns the number of days that a spreadsheet stores for a date, if a cell may be one.
func serialOf(c cell) (_ float64, ok bool) {
	serial, err := strconv.ParseFloat(c.text, 64)
	return serial, err == nil && serial >= 10000 && serial < 100000
}

// dayOf returns the day of a serial number, after rounding it to a second.
func (d *dates) dayOf(serial float64) string {
	t, _ := excelize.ExcelDateToTime(serial, d.from1904) // it fails only for a negative number
	return t.Format(time.DateOnly)
}

// millisecond is the precision of a spreadsheet's times, in days.
const millisecond = 1.0 / (24 * 60 * 60 * 1000)

// nearestMidnight removes the error of a computed midnight, such as 45991.99999999994.
func nearestMidnight(serial float64) float64 {
	if day := math.Round(serial); math.Abs(serial-day) < millisecond/2 {
		return day
	}
	return serial
}

// read returns a date as 2026-12-31. If its order is still open, it returns both readings, day first,
// separated by a space; choose picks one when the whole file has been read.
func (d *dates) read(c cell, r role, line int) (string, error) {
	if _, err := time.Parse(time.DateOnly, c.text); err == nil || c.value() == "" {
		return c.value(), nil
	}
	if serial, ok := serialOf(c); ok {
		if c.shown == "" {
			return "", fmt.Errorf("%s is a spreadsheet's serial number, not a date: format the column as a date and save it again", c.text)
		}
		return d.dayOf(math.Floor(nearestMidnight(serial))), nil
	}
	x := d.split(c.text)
	var date string
	switch n := x.numbers; {
	case croatianMonths[x.earlierWord] != 0 && x.in(x.month) != "" && x.in(croatianMonths[x.earlierWord]) != "":
		return "", fmt.Errorf("the date %s means %s in Polish, but %s in Croatian: write one of these. If an earlier release has sent this line, write the first",
			quote(c.text), x.in(x.month), x.in(croatianMonths[x.earlierWord]))
	case x.month != 0:
		date = x.in(x.month)
	case x.in(x.earlierMonth) != "":
		return "", fmt.Errorf("unknown month %s in %s: write the date as 2026-12-31. If an earlier release has sent this line, write %s, as it was read then",
			quote(x.earlierWord), quote(c.text), x.in(x.earlierMonth))
	case len(n) != 3:
	case len(n[0]) == 4 || d.given == YearFirst && len(n[2]) <= 2:
		date = isoDate(n[0], n[1], n[2])
	case d.given == MonthFirst:
		date = isoDate(n[2], n[0], n[1])
	case d.given == DayFirst || strings.Contains(x.text, "."):
		date = isoDate(n[2], n[1], n[0])
	default:
		d.noteYear(n, c.text, r, line)
		date = d.either(isoDate(n[2], n[1], n[0]), isoDate(n[2], n[0], n[1]), c.text, r, line)
	}
	if date == "" {
		return "", fmt.Errorf("invalid date %s: write it as 2026-12-31, or leave the column out with --columns %s=", quote(c.text), roleKeys[r])
	}
	return date, nil
}

// noteYear records whether three numbers such as 25-03-26 may begin with the year. They do not if that
// gives no day, or one that is more than a year ahead, so 31-01-26 is in 2026.
func (d *dates) noteYear(n []string, text string, r role, line int) {
	if len(n[2]) != 2 || d.yearLast {
		return
	}
	date := isoDate(n[0], n[1], n[2])
	today, err := time.Parse(time.DateOnly, d.today)
	switch {
	case date == "", err == nil && date > today.AddDate(1, 0, 0).Format(time.DateOnly):
		d.yearLast = true
	case d.openYear == nil && n[0] != n[2]:
		d.openYear = &openDate{Problem{line, fmt.Sprintf("the date %s may begin with its year: pass --date-order ymd if it means %s. "+
			"If the year is last, or an earlier release began this batch, pass --date-order dmy or --date-order mdy", quote(text), date)}, r}
	}
}

// earlierReading returns the days that earlier releases may have read in a cell, if read may give
// another or none. Up to 0.10.0, a time was rounded to a second, and 0.11.0 did not round it.
func (d *dates) earlierReading(c cell) string {
	if serial, ok := serialOf(c); ok && c.shown != "" && serial != math.Floor(serial) {
		before, after := d.dayOf(math.Floor(serial-millisecond)), d.dayOf(serial)
		if before != after {
			return before + " " + after
		}
	}
	if !strings.ContainsFunc(c.text, func(r rune) bool { return unicode.IsLetter(r) && r != 'T' && r != 'Z' }) {
		return ""
	}
	x := d.split(c.text)
	if x.earlierMonth == x.month {
		return ""
	}
	return x.in(x.earlierMonth)
}

// either takes the two readings of a date, each "" if it is invalid. If only one is valid, it
// returns that reading and records its order of day and month. If both are valid and differ, it
// returns both, separated by a space.
func (d *dates) either(dayFirst, monthFirst, text string, r role, line int) string {
	switch {
	case dayFirst == monthFirst:
		return dayFirst
	case dayFirst != "" && monthFirst != "":
		if d.open == nil {
			d.open = &openDate{Problem{line, fmt.Sprintf("the date %s can mean %s or %s: pass --date-order dmy or --date-order mdy", quote(text), dayFirst, monthFirst)}, r}
		}
		return dayFirst + " " + monthFirst
	case dayFirst != "":
		d.seen[DayFirst] = line
	default:
		d.seen[MonthFirst] = line
	}
	return dayFirst + monthFirst
}

func (d *dates) choose(date string) string {
	dayFirst, monthFirst, open := strings.Cut(date, " ")
	if open && d.seen[MonthFirst] != 0 {
		return monthFirst
	}
	return dayFirst
}

// isoDate returns a date as 2026-12-31, or "" if there is no such day.
func isoDate(year, month, day string) string {
	if len(year) == 2 {
		year = "20" + year
	}
	t, err := time.Parse("2006-1-2", year+"-"+month+"-"+day)
	if err != nil {
		return ""
	}
	return t.Format(time.DateOnly)
}

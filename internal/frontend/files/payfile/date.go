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

// The orders of day and month. If no order is given, other dates of the same file have to show it.
const (
	DayFirst   DateOrder = "dmy"
	MonthFirst DateOrder = "mdy"
)

// dates reads the dates of one file. All its columns have the same order of day and month.
type dates struct {
	given    DateOrder
	from1904 bool
	today    string            // as in Options
	seen     map[DateOrder]int // for each order, the latest line that can be read only that way
	open     *Problem          // the first ambiguous date
	openRole role              // the role of that date's column
	zone     *string           // the zone in the effective date's header; nil until it is needed
	lastText string            // the last argument of split
	last     dateText          // and its result
	booking  []bool            // for each column, the result of isBookingColumn; nil until it is needed
}

var (
	timeOfDay   = regexp.MustCompile(`(?i)(?:T|,? +)(\d{1,2}:\d\d)(?::\d\d(?:\.\d+)?)? ?([ap]m)? ?(Z|UTC|GMT|[-+]\d\d(?::?\d\d)?)?$`)
	datePart    = regexp.MustCompile(`\d+|\pL+`)
	dashedPairs = regexp.MustCompile(`^\d\d-\d\d-\d\d$`)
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
		return d.dayOf(math.Floor(serial)), nil
	}
	x := d.split(c.text)
	var date string
	switch n := x.numbers; {
	case x.month != 0:
		date = x.in(x.month)
	case x.in(x.earlierMonth) != "":
		return "", fmt.Errorf("unknown month %s in %s: write the date as 2026-12-31. If an earlier release has sent this line, write %s, as it was read then",
			quote(x.earlierWord), quote(c.text), x.in(x.earlierMonth))
	case len(n) != 3:
	case len(n[0]) == 4:
		date = isoDate(n[0], n[1], n[2])
	case d.given == MonthFirst:
		date = isoDate(n[2], n[0], n[1])
	case d.given == DayFirst || strings.Contains(x.text, "."):
		date = isoDate(n[2], n[1], n[0])
	case r != roleNone && d.mayBeginWithYear(x):
		return "", fmt.Errorf("the date %s may begin with its year: if so, write it as %s. If the year is last, or an earlier release began this batch, "+
			"pass --date-order dmy or --date-order mdy", quote(c.text), isoDate(n[0], n[1], n[2]))
	default:
		date = d.either(isoDate(n[2], n[1], n[0]), isoDate(n[2], n[0], n[1]), c.text, r, line)
	}
	if date == "" {
		return "", fmt.Errorf("invalid date %s: write it as 2026-12-31, or leave the column out with --columns %s=", quote(c.text), roleKeys[r])
	}
	return date, nil
}

// mayBeginWithYear reports whether three numbers such as 25-03-04 give a more recent date if the
// first is the year. A month in the future does not count, so 31-01-26 is in 2026.
func (d *dates) mayBeginWithYear(x *dateText) bool {
	n := x.numbers
	if n[0] <= n[2] || !dashedPairs.MatchString(x.text) || isoDate(n[0], n[1], n[2]) == "" {
		return false
	}
	return d.today == "" || isoDate(n[0], n[1], "1") <= d.today
}

// earlierReading returns the day that releases up to 0.10.0 read in a cell, if read gives another
// or none. Otherwise it returns "".
func (d *dates) earlierReading(c cell) string {
	if c.shown != "" {
		serial, ok := serialOf(c)
		if ok && d.dayOf(serial) != d.dayOf(math.Floor(serial)) {
			return d.dayOf(serial)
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
			d.openRole = r
			d.open = &Problem{line, fmt.Sprintf("the date %s can mean %s or %s: pass --date-order dmy or --date-order mdy", quote(text), dayFirst, monthFirst)}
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

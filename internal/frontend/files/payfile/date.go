package payfile

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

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
	seen     map[DateOrder]int // for each order, the latest line that can be read only that way
	open     *Problem          // the first ambiguous date
	openRole role              // the role of that date's column
}

var (
	timeOfDay = regexp.MustCompile(`(?i)(?:T|,? +)(\d{1,2}:\d\d)(?::\d\d(?:\.\d+)?)? ?([ap]m)? ?(Z|UTC|GMT|[-+]\d\d(?::?\d\d)?)?$`)
	datePart  = regexp.MustCompile(`\d+|\pL+`)
	// months has the beginnings of the months' names, without accents.
	months = [12]string{"jan ene gen sty", "feb fev lut", "mar maa mrt mrz", "apr avr abr kwi", "may mai mag mei maj", "jun juin giu cze",
		"jul juil lug lip", "aug aou ago sie", "sep set wrz", "oct okt ott out paz", "nov lis", "dec dez dic gru"}
)

func monthOf(word string) int {
	for i, prefixes := range months {
		for prefix := range strings.FieldsSeq(prefixes) {
			if strings.HasPrefix(word, prefix) {
				return i + 1
			}
		}
	}
	return 0
}

// read returns a date as 2026-12-31. If its order is still open, it returns both readings, day first,
// separated by a space; choose picks one when the whole file has been read.
func (d *dates) read(c cell, r role, line int) (string, error) {
	if _, err := time.Parse(time.DateOnly, c.text); err == nil || c.value() == "" {
		return c.value(), nil
	}
	if serial, err := strconv.ParseFloat(c.text, 64); err == nil && serial >= 10000 && serial < 100000 {
		if t, err := excelize.ExcelDateToTime(serial, d.from1904); err == nil && c.shown != "" {
			return t.Format(time.DateOnly), nil
		}
		return "", fmt.Errorf("%s is a spreadsheet's serial number, not a date: format the column as a date and save it again", c.text)
	}
	text := timeOfDay.ReplaceAllString(c.text, "")
	if len(text) == 8 && allDigits(text) {
		text = text[:4] + "-" + text[4:6] + "-" + text[6:]
	}
	var n []string
	month := 0
	for _, part := range datePart.FindAllString(fold(text), -1) {
		if allDigits(part) {
			n = append(n, part)
		} else if m := monthOf(part); m != 0 {
			month = m // the last match wins: "mardi" and "martes" come before the month
		}
	}
	var date string
	switch {
	case month != 0 && len(n) == 2 && len(n[0]) == 4:
		date = isoDate(n[0], strconv.Itoa(month), n[1])
	case month != 0 && len(n) == 2:
		date = isoDate(n[1], strconv.Itoa(month), n[0])
	case month != 0 || len(n) != 3:
	case len(n[0]) == 4:
		date = isoDate(n[0], n[1], n[2])
	case d.given == MonthFirst:
		date = isoDate(n[2], n[0], n[1])
	case d.given == DayFirst || strings.Contains(text, "."):
		date = isoDate(n[2], n[1], n[0])
	default:
		date = d.either(isoDate(n[2], n[1], n[0]), isoDate(n[2], n[0], n[1]), c.text, r, line)
	}
	if date == "" {
		return "", fmt.Errorf("invalid date %s: write it as 2026-12-31, or leave the column out with --columns %s=", quote(c.text), roleKeys[r])
	}
	return date, nil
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

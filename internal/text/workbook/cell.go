package workbook

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"
)

// Kind says what the cells of a column contain. A cell that does not fit its kind is text.
type Kind int

// Kinds of columns.
const (
	Text   Kind = iota
	Number      // decimal numbers such as -12.50
	Time        // dates and times as in RFC 3339; a time is stored as written, without its zone
)

// Column describes one column of a table.
type Column struct {
	Name string
	Kind Kind
}

// exactDigits is the number of decimal digits that spreadsheets keep of a number.
const exactDigits = 15

// styles are the cell formats of a workbook.
type styles struct {
	header, text, longNumber, date, time int
	number                               [19]int // by decimal places
}

// addStyles defines all formats in a fixed order, so that they have the same ids in every file.
func addStyles(f *excelize.File) (s styles, err error) {
	add := func(style excelize.Style) int {
		id, failed := f.NewStyle(&style)
		err = errors.Join(err, failed)
		return id
	}
	format := func(code string) int { return add(excelize.Style{CustomNumFmt: &code}) }
	const textFormat = 49 // "@": the cell stays text even after it is edited
	s.header = add(excelize.Style{Font: &excelize.Font{Bold: true}})
	s.text = add(excelize.Style{NumFmt: textFormat})
	s.longNumber = add(excelize.Style{NumFmt: textFormat, Alignment: &excelize.Alignment{Horizontal: "right"}})
	s.date, s.time = format("yyyy-mm-dd"), format("yyyy-mm-dd hh:mm:ss")
	for places := range s.number {
		s.number[places] = format(strings.TrimSuffix("#,##0."+strings.Repeat("0", places), "."))
	}
	return s, err
}

// cell converts a text that is not empty.
func (s *styles) cell(kind Kind, text string) excelize.Cell {
	switch kind {
	case Number:
		whole, fraction, _ := strings.Cut(strings.TrimPrefix(text, "-"), ".")
		if whole == "" || strings.Trim(whole+fraction, "0123456789") != "" {
			break
		}
		digits := strings.TrimLeft(whole+strings.TrimRight(fraction, "0"), "0")
		n, err := strconv.ParseFloat(text, 64)
		if err != nil || len(digits) > exactDigits || len(fraction) >= len(s.number) {
			return excelize.Cell{StyleID: s.longNumber, Value: text}
		}
		return excelize.Cell{StyleID: s.number[len(fraction)], Value: n}
	case Time:
		layout, style := time.RFC3339, s.time
		if len(text) == len(time.DateOnly) {
			layout, style = time.DateOnly, s.date
		}
		// Spreadsheets disagree about dates before March 1900.
		if t, err := time.Parse(layout, text); err == nil && t.Year() > 1900 {
			_, offset := t.Zone()
			const secondsPerDay, unixEpochDay = 24 * 60 * 60, 25569
			seconds := float64(t.Unix()+int64(offset)) + float64(t.Nanosecond()/1e6)/1e3
			return excelize.Cell{StyleID: style, Value: unixEpochDay + seconds/secondsPerDay}
		}
	}
	return excelize.Cell{StyleID: s.text, Value: text}
}

package worksheet

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

// Row is one row of a sheet.
type Row struct {
	Line   int // from 1
	Cells  []Cell
	Hidden bool // by hand, by a filter or by a height of zero
	Struck bool // some value is struck through, by its font or by a conditional format
	// Condition is the formula of a conditional format that may strike the row through, but that
	// this package cannot evaluate; "": there is none.
	Condition string
}

// Cell is one cell of a row.
type Cell struct {
	Stored  string
	Shown   string // as the number format displays it
	Number  bool   // it is stored as a number, as dates are too
	Boolean bool   // Stored is 0 or 1
	// Uncalculated is set for a formula without a result. That includes the 0 that libraries store
	// in its place when they leave the calculation to the spreadsheet.
	Uncalculated bool
	// Mixed is set if Stored joins characters that do not belong together: some are struck through,
	// or are a footnote mark on a number.
	Mixed bool

	emptyText bool // it holds "", which is not blank
}

// sheet is what has to be known about a sheet before its rows are read.
type sheet struct {
	part       string
	scanned    bool
	hidden     [][2]int // ranges of columns, from 1
	conditions []condition
}

// scanSheet checks the XML of a sheet, and finds its hidden columns and conditional formats.
func (b *Book) scanSheet(h *sheet) error {
	return b.scan(h.part, func(s *scanner, e xml.StartElement) error {
		switch e.Name.Local {
		case "col":
			if isTrue(attribute(e, "hidden")) || isZero(attribute(e, "width")) && isTrue(attribute(e, "customWidth")) {
				first, _ := strconv.Atoi(attribute(e, "min"))
				last, _ := strconv.Atoi(attribute(e, "max"))
				h.hidden = append(h.hidden, [2]int{first, last})
			}
		case "conditionalFormatting":
			var format conditionalFormat
			if err := s.decode(&format, e); err != nil {
				return err
			}
			if h.conditions = append(h.conditions, b.strikingConditions(format)...); len(h.conditions) > maxConditions {
				return fmt.Errorf("more than %d conditional formats strike text through", maxConditions)
			}
		}
		return nil
	})
}

// Rows reads a sheet three times in step: its XML, its stored values, and its displayed values.
type Rows struct {
	book          *Book
	sheet         *sheet
	xml           *scanner
	stored, shown *excelize.Rows
	line          int
}

// Rows starts to read one of Sheets. The caller must call Close. Error: the sheet is damaged.
func (b *Book) Rows(name string) (_ *Rows, err error) {
	r := &Rows{book: b, sheet: cmp.Or(b.sheets[name], &sheet{})}
	if !r.sheet.scanned {
		if err := b.scanSheet(r.sheet); err != nil {
			return nil, damaged(err)
		}
		r.sheet.scanned = true
	}
	if r.xml, err = b.open(r.sheet.part); err != nil {
		return nil, damaged(err)
	}
	if r.stored, err = b.file.Rows(name); err == nil {
		r.shown, err = b.file.Rows(name)
	}
	if err != nil {
		r.Close()
		return nil, damaged(err)
	}
	return r, nil
}

// Close ends the reading.
func (r *Rows) Close() {
	_ = r.xml.Close() // it was only read
	for _, rows := range []*excelize.Rows{r.stored, r.shown} {
		if rows != nil {
			_ = rows.Close()
		}
	}
}

// Hides reports whether a column, counted from 0, is hidden.
func (r *Rows) Hides(column int) bool {
	return slices.ContainsFunc(r.sheet.hidden, func(span [2]int) bool { return span[0] <= column+1 && column+1 <= span[1] })
}

type rowXML struct {
	Line   int    `xml:"r,attr"`
	Hidden string `xml:"hidden,attr"`
	Height string `xml:"ht,attr"`
	Cells  []struct {
		Name    string    `xml:"r,attr"`
		Style   int       `xml:"s,attr"`
		Type    string    `xml:"t,attr"`
		Formula *struct{} `xml:"f"`
		Value   *string   `xml:"v"`
		Inline  richText  `xml:"is"`
	} `xml:"c"`
}

// Next returns the next row that the sheet stores. Errors: io.EOF, also on every later call; the
// sheet is damaged.
func (r *Rows) Next() (Row, error) {
	for {
		e, err := r.xml.next()
		if errors.Is(err, io.EOF) {
			return Row{}, io.EOF
		}
		if err != nil {
			return Row{}, damaged(err)
		}
		if e.Name.Local == "row" && r.xml.depth == 3 {
			row, err := r.read(e)
			if err != nil {
				return row, damaged(err)
			}
			return row, nil
		}
	}
}

func (r *Rows) read(e xml.StartElement) (row Row, err error) {
	var x rowXML
	if err := r.xml.decode(&x, e); err != nil {
		return row, err
	}
	row = Row{Line: cmp.Or(x.Line, r.line+1), Hidden: isTrue(x.Hidden) || isZero(x.Height)}
	if row.Cells, err = r.values(row.Line); err != nil {
		return row, err
	}
	column := 0
	for _, c := range x.Cells {
		column++
		if c.Name != "" {
			if column, _, err = excelize.CellNameToCoordinates(c.Name); err != nil {
				return row, err
			}
		}
		if column > len(row.Cells) { // the library leaves out empty cells at the end
			continue
		}
		cell, mark := &row.Cells[column-1], c.Inline.marking()
		if c.Type == "s" && c.Value != nil {
			index, _ := strconv.Atoi(strings.TrimSpace(*c.Value))
			mark = r.book.marked[index]
		}
		cell.Number, cell.Boolean, cell.Mixed = c.Type == "" || c.Type == "n", c.Type == "b", mark == mixed
		if cell.Number && r.book.localStyles[c.Style] {
			cell.Shown = strings.Replace(cell.Shown, "$", "", 1)
		}
		isEmptyText := c.Type == "str" && c.Value != nil
		cell.emptyText = cell.Stored == "" && c.Value != nil && (isEmptyText || c.Type == "s")
		cell.Uncalculated = c.Formula != nil && (cell.Stored == "" && !isEmptyText || isZero(cell.Stored) && r.book.recalculates)
		row.Struck = row.Struck || cell.Stored != "" && (mark == struck || r.book.struckStyles[c.Style])
	}
	for i := range r.sheet.conditions {
		r.sheet.conditions[i].apply(&row)
	}
	return row, nil
}

// values advances the library's readers to a line, and returns its values.
func (r *Rows) values(line int) ([]Cell, error) {
	if line <= r.line {
		return nil, fmt.Errorf("row %d follows row %d", line, r.line)
	}
	for ; r.line < line; r.line++ {
		if !r.stored.Next() || !r.shown.Next() {
			return nil, cmp.Or(r.stored.Error(), io.ErrUnexpectedEOF)
		}
	}
	stored, err := r.stored.Columns(excelize.Options{RawCellValue: true})
	shown, errShown := r.shown.Columns()
	cells := make([]Cell, len(stored))
	for i := range cells {
		cells[i].Stored = stored[i]
		if i < len(shown) {
			cells[i].Shown = shown[i]
		}
	}
	return cells, errors.Join(err, errShown)
}

package workbook

import (
	"archive/zip"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/xuri/excelize/v2"
)

// sampleRows is how many rows decide the widths of a sheet's columns.
const sampleRows = 500

// Writer writes one workbook. After an error it writes nothing more, and returns that error.
//
// The library keeps a large buffer for each sheet until its file is closed. Each sheet is therefore
// built in a file of its own and copied to the archive; the last file supplies the remaining parts.
type Writer struct {
	archive   *zip.Writer
	name      string // of the first sheet
	sheetRows int    // the most rows of a sheet, including the header
	sheets    int    // begun so far
	long      int
	err       error

	// The current sheet.
	columns []Column
	rows    int        // including the header
	sample  [][]string // its first rows, until file is created
	file    *excelize.File
	stream  *excelize.StreamWriter
	styles  styles
}

// NewWriter returns a Writer whose sheets are called name, "name 2" and so on.
func NewWriter(out io.Writer, name string) *Writer {
	return &Writer{archive: zip.NewWriter(out), name: name, sheetRows: excelize.TotalRows}
}

// Sheets returns the number of sheets so far.
func (w *Writer) Sheets() int { return w.sheets }

// LongNumbers returns how many numbers were stored as text, because they have too many digits.
func (w *Writer) LongNumbers() int { return w.long }

// Table begins a table on a new sheet.
func (w *Writer) Table(columns []Column) {
	if w.sheets > 0 {
		w.endSheet(false)
	}
	w.sheets++
	w.columns, w.rows = columns, 1
}

// Row appends a row to the current table. It must have one cell per column.
func (w *Writer) Row(cells []string) error {
	if w.rows == w.sheetRows {
		w.Table(w.columns)
	}
	w.rows++
	switch {
	case w.err != nil:
	case w.file != nil:
		w.err = w.setRow(w.rows, cells)
	default:
		if w.sample = append(w.sample, slices.Clone(cells)); len(w.sample) == sampleRows {
			w.err = w.beginSheet()
		}
	}
	return w.err
}

// Close completes the workbook and removes its temporary files. It or Discard must be called, also
// after an error.
func (w *Writer) Close() error {
	if w.sheets == 0 {
		w.Table(nil) // a workbook needs a sheet
	}
	w.endSheet(true)
	if w.err != nil {
		return w.err
	}
	return w.archive.Close()
}

// Discard ends the Writer in place of Close, and removes its temporary files. What has been written,
// if anything, is not a workbook that can be opened.
func (w *Writer) Discard() {
	w.err = cmp.Or(w.err, errDiscarded)
	w.endSheet(true)
}

var errDiscarded = errors.New("the workbook was discarded")

// beginSheet creates the current sheet and writes the header and the sample.
func (w *Writer) beginSheet() (err error) {
	w.file = excelize.NewFile()
	name := w.name
	if err := w.file.SetSheetName("Sheet1", name); err != nil {
		return err
	}
	for n := 2; n <= w.sheets; n++ {
		name = fmt.Sprintf("%s %d", w.name, n)
		if _, err := w.file.NewSheet(name); err != nil {
			return err
		}
	}
	if w.styles, err = addStyles(w.file); err != nil {
		return err
	}
	if w.stream, err = w.file.NewStreamWriter(name); err != nil {
		return err
	}
	header := make([]any, len(w.columns))
	for i, c := range w.columns {
		header[i] = excelize.Cell{StyleID: w.styles.header, Value: c.Name}
		err = cmp.Or(err, w.stream.SetColWidth(i+1, i+1, w.width(i)))
	}
	err = cmp.Or(err, w.stream.SetPanes(&excelize.Panes{Freeze: true, YSplit: 1, TopLeftCell: "A2", ActivePane: "bottomLeft"}))
	err = cmp.Or(err, w.stream.SetRow("A1", header))
	for i, cells := range w.sample {
		err = cmp.Or(err, w.setRow(i+2, cells))
	}
	return err
}

// width returns a column's width in characters. Numbers get room for separators and for larger
// values further down, because a spreadsheet shows ### in place of a number that does not fit.
func (w *Writer) width(column int) float64 {
	chars := len(w.columns[column].Name)
	for _, cells := range w.sample {
		chars = max(chars, utf8.RuneCountInString(cells[column]))
	}
	switch w.columns[column].Kind {
	case Number:
		chars += 4
	case Time:
		chars = min(chars, len("2006-01-02 15:04:05"))
	}
	return min(1.2*float64(chars)+2, 60)
}

func (w *Writer) setRow(row int, cells []string) error {
	values := make([]any, len(cells))
	for i, text := range cells {
		if text == "" {
			continue
		}
		cell := w.styles.cell(w.columns[i].Kind, text)
		values[i] = cell
		if cell.StyleID == w.styles.longNumber {
			w.long++
		}
	}
	return w.stream.SetRow(fmt.Sprintf("A%d", row), values)
}

// endSheet copies the current sheet to the archive, and with last also the workbook's other parts.
func (w *Writer) endSheet(last bool) {
	if w.err == nil && w.file == nil {
		w.err = w.beginSheet()
	}
	if w.err == nil {
		w.err = w.stream.Flush()
	}
	if w.err == nil {
		part := parts{Writer: w.archive, sheet: fmt.Sprintf("%s%d.xml", sheetPrefix, w.sheets), others: last}
		w.file.SetZipWriter(func(io.Writer) excelize.ZipWriter { return part })
		_, w.err = w.file.WriteToBuffer() // the buffer stays empty
	}
	if w.file != nil {
		w.err = cmp.Or(w.err, w.file.Close())
	}
	w.file, w.stream, w.sample = nil, nil, nil
}

const sheetPrefix = "xl/worksheets/sheet"

// parts passes selected parts of a file to the archive.
type parts struct {
	*zip.Writer
	sheet  string
	others bool // also pass the parts that are not sheets
}

func (p parts) Create(name string) (io.Writer, error) {
	if name != p.sheet && (!p.others || strings.HasPrefix(name, sheetPrefix)) {
		return io.Discard, nil
	}
	return p.Writer.Create(name)
}

// Close leaves the archive open for the next sheet.
func (parts) Close() error { return nil }

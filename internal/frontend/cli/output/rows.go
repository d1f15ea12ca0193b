package output

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strings"

	"raftbank/internal/text/csvtable"
	"raftbank/internal/text/safetext"
)

// alignedRowsMax is how many rows of the table format are aligned together. A longer table is
// printed in blocks, each with a header.
const alignedRowsMax = 10_000

// Rows prints one table row by row, in memory that does not grow with the table.
type Rows struct {
	// Write prints or buffers a row, which it may keep or change. It returns the first write error.
	Write func(row []string) error
	// Close prints what is buffered. It returns the first write error.
	Close func() error
}

// Print prints a whole table; see NewRows. The caller learns of write errors through w.
func (s Style) Print(w io.Writer, columns, optional string, rows [][]string) {
	out := s.NewRows(w, columns, optional)
	for _, row := range rows {
		_ = out.Write(slices.Clone(row))
	}
	_ = out.Close()
}

// NewRows begins a table. columns lists the column names, separated by spaces. The prefix "#" marks
// a number, ">" a right-aligned column, and "." a column without a header.
//
// The table format shows what fits the terminal: optional lists the columns that it may drop, the
// least useful first. The column id is shortened instead. All other formats have every column.
func (s Style) NewRows(w io.Writer, columns, optional string) Rows {
	cols := parseColumns(columns)
	if s.Workbook != nil {
		return Rows{Write: csvtable.NewSheet(s.Workbook, exported(cols)), Close: func() error { return nil }}
	}
	if s.Format == CSV {
		return s.csvRows(w, cols)
	}
	buffered := bufio.NewWriter(w)
	if s.Format == Table {
		return s.alignedRows(buffered, cols, optional)
	}
	header := make([]string, len(cols))
	for i, c := range cols {
		header[i] = c.name
	}
	rows := Rows{Close: buffered.Flush, Write: func(row []string) error {
		for i, cell := range row {
			row[i] = plainCell(cell)
		}
		_, err := buffered.WriteString(strings.Join(row, "\t") + "\n")
		return err
	}}
	_ = rows.Write(header) // the buffer keeps the error
	return rows
}

// plainCell turns a cell into one field for awk.
func plainCell(s string) string {
	if s == "" {
		return "-"
	}
	return strings.Join(strings.Fields(safetext.Escape(s)), "_")
}

// exported returns the columns of CSV or a workbook.
func exported(cols []column) []csvtable.Column {
	columns := make([]csvtable.Column, len(cols))
	for i, c := range cols {
		columns[i] = csvtable.Column{Name: c.name, Numeric: c.right}
	}
	return columns
}

func (s Style) csvRows(w io.Writer, cols []column) Rows {
	out := csvtable.NewWriter(w, exported(cols), s.IsBankAccount)
	_ = out.WriteHeader() // the buffer keeps the error
	return Rows{Write: out.Write, Close: out.Flush}
}

func (s Style) alignedRows(w *bufio.Writer, cols []column, optional string) Rows {
	var rows [][]string
	flush := func() error {
		for _, line := range s.fit(cols, optional, rows) {
			_, _ = fmt.Fprintln(w, line) // Flush returns the error
		}
		rows = nil
		return w.Flush()
	}
	return Rows{Close: flush, Write: func(row []string) (err error) {
		if len(rows) == alignedRowsMax {
			err = flush()
		}
		rows = append(rows, row)
		return err
	}}
}

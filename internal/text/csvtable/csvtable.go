package csvtable

import (
	"encoding/csv"
	"io"
	"slices"
	"strings"

	"raftbank/internal/text/safetext"
)

// Column describes one column of a table.
type Column struct {
	Name    string
	Numeric bool // its cells can be negative numbers
}

// IsAccountColumn reports whether the cells of the column with this name are accounts.
func IsAccountColumn(name string) bool {
	return slices.Contains([]string{"account", "name", "from", "to", "counterparty", "from_name", "to_name", "summary_from", "summary_to"}, name)
}

// Writer writes the rows of one table. It buffers them until Flush.
type Writer struct {
	out           *csv.Writer
	columns       []Column
	isBankAccount func(name string) bool
}

// NewWriter returns a writer for a table. isBankAccount reports whether a name that begins with @
// is one of the bank's own accounts.
func NewWriter(w io.Writer, columns []Column, isBankAccount func(name string) bool) *Writer {
	return &Writer{out: csv.NewWriter(w), columns: columns, isBankAccount: isBankAccount}
}

// WriteHeader writes the names of the columns.
func (w *Writer) WriteHeader() error {
	names := make([]string, len(w.columns))
	for i, c := range w.columns {
		names[i] = c.Name
	}
	return w.out.Write(names)
}

// Write writes a row with one cell per column. It may change the row.
func (w *Writer) Write(row []string) error {
	for i, cell := range row {
		row[i] = w.protect(w.columns[i], cell)
	}
	return w.out.Write(row)
}

// Flush writes what is buffered, and returns the first write error.
func (w *Writer) Flush() error {
	w.out.Flush()
	return w.out.Error()
}

// protect keeps a spreadsheet from evaluating a cell. Negative amounts and the bank's own accounts
// also begin with a formula's sign, but users do not choose them, and scripts rely on their form.
func (w *Writer) protect(col Column, cell string) string {
	if col.Numeric && strings.Trim(strings.TrimPrefix(cell, "-"), "0123456789.") == "" {
		return cell
	}
	if strings.HasPrefix(cell, "@") && IsAccountColumn(col.Name) {
		first, _, _ := strings.Cut(cell, " + ") // a statement lists all counterparties in one cell
		if w.isBankAccount(first) {
			return cell
		}
	}
	return safetext.CSVCell(cell)
}

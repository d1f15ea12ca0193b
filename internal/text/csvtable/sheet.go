package csvtable

import (
	"slices"

	"raftbank/internal/text/safetext"
	"raftbank/internal/text/workbook"
)

// NewSheet begins a table in a workbook, and returns the function that writes a row, which it may
// change. The sheet has the cells that a Writer would write, with numbers and times as such.
func NewSheet(book *workbook.Writer, columns []Column) (write func(row []string) error) {
	header := make([]workbook.Column, len(columns))
	for i, c := range columns {
		header[i].Name = c.Name
		switch {
		case IsAccountColumn(c.Name): // an account number is not a quantity
		case c.Numeric:
			header[i].Kind = workbook.Number
		case slices.Contains([]string{"time", "at", "until", "date", "value_date", "committed_at", "expires_at", "effective_date"}, c.Name):
			header[i].Kind = workbook.Time
		}
	}
	book.Table(header)
	return func(row []string) error {
		for i, cell := range row {
			row[i] = safetext.Escape(cell)
		}
		return book.Row(row)
	}
}

package cli

import (
	"bufio"
	"encoding/csv"
	"fmt"
	"io"
	"slices"
	"strings"

	"raftbank/internal/text/safetext"
	"raftbank/internal/text/workbook"
)

// alignedRowsMax is how many rows of the table format are aligned together. A longer table is
// printed in blocks, each with a header.
const alignedRowsMax = 10_000

// accountColumnNames are the columns whose cells name accounts.
var accountColumnNames = []string{"account", "name", "from", "to", "counterparty", "from_name", "to_name"}

// rowWriter prints one table row by row, in memory that does not grow with the table.
type rowWriter struct {
	// write prints or buffers a row, which it may keep or change. It returns the first write error.
	write func(row []string) error
	// close prints what is buffered. It returns the first write error.
	close func() error
}

// grid prints a whole table; see newRows. The caller learns of write errors through w.
func (a *App) grid(w io.Writer, names, spare string, rows [][]string) {
	out := a.newRows(w, names, spare)
	for _, row := range rows {
		_ = out.write(slices.Clone(row))
	}
	_ = out.close()
}

// newRows begins a table in the App's format; names is as for columns. The table format shows what
// fits the terminal: spare lists the columns to leave out, the least useful first. The column id is
// shortened instead. All other formats have every column.
func (a *App) newRows(w io.Writer, names, spare string) rowWriter {
	cols := columns(names)
	if out, ok := a.Out.(*workbookOutput); ok {
		return sheetRows(out.book, cols)
	}
	buffered := bufio.NewWriter(w)
	if a.Format == FormatTable {
		return a.alignedRows(buffered, cols, spare)
	}
	header := make([]string, len(cols))
	for i, c := range cols {
		header[i] = c.name
	}
	rows := rowWriter{close: buffered.Flush, write: func(row []string) error {
		for i, cell := range row {
			row[i] = plainCell(cell)
		}
		_, err := buffered.WriteString(strings.Join(row, "\t") + "\n")
		return err
	}}
	if a.Format == FormatCSV {
		out := csv.NewWriter(buffered) // it uses the same buffer
		rows.write = func(row []string) error {
			for i, cell := range row {
				row[i] = a.csvCell(cols[i], cell)
			}
			return out.Write(row)
		}
	}
	_ = rows.write(header) // the buffer keeps the error
	return rows
}

// plainCell turns a cell into one field for awk.
func plainCell(s string) string {
	if s == "" {
		return "-"
	}
	return strings.Join(strings.Fields(safetext.Escape(s)), "_")
}

// csvCell protects a cell against spreadsheets. Negative amounts and the bank's own accounts also
// begin with a formula's sign, but users do not choose them, and scripts rely on their form.
func (a *App) csvCell(col column, cell string) string {
	if col.right && strings.Trim(strings.TrimPrefix(cell, "-"), "0123456789.") == "" {
		return cell
	}
	if strings.HasPrefix(cell, "@") && slices.Contains(accountColumnNames, col.name) && a.Topology != nil {
		first, _, _ := strings.Cut(cell, " + ") // a statement lists all counterparties in one cell
		if _, ok := a.Topology.BankAccount(first); ok {
			return cell
		}
	}
	return safetext.CSVCell(cell)
}

func (a *App) alignedRows(w *bufio.Writer, cols []column, spare string) rowWriter {
	var rows [][]string
	flush := func() error {
		for _, line := range a.fit(cols, spare, rows) {
			_, _ = fmt.Fprintln(w, line) // Flush returns the error
		}
		rows = nil
		return w.Flush()
	}
	return rowWriter{close: flush, write: func(row []string) (err error) {
		if len(rows) == alignedRowsMax {
			err = flush()
		}
		rows = append(rows, row)
		return err
	}}
}

func sheetRows(book *workbook.Writer, cols []column) rowWriter {
	header := make([]workbook.Column, len(cols))
	for i, c := range cols {
		header[i].Name = c.name
		switch {
		case slices.Contains(accountColumnNames, c.name): // an account number is not a quantity
		case c.right:
			header[i].Kind = workbook.Number
		case slices.Contains([]string{"time", "at", "until", "date", "value_date"}, c.name):
			header[i].Kind = workbook.Time
		}
	}
	book.Table(header)
	return rowWriter{close: func() error { return nil }, write: func(row []string) error {
		for i, cell := range row {
			row[i] = safetext.Escape(cell)
		}
		return book.Row(row)
	}}
}

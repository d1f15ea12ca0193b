package payrun

import (
	"bufio"
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"strings"

	"raftbank/internal/text/workbook"
)

// lineWriter writes the lines of a payment file.
type lineWriter struct {
	// printf writes one line, which may be empty or a comment.
	printf func(format string, args ...any)
	// close completes the file, and returns the first error.
	close func() error
}

func textLines(out io.Writer) lineWriter {
	w := bufio.NewWriter(out)
	return lineWriter{close: w.Flush, printf: func(format string, args ...any) { _, _ = fmt.Fprintf(w, format+"\n", args...) }}
}

// sheetLines writes a workbook that begins with a header. A comment takes one cell, and other
// lines must come from payfile.Payment.Row. All cells are text, so that they read back exactly.
func sheetLines(out io.Writer, header string) lineWriter {
	var columns []workbook.Column
	for name := range strings.SplitSeq(header, ",") {
		columns = append(columns, workbook.Column{Name: name})
	}
	book := workbook.NewWriter(out, "rejected")
	book.Table(columns)
	var failed error
	return lineWriter{close: func() error { return cmp.Or(book.Close(), failed) }, printf: func(format string, args ...any) {
		line, row := fmt.Sprintf(format, args...), make([]string, len(columns))
		switch {
		case line == "" || line == header:
			return
		case line[0] == '#':
			row[0] = line
		default:
			cells, err := csv.NewReader(strings.NewReader(line)).Read()
			failed = cmp.Or(failed, err)
			copy(row, cells)
		}
		_ = book.Row(row) // Close returns the error
	}}
}

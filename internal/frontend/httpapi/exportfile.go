package httpapi

import (
	"cmp"
	"strings"

	"raftbank/internal/frontend/lists"
	"raftbank/internal/text/csvtable"
	"raftbank/internal/text/spool"
	"raftbank/internal/text/workbook"
)

// byteOrderMark makes Excel read a CSV file as UTF-8.
const byteOrderMark = "\ufeff"

// exportFile is the body of an export's response.
type exportFile struct {
	content spool.Spool // one record per write
	size    int
	row     []string
	write   func(row []string) error
	// end completes the file, unless it is given an error. It returns the first error.
	end func(error) error
}

// newExportFile begins a workbook with a sheet of this name, or CSV, which has a byte-order mark if it
// is for a browser.
func newExportFile(names lists.Columns, sheet string, xlsx, forBrowser bool) *exportFile {
	columns := make([]csvtable.Column, len(names))
	for i, name := range names {
		columns[i].Name, columns[i].Numeric = strings.CutPrefix(name, "#")
	}
	f := &exportFile{content: spool.Spool{Random: xlsx}, row: make([]string, len(columns))}
	if xlsx {
		book := workbook.NewWriter(f, sheet)
		f.write, f.end = csvtable.NewSheet(book, columns), func(err error) error {
			if err != nil {
				book.Discard()
				return err
			}
			return book.Close()
		}
		return f
	}
	if forBrowser {
		_, _ = f.Write([]byte(byteOrderMark)) // cannot fail: so little data stays in memory
	}
	// Every account in an export was named by the bank, and a customer's name never begins with @.
	out := csvtable.NewWriter(f, columns, func(string) bool { return true })
	_ = out.WriteHeader() // Flush returns the error
	f.write, f.end = out.Write, func(err error) error { return cmp.Or(err, out.Flush()) }
	return f
}

// addPage writes the rows of a record of export.pages.
func (f *exportFile) addPage(page *spool.Fields) error {
	for range page.Uint() {
		for i := range f.row {
			f.row[i] = page.Text()
		}
		if err := f.write(f.row); err != nil {
			return err
		}
	}
	return nil
}

// Write implements io.Writer.
func (f *exportFile) Write(b []byte) (int, error) {
	f.size += len(b)
	return len(b), f.content.Add(spool.Record(nil).Text(string(b)))
}

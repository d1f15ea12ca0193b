package checkcmd

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/lists"
	"raftbank/internal/support/platform"
	"raftbank/internal/text/workbook"
)

// book is the table of all balances that audit --accounts writes and account import reads. A nil
// book stands for an audit without that flag.
type book struct {
	app   *app.App
	path  string           // "-" is stdout
	out   io.Writer        // the temporary file, or stdout
	part  *os.File         // the temporary file
	sheet *workbook.Writer // nil for CSV
	rows  *output.Rows     // nil before the first page
}

// newBook begins a book, unless path is empty. The file gets its name only when it is complete,
// because account import could not tell a partial file from a complete one. Error: usage.
func newBook(a *app.App, path string) (*book, error) {
	switch path {
	case "":
		return nil, nil
	case "-":
		return &book{app: a, path: path, out: a.Out}, nil
	}
	if err := output.CheckExtension("--accounts", path, ".csv", ".xlsx"); err != nil {
		return nil, err
	}
	if _, err := os.Lstat(path); err == nil {
		return nil, exit.Usagef("--accounts: %s already exists", path).Hint("choose a different file name")
	}
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*.part")
	if err != nil {
		return nil, exit.Usagef("--accounts: %v", err)
	}
	b := &book{app: a, path: path, out: f, part: f}
	if output.IsWorkbookName(path) {
		b.sheet = workbook.NewWriter(f, "balances")
	}
	return b, nil
}

// add writes a page of accounts, which may be empty.
func (b *book) add(accounts []client.AccountInfo) (err error) {
	if b.rows == nil {
		style := output.Style{Format: output.CSV, Workbook: b.sheet, IsBankAccount: func(string) bool { return true }} // the bank named them all
		b.rows = new(style.NewRows(b.out, lists.Closing.Command.String(), ""))
	}
	format := b.app.ListFormat()
	for i := range accounts {
		err = cmp.Or(err, b.rows.Write(lists.Closing.Command.Cells(format.ClosingBalance(&accounts[i]))))
	}
	return err
}

// addAt writes every account as it was at a final time.
func (b *book) addAt(ctx context.Context, c app.Backend, at time.Time) error {
	for after := ""; ; {
		accounts, next, err := c.ClosingAt(ctx, at, after)
		if err == nil {
			err = b.add(accounts)
		}
		after = next
		if err != nil || next == "" {
			return err
		}
	}
}

// close ends the book. Unless it is complete, its file is removed, and stdout gets a last line that
// says so.
func (b *book) close(complete bool) (err error) {
	if b == nil {
		return nil
	}
	if complete {
		err = b.add(nil) // a bank without accounts still has a header
	}
	if b.rows != nil {
		err = cmp.Or(err, b.rows.Close())
		if !complete && b.part == nil {
			_, _ = io.WriteString(b.out, app.IncompleteLine) // the command fails anyway
		}
	}
	if b.part == nil {
		return err
	}
	if b.sheet != nil {
		err = cmp.Or(err, b.sheet.Close())
		b.app.WarnOfLongNumbers(b.sheet)
	}
	defer func() { _ = os.Remove(b.part.Name()) }()
	if err = errors.Join(err, b.part.Sync(), b.part.Close()); !complete || err != nil {
		return err
	}
	err = os.Link(b.part.Name(), b.path) // Rename would overwrite a file that has appeared meanwhile
	if _, missing := os.Lstat(b.path); err != nil && errors.Is(missing, fs.ErrNotExist) {
		err = platform.Rename(b.part.Name(), b.path) // some file systems have no links
	}
	return err
}

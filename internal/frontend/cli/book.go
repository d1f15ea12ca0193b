package cli

import (
	"cmp"
	"context"
	"encoding/csv"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
)

// A book is every account as CSV: audit --accounts writes one, account import takes one over.

var bookColumns = []string{"name", "currency", "balance", "credit_line", "state"}

// bookRow returns the cells of bookColumns.
func (a *App) bookRow(x *client.AccountInfo) []string {
	money := func(n string) string { return a.decimals(n, client.Currency(x.Currency)) }
	return []string{cmp.Or(x.Name, x.Account), x.Currency, money(x.Balance), money(x.CreditLine), string(x.State)}
}

// closeBooks writes every account as a cut found it.
func (a *App) closeBooks(ctx context.Context, c backend, cut uint32, out io.Writer) error {
	w := csv.NewWriter(out)
	_ = w.Write(bookColumns) // Flush tells
	err := c.Closing(ctx, cut, func(accounts []client.AccountInfo) error {
		for _, x := range accounts {
			if x.State == client.AccountClosed && x.Balance != "0" {
				x.State = client.AccountOpen // it was closed after the cut
			}
			_ = w.Write(a.bookRow(&x))
		}
		return nil
	})
	w.Flush()
	return cmp.Or(err, w.Error())
}

// newBook makes the file of a closing. It gets its name with done, once it is whole: half a book would be imported like a small one.
func (a *App) newBook(path string) (out io.Writer, done func(whole bool) error, err error) {
	if path == "-" {
		return a.Out, func(bool) error { return nil }, nil
	}
	if _, err := os.Lstat(path); err == nil {
		return nil, nil, exit.Usagef("--accounts: %s already exists", path).Hint("choose a different file name")
	}
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*.part")
	if err != nil {
		return nil, nil, exit.Usagef("--accounts: %v", err)
	}
	return f, func(whole bool) error {
		err := errors.Join(f.Sync(), f.Close())
		if whole && err == nil {
			err = os.Link(f.Name(), path) // Rename would overwrite what has come meanwhile
			if _, missing := os.Lstat(path); err != nil && errors.Is(missing, fs.ErrNotExist) {
				err = os.Rename(f.Name(), path) // some file systems have no links
			}
		}
		_ = os.Remove(f.Name())
		return err
	}, nil
}

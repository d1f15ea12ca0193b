package cli

import (
	"io"
	"os"
	"strconv"

	"golang.org/x/term"

	"raftbank/internal/frontend/cli/output"
)

// style returns how this command prints tables.
func (a *App) style() output.Style {
	s := output.Style{Format: a.Format, Width: a.width(), NoColor: a.NoColor, ShortenIDs: a.ids.shorten}
	s.IsBankAccount = func(name string) bool {
		_, ok, _ := a.companyNumber(name) // a name that cannot be confirmed is escaped
		return ok
	}
	if out, ok := a.Out.(*workbookOutput); ok {
		s.Workbook = out.book
	}
	return s
}

// grid prints a table in the command's format; see output.Style.NewRows.
func (a *App) grid(w io.Writer, columns, optional string, rows [][]string) {
	a.style().Print(w, columns, optional, rows)
}

// width returns the width of the terminal, or else the value of COLUMNS, or else the default.
func (a *App) width() int {
	if f, ok := a.screen.(*os.File); ok {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil && width > 0 {
			return width
		}
	}
	if width, err := strconv.Atoi(a.Getenv("COLUMNS")); err == nil && width > 0 {
		return width
	}
	return output.DefaultWidth
}

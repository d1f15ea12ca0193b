package app

import (
	"io"
	"os"
	"strconv"

	"golang.org/x/term"

	"raftbank/internal/frontend/cli/output"
)

// Style returns how this command prints tables.
func (a *App) Style() output.Style {
	s := output.Style{Format: a.Format, Width: a.Width(), NoColor: a.NoColor, ShortenIDs: a.IDs.Shorten}
	s.IsBankAccount = func(name string) bool {
		_, ok, _ := a.CompanyNumber(name) // a name that cannot be confirmed is escaped
		return ok
	}
	if out, ok := a.Out.(*workbookOutput); ok {
		s.Workbook = out.book
	}
	return s
}

// Grid prints a table in the command's format; see output.Style.NewRows.
func (a *App) Grid(w io.Writer, columns, optional string, rows [][]string) {
	a.Style().Print(w, columns, optional, rows)
}

// Width returns the width of the terminal, or else the value of COLUMNS, or else the default.
func (a *App) Width() int {
	if f, ok := a.Screen.(*os.File); ok {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil && width > 0 {
			return width
		}
	}
	if width, err := strconv.Atoi(a.Getenv("COLUMNS")); err == nil && width > 0 {
		return width
	}
	return output.DefaultWidth
}

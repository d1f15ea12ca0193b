package app

import (
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/text/human"
	"raftbank/internal/text/workbook"
)

// withoutTable lists the commands that print no table, and so cannot write a workbook.
var withoutTable = []string{"abandon", "client", "config", "demo", "init", "key change", "replace", "server", "start", "token create", "token renew", "token revoke", "version", "webhook"}

// paying lists the commands whose exit code reports what became of the money, even if their output
// cannot be written.
var paying = []string{"transfer", "resolve", "cancel", "hold", "hold capture", "hold adjust", "refund", "reverse"}

// workbookOutput is a command's Out with -o xlsx. Tables go to the workbook, and any other text
// goes to stderr, where it cannot damage the file.
type workbookOutput struct {
	io.Writer
	book       *workbook.Writer
	incomplete bool // a list has broken off, so the workbook must not be written
}

// RunFormatted runs a command, and with -o xlsx collects its tables in a workbook on Out.
func (a *App) RunFormatted(cmd *cobra.Command, run func() error) error {
	if a.Format != output.XLSX || !cmd.HasParent() {
		return run()
	}
	name := strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()+" ")
	if err := a.checkWorkbook(cmd, name); err != nil {
		return err
	}
	out := a.Out
	book := workbook.NewWriter(out, name)
	tables := &workbookOutput{Writer: a.Err, book: book}
	a.Out = tables
	err := run()
	a.Out = out
	if err != nil && (book.Sheets() == 0 || tables.incomplete) {
		book.Discard()
		return err
	}
	switch failed := book.Close(); {
	case failed != nil && err == nil && !slices.Contains(paying, name):
		return errOutput(failed)
	case failed != nil && slices.Contains(paying, name):
		a.Tellf("%v", errOutput(failed))
	case failed == nil:
		a.WarnOfLongNumbers(book)
		if n := book.Sheets(); n > 1 {
			a.Notef("the workbook has %d sheets", n)
		}
	}
	return err
}

// WarnOfLongNumbers tells the user if a workbook has numbers that were written as text.
func (a *App) WarnOfLongNumbers(book *workbook.Writer) {
	if n := book.LongNumbers(); n > 0 {
		a.Tellf("the workbook stores %s as text, because spreadsheets keep only 15 digits; sums leave such cells out", human.Plural(n, "number"))
	}
}

// checkWorkbook refuses -o xlsx where it cannot work, before the command does anything.
func (a *App) checkWorkbook(cmd *cobra.Command, name string) error {
	flag := func(name string) string {
		if f := cmd.Flag(name); f != nil && f.Changed {
			return f.Value.String()
		}
		return ""
	}
	switch {
	case slices.Contains(withoutTable, name):
		return exit.Usagef("-o xlsx is not available for %s, which prints no table", name).Hint("use -o plain or -o json")
	case a.InShell:
		return exit.Usagef("-o xlsx is not available in the shell").Hint("run the command outside the shell, and redirect its output to a file")
	case flag("watch") == "true":
		return exit.Usagef("--watch cannot be used with -o xlsx, which writes a single workbook").Hint("use -o jsonl")
	case flag("follow") == "true":
		return exit.Usagef("--follow cannot be used with -o xlsx, which writes a single workbook").Hint("use -o csv")
	case name == "audit" && flag("accounts") == "-":
		return exit.Usagef("--accounts - writes CSV to stdout and cannot be used with -o xlsx").Hint("give --accounts a file name")
	case IsTerminal(a.Out):
		return exit.Usagef("-o xlsx writes a binary file, which a terminal cannot show").Hint("redirect the output by adding: > %s.xlsx", cmd.Name())
	}
	return nil
}

package filecmd

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"raftbank/examples"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/files/payrun"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
)

// linesShown is how many invalid lines are listed on stderr.
const linesShown = 50

// tableAccounts bounds the names that the client caches while it works through a file.
const tableAccounts = 1 << 16

// tableArgs are the arguments that file-transfer and account import share.
type tableArgs struct {
	File        string // "-" is standard input
	Columns     []string
	Sheet       string
	DecimalMark string
	DateOrder   string
	Encoding    string // "": Unicode
	From        string // the payer of every line; "": the file names the payers
	DryRun      bool
	Strict      bool

	FailOnWarning bool
}

// addFlags defines the flags that say how to read a table. keys lists the keys of --columns.
func (t *tableArgs) addFlags(f *pflag.FlagSet, keys string) {
	f.StringSliceVar(&t.Columns, "columns", nil, "`KEY=COLUMN` pairs that say what the columns are; KEY is "+keys+" or ignore, and COLUMN is a header, a letter, a number, or empty for none. "+
		"To state the unit of money, add _minor or _whole to its KEY")
	f.BoolVar(&t.Strict, "strict", false, "refuse the file unless every column has one of raftbank's own headers or is named in --columns")
	f.BoolVar(&t.FailOnWarning, "fail-on-warning", false, "exit with code 2 before anything is sent if the file gets a warning")
	f.StringVar(&t.Sheet, "sheet", "", "read the sheet with this `NAME` or number from a workbook that has several")
	f.StringVar(&t.DecimalMark, "decimal-mark", "", "the `CHARACTER` before the cents, . or , (needed only for amounts such as 1,234)")
	f.StringVar(&t.DateOrder, "date-order", "", "the `ORDER` of day, month and year: dmy, mdy or ymd (needed only if no date in the file shows it)")
	f.StringVar(&t.Encoding, "encoding", "", "the `NAME` of a text file's encoding: utf-8 (the default) or windows-1252; a byte-order mark takes precedence")
	f.BoolVar(&t.DryRun, "dry-run", false, "check the file, show its first lines and the total per currency, and change nothing")
}

// flags returns the flags with which the file is read in the same way again.
func (t *tableArgs) flags() (line string) {
	for _, c := range t.Columns {
		if strings.ContainsAny(c, `,"`) {
			c = `"` + strings.ReplaceAll(c, `"`, `""`) + `"`
		}
		line += " --columns " + cmdline.Word(c)
	}
	for _, f := range [][2]string{{"from", t.From}, {"sheet", t.Sheet}, {"decimal-mark", t.DecimalMark}, {"date-order", t.DateOrder}, {"encoding", t.Encoding}} {
		if f[1] != "" {
			line += " --" + f[0] + " " + cmdline.Word(f[1])
		}
	}
	if t.Strict {
		line += " --strict"
	}
	if t.FailOnWarning {
		line += " --fail-on-warning"
	}
	return line
}

// readTable opens the file, passes it to read, and shows the progress.
func readTable(a *app.App, t *tableArgs, read func(io.Reader, payfile.Options) error) error {
	o := payfile.Options{Columns: t.Columns, Sheet: t.Sheet, From: t.From, Unitless: a.Topology.Currency == 0, DateOrder: payfile.DateOrder(t.DateOrder)}
	o.IsCurrency = func(code string) bool { return code == a.Topology.Currency.String() || a.IsCurrency(code) }
	o.Strict = t.Strict
	o.Today = a.Now().Format(time.DateOnly)
	switch t.DecimalMark {
	case "":
	case ".", ",":
		o.DecimalMark = t.DecimalMark[0]
	default:
		return exit.Usagef("invalid --decimal-mark %q: must be . or ,", t.DecimalMark)
	}
	if !slices.Contains([]payfile.DateOrder{"", payfile.DayFirst, payfile.MonthFirst, payfile.YearFirst}, o.DateOrder) {
		return exit.Usagef("invalid --date-order %q: must be dmy, mdy or ymd", t.DateOrder)
	}
	switch strings.ToLower(t.Encoding) {
	case "", "utf-8":
	case "windows-1252":
		o.Windows1252 = true
	default:
		return exit.Usagef("invalid --encoding %q: must be utf-8 or windows-1252", t.Encoding).Hint("save a file in any other encoding as UTF-8")
	}
	o.Progress = func(line int) { a.Progress("reading line " + human.Count(line)) }
	in := a.In
	if t.File != "-" {
		file, err := os.Open(locate(a, t.File))
		if err != nil {
			return openError(t.File, err)
		}
		defer func() { _ = file.Close() }()
		in = file
	}
	err := read(in, o)
	a.Progress("")
	switch {
	case errors.Is(err, context.Canceled):
		return exit.Errorf(exit.CodeInterrupted, "interrupted while reading %s; nothing was sent", t.File)
	case err != nil:
		return exit.Usagef("cannot read %s: %v. Nothing was sent", t.File, err)
	}
	return nil
}

// openError explains why a file cannot be opened. Only the demo has the example files at hand.
func openError(name string, err error) error {
	e := exit.Usagef("%v", err)
	example, notExample := fs.Stat(examples.Files, name)
	if !errors.Is(err, fs.ErrNotExist) || notExample != nil || example.IsDir() {
		return e
	}
	return e.Hint("the example is examples/%s in raftbank's source directory", name)
}

// tokenHolder returns a caller with the rights of the command's token, so that a whole file can be
// checked against them. If no token can be verified, as in an open bank, it returns an unrestricted
// caller and leaves the check to the servers.
func tokenHolder(a *app.App, c app.Backend) bank.Caller {
	if token, err := a.CommandToken(); err == nil && token != "" {
		if holder, err := c.Verify(token); err == nil {
			return bank.Caller{Name: holder.Name, Rights: holder.Rights, Owner: holder.Owner}
		}
	}
	return app.Operator
}

// explainTable says how a file was understood. Warnings are printed in every format, even with
// --quiet.
func explainTable(a *app.App, t *tableArgs, s *payfile.Summary, thing string) (v report.Reading) {
	file := t.File
	var used []string
	for _, c := range s.Columns {
		text := c.Role + " " + columnName(c)
		if c.Unit != "" {
			text += " in " + c.Unit
		}
		used = append(used, text)
	}
	for _, c := range s.Ignored {
		v.Ignored = append(v.Ignored, columnName(c))
	}
	for _, sheet := range s.OtherSheets {
		v.Ignored = append(v.Ignored, "sheet "+human.Quote(sheet))
	}
	if len(used)+len(v.Ignored) > 0 {
		v.Understood = human.Plural(s.Entries, thing)
		if s.Problems.Count > 0 {
			v.Understood = "read as " + thing + "s"
		}
		if s.Sheet != "" {
			v.Understood += " on sheet " + human.Quote(s.Sheet)
		}
		if len(used) > 0 {
			v.Understood += ": " + strings.Join(used, ", ")
		}
		if len(v.Ignored) > 0 {
			v.Understood += "; ignored: " + strings.Join(v.Ignored, ", ")
		}
	}
	v.SkippedRows = payrun.ProblemLines(file, s.Skipped)
	if !a.Format.IsJSON() {
		if v.Understood != "" {
			a.Notef("%s: %s", file, v.Understood)
		}
		if s.HeaderNote != "" {
			a.Notef("%s: %s", file, s.HeaderNote)
		}
		for _, p := range s.Skipped {
			a.Notef("%s:%d: skipped %s", file, p.Line, p.Text)
		}
	}
	warnings := fileWarnings{a, t, &v}
	warnings.add(report.WarnLongNotes, s.NoteWarning)
	warnings.add(report.WarnIDs, s.IDWarning)
	return v
}

// tellBadLines prints the first bad lines, unless they are part of the JSON output.
func tellBadLines(a *app.App, lines []string) {
	if a.Format.IsJSON() {
		return
	}
	for _, text := range lines[:min(len(lines), linesShown)] {
		a.Tellf("%s", text)
	}
	if len(lines) > linesShown {
		a.Tellf("more lines are not shown; for a longer list, add --dry-run -o json")
	}
}

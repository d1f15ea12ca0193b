package payfile

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/big"
	"slices"
	"strings"

	"raftbank/client"
)

// Limits of a table.
const (
	MaxEntries  = 100_000_000
	MaxProblems = 1000 // problems that a Summary lists
	maxSkipped  = 20   // skipped rows that a Summary lists
	maxTopRows  = 100  // rows that are searched for the header
	maxComments = 1000 // comments that are kept until the header is known
	maxColumns  = 1024
)

// Options settle what a file leaves open. The zero value is valid.
type Options struct {
	// Columns has entries such as "from=A", "amount=Betrag", "date=" (none) and "ignore=4".
	Columns     []string
	Sheet       string // the workbook's sheet to read; "": the only sheet with a table
	DecimalMark byte   // '.' or ','; 0: each amount has to show it
	DateOrder   DateOrder
	Windows1252 bool // a text file is in that encoding, and not in Unicode
	// From is the payer of every payment. A file that names another payer is refused. If From is
	// empty, the file must name the payers.
	From string
	// Unitless says that the founding accounts have no named currency, so that a comment may call their
	// unit anything.
	Unitless bool
	// IsCurrency recognises the bank's own codes, in addition to those of ISO 4217; nil: it has none.
	IsCurrency func(code string) bool
	// Strict refuses the columns that have none of raftbank's own headers and are not in Columns. It
	// also makes a Problem of a value that is in no column.
	Strict bool
	// EarlierIDs makes a Problem of two payments whose ids differ, but whose EarlierIDs do not.
	EarlierIDs bool
	// Today is the current date, in the form 2026-12-31.
	Today string
	// Progress is called now and then with the number of the line that is being read; nil: never.
	Progress func(line int)
}

func (o *Options) isCurrency(code string) bool {
	_, standard := client.Currency(code).Digits()
	return standard || o.IsCurrency != nil && o.IsCurrency(code)
}

// Problem is what is wrong with a line. As an error, it means that reading could not continue.
type Problem struct {
	Line int
	Text string
}

// Error returns the line and the text.
func (p *Problem) Error() string { return fmt.Sprintf("line %d: %s", p.Line, p.Text) }

// Problems counts problems, and keeps the first MaxProblems of them in the order of their lines.
type Problems struct {
	Count int
	First []Problem
}

// Add notes a problem.
func (p *Problems) Add(line int, text string) {
	p.Count++
	i, _ := slices.BinarySearchFunc(p.First, line+1, func(x Problem, line int) int { return x.Line - line })
	if i < MaxProblems {
		p.First = slices.Insert(p.First[:min(len(p.First), MaxProblems-1)], i, Problem{line, text})
	}
}

// has reports whether First has a problem of a line.
func (p *Problems) has(line int) bool {
	return slices.ContainsFunc(p.First, func(x Problem) bool { return x.Line == line })
}

// Column describes a column for the user.
type Column struct {
	Role   string // "": it is ignored
	Letter string
	Header string
	Unit   string // the unit that its header gives
}

// Summary says how a file was understood.
type Summary struct {
	Entries int // the number of payments or accounts
	// Empty is set if the file has no header, no entry and no step of a course file. Titles and
	// comments do not count, except those of a rejected file.
	Empty bool
	Sheet string
	// HeaderNote is set if the header could be taken for a comment, and says how to make it one.
	HeaderNote string
	// NoteWarning is set if notes were too long to be stored as references.
	NoteWarning string
	// IDWarning is set if a sheet may not store an id as it was meant.
	IDWarning   string
	OtherSheets []string // sheets that have content and were not read
	Columns     []Column // nil: the file has no header, and is read by position
	Ignored     []Column
	Skipped     []Problem // the first titles, totals and footers
	Problems    Problems
	// UnusedDate is the oldest date that a file without a header has in no named column. It is empty if
	// the user has settled which column has the effective dates.
	UnusedDate struct{ Letter, Day string }
	// Refusal is set if the user has to name columns. The caller must then not use the entries.
	Refusal *Refusal

	categories []Category // by column
}

// table reads the rows of a file up to its header, and splits those below it.
type table struct {
	kind    *kind
	options *Options
	choices []choice
	source  func() (row, error)
	summary *Summary
	close   func()
	failure error // an error of a temporary file; it ends the reading

	queue        []row                 // rows that were read ahead
	comments     []row                 // comments read before the layout was known; they may turn out to be rows
	hides        func(column int) bool // nil in a text file
	separator    byte                  // the separator that a sep= line gives; 0: none
	layout       *layout               // nil: each line is read on its own, see freeform.go
	courseHeader []cell
	remarks      remarks
	top          []row // the titles
	hasUnits     bool  // some entry is not a whole amount between founding accounts
	dates        *dates
	started      bool  // a row below the header has been read
	footers      []row // text that is a footer unless entries follow it
	totals       totals
	previous     []cell // the last entry
}

// read calls entry for each row that should hold an entry, and notes the errors of entry as problems.
// cells is nil if the row has to be read on its own.
func (t *table) read(ctx context.Context, entry func(r row, cells []cell) error) error {
	for n := 1; ; n++ {
		r, err := t.next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		if n%4096 == 0 && t.options.Progress != nil {
			t.options.Progress(r.line)
		}
		if n > MaxEntries {
			return &Problem{r.line, fmt.Sprintf("the file has more than %d rows: split it", MaxEntries)}
		}
		if t.layout != nil && t.layout.incomplete {
			t.surveyRow(r)
			continue
		}
		cells, skip, err := t.prepare(r)
		if err == nil && !skip {
			for _, footer := range t.footers {
				t.summary.Problems.Add(footer.line, "expected a row of the table, got "+quote(footer.text))
			}
			t.footers = nil
			err = entry(r, cells)
		}
		if err := cmp.Or(ctx.Err(), t.failure); err != nil {
			return err
		}
		t.started = true
		if err != nil {
			t.summary.Problems.Add(r.line, err.Error())
		}
	}
	if t.layout != nil && t.layout.incomplete {
		t.summary.Refusal = t.refusal()
		return ctx.Err()
	}
	t.finishRemarks()
	hasHeader := t.courseHeader != nil || t.layout != nil && t.layout.header != nil
	t.summary.Empty = !hasHeader && !t.started && t.remarks.origin.Batch == "" && !t.remarks.retryNotice
	if t.layout != nil {
		if p := t.dates.unsettled(); p != nil {
			t.summary.Problems.Add(p.Line, t.layout.label(t.layout.index[p.role])+": "+p.Text)
		}
		t.layout.describe(t.kind, t.summary)
		t.summary.Refusal = t.refusal()
	}
	return nil
}

// openTable recognises the format of a file and reads it up to its header. Call close afterwards.
func openTable(ctx context.Context, in io.Reader, k *kind, o *Options, s *Summary) (_ *table, err error) {
	t := &table{kind: k, options: o, summary: s, close: func() {}, hasUnits: k == accountKind}
	t.totals.byCurrency = map[string]*big.Int{}
	t.dates = &dates{given: o.DateOrder, today: o.Today, seen: map[DateOrder]int{}}
	if o.From != "" {
		if o.From, err = parseAccount(cell{text: o.From}); err != nil {
			return nil, fmt.Errorf("--from: %w", err)
		}
	}
	if t.choices, err = parseChoices(k, o.Columns); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			t.close()
		}
	}()
	raw := bufio.NewReader(interruptible{ctx.Err, in})
	head, err := raw.Peek(8)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if strings.HasPrefix(string(head), "PK\x03\x04") {
		err = t.openSheet(raw)
	} else if err = otherFormat(strings.TrimPrefix(string(head), "\ufeff")); err == nil {
		err = t.openText(raw)
	}
	if err != nil {
		return nil, err
	}
	t.raiseHeader()
	if err := t.readHeader(); err != nil {
		return nil, err
	}
	return t, t.checkHidden()
}

// interruptible is a reader that fails once the command has been interrupted.
type interruptible struct {
	interrupted func() error
	io.Reader
}

func (r interruptible) Read(b []byte) (int, error) {
	if err := r.interrupted(); err != nil {
		return 0, err
	}
	return r.Reader.Read(b)
}

// next returns the next row that is neither blank nor a comment.
func (t *table) next() (row, error) {
	if len(t.queue) > 0 {
		r := t.queue[0]
		t.queue = t.queue[1:]
		return r, nil
	}
	for {
		r, err := t.source()
		if err != nil {
			return r, err
		}
		r.text = t.unquoteComment(r.text)
		text := clean(r.text)
		blank := isBlank(text)
		if !blank && (!commentAt(text) || t.hidesRow(r)) {
			return r, nil
		}
		if !blank {
			t.readComment(r.line, text)
			if t.layout == nil && !t.started && len(t.comments) < maxComments && text[0] == '#' && hasDigit(text) {
				t.comments = append(t.comments, r)
			}
		}
	}
}

func isBlank(text string) bool {
	return strings.Trim(text, "\t;,|\" -\x1a") == "" || strings.HasPrefix(text, "```") && !strings.ContainsAny(text, separators+" ")
}

// hidesRow reports whether a line that begins like a comment may be something else: a spreadsheet
// error, a header, or a value such as #1001 in a first column of free text.
func (t *table) hidesRow(r row) bool {
	text := clean(r.text)
	cells, _ := t.cellsOf(r)
	first := at(withoutEmpty(cells), 0).text
	switch {
	case knownError.MatchString(text), len(cells) >= 3 && anyError.MatchString(first) && hasDigit(text):
		return true
	case t.layout == nil && !t.started:
		return t.reordersColumns(cells) || t.isNumberedHeader(cells)
	case t.layout == nil:
		return false
	}
	leading := t.layout.columns[0].role
	if leading.isAccount() || leading.isMoney() || len(cells) < 3 || text[0] != '#' || !hasDigit(text) {
		return false
	}
	return !strings.HasPrefix(text, "# ") || allDigits(strings.TrimLeft(first, "# ")) || t.hasAccounts(cells) && isNumber(at(cells, t.layout.index[t.kind.money]).text)
}

// reordersColumns reports whether a comment would change how lines are read if it were the header.
func (t *table) reordersColumns(cells []cell) bool {
	if slices.ContainsFunc(cells, isValue) || filled(cells) < 3 && !t.namesColumns(cells) {
		return false
	}
	var namesAccount, differs bool
	for i, c := range cells {
		h := t.options.readHeading(c.text)
		r := t.kind.roleOf(h)
		place := slices.Index(t.kind.roles[:3], r)
		namesAccount = namesAccount || r.isAccount()
		differs = differs || place >= 0 && place != i || h.unit.isScaled()
	}
	return namesAccount && differs || t.directions(cells) == "><"
}

// isNumberedHeader reports whether cells are a header whose first column is "#". A tab after the #
// of a comment gives only two cells.
func (t *table) isNumberedHeader(cells []cell) bool {
	cells = withoutEmpty(cells)
	if len(cells) < 2 || cells[0].text != "#" || slices.ContainsFunc(cells, isValue) {
		return false
	}
	h := t.options.readHeading(cells[1].text)
	isMoney := t.kind.roleOf(h) == t.kind.money || h.unit != unit{}
	return len(cells) > 2 || isMoney && t.options.From != "" && len(t.choices) > 0
}

func (u unit) isScaled() bool { return u.scale != Major }

// cellsOf splits a row whose separator may not be known yet. A whole line in one cell, as a
// spreadsheet saves a file that it did not split, is split again.
func (t *table) cellsOf(r row) (cells []cell, separator byte) {
	cells, separator = r.cells, t.separator
	if cells == nil && separator != 0 {
		cells, _ = split(r.text, separator)
	}
	if cells == nil {
		cells, separator = splitAny(r.text)
	}
	if filled(cells) == 1 && cells[0].text != "" {
		if inner, with := splitAny(cells[0].text); filled(inner) >= 3 {
			return inner, with
		}
	}
	return cells, separator
}

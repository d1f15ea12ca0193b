package payfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/text/spool"
)

// Payment is one line of a payment file: a transfer, a step of a course file, or both.
type Payment struct {
	Line int // the line number in the file, from 1
	// Place is the position among the transfers, from 1, or 0 if the line has only a Step. A line with
	// a problem has a place too, so fixing it moves no other line.
	Place     int
	From, To  string // names, or integers without leading zeros
	Amount    Amount
	Integer   bool // the amount's cell holds nothing but an integer
	Reference string
	Date      string // as 2026-12-31
	ID        string // as the file has it
	EarlierID string // what the 0.3.0 preview read instead, rounded or without its number format; else ""
	Set       string // the set number in a course file
	Step      *Step  // comes before the transfer; nil: none

	EffectiveDate string // as 2026-12-31
	ZonedTime     string // EffectiveDate's time, such as "23:00 Z" or "9:15PM +02"; "": the cell has no zone
	EarlierDates  string // what an earlier release may have read as either date, separated by spaces
	Overdraw      bool
	Labels        Labels
	Retry         RetryID
}

// Key returns an id in a form that survives a spreadsheet, which saves 007 as 7.
func Key(id string) string { return bank.LineKey(id) }

// Payments is a payment file that has been read.
type Payments struct {
	Summary
	HasIDs      bool // every payment without a retry id has an ID, whose Key no other has
	HasTerms    bool // some payment has an effective date or may overdraw
	ServerLines int  // the number of lines of a course file that start or stop servers
	Queries     int  // the number of lines of a course file that ask for a balance
	SeveralSets bool // the lines of a course file belong to more than one set
	// LastPlace and LastLine are the Place and Line of the last transfer. They are equal only if
	// every transfer's place is its line.
	LastPlace, LastLine int
	DateDoubt           error // two columns could be the effective date, so no new line may be sent
	BooksToday          bool  // Options.Columns says that no column has the effective dates

	Retries      int    // the number of payments with a retry id
	RetryWarning string // set if other payments may have lost theirs
	Origin       Origin

	amountLabel string
	entries     spool.Spool
	dates       *dates
	spans       spans
}

// Close removes the temporary files.
func (f *Payments) Close() { f.entries.Close() }

// BlameAmount adds the amount's column to an error about an amount, if the file has a header.
func (f *Payments) BlameAmount(err error) error {
	if err == nil || f.amountLabel == "" {
		return err
	}
	return fmt.Errorf("%s: %w", f.amountLabel, err)
}

// paymentReader is the state of ReadPayments.
type paymentReader struct {
	*Payments
	table     *table
	free      freeform
	ids       unique
	retries   retryIDs
	withoutID Problems
	longNotes Problems
	record    spool.Record
	firstSet  string

	earlierDateColumn int // -1: none
}

// ReadPayments reads a payment file to its end. Lines that cannot be read are in Summary.Problems.
// The caller must call Close. Errors: invalid options, an unsupported or damaged file, a *Problem
// that prevents reading on, a failure of the input or of a temporary file, or the context's error.
func ReadPayments(ctx context.Context, in io.Reader, o Options) (*Payments, error) {
	f := &Payments{}
	t, err := openTable(ctx, in, paymentKind, &o, &f.Summary)
	if err != nil {
		return nil, err
	}
	defer t.close()
	f.dates = t.dates
	f.BooksToday = t.booksToday()
	r := &paymentReader{Payments: f, table: t, free: freeform{options: &o, header: t.courseHeader}, earlierDateColumn: -1}
	if t.layout != nil && !t.layout.incomplete {
		f.amountLabel = t.layout.label(t.layout.index[roleAmount])
		r.findRivalDates(t.layout)
	}
	defer r.ids.close()
	defer r.retries.firsts.close()
	r.retries.unclaimed = t.unclaimedRetryColumn()
	if err = t.read(ctx, r.readRow); err == nil {
		err = errors.Join(r.finish(), r.checkRetryIDs())
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	f.Origin = t.remarks.origin
	return f, nil
}

func (r *paymentReader) readRow(line row, cells []cell) (err error) {
	var p Payment
	t := r.table
	if cells != nil {
		p, err = r.readCells(line, cells)
	} else if p, err = r.free.read(line); err != nil {
		if cells, _ := t.cellsOf(line); len(cells) >= 3 && isTotalLabel(cells[0]) && cells[1].text == "" {
			if total, bad := t.options.amountOf(cells[2]); bad == nil {
				if err = t.totals.check(total, "above"); err == nil {
					t.skipTotal(line, total)
				}
			}
		}
		return err
	} else if p.From != "" {
		if t.layout != nil {
			p.Amount = p.Amount.with(t.layout.columns[2].unit)
		}
		p.Amount = t.withTitle(p.Amount)
	}
	if err != nil {
		return err
	}
	if cells == nil && r.free.notes > 0 {
		if t.options.Strict {
			r.free.notes = 0
			return errors.New("the line has notes that are in no column: separate its cells as in the other lines")
		}
		cells, _ = t.cellsOf(line)
	}
	t.noteUnusedDates(cells)
	p.Line = line.line
	if p.From != "" {
		if err := r.readRetryID(&p, line, cells); err != nil {
			return err
		}
		if err := r.addTransfer(&p); err != nil {
			return err
		}
		own := cells[min(r.free.indent, len(cells)):]
		p.Labels = t.labelsOf(own)
		t.noteCells(p.Line, cells, p.Amount)
	}
	if p.Step.ChangesServers() {
		r.ServerLines++
	}
	if p.Step != nil && p.Step.Balance != "" {
		r.Queries++
	}
	r.firstSet = cmp.Or(r.firstSet, p.Set)
	if p.Set != "" && p.Set != r.firstSet {
		r.SeveralSets = true
	}
	r.record = p.Append(r.record[:0])
	t.failure = errors.Join(t.failure, r.entries.Add(r.record))
	return nil
}

func (r *paymentReader) addTransfer(p *Payment) error {
	if o := r.table.options; o.From != "" && p.From != o.From {
		if r.table.layout == nil {
			return fmt.Errorf("%w. If the first column is not the payer, name the columns, as in --columns to=B,amount=C", o.otherPayer(p.From))
		}
		return o.otherPayer(p.From)
	}
	if err := r.table.layout.checkDoubt(p); err != nil {
		return err
	}
	r.table.hasUnits = r.table.hasUnits || !p.Integer || !p.Founding()
	r.Entries++
	p.Place = r.Entries + r.Problems.Count
	r.LastPlace, r.LastLine = p.Place, p.Line
	r.table.totals.add(p.Amount)
	if p.ID != "" {
		r.HasIDs = true
		r.table.failure = r.addID(p)
	} else if l := r.table.layout; l != nil && l.index[roleID] >= 0 && p.Retry.IsZero() {
		r.withoutID.Add(p.Line, "")
	}
	return nil
}

// addID notes the keys that no other line may have. Retries from several files may share an id, but
// only if their payees and their amounts both differ. Otherwise they may be one line of a file that
// ran as two batches, of which one copy was corrected.
func (r *paymentReader) addID(p *Payment) error {
	id := Key(p.ID)
	if !p.Retry.IsZero() {
		return errors.Join(
			r.ids.addShared(id, p.Line),
			r.ids.add(id+"\x00to "+p.To, p.Line),
			r.ids.add(id+"\x00amount "+p.Amount.Canonical(0), p.Line))
	}
	err := r.ids.add(id, p.Line)
	if r.table.options.EarlierIDs && p.EarlierID != "" && Key(p.EarlierID) != id {
		err = errors.Join(err, r.ids.add(Key(p.EarlierID), p.Line))
	}
	return err
}

// isFounding reports whether an account is an integer that is not the number of a named account.
func isFounding(text string) bool {
	_, number := integer(text)
	account, err := client.ParseAccount(text)
	return number && (err != nil || !account.Opened())
}

// Founding reports whether both accounts are integers, and neither is that of a named account.
func (p *Payment) Founding() bool { return isFounding(p.From) && isFounding(p.To) }

// readCells reads a row of a table with a layout.
func (r *paymentReader) readCells(line row, cells []cell) (p Payment, err error) {
	l := r.table.layout
	get := func(role role) cell { return at(cells, l.index[role]) }
	payer := get(roleFrom)
	if payer.text == "" {
		payer = cell{text: r.table.options.From}
	}
	if p.From, err = parseAccount(payer); err != nil {
		return p, l.blame(l.index[roleFrom], err)
	}
	if p.To, err = parseAccount(get(roleTo)); err != nil {
		return p, l.blame(l.index[roleTo], err)
	}
	if p.Amount, err = r.table.amount(cells, roleAmount); err != nil {
		return p, err
	}
	_, p.Integer = integer(get(roleAmount).text)
	if p.Date, err = r.dates.read(get(roleDate), roleDate, line.line); err != nil {
		return p, l.blame(l.index[roleDate], err)
	}
	if err = r.readTerms(&p, cells, line.line); err != nil {
		return p, err
	}
	id, reference := get(roleID), get(roleReference)
	if strings.Contains(line.text, "'") && mentionsRetryID(line.text) {
		id, reference = id.withoutApostrophes(), reference.withoutApostrophes()
	}
	if err = r.identify(&p, id, line.line); err != nil {
		return p, l.blame(l.index[roleID], err)
	}
	p.Reference = reference.value()
	if shown := fullText(reference); shown != reference.text {
		p.Reference = shown
	}
	if i := l.index[roleReference]; i >= 0 && i == len(l.columns)-1 && line.cells == nil && len(cells) > i+1 {
		for _, c := range withoutEmpty(cells[i+1:]) { // the text has separators and no quotes
			p.Reference += string(l.separator) + " " + c.text
		}
	}
	if p.Reference = oneLine(p.Reference); len(p.Reference) > client.MaxReference {
		if err := (&client.Note{Reference: p.Reference}).Check(); err != nil {
			p.Reference = ""
			return p, r.longReference(line.line, err)
		}
	}
	return p, nil
}

// fullText returns a cell as a sheet shows it, unless that drops the digits of a long number.
func fullText(c cell) string {
	if c.shown == "" || scientific.MatchString(c.shown) {
		return c.text
	}
	return c.shown
}

// longReference returns the error for a reference above the limit. A note after the amount can have
// any length, so such a note is only left out, with a warning.
func (r *paymentReader) longReference(line int, err error) error {
	l := r.table.layout
	i := l.index[roleReference]
	if c := l.columns[i]; c.chosen || paymentKind.roleOf(c.heading) == roleReference || !l.positional(paymentKind) {
		return l.blame(i, fmt.Errorf("%w; shorten it, or leave the column out with --columns reference=", err))
	}
	r.longNotes.Add(line, "")
	return nil
}

// oneLine replaces line breaks and other control characters with spaces, and composes accents.
func oneLine(text string) string {
	return norm.NFC.String(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || r == '\u00a0' {
			return ' '
		}
		return r
	}, text))
}

// finish makes the checks that need the whole file.
func (r *paymentReader) finish() error {
	l := r.table.layout
	r.spans = r.table.remarks.spans
	if long := r.longNotes; long.Count > 0 {
		r.NoteWarning = fmt.Sprintf("%s: notes above %d characters are not stored as references (%d in all, the first in line %d)",
			l.label(l.index[roleReference]), client.MaxReference, long.Count, long.First[0].Line)
	}
	for i := range r.free.notes {
		if l == nil {
			r.Ignored = append(r.Ignored, Column{Letter: columnLetter(i + 3)})
		}
	}
	for i, c := range r.table.courseHeader {
		if h := fold(c.text); h != "" && !slices.ContainsFunc([]string{"set", "transaction", "command", "live"}, func(w string) bool { return strings.Contains(h, w) }) {
			r.Ignored = append(r.Ignored, Column{Letter: columnLetter(i), Header: c.text})
		}
	}
	if !r.HasIDs {
		return nil
	}
	label := l.label(l.index[roleID])
	for _, p := range r.withoutID.First {
		r.Problems.Add(p.Line, label+": the id is empty: give each line an id of its own, or leave the column out with --columns id=")
	}
	r.Problems.Count += r.withoutID.Count - len(r.withoutID.First)
	return r.ids.repeats(func(line, first int) {
		fix := "delete one of the two, or change an id if both are due"
		if r.Retries == 0 {
			fix += ". If the column does not identify payments, leave it out with --columns id="
		}
		if r.Retries == 0 || !r.Problems.has(line) { // a retry has several keys
			r.Problems.Add(line, fmt.Sprintf("%s: line %d has the same id, and may be the same payment: %s", label, first, fix))
		}
	})
}

// All yields the lines in the order of the file. It can be called several times. A failure to read
// a temporary file ends the sequence.
func (f *Payments) All() iter.Seq2[Payment, error] {
	return func(yield func(Payment, error) bool) {
		for fields, err := range f.entries.All() {
			var p Payment
			if err == nil {
				p = ParsePayment(fields)
				p.Date, p.EffectiveDate = f.dates.choose(p.Date), f.dates.choose(p.EffectiveDate)
				p.Amount = f.spans.apply(p.Line, p.Amount)
			}
			if !yield(p, err) {
				return
			}
		}
	}
}

// Append appends the payment to a record of a spool.
func (p *Payment) Append(r spool.Record) spool.Record {
	r = p.Amount.append(r).Uint(uint64(p.Line), uint64(p.Place)).Text(p.From, p.To, p.Reference, p.Date, p.ID, p.EarlierID, p.Set).
		Text(p.EffectiveDate, p.ZonedTime, p.EarlierDates, string(p.Labels)).Bool(p.Integer, p.Overdraw, p.Step != nil)
	if s := p.Step; s != nil {
		r = r.Uint(uint64(s.Fails), uint64(s.Returns)).Text(s.Balance).Bool(s.Live != nil).Uint(uint64(len(s.Live)))
		for _, n := range s.Live {
			r = r.Uint(uint64(n))
		}
	}
	r = r.Uint(uint64(p.Retry.Attempt))
	if !p.Retry.IsZero() {
		r = r.Text(string(p.Retry.First[:]))
	}
	return r
}

// ParsePayment reads what Append wrote.
func ParsePayment(f *spool.Fields) Payment {
	p := Payment{Amount: parseStoredAmount(f), Line: int(f.Uint()), Place: int(f.Uint()), From: f.Text(), To: f.Text(),
		Reference: f.Text(), Date: f.Text(), ID: f.Text(), EarlierID: f.Text(), Set: f.Text(), EffectiveDate: f.Text(),
		ZonedTime: f.Text(), EarlierDates: f.Text(), Labels: Labels(f.Text()), Integer: f.Bool(), Overdraw: f.Bool()}
	if f.Bool() {
		p.Step = &Step{Fails: int(f.Uint()), Returns: int(f.Uint()), Balance: f.Text()}
		if f.Bool() {
			p.Step.Live = []int{}
		}
		for range f.Uint() {
			p.Step.Live = append(p.Step.Live, int(f.Uint()))
		}
	}
	p.Retry.Attempt = int(f.Uint())
	if !p.Retry.IsZero() {
		p.Retry.First = client.ID(f.Bytes())
	}
	return p
}

func (a Amount) append(r spool.Record) spool.Record {
	return r.Text(a.Number, a.Currencies).Uint(uint64(a.Scale)).Bool(a.Unsure)
}

func parseStoredAmount(f *spool.Fields) Amount {
	return Amount{Number: f.Text(), Currencies: f.Text(), Scale: Scale(f.Uint()), Unsure: f.Bool()}
}

package ledger

import (
	"cmp"
	"container/heap"
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
)

// This file reads the statement of a period, ordered by date. The chain of an account's rows is
// ordered by the time of writing, and a commit between shards is dated earlier than it is written.
// So the reader keeps each row in a heap until no unread row can have a later date.

// Period selects the lines that are dated from FromNs up to, but not including, ToNs.
type Period struct {
	FromNs, ToNs int64
	Lines        int // the most lines of a page, at least 1
	Budget       int // bounds the rows that a page reads, as in Archive.Rewind
	// Cache has the account's stretches at index 0. It may be nil.
	Cache StretchCache
}

// lineKey orders the lines of a statement.
type lineKey struct {
	dateNs   int64
	position uint64
}

// afterAll returns a key that is above those of all lines.
func afterAll() lineKey { return lineKey{math.MaxInt64, math.MaxUint64} }

func (k lineKey) before(other lineKey) bool {
	return k.dateNs < other.dateNs || k.dateNs == other.dateNs && k.position < other.position
}

// PeriodCursor says where the statement of a period continues. Like a Cursor, it stays valid
// forever, on every replica.
type PeriodCursor struct {
	// chain has the next row to read, and the account's sums before all lines that have been
	// passed. A line is passed once it has been returned or skipped.
	chain Cursor
	// waiting has the rows that have been read but not passed: positions plus 1, descending.
	waiting []uint64
	// passed is the oldest line that has been returned, or skipped because it is after the period.
	passed lineKey
	// closing has the posted sums at the end of the period, once closed is set.
	closing Sums
	closed  bool
	// Provisional is set by the caller if the end of the period was not final at the first page.
	Provisional bool
}

// maxWaiting bounds PeriodCursor.waiting. If more rows are waiting, the cursor omits the older
// ones, and the next page reads the chain again from the newest omitted row.
const maxWaiting = 128

// maxBudgetFactor limits how far a page may exceed its budget while too many rows are waiting (see
// readOn). Beyond this multiple of the budget, the page fails.
const maxBudgetFactor = 256

// periodPrefix distinguishes a PeriodCursor from a Cursor, whose text begins with "A".
const periodPrefix = "p"

// PeriodCursor returns where to read an account's statement: from the text of a PeriodCursor or a
// Cursor, or from the newest row if the text is empty. Errors: ErrCursor.
func (s *State) PeriodCursor(a shard.Account, currency shard.Currency, text string) (*PeriodCursor, error) {
	slot := s.accounts.Find(a, currency)
	if slot == accounts.NoSlot {
		return nil, fmt.Errorf("%w: %s has no account %s", ErrCursor, s.shard, a)
	}
	now := s.accounts.At(slot)
	c := &PeriodCursor{
		chain:  Cursor{Account: a, Currency: now.Currency, Row: now.LastRow, Sums: now.Sums},
		passed: afterAll(),
	}
	if sealed, ok := strings.CutPrefix(text, periodPrefix); ok {
		if err := c.parse(sealed); err != nil {
			return nil, err
		}
	} else if text != "" {
		plain, err := ParseCursor(text)
		if err != nil {
			return nil, err
		}
		c.chain = *plain
	}
	if c.chain.Account != a || c.chain.Currency != now.Currency {
		return nil, fmt.Errorf("%w: it is for account %s, but the request is for account %s", ErrCursor, c.chain.Account, a)
	}
	return c, nil
}

// String returns the cursor as one word.
func (c *PeriodCursor) String() string {
	b := c.chain.appendTo([]byte{flag(c.closed), flag(c.Provisional)})
	b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(c.passed.dateNs)), c.passed.position)
	b = appendAmounts(b, c.closing.DebitsPosted, c.closing.CreditsPosted)
	for _, at := range c.waiting {
		b = binary.AppendUvarint(b, at-c.chain.Row)
	}
	return periodPrefix + sealCursor(b)
}

func (c *PeriodCursor) parse(sealed string) error {
	r := openCursor(sealed)
	c.closed, c.Provisional = r.Bool(), r.Bool()
	c.chain, c.passed = readCursor(r), lineKey{int64(r.Uvarint()), r.Uvarint()}
	readAmounts(r, &c.closing.DebitsPosted, &c.closing.CreditsPosted)
	for r.Err() == nil && r.Len() > 0 && len(c.waiting) < maxWaiting {
		c.waiting = append(c.waiting, c.chain.Row+r.Uvarint())
	}
	return cursorError(r, periodPrefix+sealed)
}

// PeriodPage is a page of the statement of a period.
type PeriodPage struct {
	// Lines are newest first. Their After has only the sums until CompletePeriod is called.
	Lines []StatementLine
	// Closing is the balance at the end of the period. It is nil while pages are still skipping
	// later lines. Opening is the balance at its start, and is only set on the last page.
	Opening, Closing *big.Int
	Next             *PeriodCursor // nil on the last page
}

// latestFirst is a heap of rows by their dates.
type latestFirst []*link

func (l *link) key() lineKey { return lineKey{l.row.DateNs(), l.row.Position} }

func (h latestFirst) Len() int           { return len(h) }
func (h latestFirst) Less(i, j int) bool { return h[j].key().before(h[i].key()) }
func (h latestFirst) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *latestFirst) Push(l any)        { *h = append(*h, l.(*link)) }
func (h *latestFirst) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

// periodReader yields the rows of one account by descending date.
type periodReader struct {
	archive *Archive
	at      PeriodCursor
	waiting latestFirst
	// unread is above the key of every row that has not been read yet.
	unread lineKey
	spent  int
	last   uint64
}

// ready returns the next line, or nil if another row must be read first or none is left.
func (p *periodReader) ready() *link {
	if len(p.waiting) > 0 && (p.at.chain.Row == 0 || !p.waiting[0].key().before(p.unread)) {
		return p.waiting[0]
	}
	return nil
}

// read adds the row whose position plus 1 is at, unless an earlier page has passed it.
func (p *periodReader) read(at uint64) (*link, error) {
	l := new(link)
	p.spent, p.last = p.spent+readCost(p.last, at), at
	err := p.archive.readLink(p.at.chain.Account, at, l)
	if err == nil && l.key().before(p.at.passed) {
		heap.Push(&p.waiting, l)
	}
	return l, err
}

// cursor returns where the next page continues.
func (p *periodReader) cursor() *PeriodCursor {
	c := p.at
	c.waiting = nil
	for _, l := range p.waiting {
		c.waiting = append(c.waiting, l.row.Position+1)
	}
	slices.SortFunc(c.waiting, func(a, b uint64) int { return cmp.Compare(b, a) })
	if len(c.waiting) > maxWaiting {
		c.chain.Row, c.waiting = c.waiting[maxWaiting], c.waiting[:maxWaiting]
	}
	return &c
}

// Period reads a page of an account's statement, from a cursor on. A page can be short or empty and
// still have a Next. Errors: ErrCursor, ErrStatement.
func (a *Archive) Period(from *PeriodCursor, q Period) (page PeriodPage, err error) {
	p := &periodReader{archive: a, at: *from, unread: afterAll()}
	if len(from.waiting) == 0 && from.passed == afterAll() {
		if err := p.skipLater(&q); err != nil {
			return page, err
		}
	}
	for _, at := range from.waiting {
		if _, err := p.read(at); err != nil {
			return page, err
		}
	}
	for page.Opening == nil && page.Next == nil {
		l := p.ready()
		switch {
		case l == nil && p.at.chain.Row > 0:
			err = p.readOn(&page, q.Budget)
		case l == nil && p.at.chain.Sums != (Sums{}):
			err = fmt.Errorf("%w: account %s has %+v before its first row", ErrStatement, p.at.chain.Account, p.at.chain.Sums)
		case l == nil || l.row.DateNs() < min(q.FromNs, q.ToNs):
			p.close()
			page.Opening = Account{Sums: p.at.chain.Sums}.Balance()
		case l.row.DateNs() >= q.ToNs || l.row.Kind == RowMoved:
			err = p.pass(l)
		case len(page.Lines) == q.Lines:
			page.Next = p.cursor()
		default:
			p.close()
			page.Lines = append(page.Lines, p.line(l))
			err = p.pass(l)
		}
		if err != nil {
			return PeriodPage{}, err
		}
	}
	if p.at.closed {
		page.Closing = Account{Sums: p.at.closing}.Balance()
	}
	return page, nil
}

// skipLater undoes the newest rows of the chain until it meets one that is dated before the end of
// the period, or the budget is used up. They are not lines, so they need no sorting, and it can
// skip cached stretches of them. No row may be waiting or have been passed.
func (p *periodReader) skipLater(q *Period) error {
	c := rewinder{Cursor: &p.at.chain, cache: q.Cache, budget: q.Budget}
	c.restart()
	var l link
	for c.Row > 0 && p.spent < q.Budget {
		skipped, err := c.skip(q.ToNs - 1)
		if err != nil {
			return err
		}
		if skipped {
			p.spent++
			continue
		}
		err = p.archive.readLink(c.Account, c.Row, &l)
		if err != nil || l.row.DateNs() < q.ToNs {
			return err
		}
		cost := readCost(p.last, c.Row)
		p.spent += cost
		p.last = c.Row
		c.Row = l.before
		if err := p.archive.undo(c.Cursor, &l); err != nil {
			return err
		}
		c.undone(&l.row, cost)
	}
	c.cut()
	return nil
}

// readOn reads the next row of the chain, or ends the page if the budget is used up. A page without
// lines continues past its budget while more than maxWaiting rows are waiting. Otherwise the next
// page would read the same rows again and make no progress.
func (p *periodReader) readOn(page *PeriodPage, budget int) error {
	switch {
	case p.last != 0 && p.spent >= budget+len(p.at.waiting)*seekCost && (len(p.waiting) <= maxWaiting || len(page.Lines) > 0):
		page.Next = p.cursor()
		return nil
	case p.spent/maxBudgetFactor > max(budget, maxWaiting*seekCost):
		return fmt.Errorf("%w: more than %d payments of account %s stayed unfinished for too long to sort them; read the statement without a period",
			ErrCursor, maxWaiting, p.at.chain.Account)
	}
	l, err := p.read(p.at.chain.Row)
	p.at.chain.Row, p.unread = l.before, lineKey{l.row.TimeNs, l.row.Position}
	return err
}

// close notes the closing balance when the first line before the end of the period is reached.
func (p *periodReader) close() {
	if !p.at.closed {
		p.at.closed, p.at.closing = true, p.at.chain.Sums
	}
}

// pass moves past the line that ready has returned.
func (p *periodReader) pass(l *link) error {
	heap.Pop(&p.waiting)
	p.at.passed = l.key()
	return p.archive.undo(&p.at.chain, l)
}

func (p *periodReader) line(l *link) StatementLine {
	c := &p.at.chain
	line := p.archive.Line(c.Account, c.Currency, &l.row)
	line.After.Sums = c.Sums
	return line
}

// CompletePeriod gives the lines of a page the account's currency, and the settings at their dates.
func (a *Archive) CompletePeriod(t *Timeline, lines []StatementLine) {
	now := t.account
	settings := func(l *StatementLine) (PastSettings, bool) {
		if l.Row.DateNs() < l.Row.TimeNs {
			return a.rows.settingsAt(t, l.Row.DateNs())
		}
		return a.rows.settingsBefore(t, l.Row.Position)
	}
	if len(lines) == 0 {
		return
	}
	oldest, known := settings(&lines[len(lines)-1])
	var then PastSettings
	for i := range lines {
		a.Pause()
		l := &lines[i]
		now.Sums = l.After.Sums
		l.After = now
		if known && (i == 0 || then.Version != oldest.Version) {
			then, known = settings(l)
		}
		l.SettingsKnown = known
		if known {
			then.ApplyTo(&l.After)
			l.Cap = then.Cap
		}
	}
}

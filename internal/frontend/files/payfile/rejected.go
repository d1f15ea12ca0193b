package payfile

// This file has the rows of a rejected file, and reads them back after the user has sorted them or
// joined several such files.

import (
	"slices"
	"strings"

	"raftbank/internal/text/safetext"
)

// Header is the header of a file whose lines come from Payment.Row. Use TermsHeader instead if any
// payment has an effective date or may overdraw.
const (
	Header      = "from,to,amount,currency,reference,date,id"
	TermsHeader = Header + ",effective_date,overdraw"
)

// maxSortedBytes limits the text above the header of a sorted rejected file, which is kept in memory.
const maxSortedBytes = 32 << 20

// Row returns the payment as a line of CSV, in which a spreadsheet finds no formula. With a retry id,
// it reads back the same below its header. Without one, its reference may keep some apostrophes.
func (p *Payment) Row() string {
	id := safetext.AddApostrophes(p.ID)
	if p.Retry.IsZero() { // the id identifies the line, so it gets only an apostrophe that clean removes
		id = p.ID
		if clean("'"+id) == id {
			id = "'" + id
		}
	}
	cells := []string{p.From, p.To, p.Amount.String(), p.Amount.Currencies, safetext.AddApostrophes(p.Reference), p.Date, id}
	if p.HasTerms() {
		cells = append(cells, p.EffectiveDate, map[bool]string{true: "yes"}[p.Overdraw])
	}
	for i, text := range cells {
		if strings.ContainsAny(text, separators+"\"#/\n") {
			cells[i] = `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
		}
	}
	return strings.Join(cells, ",")
}

// RetryRow is Row for a table whose header ends with RetryHeader. terms says that the rest of the
// header is TermsHeader.
func (p *Payment) RetryRow(terms bool) string {
	row := p.Row()
	if terms && !p.HasTerms() {
		row += ",,"
	}
	return row + "," + p.Retry.String()
}

// withoutApostrophes returns a text cell as it was before Payment.Row.
func (c cell) withoutApostrophes() cell {
	c.text = safetext.RemoveApostrophes(c.text)
	c.shown = safetext.RemoveApostrophes(c.shown)
	return c
}

// raiseHeader moves the header above the first row with a retry id. A spreadsheet takes the first
// comment of a rejected file for its header, and sorts the real one among the lines.
func (t *table) raiseHeader() {
	var ahead []row
	first := -1 // the index of that row
	others := 0 // titles, and lines without retry ids
	for size := 0; size < maxSortedBytes && others < maxTopRows; {
		r, err := t.source()
		if err != nil {
			t.unread(ahead, err)
			return
		}
		size += len(r.text) + 1
		ahead = append(ahead, r)
		if isRemark(r) {
			continue
		}
		if mentionsRetryID(r.text) {
			if first < 0 {
				first = len(ahead) - 1
			}
			continue
		}
		if cells, _ := t.headerCells(r); t.namesColumns(cells) {
			if first >= 0 && strings.Contains(r.text, RetryHeader) {
				ahead = slices.Insert(ahead[:len(ahead)-1], first, r)
			}
			break
		}
		if first < 0 && t.isEntry(r) { // this is no rejected file
			break
		}
		others++
	}
	t.unread(ahead, nil)
}

// isRemark reports whether a row is blank or a comment, which a spreadsheet may have put in quotes.
func isRemark(r row) bool {
	text := clean(r.text)
	return isBlank(text) || commentAt(strings.TrimPrefix(text, `"`))
}

// switchHeader reports whether a row is the header of another rejected file, which has the columns of
// the terms where this one does not, or the reverse. It then applies to the rows below.
func (t *table) switchHeader(cells []cell) (bool, error) {
	old := t.layout
	if !isRetryHeader(cells) || !isRetryHeader(old.header) {
		return false, nil
	}
	l, err := t.newLayout(cells, len(cells), nil)
	if err == nil {
		l.separator = old.separator
		t.layout = l
	}
	return true, err
}

// isWiderThanHeader reports whether a row has its retry id beyond the header of a rejected file. Its
// terms would be lost.
func (t *table) isWiderThanHeader(cells []cell) bool {
	l := t.layout
	if l == nil || len(cells) <= filled(l.header) || !isRetryHeader(l.header) {
		return false
	}
	return !mentionsRetryID(at(cells, l.index[roleRetryID]).text)
}

// isRetryHeader reports whether cells are a header that a rejected file with retry ids is written with.
func isRetryHeader(cells []cell) bool {
	if at(cells, 0).text != roleKeys[roleFrom] {
		return false
	}
	var names []string
	for _, c := range cells {
		names = append(names, c.text)
	}
	header, ok := strings.CutSuffix(strings.TrimRight(strings.Join(names, ","), ","), ","+RetryHeader)
	return ok && (header == Header || header == TermsHeader)
}

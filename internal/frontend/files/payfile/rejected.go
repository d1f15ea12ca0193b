package payfile

// This file recognizes a report of refused lines. It also reads the rejected files that releases up to
// 0.11.0 wrote instead, after the user has sorted them or joined several.

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"raftbank/internal/text/safetext"
)

// ReportColumn is the first column of a report. It has the number of each refused line.
const ReportColumn = "refused_line"

var errReport = errors.New("it is a report of refused lines, which cannot be paid. " +
	"Correct the lines in the original file, and run that with its --batch and --retry")

// IsReport reports whether a file is a report of refused lines.
func IsReport(ctx context.Context, in io.Reader) bool {
	t, err := openTable(ctx, in, paymentKind, &Options{}, &Summary{})
	if err == nil {
		t.close()
	}
	return errors.Is(err, errReport)
}

// isReportHeader reports whether a row has the cell ReportColumn, with whichever separator and quotes.
func isReportHeader(r row) bool {
	cells := strings.FieldsFunc(clean(r.text), func(c rune) bool { return strings.ContainsRune(separators+`" `, c) })
	return slices.Contains(cells, ReportColumn)
}

// These are the headers of a rejected file, without RetryHeader. The second is for payments that have
// an effective date or may overdraw.
const (
	rejectedHeader = "from,to,amount,currency,reference,date,id"
	termsHeader    = rejectedHeader + ",effective_date,overdraw"
)

// maxSortedBytes limits the text above the header of a sorted rejected file, which is kept in memory.
const maxSortedBytes = 32 << 20

// withoutApostrophes returns a text cell without the apostrophes that kept it from being a formula.
func (c cell) withoutApostrophes() cell {
	c.text = safetext.RemoveApostrophes(c.text)
	c.shown = safetext.RemoveApostrophes(c.shown)
	return c
}

// raiseHeader moves the header above the first row with a retry id. A spreadsheet takes the first
// comment of a rejected file for its header, and sorts the real one among the lines. A report ends in errReport.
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
		if isReportHeader(r) {
			t.unread(nil, errReport)
			return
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
	return ok && (header == rejectedHeader || header == termsHeader)
}

package cli

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
)

// Limits of a file of transfers.
const (
	textMax      = 1 << 30  // bytes
	lineBytesMax = 4096     // of one line, comment excluded
	linesMax     = 10000000 // transfers
)

// txLine is one transfer of a file.
type txLine struct {
	number int // of the line in the file, from 1
	// place is the transfer's among those of the file, from 1. A bad line holds a place too: mended, it has it.
	place int
	set   string // of a course file
	text  string // the line as it stands
	request
}

// badLine is a line that cannot be read.
type badLine struct {
	number int
	what   string
}

// serverLine is what a course file does to servers between two transfers.
type serverLine struct {
	number int // of the line
	before int // index of the transfer that follows
	txRow
}

// txFile is what a file of transfers says.
type txFile struct {
	lines    []txLine
	bad      []badLine
	servers  []serverLine
	headings []txLine
}

// readText reads a text as editors and spreadsheets of all systems save it: UTF-8, or what resembles it in digits and
// signs, or UTF-16, which has a byte order mark or shows by its zeros. Lines end with \n, \r\n or \r.
func readText(in io.Reader) (string, error) {
	b, err := io.ReadAll(io.LimitReader(in, textMax+1))
	switch {
	case err != nil:
		return "", err
	case len(b) > textMax:
		return "", errors.New("larger than 1 GiB: split the file")
	}
	var order binary.ByteOrder
	if len(b) >= 4 {
		switch {
		case b[0] == 0xff && b[1] == 0xfe, b[0] != 0 && b[1] == 0 && b[2] != 0 && b[3] == 0:
			order = binary.LittleEndian
		case b[0] == 0xfe && b[1] == 0xff, b[0] == 0 && b[1] != 0 && b[2] == 0 && b[3] != 0:
			order = binary.BigEndian
		}
	}
	text := string(b)
	if order != nil {
		units := make([]uint16, len(b)/2) // half a unit at the end is nothing that a digit could be
		for i := range units {
			units[i] = order.Uint16(b[2*i:])
		}
		text = string(utf16.Decode(units))
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), nil
}

// readTransactions reads a file of transfers: one a line, in one of the forms of parseRow. Blank lines and comments, which
// begin with # or //, also behind a transfer, count for nothing. So do headings: lines of words without a digit, above the
// first transfer and repeated below. It reads to the end: every bad line is returned. Error: the input cannot be read, or it has more
// than linesMax transfers.
func readTransactions(in io.Reader) (*txFile, error) {
	all, err := readText(in)
	if err != nil {
		return nil, err
	}
	f := &txFile{}
	set, number := "", 0
	for text := range strings.SplitSeq(all, "\n") {
		number++
		text = strings.TrimPrefix(text, "\ufeff") // files that were put together have it within
		row, heading, wrong := readRow(text)
		if row.set != "" {
			set = row.set
		}
		line := txLine{number: number, place: len(f.lines) + len(f.bad) + 1, set: set, text: text}
		repeated := slices.ContainsFunc(f.headings, func(h txLine) bool { return h.text == text })
		if wrong != nil && heading && (line.place == 1 || repeated) {
			f.headings = append(f.headings, line)
			continue
		}
		if wrong != nil {
			f.bad = append(f.bad, badLine{number, wrong.Error()})
			continue
		}
		if row.live != nil || row.fails+row.returns > 0 {
			f.servers = append(f.servers, serverLine{number: number, before: len(f.lines), txRow: row})
		}
		if row.payment != nil {
			line.request = *row.payment
			f.lines = append(f.lines, line)
		}
		if len(f.lines) > linesMax {
			return nil, fmt.Errorf("line %d: more than %d transfers; split the file", number, linesMax)
		}
	}
	return f, nil
}

// stripComment cuts a line at the first # or // outside of quotes.
func stripComment(s string) string {
	quoted := false
	for i := range len(s) {
		switch {
		case s[i] == '"':
			quoted = !quoted
		case !quoted && (s[i] == '#' || strings.HasPrefix(s[i:], "//")):
			return s[:i]
		}
	}
	return s
}

// cellErrors are what spreadsheets write in place of a value that they cannot compute. At the start of a line it looks like
// a comment and hides a transfer.
var cellErrors = []string{"#N/A", "#REF!", "#VALUE!", "#DIV/0!", "#NAME?", "#NUM!", "#NULL!", "#SPILL!", "#CALC!"}

// headingWords are the names of a transfer's columns, in their order.
var headingWords = [3][]string{
	{"payer", "from", "sender", "source", "debit"},
	{"payee", "to", "receiver", "recipient", "destination", "credit"},
	{"amount", "amt", "sum", "value"},
}

// readRow reads one line. A heading is words without a digit: no transfer, however damaged.
func readRow(text string) (row txRow, heading bool, err error) {
	for _, e := range cellErrors {
		if strings.HasPrefix(strings.TrimSpace(text), e) {
			return row, false, fmt.Errorf("found the spreadsheet error %s instead of a number: fix it in the spreadsheet", e)
		}
	}
	body := stripComment(text)
	if len(body) > lineBytesMax {
		return row, false, fmt.Errorf("longer than %d bytes", lineBytesMax)
	}
	row, err = parseRow(body)
	damaged := strings.Contains(body, "(") && !strings.Contains(body, " (") // (a,b,c) or F(n), not: Amount (EUR)
	if err == nil || damaged || !strings.ContainsFunc(body, unicode.IsLetter) || strings.ContainsFunc(body, unicode.IsDigit) {
		return row, false, err
	}
	for at, cell := range splitCells(body) {
		if own, ok := columnOf(cell); ok && at != own {
			return row, false, fmt.Errorf("the columns must be in the order payer, payee, amount, but %s is column %d", quote(cell), at+1)
		}
	}
	return row, true, err
}

// columnOf returns the column that a heading names, by the first of its words that does: to_account, Account of the payee.
func columnOf(heading string) (column int, ok bool) {
	for _, word := range strings.FieldsFunc(strings.ToLower(heading), func(r rune) bool { return !unicode.IsLetter(r) }) {
		for own, words := range headingWords {
			if slices.Contains(words, word) {
				return own, true
			}
		}
	}
	return 0, false
}

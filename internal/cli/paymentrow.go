package cli

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"raftbank/client"
	"raftbank/internal/shard"
)

// txRow is what one line of a file of transfers says. Files of a course are tables with the columns Set Number, Transactions
// and Live Servers, of which a set's first line has all and the others the second one alone. A transaction there is a
// transfer, or F(n3) or R(n3): server 3 fails or recovers.
type txRow struct {
	payment *request
	set     string // its number; "": the line goes on with a set, or is of none
	live    []int  // the servers that are to run from here on; nil: not said
	fails   int    // server; 0: none
	returns int    // likewise
}

// parseRow reads a line without its comment. Errors say what is wrong, and what to write where it could mean two things.
func parseRow(s string) (txRow, error) {
	s = strings.TrimSpace(s)
	if strings.Trim(s, ",;\"\t ") == "" { // also an empty row of a spreadsheet
		return txRow{}, nil
	}
	for _, pair := range []string{"()", "[]"} {
		if missing := strings.Count(s, pair[:1]) - strings.Count(s, pair[1:]); missing != 0 {
			return txRow{}, fmt.Errorf("missing %s in %s", map[bool]string{true: pair[1:], false: pair[:1]}[missing > 0], quote(s))
		}
	}
	if strings.Count(s, `"`)%2 != 0 {
		return txRow{}, fmt.Errorf("unclosed quote in %s: each transfer must be on a single line", quote(s))
	}
	if strings.ContainsAny(s, "([") {
		return parseCourseRow(s)
	}
	cells := splitCells(s)
	if len(cells) == 1 && s[0] == '"' { // a row that was quoted as a whole
		cells = splitCells(cells[0])
	}
	tail := func() string { return cells[len(cells)-1] }
	for len(cells) > 1 && tail() == "" { // columns that a spreadsheet adds
		cells = cells[:len(cells)-1]
	}
	var codes []string
	for strings.ContainsAny(s, ",;\t") && len(cells) > 3 && !strings.ContainsFunc(tail(), unicode.IsDigit) {
		if _, err := client.ParseCurrency(tail()); err == nil && tail() != "" {
			codes = append(codes, tail())
		}
		cells = cells[:len(cells)-1] // a column of notes; with a digit it could be a part of the amount
	}
	if len(cells) == 4 {
		if _, err := parseRequest(cells[1], cells[2], cells[3]); err == nil {
			return txRow{}, fmt.Errorf("expected three fields (payer,payee,amount), got %s. If the first column is a set number, "+
				"write the transfer in parentheses: %s,(%s,%s,%s)", quote(s), cells[0], cells[1], cells[2], cells[3])
		}
	}
	row, err := parsePayment(cells, s)
	if err == nil {
		row.payment.currencies = strings.Join(codes, " ")
	}
	return row, err
}

// parsePayment reads the three words of a transfer; s is what they stand in.
func parsePayment(words []string, s string) (txRow, error) {
	if len(words) != 3 {
		return txRow{}, fmt.Errorf("expected three fields (payer,payee,amount), got %s", quote(s))
	}
	r, err := parseRequest(words[0], words[1], words[2])
	r.named = isOpened(r.from) || isOpened(r.to) // their currency says what an amount is
	if err != nil && isAccount(words[0]) && isAccount(words[1]) {
		_, number := integer(words[0] + words[1])
		switch {
		case moneyForm.MatchString(words[2]) && !thousandForm.MatchString(strings.Join(words, " ")):
			r, err = request{from: words[0], to: words[1], amount: words[2], named: true}, nil
		case !number:
			err = fmt.Errorf("invalid amount %q: must be a number, such as 12.50", words[2])
		}
	}
	return txRow{payment: &r}, err
}

// isOpened reports whether a word is the number of an account that was opened by name.
func isOpened(word string) bool {
	account, err := client.ParseAccount(word)
	return err == nil && account.Opened()
}

var (
	moneyForm    = regexp.MustCompile(`^[0-9]+(\.[0-9]+)?$`)
	thousandForm = regexp.MustCompile(`^[0-9]+ [0-9]+ [0-9]+\.[0-9]{3}$`) // in half of Europe 1.000 is a thousand
)

func isAccount(word string) bool {
	_, number := integer(word)
	return number || strings.HasPrefix(word, "@") || shard.CheckName(word) == nil
}

// splitCells splits a line at tabs, semicolons, commas or blanks: the first of these that stands outside of quotes. Cells lose
// their quotes.
func splitCells(s string) []string {
	var cells []string
	for _, separator := range "\t;," {
		if cells = splitOutside(s, func(r rune) bool { return r == separator }); len(cells) > 1 {
			break
		}
	}
	if len(cells) < 2 || strings.Contains(s, "\t") && !strings.ContainsAny(s, ",;") {
		cells = splitOutside(s, unicode.IsSpace)
		cells = slices.DeleteFunc(cells, func(c string) bool { return c == "" }) // several blanks are one
	}
	for i, cell := range cells {
		cells[i] = strings.TrimSpace(strings.ReplaceAll(strings.Trim(strings.TrimSpace(cell), `"`), `""`, `"`))
	}
	return cells
}

// splitOutside splits a line at runes of a kind that stand outside of quotes.
func splitOutside(s string, is func(rune) bool) (cells []string) {
	from, quoted := 0, false
	for i, r := range s {
		if r == '"' {
			quoted = !quoted
		}
		if !quoted && is(r) {
			cells = append(cells, s[from:i])
			from = i + utf8.RuneLen(r)
		}
	}
	return append(cells, s[from:])
}

// courseRow is [set number] [transaction] [live servers], as tables have them: with quotes, and more separators behind. A column of
// numbers with empty cells becomes fractions.
var courseRow = regexp.MustCompile(`^"?([0-9]+(?:\.0)?)?"?[,;\s]*"?(?:(\w*)\s*(\([^()]*\)))?"?[,;\s]*"?(\[[^][]*\])?[",;\s]*$`)

// parseCourseRow reads a row with brackets.
func parseCourseRow(s string) (row txRow, err error) {
	m := courseRow.FindStringSubmatch(s)
	if m == nil {
		return row, fmt.Errorf("expected a set number, one transaction and the live servers, such as 1,(1,2,3),[S1, S2], got %s", quote(s))
	}
	set, name, transaction, live := m[1], strings.ToLower(m[2]), m[3], m[4]
	switch name {
	case "":
		if transaction != "" {
			row, err = parsePayment(inBrackets(transaction), s)
		}
	case "f", "fail":
		row.fails, err = parseServer(inBrackets(transaction)...)
	case "r", "recover":
		row.returns, err = parseServer(inBrackets(transaction)...)
	default:
		err = fmt.Errorf("expected (payer,payee,amount), F(n3) for a server that fails or R(n3) for one that recovers, got %s", quote(s))
	}
	row.set, _ = integer(strings.TrimSuffix(set, ".0"))
	if live == "" || err != nil {
		return row, err
	}
	row.live = []int{}
	for _, word := range inBrackets(live) {
		n, err := parseServer(word)
		if err == nil && transaction == "" && word[0] <= '9' {
			err = fmt.Errorf("ambiguous list (write [S%d, ...] for live servers, or (payer,payee,amount) for a transfer)", n)
		}
		if err != nil {
			return row, fmt.Errorf("%w in %s", err, quote(s))
		}
		row.live = append(row.live, n)
	}
	return row, nil
}

// inBrackets splits what stands in brackets.
func inBrackets(s string) []string {
	s = s[1 : len(s)-1]
	for _, separator := range []string{",", ";"} {
		if strings.Contains(s, separator) {
			words := strings.Split(s, separator)
			for i := range words {
				words[i] = strings.TrimSpace(words[i])
			}
			return words
		}
	}
	return strings.Fields(s)
}

// parseServer reads 3, S3 or n3.
func parseServer(words ...string) (int, error) {
	if len(words) == 1 {
		if n, err := strconv.ParseUint(strings.TrimLeft(words[0], "SsNn"), 10, 16); err == nil && n > 0 {
			return int(n), nil
		}
	}
	return 0, errors.New("invalid server number")
}

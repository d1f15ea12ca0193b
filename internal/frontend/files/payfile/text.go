package payfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"raftbank/internal/frontend/files/worksheet"
	"raftbank/internal/text/textenc"
)

// MaxLineBytes limits a row of a text file, including line breaks in quotes. Comments may be longer.
const MaxLineBytes = 64 << 10

// separators are the characters that can separate cells, apart from spaces, in order of precedence.
const separators = "\t;,|"

// row is one line of a text, several if a quoted cell spans them, or one row of a sheet.
type row struct {
	line  int           // the line number, from 1
	text  string        // for a sheet: the cells, joined by tabs
	cells []cell        // the cells of a sheet; nil for text, which is split once the separator is known
	sheet worksheet.Row // zero for text
}

// cell is a value without its quotes and surrounding spaces.
type cell struct {
	text   string
	shown  string // as a sheet displays it; "" in a text file
	number bool   // a sheet stores it as a number
	quoted bool
}

// value returns the text of an optional cell, which SQL tools export as NULL if it is empty.
func (c cell) value() string {
	if c.text == "NULL" || c.text == `\N` {
		return ""
	}
	return c.text
}

// word returns a cell in the form in which it is compared with known words.
func (c cell) word() string { return strings.TrimRight(fold(c.text), ".!") }

// openText makes a text file the source of the rows.
func (t *table) openText(raw io.Reader) error {
	if t.options.Sheet != "" {
		return errors.New("--sheet was given, but this is a text file, not a workbook")
	}
	in := bufio.NewReader(raw)
	head, _ := in.Peek(3) // openTable has read these bytes
	rows := &textRows{in: in, marked: textenc.HasMark(head)}
	rows.windows1252 = t.options.Windows1252 && !rows.marked
	if !rows.windows1252 {
		rows.in = bufio.NewReader(textenc.NewReader(in))
	}
	t.source = rows.next
	return nil
}

// fromWindows1252 decodes a line of a file that is said to be in Windows-1252. A line that is valid
// UTF-8 stays as it is, so the flag does not garble a file in UTF-8, such as a rejected file. Ids
// are hashed from the result, so it must not change between releases.
func fromWindows1252(line []byte) ([]byte, error) {
	switch {
	case bytes.IndexByte(line, 0) >= 0:
		return nil, errors.New("a NUL byte shows that this is not Windows-1252; save the text as UTF-8")
	case utf8.Valid(line):
		return line, nil
	case commonUTF8.Match(line):
		return nil, errors.New("the line mixes UTF-8 with another encoding; retype its accented letters and symbols")
	}
	return charmap.Windows1252.NewDecoder().Bytes(line)
}

// commonUTF8 matches an accented letter, a punctuation mark or an emoji in UTF-8. Other valid
// sequences prove nothing: "ß“" in Windows-1252 is one.
var commonUTF8 = regexp.MustCompile(`[\x{80}-\x{ff}\x{2000}-\x{2fff}\x{10000}-\x{3ffff}]`)

// textRows reads rows from text whose lines end with LF, CRLF or CR.
type textRows struct {
	in          *bufio.Reader
	marked      bool // the file has a byte-order mark
	windows1252 bool // in is not decoded yet

	line    int
	afterCR bool
	buffer  []byte
}

func (t *textRows) next() (row, error) {
	text, err := t.readLine()
	r := row{line: t.line, text: text}
	if err != nil || !endsInQuotes(text, false) {
		return r, err
	}
	lines, size := []string{text}, len(text)
	for open := true; open; open = endsInQuotes(text, true) {
		if text, err = t.readLine(); err != nil && !errors.Is(err, io.EOF) {
			return r, err
		}
		if size += len(text) + 1; err != nil || size > MaxLineBytes {
			return r, &Problem{r.line, fmt.Sprintf("unclosed quote in %s: add the closing quote", quote(r.text))}
		}
		lines = append(lines, text)
	}
	r.text = strings.Join(lines, "\n")
	return r, nil
}

// readLine returns the next line. It gives up on a long line at the limit, without reading the rest.
func (t *textRows) readLine() (string, error) {
	t.buffer = t.buffer[:0]
	t.line++
	inComment := false
	for {
		if _, err := t.in.Peek(1); err != nil {
			if errors.Is(err, io.EOF) && len(t.buffer) > 0 {
				break
			}
			if errors.Is(err, textenc.ErrNotUTF8) && !t.marked {
				err = fmt.Errorf("%w. If it is in Windows-1252, or an earlier release began its batch, pass --encoding windows-1252 instead", err)
			}
			return "", err
		}
		chunk, _ := t.in.Peek(t.in.Buffered())
		if wasCR := t.afterCR; wasCR {
			t.afterCR = false
			if chunk[0] == '\n' {
				_, _ = t.in.Discard(1)
				continue
			}
		}
		end := bytes.IndexAny(chunk, "\r\n")
		if end >= 0 {
			t.afterCR, chunk = chunk[end] == '\r', chunk[:end]
		}
		if !inComment {
			t.buffer = append(t.buffer, chunk...)
		}
		if len(t.buffer) > MaxLineBytes {
			body := stripComment(string(t.buffer))
			if inComment = len(body) < MaxLineBytes; !inComment {
				return "", &Problem{t.line, fmt.Sprintf("the line is longer than the limit of %d bytes: check that this is a table with one entry per line", MaxLineBytes)}
			}
			t.buffer = t.buffer[:len(body)]
		}
		_, _ = t.in.Discard(len(chunk))
		if end >= 0 {
			_, _ = t.in.Discard(1)
			break
		}
	}
	line := t.buffer
	if t.windows1252 {
		var err error
		if line, err = fromWindows1252(line); err != nil {
			return "", &Problem{t.line, err.Error()}
		}
	}
	return strings.TrimPrefix(string(line), "\ufeff"), nil // concatenated files have several
}

// endsInQuotes reports whether a line ends inside a quoted cell. open is the state at its start.
func endsInQuotes(s string, open bool) bool {
	if !strings.Contains(s, `"`) {
		return open
	}
	atStart := !open
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case open && strings.HasPrefix(s[i:], `""`):
			i++
		case open:
			open = c != '"'
		case commentAt(s[i:]) && (i == 0 || s[i-1] == ' ' || s[i-1] == '\t'):
			return false
		case c != ' ':
			open, atStart = c == '"' && atStart, strings.IndexByte(separators, c) >= 0
		}
	}
	return open
}

func commentAt(s string) bool { return strings.HasPrefix(s, "#") || strings.HasPrefix(s, "//") }

// stripComment cuts a line at the first # or // outside quotes.
func stripComment(s string) string {
	quoted := false
	for i := range len(s) {
		if s[i] == '"' {
			quoted = !quoted
		} else if !quoted && commentAt(s[i:]) {
			return s[:i]
		}
	}
	return s
}

var errQuote = errors.New("unclosed quote: add the closing quote, and write a quote inside a quoted cell twice")

// split splits a row as RFC 4180 does. It differs from encoding/csv in that it reports which cells
// were quoted and allows spaces around quotes. A space as separator stands for any run of white space.
func split(s string, separator byte) ([]cell, error) {
	cells := make([]cell, 0, 8)
	if separator == ' ' {
		quoted := false
		for _, word := range strings.FieldsFunc(s, func(r rune) bool {
			quoted = quoted != (r == '"')
			return !quoted && unicode.IsSpace(r)
		}) {
			cells = append(cells, cell{text: clean(strings.Trim(word, `"`)), quoted: word[0] == '"'})
		}
		return cells, nil
	}
	padding := " \t"
	if separator == '\t' {
		padding = " "
	}
	for more := true; more; {
		var c cell
		if s = strings.TrimLeft(s, padding); strings.HasPrefix(s, `"`) {
			end := closingQuote(s)
			if end < 0 {
				return nil, errQuote
			}
			c, s = cell{text: strings.ReplaceAll(s[1:end], `""`, `"`), quoted: true}, s[end+1:]
		}
		var rest string
		rest, s, more = strings.Cut(s, string(separator))
		if c.quoted && strings.TrimSpace(rest) != "" {
			if strings.Contains(c.text, "\n") {
				return nil, errQuote
			}
			if commentAt(strings.TrimSpace(rest)) {
				rest, more = "", false
			}
		}
		c.text = clean(c.text + rest)
		cells = append(cells, c)
	}
	return cells, nil
}

// closingQuote returns the index of the quote that closes the one at index 0, or -1.
func closingQuote(s string) int {
	for i := 1; i < len(s); i++ {
		if s[i] == '"' {
			if !strings.HasPrefix(s[i:], `""`) {
				return i
			}
			i++
		}
	}
	return -1
}

// clean removes what surrounds a value invisibly, and what exports add to keep it from being read as
// a number or a formula: ="007" and '=text.
func clean(s string) string {
	s = strings.TrimFunc(s, func(r rune) bool {
		return r <= ' ' || r >= 0x80 && (unicode.IsSpace(r) || strings.ContainsRune("\ufeff\u200b\u200e\u200f\u202a\u202c", r))
	})
	switch {
	case len(s) >= 3 && strings.HasPrefix(s, `="`) && strings.Index(s[2:], `"`) == len(s)-3:
		return s[2 : len(s)-1]
	case len(s) >= 2 && s[0] == '\'' && strings.IndexByte("=+-@", s[1]) >= 0:
		return s[1:]
	}
	return s
}

// splitAny splits a row whose separator is not known, with the one that gives the most cells.
func splitAny(s string) (best []cell, separator byte) {
	best, separator = []cell{{text: clean(s)}}, ' '
	if whole, err := split(s, '\n'); err == nil && len(whole) == 1 && closingQuote(s) == len(s)-1 {
		best = whole
	}
	for _, candidate := range []byte(separators) {
		if cells, err := split(s, candidate); err == nil && len(cells) > 1 && (separator == ' ' || filled(cells) > filled(best)) {
			best, separator = cells, candidate
		}
	}
	return best, separator
}

// filled counts the cells that are not empty.
func filled(cells []cell) (n int) {
	for _, c := range cells {
		if c.text != "" {
			n++
		}
	}
	return n
}

// withoutEmpty returns the cells that are not empty.
func withoutEmpty(cells []cell) []cell {
	return slices.DeleteFunc(slices.Clone(cells), func(c cell) bool { return c.text == "" })
}

// at returns the cell at an index. It returns an empty cell if the index is beyond the row or is
// -1, which means a missing column.
func at(cells []cell, i int) cell {
	if i < 0 || i >= len(cells) {
		return cell{}
	}
	return cells[i]
}

// swallowsRow reports whether a cell with line breaks contains what looks like a row of the table.
// Two stray quotes would otherwise hide the payments between them.
func swallowsRow(c cell) bool {
	if c.shown != "" || !strings.Contains(c.text, "\n") {
		return false
	}
	for line := range strings.SplitSeq(c.text, "\n") {
		cells, _ := splitAny(line)
		accounts := 0
		for _, c := range cells {
			if isAccount(c.text) || isNumber(c.text) {
				accounts++
			}
		}
		if len(cells) >= 3 && accounts >= 2 && slices.ContainsFunc(cells, func(c cell) bool { return isNumber(c.text) }) {
			return true
		}
	}
	return false
}

var (
	// knownError matches the errors of spreadsheets that are recognised wherever they appear.
	knownError = regexp.MustCompile(`^(#(N/[ABD]|REF!|VALUE!|DIV/0!|NAME\?|NUM!|NULL!|SPILL!|CALC!|ERROR!|BEZUG!|WERT!|ZAHL!)|#NV\b|(Err|Fehler): ?5\d\d\b)`)
	// anyError matches the form that these errors have in every language, and a column that was too
	// narrow.
	anyError = regexp.MustCompile(`^(#[¡¿]?\p{Lu}[\p{Lu}/_.0]+[!?]?|#{3,})$`)
)

// spreadsheetError returns an error if a cell holds what a spreadsheet writes instead of a value.
func spreadsheetError(text string) error {
	if text == "" || !strings.Contains("#EF", text[:1]) || !knownError.MatchString(text) && !anyError.MatchString(text) {
		return nil
	}
	if known := knownError.FindString(text); known != "" {
		text = known
	}
	return fmt.Errorf("found the spreadsheet error %.40s instead of a value: fix it in the spreadsheet", text)
}

// quote shows a piece of the input in a message.
func quote(s string) string {
	const most = 60
	if len(s) > most {
		return fmt.Sprintf("%q...", strings.ToValidUTF8(s[:most], ""))
	}
	return fmt.Sprintf("%q", s)
}

func hasDigit(s string) bool { return strings.ContainsFunc(s, unicode.IsDigit) }

func allDigits(s string) bool {
	for i := range len(s) {
		if s[i] < '0' || s[i] > '9' {
			return false
		}
	}
	return s != ""
}

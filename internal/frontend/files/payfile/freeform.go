package payfile

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Step is what a line of a course file asks for apart from a transfer.
type Step struct {
	Live    []int  // the servers that are to run from here on; nil: not given
	Fails   int    // the number of the server to stop; 0: none
	Returns int    // the number of the server to restart; 0: none
	Balance string // the account whose balance is asked for; "": none
}

// ChangesServers reports whether the step starts or stops servers.
func (s *Step) ChangesServers() bool { return s != nil && (s.Live != nil || s.Fails+s.Returns > 0) }

// freeform reads lines that have no header: "a,b,5", "a b 5", "(a, b, 5)", and the rows of a course
// file, which has the columns Set Number, Transactions, Live Servers and perhaps Contact Servers.
type freeform struct {
	options *Options
	header  []cell // the header of a course file; nil: none
	set     string // the number of the current set
	indent  int    // empty columns to the left of a sheet's table
	begun   bool
	notes   int // the most columns of notes that a line had
}

// ParseLine reads a single transfer in a form that needs no header, such as (1,2,3).
func ParseLine(text string, o Options) (Payment, error) {
	p, err := (&freeform{options: &o}).read(row{text: text})
	if err == nil && (p.From == "" || p.Set != "" || p.Step != nil) {
		err = fmt.Errorf("expected three fields (payer,payee,amount), got %s", quote(text))
	}
	return p, err
}

// read reads one line.
func (f *freeform) read(r row) (p Payment, err error) {
	if err := spreadsheetError(clean(r.text)); err != nil {
		return p, err
	}
	body := strings.TrimSpace(r.text)
	if r.cells == nil && !strings.HasPrefix(body, "#") { // else it is not a comment: see hidesRow
		body = strings.TrimSpace(stripComment(body))
	}
	cells, separator, err := f.split(r, body)
	if err != nil {
		return p, err
	}
	if err := spreadsheetError(at(cells, 0).text); err != nil {
		return p, err
	}
	if f.set != "" && negativeQuery.MatchString(body) {
		return Payment{Step: &Step{Balance: strings.Trim(body, "\t;,\"-")}}, nil
	}
	accounts := isAccount(strings.ToLower(at(cells, 0).text)) && isAccount(strings.ToLower(at(cells, 1).text))
	if strings.ContainsAny(body, "()[]") && (!accounts || strings.IndexAny(at(cells, 2).text+" ", "([") == 0 || f.header != nil || separator == ' ') {
		p, err = f.readCourseRow(body)
	} else {
		p, err = f.readCells(cells, separator, body)
	}
	p.Set = f.set
	return p, err
}

// split splits a line with the first separator that gives three cells, of which the first is an
// account.
func (f *freeform) split(r row, body string) (cells []cell, separator byte, err error) {
	if r.cells != nil && filled(r.cells) > 1 {
		if !f.begun {
			f.begun, f.indent = true, slices.IndexFunc(r.cells, func(c cell) bool { return c.text != "" })
		}
		if filled(r.cells[:min(f.indent, len(r.cells))]) > 0 {
			return r.cells, 0, nil
		}
		return r.cells[f.indent:], 0, nil
	}
	for _, candidate := range []byte(separators) {
		if strings.IndexByte(body, candidate) < 0 {
			continue
		}
		found, bad := split(body, candidate)
		err = bad
		if filled(found) == 1 && found[0].text != body && len(found[0].text) < len(body) && strings.ContainsAny(found[0].text, separators+" ") {
			return f.split(row{}, found[0].text) // the whole line is in one cell
		}
		if len(found) >= 3 && isAccount(strings.ToLower(found[0].text)) {
			if candidate == '\t' && found[1].text == "" && filled(found) == 3 { // aligned with tabs
				found = withoutEmpty(found)
			}
			return found, candidate, nil
		}
		if len(found) >= 3 && cells == nil {
			cells, separator = found, candidate
		}
	}
	if err != nil {
		return nil, 0, err
	}
	words, _ := split(body, ' ')
	if len(words) == 1 && words[0].quoted && strings.Contains(words[0].text, " ") {
		words, _ = split(words[0].text, ' ')
	}
	if cells == nil || separator == '\t' && len(words) == 3 && cells[0].text != words[0].text {
		return words, ' ', nil
	}
	return cells, separator, nil
}

// readCells reads a payer, a payee, an amount and columns of notes.
func (f *freeform) readCells(cells []cell, separator byte, body string) (p Payment, err error) {
	wrongCount := func() error { return fmt.Errorf("expected three fields (payer,payee,amount), got %s", quote(body)) }
	if len(cells) < 3 {
		if len(cells) == 2 && isValue(cells[0]) && isValue(cells[1]) && !isNumber(cells[1].text) {
			return p, errEmpty
		}
		return p, wrongCount()
	}
	var u unit
	for i, c := range cells[3:] {
		found := f.options.unitInNote(c.text, true)
		switch u = u.and(found); {
		case swallowsRow(c):
			return p, errQuote
		case c.text == "" || found != unit{}:
		case separator == ' ':
			return p, wrongCount()
		case cells[2].text == "":
		case i == 0 && separator == ',' && allDigits(cells[0].text+cells[1].text+cells[2].text+c.text):
			return p, fmt.Errorf("%w. If the first column is a set number, write the transfer in parentheses: %s,(%s,%s,%s)",
				wrongCount(), cells[0].text, cells[1].text, cells[2].text, c.text)
		case isNumber(c.text) || i == 0 && separator == ',' && c.text[0] >= '0' && c.text[0] <= '9' && allDigits(cells[2].text) && !strings.ContainsAny(c.text, "-/"):
			return p, fmt.Errorf("column %s: %s could be money, or a part of the amount: add a header row that names the columns", columnLetter(i+3), quote(c.text))
		default:
			f.notes = max(f.notes, i+1)
		}
	}
	if p.From, err = parseAccount(cells[0]); err != nil {
		return p, fmt.Errorf("payer: %w", err)
	}
	if p.To, err = parseAccount(cells[1]); err != nil {
		return p, fmt.Errorf("payee: %w", err)
	}
	p.Amount, err = f.options.amountOf(cells[2])
	_, p.Integer = integer(cells[2].text)
	p.Amount = p.Amount.with(u)
	return p, err
}

var (
	// courseCall matches what only a course file has: (1, 2, 3), F(n3) or a list of servers.
	courseCall = regexp.MustCompile(`(^|[\t;,"])\s*(\([^()]*[,; ][^()]*[,; ][^()]*\)|[FR]\(\w*\))|\[[SsNn]\d`)
	call       = regexp.MustCompile(`([A-Za-z]*)\s*\(([^()]*)\)`)
	list       = regexp.MustCompile(`\[([^][]*)\]`)
	// negativeQuery matches the query (700) after a spreadsheet has taken it for a negative number.
	negativeQuery = regexp.MustCompile(`^[\t;,"]*-(\d+)[\t;,"]*$`)
	readLevels    = setOf("quorum linearizable strong eventual stale local majority leader one all any")
)

func isCourseHeader(cells []cell) bool {
	var words []string
	for _, c := range cells {
		words = append(words, strings.Fields(fold(c.text))...)
	}
	return filled(cells) >= 2 && (slices.Contains(words, "transactions") || slices.Contains(words, "transaction")) &&
		(slices.Contains(words, "set") || slices.Contains(words, "live"))
}

// readCourseRow reads a line with brackets: a set number, a transaction and lists of servers, each
// of which may be missing.
func (f *freeform) readCourseRow(s string) (p Payment, err error) {
	for _, pair := range []string{"()", "[]"} {
		if missing := strings.Count(s, pair[:1]) - strings.Count(s, pair[1:]); missing != 0 {
			return p, fmt.Errorf("missing %s in %s", map[bool]string{true: pair[1:], false: pair[:1]}[missing > 0], quote(s))
		}
	}
	calls, lists, rest := call.FindAllStringSubmatch(s, 2), [][]string(nil), call.ReplaceAllString(s, ",")
	if strings.Contains(rest, "[") {
		lists, rest = list.FindAllStringSubmatch(rest, -1), list.ReplaceAllString(rest, ",")
	}
	malformed, set := len(calls) > 1 || len(calls)+len(lists) == 0, ""
	for _, word := range strings.FieldsFunc(rest, func(r rune) bool { return strings.ContainsRune("\t;,\" \u00a0", r) }) {
		if a, err := f.options.parseAmount(strings.TrimSuffix(word, ".0")); err == nil && set == "" && allDigits(a.Number) && a.Currencies == "" {
			set = a.Number
		} else if !malformed && (filled(f.header) <= 3 || hasDigit(word)) { // else it is in a column of notes
			return p, fmt.Errorf("%s is not a set number, a transaction or a list of servers, in %s", quote(word), quote(s))
		}
	}
	if malformed {
		return p, fmt.Errorf("expected a set number, one transaction and the live servers, such as 1,(1,2,3),[S1, S2], got %s", quote(s))
	}
	if set != "" {
		f.set = set
	}
	var step Step
	if len(calls) == 1 {
		if p, err = f.readCall(calls[0][1], inBrackets(calls[0][2]), &step, s); err != nil {
			return p, err
		}
	}
	if len(lists) > 0 {
		if step.Live, err = f.liveServers(lists, len(calls) == 0); err != nil {
			return p, fmt.Errorf("%w in %s", err, quote(s))
		}
	}
	if step.ChangesServers() || step.Balance != "" {
		p.Step = &step
	}
	return p, nil
}

// readCall reads a transfer, a balance query, or the failure or recovery of a server.
func (f *freeform) readCall(name string, words []string, step *Step, line string) (p Payment, err error) {
	switch strings.ToLower(name) {
	case "f", "fail":
		step.Fails, err = ParseServer(words...)
	case "r", "recover":
		step.Returns, err = ParseServer(words...)
	case "":
		if (len(words) == 1 || len(words) == 2 && readLevels[strings.ToLower(words[1])]) && allDigits(words[0]) {
			step.Balance = words[0]
			return p, nil
		}
		if len(words) != 3 {
			return p, fmt.Errorf("expected three fields (payer,payee,amount), got %s", quote(line))
		}
		return f.readCells([]cell{{text: words[0]}, {text: words[1]}, {text: words[2]}}, ',', line)
	default:
		err = fmt.Errorf("expected (payer,payee,amount), F(n3) for a server that fails or R(n3) for one that recovers, got %s", quote(line))
	}
	return p, err
}

// liveServers reads the list of live servers. Other lists, such as the servers to contact, are ignored:
// the client finds the leaders by itself.
func (f *freeform) liveServers(lists [][]string, alone bool) ([]int, error) {
	position := func(word string) int {
		return slices.IndexFunc(f.header, func(c cell) bool { return strings.Contains(fold(c.text), word) })
	}
	chosen := lists[0]
	if contact := position("contact"); contact >= 0 && contact < position("live") {
		chosen = lists[len(lists)-1]
	}
	live := []int{}
	for _, word := range inBrackets(chosen[1]) {
		n, err := ParseServer(word)
		if err != nil {
			return nil, err
		}
		if alone && word[0] <= '9' {
			return nil, fmt.Errorf("ambiguous list (write [S%d, ...] for live servers, or (payer,payee,amount) for a transfer)", n)
		}
		live = append(live, n)
	}
	return live, nil
}

// inBrackets splits the text between two brackets.
func inBrackets(s string) []string {
	for _, separator := range []string{";", ","} {
		if strings.Contains(s, separator) {
			words := strings.Split(s, separator)
			for i := range words {
				words[i] = clean(words[i])
			}
			return words
		}
	}
	return strings.Fields(s)
}

// ParseServer reads a server's number as course files write it: 3, S3 or n3.
func ParseServer(words ...string) (int, error) {
	if len(words) == 1 {
		if n, err := strconv.ParseUint(strings.TrimLeft(words[0], "SsNn"), 10, 16); err == nil && n > 0 {
			return int(n), nil
		}
	}
	return 0, errors.New("invalid server number")
}

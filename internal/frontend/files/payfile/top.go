package payfile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// readTop reads the rows in which the header can be: up to the first one that is clearly an entry, or
// up to the row after a header that names its columns.
func (t *table) readTop() (top []row, err error) {
	for len(top) < maxTopRows {
		r, err := t.next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		if m := sepLine.FindStringSubmatch(r.text); m != nil {
			t.separator = m[1][0]
			continue
		}
		top = append(top, r)
		if cells, _ := t.headerCells(r); t.namesColumns(cells) || t.isEntry(r) {
			break
		}
	}
	return top, nil
}

var sepLine = regexp.MustCompile(`(?i)^"?sep=([\t;,|:~^])"?[\t;,]*$`)

// isEntry reports whether a row is valid in a file without a header.
func (t *table) isEntry(r row) bool {
	if t.kind == paymentKind {
		_, err := (&freeform{options: t.options}).read(r)
		return err == nil
	}
	cells, _ := t.cellsOf(r)
	code := at(cells, 1).text
	return isAccount(at(cells, 0).text) && (code == "" || t.options.isCurrency(code)) && isNumber(at(cells, 2).text)
}

// headerCells splits a row that may be a header. Spaces separate its cells only if each word is a
// known header, or if there are three words that are in lower case or partly known.
func (t *table) headerCells(r row) ([]cell, byte) {
	if body := stripComment(r.text); r.cells == nil && strings.HasSuffix(body, " ") && t.namesColumnsIn(body) {
		r.text = body
	}
	cells, separator := t.cellsOf(r)
	if len(cells) > 1 || r.cells != nil {
		return cells, separator
	}
	words, _ := split(r.text, ' ')
	named := 0
	for _, word := range words {
		if h := t.options.readHeading(word.text); t.kind.roleOf(h) != roleNone || t.kind.fallbackOf(h) != roleNone {
			named++
		}
	}
	likely := named > 1 || t.directions(words) == "><" || t.roleOf(at(words, 2)) == t.kind.money || r.text == strings.ToLower(r.text)
	if len(words) >= 3 && named == len(words) || len(words) == 3 && !hasDigit(r.text) && likely {
		return words, ' '
	}
	return cells, separator
}

func (t *table) namesColumnsIn(text string) bool {
	cells, _ := t.headerCells(row{text: strings.TrimSpace(text)})
	return t.namesColumns(cells)
}

// findHeader returns the index of the header among the top rows, or -1. A header that names its
// columns can only be the last of the top rows. Otherwise the header is the last row of words above
// the first row with values.
func (t *table) findHeader(top []row) (index int, cells []cell) {
	if len(top) > 0 {
		if cells, _ := t.headerCells(top[len(top)-1]); t.namesColumns(cells) {
			return len(top) - 1, cells
		}
	}
	index = -1
	for i, r := range top {
		words, _ := t.headerCells(r)
		values := slices.ContainsFunc(words, isValue) || courseCall.MatchString(r.text)
		if values && filled(words) >= 3 || t.isEntry(r) {
			break
		}
		if !values && filled(words) >= 3 && len(words) <= maxColumns && filled(words) >= filled(cells) {
			index, cells = i, words
		} else if !values && isCourseHeader(words) {
			index, cells = i, words
		} else if !values && filled(words) == 2 && at(words, 1).text != "" && words[0].text != "" && len(t.directions(words)) == 2 {
			index, cells = i, []cell{words[0], words[1], {text: roleKeys[roleAmount]}} // the amounts have no header
		} else if !values && filled(words) == 2 && index < 0 && t.headsTwoColumns(words, top[i+1:]) {
			index, cells = i, words
		}
	}
	return index, cells
}

// headsTwoColumns reports whether two cells are a header rather than a title. Either they name an
// account and one more column, or the first full row below fits them.
func (t *table) headsTwoColumns(cells []cell, below []row) bool {
	named := withoutEmpty(cells)
	first, second := t.roleOf(named[0]), t.roleOf(named[1])
	if first != roleNone && second != roleNone && first.isAccount() != second.isAccount() {
		return true
	}
	hasPayer := t.options.From != ""
	for _, r := range below {
		if values, _ := t.cellsOf(r); filled(values) >= 2 {
			aligned := hasPayer && len(values) == len(cells) && values[0].text != t.options.From
			if t.isEntry(r) {
				return aligned && cells[len(cells)-1].text != "" // a spreadsheet pads a title
			}
			return aligned || filled(values) == 2
		}
	}
	return hasPayer && (first == roleAmount || second == roleAmount)
}

// directions returns which of some cells name the payer (<) and the payee (>), in their order.
func (t *table) directions(cells []cell) (order string) {
	for _, c := range cells {
		h := t.options.readHeading(c.text)
		order += map[role]string{roleFrom: "<", roleTo: ">"}[cmp.Or(t.kind.roleOf(h), foreignSides[h.name])]
	}
	return order
}

// foreignSides give no column a role. They only show that a comment or a title is a header, which
// a file that is read by position would otherwise contradict.
var foreignSides = byWord(map[role]string{
	roleFrom: `payor remitter originator zahler absender schuldner debitor debiteur payeur emetteur expediteur ordenante pagador
		remitente deudor ordinante mittente debitore pagatore remetente devedor betaler opdrachtgever afzender nadawca platnik
		zleceniodawca platce odesilatel fran fra avsandare betalare afsender avsender maksaja отправитель плательщик`,
	roleTo: `nach empfaenger begunstigter glaubiger kreditor beneficiaire destinataire crediteur creancier beneficiario destinatario
		acreedor receptor creditore ricevente credor favorecido recebedor naar ontvanger begunstigde odbiorca beneficjent prijemce
		till til mottagare modtager mottaker saaja получатель`,
})

// readHeader finds the header and the titles above it, and sets the layout.
func (t *table) readHeader() error {
	top, err := t.readTop()
	if err != nil || len(top) == 0 {
		return err
	}
	index, header := t.findHeader(top)
	if index >= 0 && commentAt(header[0].text) && header[0].text != "#" && !header[0].quoted {
		return &Problem{top[index].line, "this comment looks like a header, which would change how the lines are read: remove the # or the whole line"}
	}
	titles := max(index, 0)
	for index < 0 && titles < len(top) && !hasDigit(top[titles].text) && !t.isDamagedEntry(top[titles]) && !t.isEntry(top[titles]) {
		titles++
	}
	for _, r := range top[:titles] {
		if words, _ := split(strings.Map(spaceForSeparator, r.text), ' '); index < 0 && t.directions(words) == "><" {
			return &Problem{r.line, "this line names the payee before the payer, but cannot be read as a header: separate its columns as in the lines below"}
		}
		t.readTitle(r)
	}
	t.queue = top[max(titles, index+1):]
	if index >= 0 && t.kind == paymentKind && (isCourseHeader(header) || len(t.queue) > 0 && !t.namesColumns(header) && courseCall.MatchString(t.queue[0].text)) {
		if t.options.Strict {
			return &Problem{top[index].line, "--strict cannot be used with a course file"}
		}
		t.courseHeader = header
		return nil
	}
	if index < 0 && (len(t.queue) == 0 || t.kind == paymentKind && len(t.choices) == 0 && !t.options.Strict && (t.options.From == "" || t.isEntry(t.queue[0]))) {
		return nil
	}
	first := top[max(index, titles)]
	err = t.setLayout(top[:titles], first, header)
	if index >= 0 && commentAt(clean(first.text)) && !t.namesColumns(header) {
		err = t.explainNumberedHeader(first.line, err)
	}
	if err != nil {
		return &Problem{first.line, err.Error()}
	}
	for _, r := range t.comments {
		if index >= 0 && r.line > first.line && t.hidesRow(r) {
			t.queue = append(t.queue, r)
		}
	}
	slices.SortFunc(t.queue, func(a, b row) int { return a.line - b.line })
	return nil
}

// explainNumberedHeader handles an unclear header that begins with "#", given the error of its
// layout. Releases up to 0.10.0 took it for a comment, so a stored batch may have been read without
// it. Its column of ids would give the lines of that batch other ids, and must be confirmed.
func (t *table) explainNumberedHeader(line int, err error) error {
	const asComment = "If this line is a comment, or to resume or reverse a batch that skipped it as one, begin it with //"
	if l := t.layout; err == nil && l.index[roleID] >= 0 && !l.column(roleID).chosen {
		err = fmt.Errorf("confirm that %s identifies the lines with --columns id=%s", l.label(l.index[roleID]), columnLetter(l.index[roleID]))
	}
	if err != nil {
		return fmt.Errorf("%w. %s", err, asComment)
	}
	t.summary.HeaderNote = fmt.Sprintf("line %d is the header. %s", line, asComment)
	return nil
}

func spaceForSeparator(r rune) rune {
	if strings.ContainsRune(separators, r) {
		return ' '
	}
	return r
}

// setLayout sets the layout of a table that begins with the row first, which is its header if it has one.
func (t *table) setLayout(titles []row, first row, header []cell) (err error) {
	cells, separator := t.headerCells(first)
	rows, subheader := t.peek(), 0
	if header == nil && separator == ' ' {
		cells = first.split(' ')
	}
	if header != nil && len(rows) > 0 {
		if joined := t.joinHeader(header, rows[0].split(separator)); joined != nil {
			header, subheader = joined, rows[0].line
		} else if n := len(titles) - 1; n >= 0 && !t.namesColumns(header) {
			if joined = t.joinHeader(titles[n].split(separator), header); t.namesColumns(joined) && t.directions(joined) != t.directions(header) {
				header = joined
			}
		}
	}
	width := len(header)
	if header == nil {
		width = max(len(cells), len(t.kind.roles))
	}
	if t.layout, err = t.newLayout(header, width, t.sample(rows, header, separator)); err == nil {
		t.layout.separator, t.layout.subheader = separator, subheader
		t.layout.line = first.line
	}
	return err
}

// isDamagedEntry reports whether a row above the table looks like an entry with a fault.
func (t *table) isDamagedEntry(r row) bool {
	cells, separator := t.cellsOf(r)
	if separator == ' ' && r.cells == nil {
		cells, _ = split(r.text, ' ')
	}
	first, second := at(cells, 0), at(cells, 1)
	return spreadsheetError(first.text) != nil || strings.HasPrefix(first.text, "(") || courseCall.MatchString(r.text) ||
		isAccount(first.text) && isValue(first) && len(cells) >= 3 && (separator != ' ' || len(cells) == 3) && filled(cells) > 1 ||
		isAccount(first.text) && isAccount(second.text) && (separator != ' ' || isValue(first) && isValue(second)) ||
		!hasDigit(r.text) && isValue(first)
}

// readTitle skips a row above the header. What it says about the amounts is not lost.
func (t *table) readTitle(r row) {
	if t.isDamagedEntry(r) {
		_, err := (&freeform{options: t.options}).read(r)
		if err == nil || t.kind != paymentKind {
			err = fmt.Errorf("%s looks like an entry, but is incomplete or above the header", quote(r.text))
		}
		t.summary.Problems.Add(r.line, err.Error())
		return
	}
	t.skip(r, "title")
	t.top = append(t.top, r)
	t.remarks.title = t.remarks.title.and(t.currenciesIn(r.line, "title", r.text))
	if cells, _ := t.cellsOf(r); t.options.From != "" && t.directions(cells) == "<" && isValue(at(cells, 1)) {
		if payer, err := parseAccount(cells[1]); err == nil && payer != t.options.From {
			t.summary.Problems.Add(r.line, t.options.otherPayer(payer).Error())
		}
	}
}

func (o *Options) otherPayer(payer string) error {
	return fmt.Errorf("the file names the payer %s, but --from gives %s: correct one of them", payer, o.From)
}

func (t *table) skip(r row, what string) {
	if len(t.summary.Skipped) < maxSkipped {
		t.summary.Skipped = append(t.summary.Skipped, Problem{r.line, what + " " + quote(strings.Trim(r.text, separators+" "))})
	}
}

package payfile

import (
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"raftbank/internal/core/shard"
)

// prepare splits a row below the header. skip is set for rows that are not entries: a repeated
// header, units, totals and footers. cells is nil for a row that has to be read on its own.
func (t *table) prepare(r row) (cells []cell, skip bool, err error) {
	l := t.layout
	if skip, err = t.checkSheetRow(r); skip || err != nil {
		return nil, skip, err
	}
	if l == nil {
		if t.courseHeader != nil && !hasDigit(r.text) {
			cells, _ = t.headerCells(r)
		}
		return nil, cells != nil && sameCells(cells, t.courseHeader), nil
	}
	if cells, err = t.splitRow(r); err != nil {
		return nil, false, err
	}
	if l.header != nil && sameCells(cells, l.header) || r.line == l.subheader {
		return nil, true, nil
	}
	if switched, err := t.switchHeader(cells); switched {
		return nil, true, err
	}
	if first := at(cells, 0).text; commentAt(first) && !cells[0].quoted {
		if err := spreadsheetError(first); err != nil {
			return nil, false, l.blame(0, err)
		}
		return nil, false, fmt.Errorf("%s can be a value or the start of a comment: put the cell in quotes if the line counts, or begin the line with // if it does not", quote(first))
	}
	if t.readUnits(cells) {
		return nil, true, nil
	}
	if t.isUnused(cells) {
		t.skip(r, "unused row")
		return nil, true, nil
	}
	if isTotal, err := t.readTotal(r, cells); isTotal {
		return nil, true, err
	}
	if t.started && len(t.footers) < maxSkipped && !(filled(cells) > 1 && t.hasAccounts(cells)) && t.isFooter(r, cells) {
		t.footers = append(t.footers, r)
		return nil, true, nil
	}
	if t.kind == paymentKind && r.cells == nil && l.positional(t.kind) && t.isFreeform(r, cells) {
		return nil, false, nil
	}
	if filled(cells) == 1 && isNumber(at(cells, l.index[t.kind.money]).text) {
		return nil, false, errors.New("the row has an amount but no account: fill it in, or write Total in the first column if it is the sum of the lines above")
	}
	if err := t.checkShape(cells); err != nil {
		return nil, false, err
	}
	t.previous = cells
	return cells, false, nil
}

// isUnused reports whether a row of a template was not filled in. It has no payee or name, and only its
// number, zeros, and values that the last entry has too, such as the currency.
func (t *table) isUnused(cells []cell) bool {
	for i, c := range cells {
		if c.text == "" {
			continue
		}
		if t.previous == nil || i >= len(t.layout.columns) {
			return false
		}
		switch col := &t.layout.columns[i]; {
		case col.role == roleTo || col.role == roleName:
			return false
		case isNumber(c.text) && !strings.ContainsAny(c.text, "123456789"), c.text == "-":
		case col.role.isMoney(), c.text != at(t.previous, i).text && !(allDigits(c.text) && col.role != roleFrom && (col.isCode() || t.layout.numbersRows(i))):
			return false
		}
	}
	return true
}

func sameCells(a, b []cell) bool {
	return filled(a) == filled(b) && !slices.ContainsFunc(a, func(c cell) bool { return allDigits(c.text) }) &&
		slices.EqualFunc(a[:min(len(a), len(b))], b[:min(len(a), len(b))], func(x, y cell) bool { return strings.EqualFold(x.text, y.text) })
}

// isSentence reports whether a text is prose, such as "Exported on 31 January".
func isSentence(text string) bool {
	first, _ := utf8.DecodeRuneInString(text)
	words := strings.Fields(text)
	return unicode.IsUpper(first) && len(words) > 1 && !slices.ContainsFunc(words, func(w string) bool { return isValue(cell{text: w}) && !isNumber(w) && !clockTime.MatchString(w) })
}

// isFreeform reports whether a line below a header is written in another form than the header: in
// parentheses, with another separator, or aligned with several tabs.
func (t *table) isFreeform(r row, cells []cell) bool {
	l := t.layout
	aligned := l.separator == '\t' && len(l.header) == 3 && at(cells, 1).text == "" && filled(cells) == 3
	return aligned || !isAccount(at(cells, 0).text) && t.isEntry(r) && (filled(cells) < 3 || strings.HasPrefix(cells[0].text, "(") || courseCall.MatchString(r.text)) && at(cells, 0).text != ""
}

// splitRow splits a row and removes its comment. In a column of free text, # and // are ordinary
// characters: "Order #4711".
func (t *table) splitRow(r row) (cells []cell, err error) {
	l := t.layout
	if cells = r.cells; cells == nil {
		if l.separator == ' ' {
			r.text = stripComment(r.text)
		}
		if l.separator == ',' && strings.HasSuffix(at(l.header, len(l.header)-1).text, ";") {
			r.text = strings.TrimRight(r.text, ";") // a spreadsheet that expected semicolons saved empty columns
		}
		if cells, err = split(r.text, l.separator); err != nil {
			if cells, _ = split(stripComment(r.text), l.separator); cells == nil {
				return nil, err
			}
		}
	}
	if l.separator != 0 && filled(cells) == 1 && cells[0].quoted {
		if inner, _ := split(cells[0].text, l.separator); filled(inner) >= 3 {
			cells = inner
		}
	}
	if l.separator == '\t' && filled(l.header) == 3 && l.index[t.kind.money] > 2 && filled(cells) == 3 && l.header[0].text != "" {
		// The header is aligned with tabs, so the number of tabs between two values means nothing.
		values := withoutEmpty(cells)
		cells = slices.Clone(l.header)
		for i := range cells {
			if cells[i].text != "" {
				cells[i], values = values[0], values[1:]
			}
		}
	}
	for i, c := range cells {
		if swallowsRow(c) {
			return nil, l.blame(i, errors.New("a quoted cell runs over the next lines, which look like rows of the table: remove the stray quote"))
		}
		isText := i < len(l.columns) && slices.Contains([]role{roleNone, roleReference, roleID}, l.columns[i].role)
		if c.quoted || isText || i == 0 && commentAt(c.text) || spreadsheetError(c.text) != nil {
			continue
		}
		if body := stripComment(c.text); body != c.text {
			cells[i].text = clean(body)
			return cells[:i+1], nil
		}
	}
	if len(cells) > len(l.columns) && r.cells == nil && strings.Contains(r.text, " # ") {
		return split(stripComment(r.text), l.separator)
	}
	return cells, nil
}

// blame adds the column to an error.
func (l *layout) blame(i int, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", l.label(i), err)
}

// readUnits takes a row of units directly below the header, such as ",,EUR".
func (t *table) readUnits(cells []cell) bool {
	l := t.layout
	if t.started || l.header == nil || isAccount(at(cells, l.index[t.kind.roles[0]]).text) || slices.ContainsFunc(cells, isValue) {
		return false
	}
	if _, ok := t.options.unitsOf(at(cells, l.index[t.kind.money]).text); !ok {
		return false
	}
	for i := range l.columns {
		if u, ok := t.options.unitsOf(at(cells, i).text); ok {
			l.columns[i].unit = l.columns[i].unit.and(u)
		}
	}
	return true
}

// numberTail matches what follows the comma of a number: the 50 of 12,50 or the 234.50 of 1,234.50.
var numberTail = regexp.MustCompile(`^(\d\d?|\d{3}(\.\d+)?)( ?[^\d\s.,/:-]{1,3})?$`)

// checkShape finds rows whose cells may not be in the columns that the header names, and money in
// columns that would be ignored.
func (t *table) checkShape(cells []cell) error {
	l := t.layout
	for _, r := range t.kind.roles {
		if i := l.index[r]; r.isMoney() && i >= 0 && t.isSplitNumber(cells, i) {
			whole, tail := cells[i].text, cells[i+1].text
			return l.blame(i, fmt.Errorf("%s,%s can be one number or two cells, because commas also separate the columns: write it with a decimal point, "+
				"or put it in quotes. Pass --decimal-mark=. if they are two cells", whole, tail))
		}
	}
	if l.separator == ' ' && len(cells) != len(l.columns) && l.header != nil && (len(cells) > len(l.columns) || l.columns[len(cells)].role != roleReference && l.columns[len(cells)].role != roleCurrency) {
		return fmt.Errorf("the line has %d values, but the header has %d: separate the columns with commas or tabs", len(cells), len(l.columns))
	}
	for _, c := range cells[min(len(cells), len(l.columns)):] {
		if c.text != "" && (t.kind == accountKind || t.options.Strict) || isNumber(c.text) {
			return fmt.Errorf("the line has %d fields, but the table has %d columns: %s is in no column", len(cells), len(l.columns), quote(c.text))
		}
	}
	return nil
}

// isSplitNumber reports whether the amount at index i and the next cell may be one number with a comma.
func (t *table) isSplitNumber(cells []cell, i int) bool {
	l, whole, tail := t.layout, at(cells, i), at(cells, i+1)
	if l.separator != ',' || whole.quoted || tail.quoted || tail.text == "" || t.options.DecimalMark == '.' && len(cells) <= len(l.columns) ||
		strings.Contains(whole.text, ".") && !grouped.MatchString(strings.ReplaceAll(whole.text, ".", "_")) || !numberTail.MatchString(tail.text) || !isNumber(whole.text) {
		return false
	}
	thousands := len(tail.text) >= 3 && allDigits(tail.text[:3])
	if digits := strings.TrimLeft(whole.text, "-$€£"); thousands && (len(digits) > 3 || digits == "0") || !isNumber(tail.text) {
		return false
	}
	if i+1 < len(l.columns) && l.columns[i+1].role != roleNone && l.columns[i+1].role != roleReference { // a number is expected there
		if l.header == nil {
			return len(cells) == i+2 && (len(tail.text) == 2 || tail.text[0] == '0' && len(tail.text) > 1)
		}
		return len(cells) != len(l.columns) && len(cells) != filled(l.header) || tail.text[0] == '0' && len(tail.text) > 1 && l.columns[i+1].role != roleID
	}
	return true
}

// numbersRows reports whether column i has whole numbers and comes before the payee or name.
func (l *layout) numbersRows(i int) bool {
	return l.columns[i].form == formInteger && i < max(l.index[roleTo], l.index[roleName])
}

// amount reads the cell of a role, with the units that its header, its row and the titles give.
func (t *table) amount(cells []cell, r role) (Amount, error) {
	l := t.layout
	i := l.index[r]
	a, err := t.options.amountOf(at(cells, i))
	if i < 0 { // a list of accounts without balances
		a, err = Amount{Number: "0"}, nil
	}
	if err != nil {
		return a, l.blame(i, err)
	}
	a, err = t.withCellUnits(cells, a.with(l.column(r).unit))
	return t.withTitle(a), err
}

// totals adds up the amounts of a table, to check its rows of totals.
type totals struct {
	all, sinceLast big.Int
	byCurrency     map[string]*big.Int
	entries        int
	unscaled       bool // some amount is not in cents or minor units
	unsure         bool // some amount may have a thousands separator instead of a decimal point
	lastTotal      int  // the line of the latest row of totals
	entriesAtTotal int
	scratch        big.Int
}

// totalDecimals is the precision of totals. Amounts with more decimal places are invalid anyway.
const totalDecimals = 18

func (s *totals) value(a Amount) *big.Int {
	whole, fraction, _ := strings.Cut(a.Number, ".")
	s.scratch.SetString(whole+(fraction + "000000000000000000")[:totalDecimals], 10)
	return &s.scratch
}

func (s *totals) add(a Amount) {
	n := s.value(a)
	s.entries++
	s.unscaled = s.unscaled || a.Scale == Major
	s.unsure = s.unsure || a.Unsure
	s.all.Add(&s.all, n)
	s.sinceLast.Add(&s.sinceLast, n)
	if s.byCurrency[a.Currencies] == nil && len(s.byCurrency) < 1000 {
		s.byCurrency[a.Currencies] = new(big.Int)
	}
	if sum := s.byCurrency[a.Currencies]; sum != nil {
		sum.Add(sum, n)
	}
}

// check returns an error unless a total is the sum of all entries, of the entries since the last
// total, or of the entries in its currency.
func (s *totals) check(a Amount, where string) error {
	defer s.sinceLast.SetInt64(0)
	for _, number := range []string{a.Number, strings.Replace(a.Number, ".", "", 1)} {
		n, own := s.value(Amount{Number: number}), s.byCurrency[a.Currencies]
		if n.Cmp(&s.all) == 0 || n.Cmp(&s.sinceLast) == 0 || own != nil && n.Cmp(own) == 0 {
			return nil
		}
		if !a.Unsure {
			break
		}
	}
	fix := "correct the lines or the total, or delete this row"
	if s.unsure {
		fix = "pass --decimal-mark if an amount such as 1.300 has a thousands separator. Otherwise " + fix
	}
	return fmt.Errorf("the total is %s, but the lines %s it add up to %s: %s", a.Number, where, decimalText(&s.all), fix)
}

// decimalText writes a number that has totalDecimals, without trailing zeros.
func decimalText(n *big.Int) string {
	text := new(big.Rat).SetFrac(n, big.NewInt(1e18)).FloatString(totalDecimals)
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
}

var totalWords = setOf("total totals subtotal sum summe gesamt gesamtsumme gesamtbetrag zwischensumme endsumme insgesamt ergebnis gesamtergebnis " +
	"totale totaal totalt totaux somme suma soma razem celkem summa yhteensa итого")

// isTotalLabel reports whether a cell says "Total", "Summe:" or "Grand total".
func isTotalLabel(c cell) bool {
	words := strings.Fields(strings.TrimRight(fold(c.text), ":"))
	return len(words) <= 4 && slices.ContainsFunc(words, func(w string) bool { return totalWords[strings.TrimRight(w, ":")] })
}

// readTotal recognises a row of totals and checks its sum. Such a row has no valid accounts, and it has
// either a label or nothing but the sum.
func (t *table) readTotal(r row, cells []cell) (isTotal bool, err error) {
	if t.hasAccounts(cells) || t.layout.index[t.kind.money] < 0 {
		return false, nil
	}
	labelled := slices.ContainsFunc(cells, isTotalLabel) && !slices.ContainsFunc(cells, func(c cell) bool { return isValue(c) && !isNumber(c.text) })
	if !labelled && (filled(cells) > 1 || t.totals.entries < 2) {
		return false, nil
	}
	a, err := t.amount(cells, t.kind.money)
	if err == nil && t.summary.Problems.Count == 0 { // else the sum lacks the bad lines
		err = t.totals.check(a, "above")
	}
	if labelled && errors.Is(err, errEmpty) { // the sum is in another column, or a formula has no stored value
		err = nil
		t.checkClaims(t.withoutIgnoredNumbers(r, cells), "above")
	}
	if err != nil {
		return labelled, err
	}
	t.skipTotal(r, a)
	return true, nil
}

// withoutIgnoredNumbers blanks a row of totals whose sums belong to ignored columns of numbers.
func (t *table) withoutIgnoredNumbers(r row, cells []cell) row {
	for i, c := range t.layout.columns {
		if c.role == roleNone && c.form.isNumber() && isNumber(at(cells, i).text) {
			return row{}
		}
	}
	return r
}

// skipTotal skips a row of totals. Its unit applies to the lines that it adds up.
func (t *table) skipTotal(r row, sum Amount) {
	t.skip(r, "total")
	first := t.totals.lastTotal
	if t.totals.entries == t.totals.entriesAtTotal { // a grand total
		first = 0
	}
	t.totals.lastTotal, t.totals.entriesAtTotal = r.line, t.totals.entries
	text := sum.String()
	for cells, _ := t.cellsOf(r); len(cells) > 0; cells = cells[1:] {
		if isTotalLabel(cells[0]) {
			text += " " + cells[0].text
		}
	}
	t.remarks.spans.add(first, r.line, t.currenciesIn(r.line, "total", text).and(unit{currencies: sum.Currencies}))
}

// isAccount reports whether a text is an integer or has the form of an account name.
func isAccount(text string) bool {
	_, number := integer(text)
	return number || strings.HasPrefix(text, "@") && !strings.ContainsAny(text, separators+" ") || shard.CheckName(text) == nil
}

// integer returns a decimal integer of any size without a plus or leading zeros.
func integer(s string) (string, bool) {
	digits := s
	if s != "" && (s[0] == '+' || s[0] == '-') {
		digits = s[1:]
	}
	if !allDigits(digits) {
		return "", false
	}
	if digits = trimZeros(digits); s[0] == '-' && digits != "0" {
		return "-" + digits, true
	}
	return digits, true
}

var scientific = regexp.MustCompile(`^\d[.,]\d+[eE]\+?\d+$|^\d[eE]\+\d+$`)

// parseAccount reads an account's name or number. Names have no capitals, so Anna:EUR can only be
// anna:eur. "Anna" alone is refused: it is more likely a person than an account.
func parseAccount(c cell) (string, error) {
	text := c.text
	if number, ok := integer(strings.TrimSuffix(text, ".0")); ok {
		if c.number && len(number) > 15 && strings.HasSuffix(number, "0") {
			return "", fmt.Errorf("spreadsheets keep only 15 digits, so the account number %s may have been rounded: use the account's name", number)
		}
		return number, nil
	}
	if err := spreadsheetError(text); err != nil {
		return "", err
	}
	lower := strings.ToLower(text)
	switch {
	case text == "":
		return "", errors.New("the account is empty")
	case text[0] <= '9' && scientific.MatchString(text):
		return "", fmt.Errorf("a spreadsheet has turned the account number into %s: format the column as text, or use the account's name", text)
	case isAccount(lower) && (lower == text || strings.ContainsAny(text, ":@")):
		return lower, nil
	case isAccount(lower):
		return "", fmt.Errorf("invalid account name %s: names have no capital letters; write %s", quote(text), quote(lower))
	case isNumber(text):
		return "", fmt.Errorf("invalid account number %s: use digits only", quote(text))
	}
	return "", shard.CheckName(lower)
}

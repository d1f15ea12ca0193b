package payfile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftbank/internal/frontend/files/worksheet"
)

const saveAs = "save it as .xlsx or CSV"

// otherFormat returns an error that names the format of a file that is not a table in plain text.
func otherFormat(head string) error {
	for _, f := range []struct{ prefix, message string }{
		{"\xd0\xcf\x11\xe0", "this is an Excel 97-2003 workbook (.xls) or a workbook with a password: " + saveAs + ", without a password"},
		{"%PDF-", "this is a PDF document: export the table as .xlsx or CSV"},
		{"\x1f\x8b", "this is a gzip archive: unpack it first"},
		{`{\rtf`, "this is a rich text document (.rtf): save it as plain text"},
		{"<", "this is an XML or HTML document, not a table: export the table as .xlsx or CSV"},
		{`{"`, "this is JSON, not a table: convert it to CSV"},
	} {
		if strings.HasPrefix(head, f.prefix) {
			return errors.New(f.message)
		}
	}
	return nil
}

func (t *table) openSheet(in io.Reader) error {
	book, err := worksheet.Open(in)
	if err != nil {
		return err
	}
	t.close, t.dates.from1904 = book.Close, book.Uses1904()
	if t.summary.Sheet, t.summary.OtherSheets, err = t.chooseSheet(book); err != nil {
		return err
	}
	t.remarks.title = t.currenciesIn(1, "sheet's name", t.summary.Sheet)
	rows, err := book.Rows(t.summary.Sheet)
	if err == nil {
		t.source, t.hides, t.close = sheetSource(rows), rows.Hides, func() { rows.Close(); book.Close() }
	}
	return err
}

// chooseSheet returns the sheet that the user has named. By default it returns the only visible
// sheet with content or, if there are several, the only such sheet with a header.
func (t *table) chooseSheet(book *worksheet.Book) (name string, others []string, err error) {
	all := book.Sheets()
	wanted := slices.IndexFunc(all, func(s string) bool { return strings.EqualFold(s, t.options.Sheet) })
	if n, _ := strconv.Atoi(t.options.Sheet); wanted < 0 && n >= 1 && n <= len(all) {
		wanted = n - 1
	}
	if wanted < 0 && t.options.Sheet != "" {
		return "", nil, fmt.Errorf("the workbook has no sheet %s; its sheets are %q", quote(t.options.Sheet), all)
	}
	var used, tables []string
	for _, sheet := range all {
		if !book.Visible(sheet) {
			continue
		}
		rows, err := book.Rows(sheet)
		if err != nil {
			return "", nil, err
		}
		probe := &table{kind: t.kind, options: t.options, source: sheetSource(rows), summary: &Summary{}}
		top, err := probe.readTop()
		rows.Close()
		if err != nil {
			return "", nil, err
		}
		if len(top) > 0 {
			used = append(used, sheet)
			if probe.holdsEntries(top) {
				tables = append(tables, sheet)
			}
		}
	}
	if len(tables) == 0 {
		tables = slices.Clone(used)
	}
	if wanted >= 0 {
		return all[wanted], nil, nil
	}
	switch len(tables) {
	case 0:
		return "", nil, fmt.Errorf("the workbook has no visible sheet with content; its sheets are %q", all)
	case 1:
		return tables[0], slices.DeleteFunc(used, func(s string) bool { return s == tables[0] }), nil
	}
	return "", nil, fmt.Errorf("the workbook has several sheets, %q: choose one with --sheet NAME", tables)
}

// sheetSource returns a function that reads the next row of a sheet.
func sheetSource(rows *worksheet.Rows) func() (row, error) {
	return func() (row, error) {
		in, err := rows.Next()
		if err != nil {
			return row{}, err
		}
		r := row{line: in.Line, cells: make([]cell, len(in.Cells)), sheet: in}
		texts, formulas := make([]string, len(in.Cells)), 0
		for i, c := range in.Cells {
			texts[i] = clean(c.Stored)
			shown := cmp.Or(clean(c.Shown), texts[i])
			if c.Number {
				texts[i] = withoutNoise(texts[i])
			}
			if c.Uncalculated {
				formulas++
			}
			r.cells[i] = cell{text: texts[i], shown: shown, number: c.Number, quoted: true}
		}
		if r.text = strings.Join(texts, "\t"); len(r.text) > MaxLineBytes {
			return r, &Problem{r.line, fmt.Sprintf("the row is longer than the limit of %d bytes", MaxLineBytes)}
		}
		if formulas >= 2 && filled(r.cells) == 0 { // not blank: it may be an account and an amount
			r.text = fmt.Sprintf("%d formulas without results", formulas)
		}
		return r, nil
	}
}

var longFloat = regexp.MustCompile(`^-?\d{1,13}\.\d+([eE]-\d+)?$`)

// withoutNoise rounds a stored number to the 15 digits that spreadsheets compute with, so that
// 0.30000000000000004 is 0.3.
func withoutNoise(s string) string {
	if len(s) <= 16 || !longFloat.MatchString(s) {
		return s
	}
	f, _ := strconv.ParseFloat(s, 64)
	f, _ = strconv.ParseFloat(strconv.FormatFloat(f, 'e', 14, 64), 64)
	return strconv.FormatFloat(f, 'f', -1, 64)
}

// sheetColumns returns the table's layout, or the one that a sheet has if it is read by position.
func (t *table) sheetColumns() *layout {
	if t.layout != nil {
		return t.layout
	}
	return &layout{columns: []column{{role: roleFrom}, {role: roleTo}, {role: roleAmount}}}
}

// checkHidden refuses to take accounts or money from a hidden column that the user has not chosen.
func (t *table) checkHidden() error {
	l := t.sheetColumns()
	for i, c := range l.columns {
		if (c.role.isAccount() || c.role.isMoney()) && !c.chosen && t.hides != nil && t.hides(i) {
			return fmt.Errorf("%s would be read as the %s, but is hidden: show or delete it, or choose a column, as in --columns %s=%s",
				l.label(i), c.role, roleKeys[c.role], columnLetter(i))
		}
	}
	return nil
}

// checkSheetRow refuses a row of a sheet whose stored values may not be what a person sees in it.
// skip is set for a row that has only formulas without results, and none of them for an account.
func (t *table) checkSheetRow(r row) (skip bool, err error) {
	switch in := r.sheet; {
	case in.Cells == nil:
		return false, nil
	case in.Hidden:
		return false, errors.New("the row is hidden or filtered out, so it is unclear whether it counts: show it or delete it")
	case in.Struck:
		return false, errors.New("the row has struck-through text, so it is unclear whether it counts: delete the row or remove the strikethrough")
	case in.Condition != "":
		return false, fmt.Errorf("the conditional format %s may strike the row through: delete the rows that do not count, and remove that rule", quote(in.Condition))
	}
	l, counts := t.sheetColumns(), false
	var uncalculated error
	for i, c := range r.sheet.Cells[:min(len(r.sheet.Cells), len(l.columns))] {
		role := l.columns[i].role
		counts = counts || role.isAccount() && (c.Uncalculated || isAccount(strings.ToLower(r.cells[i].text)) && !isTotalLabel(r.cells[i]))
		switch { // a formula without a result must not make an unknown column seem empty
		case role == roleNone && !(c.Uncalculated && c.Stored == "" && l.columns[i].isFree() && !l.columns[i].harmless):
		case c.Mixed:
			return false, l.blame(i, fmt.Errorf("part of %s is struck through or raised: delete the part that does not count", quote(c.Stored)))
		case c.Boolean && role.isAccount():
			return false, l.blame(i, fmt.Errorf("the cell holds %s, not an account", c.Shown))
		case c.Uncalculated:
			uncalculated = cmp.Or(uncalculated, l.blame(i, errors.New("the formula was never calculated: open the workbook in a spreadsheet, recalculate it and save it")))
			counts = counts || c.Stored != ""
		}
	}
	if counts { // otherwise it is at most a row of totals that claims no sum
		return false, uncalculated
	}
	return filled(r.cells) == 0, nil
}

// identify sets the id of a payment from its cell. A number counts with the zeros or letters that
// its format adds, because the sheet has them too when it is saved as CSV.
func (r *paymentReader) identify(p *Payment, c cell, line int) error {
	earlier, problem := c.text, ""
	switch p.ID = c.text; {
	case c.text == "NOTPROVIDED": // ISO 20022 requires an EndToEndId
		p.ID = ""
		return nil
	case knownError.MatchString(c.text):
		return spreadsheetError(c.text)
	case scientific.MatchString(c.text):
		return fmt.Errorf("a spreadsheet has turned the id into %s: format the column as text", c.text)
	case c.shown != "" && !c.number:
		earlier = withoutNoise(c.text)
	case c.number && len(strings.Trim(strings.Replace(c.text, ".", "", 1), "-")) > 15:
		problem = "is stored as a number, of which spreadsheets keep only 15 digits, so it may have lost some"
	case c.shown == "" || c.shown == c.text || scientific.MatchString(c.shown):
	case allDigits(c.text) && decoratedID.MatchString(c.shown) && strings.Contains(c.shown, c.text):
		p.ID = c.shown
	default:
		problem = "is shown as " + quote(c.shown) + ", so a CSV file of this sheet would have another id"
	}
	if p.ID != earlier {
		p.EarlierID = earlier
	}
	if problem != "" && r.IDWarning == "" {
		r.IDWarning = fmt.Sprintf("line %d: the id %s %s; store ids as text", line, p.ID, problem)
	}
	return nil
}

// decoratedID matches a valid bank-wide id without a decimal point.
var decoratedID = regexp.MustCompile(`^[\w:@-]{1,64}$`)

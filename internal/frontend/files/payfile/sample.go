package payfile

// This file looks at the first rows of a table to find out what its columns hold.

import (
	"regexp"
	"slices"
	"strings"
)

// sampleRows is how many rows are read ahead before the columns get their roles.
const sampleRows = 200

// form is what a cell, or most cells of a column, look like. It never depends on the bank's accounts.
type form uint8

const (
	formUnknown form = iota // empty, or mixed
	formName                // only an account looks like this: anna:eur, @fees
	formWord                // an account, or a code: anna, inv-17
	formInteger             // an account, an amount or a code
	formDecimal             // a number that is not an account, or that a sheet shows as money
	formText                // anything else, such as a person's name or a date
	formCount
)

func (f form) isAccount() bool { return f == formName || f == formWord || f == formInteger }
func (f form) isNumber() bool  { return f == formInteger || f == formDecimal }

var dateLike = regexp.MustCompile(`\d[-/. ]\w+[-/. ]\d|\pL{3}-\d|\d-\pL{3}`)

func formOf(c cell) form {
	account, err := parseAccount(c)
	switch _, number := integer(account); {
	case c.text == "" || c.text == "-":
		return formUnknown
	case dateLike.MatchString(c.shown) && isNumber(c.text) && !isNumber(c.shownNumber()), clockTime.MatchString(c.text):
		return formText
	case number && !showsMoney(c):
		return formInteger
	case number || err != nil && isNumber(c.text):
		return formDecimal
	case err != nil:
		return formText
	case strings.ContainsAny(account, ":@"):
		return formName
	}
	return formWord
}

// looksLikeDate reports whether a cell is written or formatted as a date.
func looksLikeDate(c cell) bool {
	return dateCell.MatchString(c.text) || c.number && formOf(c) == formText
}

// showsMoney reports whether a cell's number format adds a currency or decimal places.
func showsMoney(c cell) bool {
	shown, err := (&Options{DecimalMark: '.'}).parseAmount(c.shownNumber())
	return c.shown != c.text && err == nil && (shown.Currencies != "" || strings.Contains(shown.Number, "."))
}

// content is what the sample says about a column.
type content struct {
	form     form
	first    string // the first value
	constant bool   // every row has that value
	blanks   bool   // some row has nothing
	gaps     bool   // some row has nothing, or a placeholder such as N/A
	isDate   bool   // the first value is a date
	decimals bool   // some number has decimal places, as 3.00 does
	fraction bool   // some number is not whole
}

func contentOf(sample [][]cell, i int) content {
	var n [formCount]int
	c := content{constant: true}
	for _, cells := range sample {
		value := at(cells, i)
		n[formOf(value)]++
		if c.first == "" {
			c.first = value.text
			c.isDate = looksLikeDate(value)
		}
		c.constant = c.constant && value.text == at(sample[0], i).text
		c.blanks = c.blanks || value.text == ""
		c.gaps = c.gaps || noValue.MatchString(cell{text: value.value()}.word())
		a, _ := (&Options{}).amountOf(value)
		if _, places, found := strings.Cut(a.Number, "."); found && !a.Unsure {
			c.decimals = true
			c.fraction = c.fraction || strings.Trim(places, "0") != ""
		}
	}
	accounts, others := n[formName]+n[formWord]+n[formInteger], n[formDecimal]+n[formText]
	switch {
	case n[formName] > 0 && accounts >= others:
		c.form = formName
	case n[formName] > 0 || accounts+others == 0:
	case n[formDecimal] > 0 && n[formDecimal]+n[formInteger] >= n[formText]+n[formWord]:
		c.form = formDecimal
	case others > accounts:
		c.form = formText
	case n[formWord] > 0:
		c.form = formWord
	default:
		c.form = formInteger
	}
	return c
}

// peek returns the next rows, without comments and blank rows, and leaves them to be read.
func (t *table) peek() []row {
	var ahead []row
	var failure error
	for failure == nil && len(t.queue)+len(ahead) < sampleRows {
		var r row
		if r, failure = t.source(); failure == nil {
			ahead = append(ahead, r)
		}
	}
	t.unread(ahead, failure)
	return slices.DeleteFunc(slices.Concat(t.queue, ahead), func(r row) bool { return isBlank(clean(r.text)) || commentAt(r.text) && r.cells == nil })
}

// unread makes the source return some rows again, and then the error that followed them, if any.
func (t *table) unread(ahead []row, failure error) {
	source := t.source
	t.source = func() (r row, err error) {
		switch {
		case len(ahead) > 0:
			r, ahead = ahead[0], ahead[1:]
			return r, nil
		case failure != nil:
			return r, failure
		}
		return source()
	}
}

func (r row) split(separator byte) []cell {
	if r.cells != nil {
		return r.cells
	}
	cells, _ := split(r.text, separator) // the error is reported when the row is read
	return cells
}

// sample splits the rows that look like entries in the columns of a header.
func (t *table) sample(rows []row, header []cell, separator byte) (sample [][]cell) {
	for _, r := range rows {
		if cells := t.sampleCells(r, header, separator); cells != nil {
			sample = append(sample, cells)
		}
	}
	return sample
}

// sampleCells returns nil for a row that is no entry, or whose cells may not be below their headers.
func (t *table) sampleCells(r row, header []cell, separator byte) []cell {
	aligned := separator == '\t' && filled(header) == 3 && filled(header[:3]) < 3 && header[0].text != ""
	cells := r.split(separator)
	if n := filled(cells); n < 2 || aligned && n == 3 || strings.HasPrefix(r.text, "(") || !slices.ContainsFunc(cells, isValue) {
		return nil
	}
	if len(t.claimsIn(r)) > 0 || slices.ContainsFunc(cells, isTotalLabel) {
		return nil
	}
	return cells
}

// joinHeader returns the header that two rows form, or nil if they do not: the upper row names groups
// of columns, such as Payer and Payee, and the lower one the columns in each, such as Name and Account.
func (t *table) joinHeader(upper, lower []cell) []cell {
	if filled(upper) < 2 || filled(lower) < 2 || slices.ContainsFunc(slices.Concat(upper, lower), isValue) || sameCells(upper, lower) {
		return nil
	}
	joined, group, grouped, known := make([]cell, max(len(upper), len(lower))), "", false, false
	for i := range joined {
		above, below := at(upper, i).text, at(lower, i).text
		standsAlone := t.roleOf(at(lower, i)).isMoney()
		if below != "" && !standsAlone && group != "" && (above == "" || above == group) {
			above, grouped = group, true
		}
		known = known || t.kind.knows(t.options.readHeading(below))
		joined[i].text, group = strings.TrimSpace(above+" "+below), above
	}
	if !grouped || !known {
		return nil
	}
	return joined
}

// holdsEntries reports whether the top rows of a sheet can be the table to read. A list that has no
// column for money, such as the master data that formulas look up, cannot.
func (t *table) holdsEntries(top []row) bool {
	index, header := t.findHeader(top)
	if index < 0 || t.namesColumns(header) || isCourseHeader(header) {
		return index >= 0 || t.isEntry(top[len(top)-1])
	}
	sample := t.sample(top[index+1:], header, 0)
	for i := range max(len(header), len(top[len(top)-1].cells)) {
		h, f := t.options.readHeading(at(header, i).text), contentOf(sample, i).form
		r := t.kind.roleOf(h)
		if r.isMoney() || t.kind == accountKind && r == roleCurrency || f == formDecimal || f == formInteger && !t.kind.knows(h) && !h.isCode() {
			return true
		}
	}
	return false
}

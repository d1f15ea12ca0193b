package payfile

import (
	"cmp"
	"regexp"
	"strings"
)

// maxOtherBytes keeps a comment well below the 32,767 characters of a spreadsheet's cell.
const maxOtherBytes = 8000

// formulaStart matches where a spreadsheet that splits a comment into cells would find a formula.
var formulaStart = regexp.MustCompile(`([,;|] ?)([-=+@])`)

// otherCells describes the cells of an entry that are in ignored columns, for Payment.Others.
func (t *table) otherCells(cells []cell) string {
	columns := t.sheetColumns().columns
	var parts []string
	for i, c := range cells {
		name := "column " + columnLetter(i)
		if i < len(columns) {
			name = cmp.Or(columns[i].text, name)
		}
		if c.text != "" && (i >= len(columns) || columns[i].role == roleNone) {
			parts = append(parts, "["+name+": "+fullText(c)+"]")
		}
	}
	text := strings.Join(strings.Fields(oneLine(strings.Join(parts, " "))), " ")
	// A spreadsheet would save a comment that has a quote as a quoted cell, which is no comment.
	text = strings.ReplaceAll(text, `"`, "'")
	text = formulaStart.ReplaceAllString(text, "$1'$2")
	if len(text) > maxOtherBytes {
		return strings.ToValidUTF8(text[:maxOtherBytes], "") + "..."
	}
	return text
}

// fullText returns a cell as a sheet shows it, unless that drops the digits of a long number.
func fullText(c cell) string {
	if c.shown == "" || scientific.MatchString(c.shown) {
		return c.text
	}
	return c.shown
}

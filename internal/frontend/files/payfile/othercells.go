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

// withComment returns the cells of a line. If the line has only a payer, a payee and an amount, any
// comment at its end becomes a fourth cell, so that a rejected file keeps it.
func withComment(cells []cell, line string) []cell {
	comment := strings.TrimPrefix(line, stripComment(line))
	if len(cells) > 0 || comment == "" {
		return cells
	}
	return []cell{3: {text: comment}}
}

// fullText returns a cell as a sheet shows it, unless that drops the digits of a long number.
func fullText(c cell) string {
	if c.shown == "" || scientific.MatchString(c.shown) {
		return c.text
	}
	return c.shown
}

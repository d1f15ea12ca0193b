package worksheet

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzSheet reads any XML as a sheet. If it is accepted, its rows must have ascending line numbers,
// so that a line number names one row.
func FuzzSheet(f *testing.F) {
	f.Add(`<cols><col min="1" max="2" hidden="1"/></cols><sheetData><row r="3"><c r="B3" s="1"><v>1.5</v></c></row><row/></sheetData>`)
	f.Add(`<sheetData><row><c t="inlineStr"><is><r><rPr><strike/></rPr><t>a</t></r></is></c><c t="s"><f>A1</f><v>0</v></c></row></sheetData>`)
	f.Add(`<sheetData><row r="2"/><row r="2"/></sheetData>`)
	f.Add(`<sheetData><row><c><v>1</v></c></row></sheetData><conditionalFormatting sqref="A1:B4">` +
		`<cfRule type="expression" dxfId="0"><formula>$B1="paid"</formula></cfRule></conditionalFormatting>`)
	f.Fuzz(func(t *testing.T, sheet string) {
		rows, err := read(t, sheet)
		if err != nil {
			return
		}
		previous := 0
		for _, row := range rows {
			require.Greater(t, row.Line, previous)
			previous = row.Line
		}
	})
}

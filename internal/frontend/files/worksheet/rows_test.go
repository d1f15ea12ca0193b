package worksheet

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// read returns the rows of a workbook whose one sheet has some XML. Conditional style 0 strikes text
// through, and style 1 turns that off.
func read(t *testing.T, sheet string) (all []Row, err error) {
	const ns, rel = `xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"`, "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
	link := func(kind, target string) string {
		return `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships"><Relationship Id="r" Type="` +
			rel + "/" + kind + `" Target="` + target + `"/></Relationships>`
	}
	var file bytes.Buffer
	archive := zip.NewWriter(&file)
	for name, text := range map[string]string{
		"_rels/.rels":            link("officeDocument", "xl/book.xml"),
		"xl/_rels/book.xml.rels": link("worksheet", "/xl/worksheets/a.xml"),
		"xl/book.xml":            `<workbook ` + ns + ` xmlns:r="` + rel + `"><sheets><sheet name="S" sheetId="1" r:id="r"/></sheets></workbook>`,
		"xl/styles.xml":          `<styleSheet ` + ns + `><dxfs><dxf><font><strike/></font></dxf><dxf><font><strike val="0"/></font></dxf></dxfs></styleSheet>`,
		"xl/worksheets/a.xml":    `<worksheet ` + ns + `>` + sheet + `</worksheet>`,
	} {
		part, _ := archive.Create(name)
		_, _ = io.WriteString(part, text)
	}
	_ = archive.Close()
	book, err := Open(&file)
	require.NoError(t, err)
	defer book.Close()
	rows, err := book.Rows("S")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err != nil {
			return nil, err
		}
		all = append(all, row)
	}
}

func TestRows(t *testing.T) {
	const one = `<c><v>1</v></c>`
	runs := func(strike string) string {
		return `<row><c t="inlineStr"><is><r><rPr>` + strike + `</rPr><t>1</t></r><r><t>2</t></r></is></c></row>`
	}

	// Each sheet gives either these rows or this error.
	for sheet, want := range map[string]string{
		`<row r="3" hidden="1">` + one + `</row><row>` + one + `</row><row r="9" ht="0">` + one + `</row>`: "3 hidden 1; 4 1; 9 hidden 1; ",
		runs(`<strike/>`) + runs(`<strike val="false"/>`):                                                  "1 12 mixed; 2 12; ",
		`<row><c><f>A</f><v/></c><c><f>A</f><v>0</v></c><c t="str"><f>A</f><v/></c></row>`:                 "1  uncalculated 0 ; ",
		`<row r="2"/><row r="2"/>`: "row 2 follows row 2",
		`<row><c></row>`:           "syntax error",
		`<row>` + strings.Repeat(" ", maxRowXMLBytes+1<<16) + `</row>`: "a row takes more than 4 MiB",
	} {
		rows, err := read(t, "<sheetData>"+sheet+"</sheetData>")
		got := ""
		for _, r := range rows {
			got += fmt.Sprint(r.Line, map[bool]string{true: " hidden"}[r.Hidden])
			for _, c := range r.Cells {
				got += " " + c.Stored + map[bool]string{true: " mixed"}[c.Mixed] + map[bool]string{true: " uncalculated"}[c.Uncalculated]
			}
			got += "; "
		}
		if err != nil {
			require.ErrorContains(t, err, want, "%.200s", sheet)
		} else {
			require.Equal(t, want, got, "%.200s", sheet)
		}
	}
}

func TestConditionalStrikethrough(t *testing.T) {
	data := "<sheetData>"
	for _, b := range []string{`<c t="str"><v>Paid</v></c>`, `<c><v>5</v></c>`, `<c t="b"><v>1</v></c>`, ``} {
		data += `<row><c><v>1</v></c>` + b + `</row>`
	}
	rule := func(cells, attributes, formula string) string {
		return `<conditionalFormatting sqref="` + cells + `"><cfRule ` + attributes + `><formula>` + formula + `</formula></cfRule></conditionalFormatting>`
	}
	const strike = `type="expression" dxfId="0"`
	for format, want := range map[string]string{ // for each row: struck, kept or unknown
		rule("A1:B4", strike, `$B1="paid"`):                              "skkk",
		rule("A:A", strike, `B1&lt;&gt;""`):                              "sssk",
		rule("A2 A4", strike, `$B2=0`):                                   "kkks",
		rule("A1:A4", strike, `$B1=TRUE`):                                "kksk",
		rule("A1:A4", strike, `$B1`):                                     "kssk",
		rule("A1:A4", strike, `$B1&lt;=5`):                               "ksks",
		rule("A1:A4", strike, `$B1="5"`):                                 "kkkk",
		rule("A2:A3", strike, `$B1="paid"`):                              "kuuk",
		rule("A1:A2", strike, `$B$1="paid"`):                             "uukk",
		rule("A1:A4", `dxfId="1"`, `$B1="paid"`):                         "kkkk",
		rule("B1:B4", `type="cellIs" operator="equal" dxfId="0"`, `5`):   "kskk",
		rule("B1:B4", `type="cellIs" operator="between" dxfId="0"`, `5`): "uuuk",
		rule("B1:B4", strike, `NOT(ISERROR(SEARCH("aid",B1)))`):          "skkk",
		`<extLst><ext><conditionalFormatting><cfRule><f>Other!A1</f><dxf><font><strike/></font></dxf></cfRule><sqref>A4</sqref></conditionalFormatting></ext></extLst>`: "kkku",
	} {
		rows, err := read(t, data+"</sheetData>"+format)
		require.NoError(t, err, format)
		got := ""
		for _, r := range rows {
			switch {
			case r.Struck:
				got += "s"
			case r.Condition != "":
				got += "u"
			default:
				got += "k"
			}
		}
		require.Equal(t, want, got, format)
	}
}

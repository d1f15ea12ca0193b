package payfile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"
)

// bookEdit changes the first sheet of a workbook.
type bookEdit = func(*excelize.File)

func setCell(name string, value any) bookEdit {
	return func(f *excelize.File) { _ = f.SetCellValue("Sheet1", name, value) }
}

func setFormat(name, code string) bookEdit {
	return func(f *excelize.File) {
		style, _ := f.NewStyle(&excelize.Style{CustomNumFmt: &code})
		_ = f.SetCellStyle("Sheet1", name, name, style)
	}
}

// setFormula stores a formula and its result as a library does. nil stores no result.
func setFormula(name string, result any) bookEdit {
	return func(f *excelize.File) {
		recalculate := true
		setCell(name, result)(f)
		_ = f.SetCellFormula("Sheet1", name, "1+1")
		_ = f.SetCalcProps(&excelize.CalcPropsOptions{FullCalcOnLoad: &recalculate})
	}
}

func setRuns(name, first string, font excelize.Font, second string) bookEdit {
	return func(f *excelize.File) {
		_ = f.SetCellRichText("Sheet1", name, []excelize.RichTextRun{{Text: first}, {Text: second, Font: &font}})
	}
}

func strikeIf(cells, formula string) bookEdit {
	return func(f *excelize.File) {
		style, _ := f.NewConditionalStyle(&excelize.Style{Font: &excelize.Font{Strike: true}})
		_ = f.SetConditionalFormat("Sheet1", cells, []excelize.ConditionalFormatOptions{{Type: "formula", Criteria: formula, Format: &style}})
	}
}

func allEdits(edits ...bookEdit) bookEdit {
	return func(f *excelize.File) {
		for _, edit := range edits {
			edit(f)
		}
	}
}

// checkEdits reads a sheet of two payments after each edit. Each key is the expected prefix of
// the result of describePayments.
func checkEdits(t *testing.T, edits map[string][]bookEdit) {
	t.Helper()
	for want, all := range edits {
		for i, edit := range all {
			rows := [][]any{{"from", "to", "amount", "id", "department"}, {"a:x", "b:x", 5, "p", "x"}, {"a:x", "b:x", 7, "q"}}
			if got := describePayments(workbookOf(t, rows, edit), Options{}) + "."; !strings.HasPrefix(got, want) {
				t.Errorf("edit %d: got %s\nwant %s", i, got, want)
			}
		}
	}
}

const bothPaid, firstRefused = "a:x>b:x 5 p; a:x>b:x 7 q.", "a:x>b:x 7 q; bad line 2: "

func TestOnlyNumericCellsLoseNoise(t *testing.T) {
	checkEdits(t, map[string][]bookEdit{
		"a:x>b:x 9.999999999999999999 p;":                           {setCell("C2", "9.999999999999999999"), allEdits(setCell("C2", "9.999999999999999999"), setFormat("C2", "0.00"))},
		"a:x>b:x 0.3 p;":                                            {setCell("C2", 0.30000000000000004)},
		"a:x>b:x 5 1766750400.123451; a:x>b:x 7 1766750400.123452.": {allEdits(setCell("D2", "1766750400.123451"), setCell("D3", "1766750400.123452"))},
		"a:x>1234567890123450 5 p;":                                 {setCell("B2", "1234567890123450")},
	})
}

func TestWhatASheetStrikesOrHidesIsRefused(t *testing.T) {
	strike := excelize.Font{Strike: true}
	checkEdits(t, map[string][]bookEdit{
		firstRefused + `column C ("amount"): part of`:         {setRuns("C2", "120", strike, " 100"), setRuns("C2", "120", excelize.Font{VertAlign: "superscript"}, "1")},
		firstRefused + "the row has struck-through text":      {setRuns("E2", "", strike, "IT"), strikeIf("A2:E3", `$E2="X"`), strikeIf("A2:E2", `NOT(ISBLANK($E2))`), strikeIf("A2:E2", `LEN(TRIM($E2))>0`)},
		firstRefused + "the conditional format":               {strikeIf("A2:E2", `COUNTIF(G:G,$B2)`)},
		firstRefused + `column B ("to"): the cell holds TRUE`: {setCell("B2", true)},
		bothPaid: {setRuns("E2", "IT", strike, "HR"), setRuns("B2", "b:", excelize.Font{Bold: true}, "x"), strikeIf("A2:E3", `$E2="done"`), strikeIf("G2:G3", "F(1)"),
			strikeIf("A2:E3", `NOT(ISBLANK($F2))`), strikeIf("A2:E3", `ISNUMBER($F2)`), strikeIf("A2:E3", `ISBLANK($B2)`)},
	})
	hidden := workbookOf(t, [][]any{{}, {"a:x", "b:x", 5}, {"a:x", "b:x", 7}}, func(f *excelize.File) { _ = f.SetRowVisible("Sheet1", 2, false) })
	if got := describePayments(hidden, Options{}); !strings.HasPrefix(got, "a:x>b:x 7; bad line 2: the row is hidden") {
		t.Error(got)
	}
}

func TestUncalculatedFormulasAreRefused(t *testing.T) {
	const never = "the formula was never calculated"
	checkEdits(t, map[string][]bookEdit{
		firstRefused + `column C ("amount"): ` + never: {setFormula("C2", 0), setFormula("C2", nil)},
		firstRefused + `column D ("id"): ` + never:     {setFormula("D2", 0), setFormula("D2", nil)},
		firstRefused + `column A ("from"): ` + never:   {setFormula("A2", 0), allEdits(setFormula("A2", nil), setFormula("B2", nil), setFormula("C2", nil), setCell("D2", nil), setCell("E2", nil))},
		bothPaid: {setFormula("C2", 5), setFormula("E2", nil), allEdits(setCell("A4", "Total"), setFormula("C4", nil)), allEdits(setFormula("C4", nil), setFormula("E4", nil))},
	})
	for cell, result := range map[string]any{"C2": 0, "D2": nil, "E2": nil} {
		in := workbookOf(t, [][]any{{"name", "currency", "balance", "credit line", "Extra"}, {"a:x", "EUR", 1, 2}}, setFormula(cell, result))
		f, err := ReadAccounts(t.Context(), in, Options{})
		if err != nil {
			t.Fatal(err)
		}
		f.Close()
		if f.Entries != 0 || !strings.Contains(fmt.Sprint(f.Problems), never) {
			t.Errorf("%s: %d accounts, problems %v; want no accounts and the problem %q", cell, f.Entries, f.Problems, never)
		}
	}
}

func TestNumericIDsAreReadAsShown(t *testing.T) {
	for _, c := range []struct {
		value               int
		format, id, warning string
	}{
		{4711, "000000", "004711", ""},
		{4711, `"INV-"00000`, "INV-04711", ""},
		{123456789012345, "General", "123456789012345", ""},
		{4711, "#,##0", "4711", `shown as "4,711"`},
		{46023, "yyyy-mm-dd", "46023", `shown as "2026-01-01"`},
		{2026122600000010, "0", "2026122600000010", "only 15 digits"},
	} {
		f, err := ReadPayments(t.Context(), workbookOf(t, [][]any{{"from", "to", "amount", "id"}, {1, 2, 3, c.value}}, setFormat("D2", c.format)), Options{})
		require.NoError(t, err, "%v", c)
		require.Equal(t, 1, f.Entries, "%v", c)
		for p := range f.All() {
			require.Equal(t, c.id, p.ID, "%v", c)
			require.Contains(t, f.IDWarning, c.warning, "%v", c)
			if c.warning == "" {
				require.Empty(t, f.IDWarning, "%v", c)
			}
		}
		f.Close()
	}
}

func TestFormatsWithTheirOwnSeparators(t *testing.T) {
	for _, amount := range []float64{0.5, 80, 1234.5, 123456.75, 12345678.25} {
		var edits []bookEdit
		for _, code := range []string{`#\ ##0.00`, `#\ ###\ ##0.00`, `#\'##0.00`, "#\\\u00a0##0", `#" "##0.00_ `} {
			edits = append(edits, allEdits(setCell("C2", amount), setFormat("C2", code)))
		}
		checkEdits(t, map[string][]bookEdit{fmt.Sprintf("a:x>b:x %.12g p;", amount): edits})
	}
}

func TestBuiltInAccountingFormatNamesNoCurrency(t *testing.T) {
	accounting := func(f *excelize.File) {
		style, _ := f.NewStyle(&excelize.Style{NumFmt: 44})
		_ = f.SetCellStyle("Sheet1", "C2", "C2", style)
	}
	defineInDollars := func(f *excelize.File) { f.Styles.NumFmts.NumFmt[0].NumFmtID = 44 }
	checkEdits(t, map[string][]bookEdit{
		bothPaid:        {accounting},
		"a:x>b:x 5 $ p": {allEdits(setFormat("C2", `"$"0.00`), accounting, defineInDollars)},
	})
}

func TestSheetWithoutAHeaderIsRead(t *testing.T) {
	in := workbookOf(t, [][]any{{"b:x", 1250.5}, {"c:x", 80}}, allEdits(setFormat("B1", `#\ ##0.00`)))
	if got := describePayments(in, Options{From: "a:x"}); got != "a:x>b:x 1250.5; a:x>c:x 80" {
		t.Error(got)
	}
}

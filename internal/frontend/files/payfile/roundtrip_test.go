package payfile

import (
	"archive/zip"
	"bytes"
	"encoding/csv"
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"pgregory.net/rapid"

	"raftbank/internal/frontend/files/worksheet"
)

// workbookOf returns an .xlsx file with rows on its first sheet, after edit has changed it.
func workbookOf(t interface{ Fatal(...any) }, rows [][]any, edit func(*excelize.File)) *bytes.Buffer {
	f := excelize.NewFile()
	for i, row := range rows {
		if err := f.SetSheetRow("Sheet1", fmt.Sprint("A", i+1), &row); err != nil {
			t.Fatal(err)
		}
	}
	edit(f)
	out, err := f.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func pick[T any](t *rapid.T, label string, values ...T) T {
	return rapid.SampledFrom(values).Draw(t, label)
}

// Random payments, written in any supported form, read back the same.
func TestRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		// Draw a form and the payments.
		header := pick(t, "header", []any{"from", "to", "amount", "reference", "date"}, []any{"Auftraggeber", "Empfänger", "Betrag (EUR)", "Verwendungszweck", "Datum"},
			[]any{"DbtrAcct", "CdtrAcct", "InstdAmt", "RmtInf", "Pay date"}, []any{"DEBIT ACCOUNT", "Paid-to", "IMPORTE", "memo", "payment_date"})
		marks := pick(t, "marks", [2]string{"", "."}, [2]string{"", ","}, [2]string{",", "."}, [2]string{".", ","}, [2]string{"\u00a0", ","}, [2]string{"'", "."})
		money, day := pick(t, "money", "%s", "%s €", "€%s", "EUR %s"), pick(t, "day", time.DateOnly, "02.01.2006", "2 Jan 2006", "2006/01/02")
		isWorkbook, order := rapid.IntRange(0, 4).Draw(t, "workbook") == 0, rapid.Permutation([]int{0, 1, 2, 3, 4}).Draw(t, "order")
		account := rapid.StringMatching(`[a-z]{1,6}(-[0-9]{1,3})?:eur|[1-9][0-9]{0,3}|@fees`)
		rows, want := [][]any{header}, []string(nil)
		for range rapid.IntRange(1, 8).Draw(t, "lines") {
			from, to, cents := account.Draw(t, "from"), account.Draw(t, "to"), rapid.Int64Range(1, 1e13).Draw(t, "cents")
			reference := rapid.StringMatching(`(Nr[a-zäéß0-9 ,;"#/()]{0,12}[a-z0-9])?`).Draw(t, "reference")
			date := time.Date(2026, 1, rapid.IntRange(1, 700).Draw(t, "date"), 0, 0, 0, 0, time.UTC)
			whole := fmt.Sprint(cents / 100)
			for i := len(whole) - 3; i > 0; i -= 3 {
				whole = whole[:i] + marks[0] + whole[i:]
			}
			row := []any{from, to, fmt.Sprintf(money, fmt.Sprintf("%s%s%02d", whole, marks[1], cents%100)), reference, date.Format(day)}
			if isWorkbook {
				row[2], row[4] = float64(cents)*0.01, date
			}
			rows, want = append(rows, row), append(want, fmt.Sprintln(from, to, cents, reference, date.Format(time.DateOnly)))
		}
		for i, row := range rows {
			rows[i] = []any{row[order[0]], row[order[1]], row[order[2]], row[order[3]], row[order[4]]}
		}
		if rapid.Bool().Draw(t, "title") {
			rows = append([][]any{{"Payout 1/2026"}, {}}, rows...)
		}

		// Write them as a workbook or as text.
		in := &bytes.Buffer{}
		if isWorkbook {
			in = workbookOf(t, rows, func(*excelize.File) {})
		} else {
			w := csv.NewWriter(in)
			w.Comma, w.UseCRLF = pick(t, "separator", ',', ';', '\t', '|'), rapid.Bool().Draw(t, "crlf")
			for _, row := range rows {
				var cells []string
				for _, c := range row {
					cells = append(cells, c.(string))
				}
				_ = w.Write(cells)
			}
			w.Flush()
			encoded, _ := pick[encoding.Encoding](t, "encoding", unicode.UTF8, unicode.UTF8BOM, charmap.Windows1252,
				unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), unicode.UTF16(unicode.BigEndian, unicode.UseBOM)).NewEncoder().Bytes(in.Bytes())
			in = bytes.NewBuffer(encoded)
		}

		// Every payment is read back, without a problem or a guess.
		text := in.String()
		f, err := ReadPayments(t.Context(), in, Options{Windows1252: !utf8.ValidString(text)})
		require.NoError(t, err, text)
		require.Zero(t, f.Problems.Count, "%v in %q", f.Problems.First, text)

		require.Equal(t, len(want), f.Entries, text)
		defer f.Close()
		for p := range f.All() {
			cents, err := p.Amount.MinorUnits("EUR", 2)
			require.NoError(t, err, text)
			require.Equal(t, want[p.Place-1], fmt.Sprintln(p.From, p.To, cents, p.Reference, p.Date), text)
			require.NoError(t, p.Amount.CheckCurrency("EUR"))
		}
	})
}

func TestWorkbooks(t *testing.T) {
	format := func(code string) func(*excelize.File) {
		return func(f *excelize.File) {
			style, _ := f.NewStyle(&excelize.Style{CustomNumFmt: &code})
			_ = f.SetCellStyle("Sheet1", "C2", "C2", style)
		}
	}
	sheet := func(cells ...any) func(*excelize.File) {
		return func(f *excelize.File) {
			_, _ = f.NewSheet("Other")
			_ = f.SetSheetRow("Other", "A1", &cells)
		}
	}
	for _, c := range []struct {
		edit func(*excelize.File)
		want string
	}{
		{format("#,##0"), "1>2 1234.5"},
		{format(`"$"#,##0.00`), "1>2 1234.5 $"},
		{format(`#,##0.00\ [$€-407]`), "1>2 1234.5 €"},
		{format(`_-* #,##0.00\ "€"_-;\-* #,##0.00\ "€"_-;_-* "-"??\ "€"_-;_-@_-`), "1>2 1234.5 €"},
		{format("dd.mm"), "format it as a number"},
		{format("0%"), "format it as a number"},
		{sheet("Notes"), "1>2 1234.5"},
		{sheet("from", "to", "amount"), "--sheet NAME"},
		{func(f *excelize.File) { _ = f.SetRowVisible("Sheet1", 2, false) }, "line 2: the row is hidden"},
		{func(f *excelize.File) {
			_ = f.SetCellValue("Sheet1", "C2", nil)
			_ = f.SetCellFormula("Sheet1", "C2", "1+1")
		}, "never calculated"},
	} {
		if got := describePayments(workbookOf(t, [][]any{{"from", "to", "amount"}, {1, 2, 1234.5}}, c.edit), Options{}); !strings.Contains(got, c.want) {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestOtherArchives(t *testing.T) {
	for _, c := range []struct {
		name string
		size uint64
		want string
	}{{"content.xml", 0, ".ods"}, {"Index/Document.iwa", 0, "Numbers"}, {"xl/worksheets/sheet1.xml", worksheet.MaxWorkbookBytes + 1, "limit of 512 MiB"}, {"xl/worksheets/sheet1.xml", 5, "damaged"}} {
		var b bytes.Buffer
		w := zip.NewWriter(&b)
		part, _ := w.CreateRaw(&zip.FileHeader{Name: c.name, UncompressedSize64: c.size, CompressedSize64: 5})
		_, _ = part.Write([]byte("<row>"))
		_ = w.Close()
		if got := describePayments(&b, Options{}); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

package payfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"
)

const oneLineFile = "from;to;amount\na:x;b:x;7,50\n"

func TestRemarksThatContradictTheLinesAreRefused(t *testing.T) {
	for _, c := range [][2]string{
		{"Memo,from,to,amount\n# 7 rent,a:x,b:x,1.50\nx,a:x,b:x,2", `line 2: "# 7 rent" can be a value`},
		{"Memo,from,to,amount\nx,a:x,b:x,2\n# rent,a:x,b:x,1.50", `line 3: "# rent" can be a value`},
		{"Nr;from;to;amount\n# 4;a:x;b:x;1", "line 2: \"# 4\" can be a value"},
		{oneLineFile + "Amounts in cents", `line 3: the footer mentions "cents"`},
		{oneLineFile + "Total in cents;;7,50", `line 3: the total mentions "cents"`},
		{"# all amounts in cents\n" + oneLineFile, `line 1: the comment mentions "cents"`},
		{oneLineFile + "Total: 9,00 €", "line 3: the total is 9.00"},
		{oneLineFile + "Total;9,00;", "line 3: the total is 9.00"},
		{"Total;9,00\n" + oneLineFile, "line 1: the total is 9.00, but the lines below it add up to 7.5"},
		{"Count;3\n" + oneLineFile, "line 1: this row counts 3 entries, but the table has 1"},
		{oneLineFile + "Number of payments: 3", "line 3: this row counts 3"},
		{oneLineFile + ";;7,50", "an amount but no account"},
		{"from;to;amount\na:x;zoë:x;1", "contains 'ë'"},
	} {
		if got := describePayments(strings.NewReader(c[0]), Options{}); !strings.Contains(got, c[1]) {
			t.Errorf("%q\n got %s\nwant %s", c[0], got, c[1])
		}
	}
	wantEach(t, Options{}, "name,currency,balance\ni:x,EUR,5\n*", "All in cents", "refused: the footer mentions")
}

func TestRemarksAreRead(t *testing.T) {
	const one = "a:x>b:x 7.50"
	for _, c := range []struct {
		text string
		o    Options
		want string
	}{
		{oneLineFile + "Currency: CHF", Options{}, one + " CHF"},
		{oneLineFile + "# amounts in CHF", Options{}, one + " CHF"},
		{oneLineFile + "Total CHF;;7,50\na:x;b:x;7,50\nTotal;;7,50 USD", Options{}, one + " CHF; " + one + " USD"},
		{"# amounts in CHF\n" + oneLineFile + "# amounts in USD\na:x;b:x;7,50", Options{}, one + " CHF; " + one + " USD"},
		{"# the amount was 50 cents too low\n# ask about USD\n" + oneLineFile, Options{}, one},
		{"# amounts in cents\n1,2,3", Options{Unitless: true}, "1>2 3"},
		{"Total hours: 160\nTotal 2026\nTotal;7,50\n" + oneLineFile + "Count;1;\nPrinted at 09:15\nCreated;02.03.2026;", Options{}, one},
		{"from;to;Amount (gr)\na:x;b:x;750", Options{}, "a:x>b:x 750 cents PLN"},
		{"payee;amount\nb:x;7,50\nTotal;7,50", Options{From: "a:x"}, one},
		{"b:x;7,50", Options{From: "a:x", Columns: []string{"to=A", "amount=B"}}, one},
		{"Konto;Betrag\nb:x;7,50", Options{From: "a:x"}, one},
		{oneLineFile, Options{From: "a:x"}, one},
		{oneLineFile, Options{From: "c:x"}, "bad line 2: the file names the payer a:x, but --from gives c:x: correct one of them"},
	} {
		if got := describePayments(strings.NewReader(c.text), c.o); got != c.want {
			t.Errorf("%q\n got %s\nwant %s", c.text, got, c.want)
		}
	}
}

func TestStruckRowsAndSheetNames(t *testing.T) {
	in := workbookOf(t, [][]any{{"from", "to", "amount"}, {"a:x", "b:x", 1}, {"a:x", "b:x", 2}}, func(f *excelize.File) {
		style, _ := f.NewStyle(&excelize.Style{Font: &excelize.Font{Strike: true}})
		_ = f.SetCellStyle("Sheet1", "B3", "B3", style)
		_ = f.SetSheetName("Sheet1", "May CHF")
	})
	if got := describePayments(in, Options{}); !strings.HasPrefix(got, "a:x>b:x 1 CHF; bad line 3: the row has struck-through text") {
		t.Error(got)
	}
}

// Version 0.2.0 paid these files, so their batches must still be found.
func TestFilesOfStoredBatchesAreRead(t *testing.T) {
	long := strings.Repeat("x", 141)
	for text, want := range map[string]string{
		"from,to,amount,note\n1,2,3," + long:       "(1 in all, the first in line 2)",
		"from,to,amount,note\n1,2,3," + long[:140]: "",
	} {
		f, err := ReadPayments(t.Context(), strings.NewReader(text), Options{})
		require.NoError(t, err, "%q", text)
		f.Close()
		require.Equal(t, 1, f.Entries, "%q", text)
		require.Zero(t, f.Problems.Count, "%q", text)
		require.Equal(t, want == "", f.NoteWarning == "", "%q", text)
		require.True(t, strings.HasSuffix(f.NoteWarning, want), "%q", text)
	}

	// A long reference is refused, and so is a long note after columns in another order.
	for _, text := range []string{"from,to,amount,reference\n1,2,3,", "to,from,amount,note\n1,2,3,"} {
		require.Contains(t, describePayments(strings.NewReader(text+long), Options{}), "the limit is 140", "%q", text)
	}
}

func TestExportsOfSQLTools(t *testing.T) {
	const table = "from\tto\tamount\teffective_date\tmemo\na:x\tb:x\t2.5000\tNULL\tNULL\n\n"
	wantRead(t, Options{}, [][2]string{
		{table + "(1 row affected)\n\nCompletion time: 2024-11-30T10:30:00.1234567+01:00", "a:x>b:x 2.5000"},
		{table + "(1 row)", "a:x>b:x 2.5000"},
		{table + "1 row in set (0.00 sec)", "a:x>b:x 2.5000"},
		{table + "(2 rows)", "a:x>b:x 2.5000; bad line 4: this row counts 2 entries, but the table has 1: add the missing lines, or correct or delete this row"},
	})
}

func TestFormatsOfSheets(t *testing.T) {
	format := func(cell, code string) func(*excelize.File) {
		return func(f *excelize.File) {
			style, _ := f.NewStyle(&excelize.Style{CustomNumFmt: &code})
			_ = f.SetCellStyle("Sheet1", cell, cell, style)
		}
	}
	hide := func(column string) func(*excelize.File) {
		return func(f *excelize.File) { _ = f.SetColVisible("Sheet1", column, false) }
	}
	for _, c := range []struct {
		amount  float64
		edit    func(*excelize.File)
		columns []string
		want    string
	}{
		{9, format("D2", `#,##0.00 "€"`), nil, "a:x>b:x 9 # 7 rent"},
		{9, format("D2", "00000"), nil, "a:x>b:x 9 # 7 rent"},
		{9, hide("C"), nil, `error: column C ("Amount") would be read as the amount, but is hidden`},
		{9, hide("C"), []string{"amount=C"}, "a:x>b:x 9 #"},
		{9, hide("D"), nil, "a:x>b:x 9 #"},
		{4.46000000000004, format("C2", "0.00"), nil, "a:x>b:x 4.46 #"},
		{-4.45999999999996, format("C2", "0.00;0.00"), nil, "a:x>b:x -4.46 #"},
		{4.455, format("C2", "0.00"), nil, "a:x>b:x 4.455 #"},
	} {
		in := workbookOf(t, [][]any{{"Memo", "Payee", "Amount", "Week"}, {"# 7 rent", "b:x", c.amount, 8}}, c.edit)
		if got := describePayments(in, Options{From: "a:x", Columns: c.columns}); !strings.HasPrefix(got, c.want) {
			t.Errorf("got %s\nwant %s", got, c.want)
		}
	}
}

func TestSheetWithoutMoneyIsNotATable(t *testing.T) {
	for third, want := range map[[2]any]string{{"Ort", "Bonn"}: "1>2 5", {"PLZ", 53111}: "1>2 5", {"Prämie", 100}: "--sheet NAME"} {
		in := workbookOf(t, [][]any{{"from", "to", "amount"}, {1, 2, 5}}, func(f *excelize.File) {
			_, _ = f.NewSheet("Other")
			_ = f.SetSheetRow("Other", "A1", &[]any{"Name", "Konto", third[0]})
			_ = f.SetSheetRow("Other", "A2", &[]any{"Anna", "a:x", third[1]})
		})
		if got := describePayments(in, Options{}); !strings.Contains(got, want) {
			t.Errorf("%v: got %s, want %s", third, got, want)
		}
	}
}

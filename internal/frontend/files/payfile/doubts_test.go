package payfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"
)

const oneLineFile = "from;to;amount\na:x;b:x;7,50\n"

func TestAmbiguousFilesAreRefused(t *testing.T) {
	for _, c := range [][2]string{
		{"from;to;Beleg;Bruttobetrag\na:x;b:x;881;7,50", `--columns amount=D for "Bruttobetrag"`},
		{"from;to;Staff no;Gross\na:x;b:x;881;7,50", `--columns amount=D for "Gross"`},
		{"from;to;Invoice\na:x;b:x;881", "no header clearly names the amount"},
		{"from;to;Net;VAT;Gross\na:x;b:x;10;2;12", `with --columns amount=E for "Gross", or --columns amount=C for "Net"`},
		{"from;to;Montant HT;Montant TTC\na:x;b:x;10;12", `with --columns amount_whole=D (or amount_minor=D if 250 means 2.50) for "Montant TTC", or`},
		{"from;to;Amount;VAT;Total\na:x;b:x;10;2;12", `with --columns amount=E for "Total", or`},
		{"from;to;Netto;MwSt\na:x;b:x;10;2", "does not include VAT"},
		{"from;to;Netto;Auszahlung\na:x;b:x;10;8", `could be the amount too: choose one with --columns amount=D`},
		{"from;to;amount;D/C\na:x;b:x;1;C", "line 2: column D (\"D/C\"): \"C\" seems to mark a debit or credit"},
		{"from;to;amount;Kz\na:x;b:x;1;S\na:x;b:x;1;H", "seems to mark a debit or credit"},
		{"from;to;amount;Info2\na:x;b:x;1;Cancelled", `line 2: column D ("Info2"): the line is marked "Cancelled"`},
		{"from;to;amount;Status\na:x;b:x;1;bezahlt", "the line is marked"},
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
		{"payee;amount\nb:x;1", "--from ACCOUNT"},
		{"from;to;amount\na:x;zoë:x;1", "contains 'ë'"},
	} {
		if got := describePayments(strings.NewReader(c[0]), Options{}); !strings.Contains(got, c[1]) {
			t.Errorf("%q\n got %s\nwant %s", c[0], got, c[1])
		}
	}
	for text, want := range map[string]string{
		"name;currency;balance;Dr/Cr\ni:x;EUR;5;Dr":      "write debts with a minus",
		"name;currency;Debit balance\ni:x;EUR;5":         "holds debit balances",
		"name;currency;balance\ni:x;EUR;5\nAll in cents": "the footer mentions",
	} {
		got := ""
		if f, err := ReadAccounts(t.Context(), strings.NewReader(text), Options{}); err != nil {
			got = err.Error()
		} else {
			f.Close()
			if f.Problems.Count > 0 {
				got = f.Problems.First[0].Text
			}
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q\n got %s\nwant %s", text, got, want)
		}
	}
}

func TestRemarksAndOtherColumnsAreRead(t *testing.T) {
	const one = "a:x>b:x 7.50"
	for _, c := range []struct {
		text string
		o    Options
		want string
	}{
		{"from;to;Brutto;Steuer;Netto\na:x;b:x;9;1,50;7,50", Options{}, one},
		{"from;to;amount;VAT\na:x;b:x;7,50;1,20", Options{}, one},
		{"from;to;Net;VAT;Gross\na:x;b:x;6;1,50;7,50", Options{Columns: []string{"amount=E"}}, one},
		{"from;to;amount;S/H\na:x;b:x;7,50;S", Options{Columns: []string{"ignore=D"}}, one},
		{"from;to;amount;Size\na:x;b:x;7,50;S\na:x;b:x;7,50;M", Options{}, one + "; " + one},
		{oneLineFile + "Currency: CHF", Options{}, one + " CHF"},
		{oneLineFile + "# amounts in CHF", Options{}, one + " CHF"},
		{oneLineFile + "Total CHF;;7,50\na:x;b:x;7,50\nTotal;;7,50 USD", Options{}, one + " CHF; " + one + " USD"},
		{"# amounts in CHF\n" + oneLineFile + "# amounts in USD\na:x;b:x;7,50", Options{}, one + " CHF; " + one + " USD"},
		{"# the amount was 50 cents too low\n# ask about USD\n" + oneLineFile, Options{}, one},
		{"# amounts in cents\n1,2,3", Options{Unitless: true}, "1>2 3"},
		{"Total hours: 160\nTotal 2026\nTotal;7,50\n" + oneLineFile + "Count;1;\nPrinted at 09:15\nCreated;02.03.2026;", Options{}, one},
		{"from;to;Kwota (gr)\na:x;b:x;750", Options{}, "a:x>b:x 750 cents PLN"},
		{"Dbtr;Cdtr;Amt/InstdAmt;Amt/InstdAmt/@Ccy;Data esecuzione\na:x;b:x;7.50;EUR;2026-03-02", Options{}, one + " EUR 2026-03-02"},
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
		"from,to,quantity\n1,2,3":                  "",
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

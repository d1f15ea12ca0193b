package payfile

import (
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"
)

// withColumns returns a file that pays 100 in each row, and has further columns.
func withColumns(header string, rows ...string) string {
	return "Payee;Amount;" + header + "\nb:x;100;" + strings.Join(rows, "\nb:x;100;")
}

func TestLinesThatMayNotCountAreRefused(t *testing.T) {
	cases := [][2]string{
		{"Memo,Payee,Amount\n# 7 rent,b:x,1.50\nx,b:x,2", `line 2: "# 7 rent" can be a value`},
		{"Memo,Payee,Amount\nx,b:x,2\n# rent,b:x,1.50", `line 3: "# rent" can be a value`},
		{"Memo;Konto;Betrag\nx;b:x;2\n# 7 rent;b:x;1,50", `line 3: "# 7 rent" can be a value`},
		{withColumns("Anzahlung;Rest", ";100", "30;70"), "may have been paid already"},
		{withColumns("Uit te betalen (EUR)", "70"), "left to pay"},
		{withColumns("Bezahlt", "nein", "ja"), `line 3: column C ("Bezahlt"): the line is marked "ja"`},
		{withColumns("Approved", "x", ""), "line 3: column C (\"Approved\"): the lines differ"},
		{withColumns("Status", "open", "Queried"), `line 3: column C ("Status"): the lines differ`},
		{withColumns("Zahlstatus", "", "Klärung"), "line 3: "},
		{withColumns("Estado", "Pendiente", "Retenida"), "line 3: "},
		{withColumns("Type", "Invoice", "Credit Note"), `line 3: column C ("Type"): the line is marked`},
		{withColumns("Abweichender Zahlungsempfänger", "", "c:x"), "line 3: column C (\"Abweichender Zahlungsempfänger\"): c:x could be the payee instead of b:x"},
	}
	for header, value := range map[string]string{"Paid": "yes", "Cancelled": "TRUE", "Approved": "FALSE", "Zahlsperre": "X", "Bezahlt am": "15.01.2026", "Invoice paid?": "Y"} {
		cases = append(cases, [2]string{withColumns(header, value), "the line is marked"})
	}
	for status := range strings.SplitSeq("Réglé,Pagada,Abonado,Devuelta,Eseguito,Revocato,Zapłacone,Sent,Settled,Processed,Duplicate,do not pay,bereits bezahlt,paid 15.01.,not approved,on hold", ",") {
		cases = append(cases, [2]string{withColumns("Status", status), "the line is marked"})
	}
	for _, c := range cases {
		if got := describePayments(strings.NewReader(c[0]), Options{From: "a:x"}); !strings.Contains(got, c[1]) {
			t.Errorf("%q\n got %s\nwant %s", c[0], got, c[1])
		}
	}
}

func TestOrdinaryColumnsAreIgnored(t *testing.T) {
	for _, text := range []string{
		withColumns("Invoice;Employee no;Cost centre;Department", "60;17;40;IT", "61;18;40;Sales"),
		withColumns("Status", "open", "new", "approved", "", "not paid", "À régler", "to be paid"),
		withColumns("Status;Status date;Accounts payable", "Z1;3 May;2000", "Z1;4 May;2000"),
		withColumns("State;Marital status;Employee status", "CA;single;active", "NY;married;on leave"),
		withColumns("Paid;Approved;Bezahlt am;Hours paid;Forma de pago", "no;yes;;160;SEPA", "0;TRUE;;80;SEPA"),
		withColumns("Payee name;Payee email;Other payee", "ben;ben@example.com;B:X"),
		"Memo,Payee,Amount\n# checked on 3 May, twice, by hand\n// old,b:x,5\n,b:x,100",
		"Bénéficiaire;Salaire brut;Net imposable;Net à payer\nb:x;130,00;104,50;100",
	} {
		if got := describePayments(strings.NewReader(text), Options{From: "a:x"}); got == "" || strings.Trim(strings.ReplaceAll(got, "a:x>b:x 100", ""), "; ") != "" {
			t.Errorf("%q: got %s, want only payments of 100 from a:x to b:x", text, got)
		}
	}
}

func TestDebtsAndStatesOfAccounts(t *testing.T) {
	for text, want := range map[string]string{
		"Konto;Waluta;Saldo Wn\ni:x;EUR;5":               "holds debit balances",
		"Conto;Divisa;Saldo dare\ni:x;EUR;5":             "holds debit balances",
		"Konto;Währung;Saldo;Gesperrt\ni:x;EUR;5;ja":     "in a column named state",
		"Konto;Währung;Saldo;Aktiv\ni:x;EUR;5;nein":      "in a column named state",
		"Konto;Währung;Saldo;Gesperrt\ni:x;EUR;5;nein":   "i:x 5 0 open",
		"Rekening;Munt;Saldo;Status\ni:x;EUR;5;Actief":   "i:x 5 0 open",
		"Konto;Waluta;Saldo;Status\ni:x;EUR;5;zamknięte": "i:x 5 0 closed",
	} {
		got := imported(strings.NewReader(text), Options{})
		if !strings.Contains(got, want) {
			t.Errorf("%q\n got %s\nwant %s", text, got, want)
		}
	}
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
		in := workbookOf(t, [][]any{{"Memo", "Payee", "Amount", "Extra"}, {"# 7 rent", "b:x", c.amount, 8}}, c.edit)
		if got := describePayments(in, Options{From: "a:x", Columns: c.columns}); !strings.HasPrefix(got, c.want) {
			t.Errorf("got %s\nwant %s", got, c.want)
		}
	}
}

package payfile

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// describePayments reads a payment file and returns one phrase for each thing that it found.
func describePayments(in io.Reader, o Options) string {
	f, err := ReadPayments(context.Background(), in, o)
	if err != nil {
		return "error: " + err.Error()
	}
	defer f.Close()
	var out []string
	for p := range f.All() {
		if s := p.Step; s != nil {
			out = append(out, fmt.Sprint("step", *s))
		}
		if p.Place > 0 {
			out = append(out, strings.Join(strings.Fields(strings.Join([]string{p.From + ">" + p.To, p.Amount.String(), p.Amount.Currencies, p.Reference, p.Date, p.ID}, " ")), " "))
			if p.EffectiveDate != "" {
				out[len(out)-1] += " effective " + p.EffectiveDate
			}
			if p.Overdraw {
				out[len(out)-1] += " overdraw"
			}
		}
	}
	for _, p := range f.Problems.First {
		out = append(out, "bad "+p.Error())
	}
	if f.Problems.Count == 0 && f.Refusal != nil {
		return describeRefusal(f.Refusal)
	}
	return strings.Join(out, "; ")
}

func TestValidPaymentFilesAreRead(t *testing.T) {
	const one = "a:x>b:x 12.50"
	long := strings.Repeat("x", 2*MaxLineBytes)
	for _, c := range [][2]string{
		{"", ""},
		{"(1,2,3)\n4,5,6\n7 8 9\n", "1>2 3; 4>5 6; 7>8 9"},
		{" ( 1 , 2 , 3 ) \r4 ,5, 6\r\n\t7\t8  9\n1\t\t2\t\t3", "1>2 3; 4>5 6; 7>8 9; 1>2 3"},
		{"# one\n// two\n1 2 3 # x\n7 8 9//z#\n#1,2,3\n#####\n#TODO!", "1>2 3; 7>8 9"},
		{"+1 -2 0003\n-0 0 00\n1 2 -4", "1>-2 3; 0>0 0; 1>2 -4"},
		{"1 2 3 #" + long + "\n#" + long + "\n4 5 6", "1>2 3; 4>5 6"},
		{`"1";"2";"3"` + "\n" + `"1,2,3"` + "\n,,,\n1,2,3,,\n4\t5\t6\tSmith, John", "1>2 3; 1>2 3; 1>2 3; 4>5 6"},
		{"a:x,b:x,12.50,Order 4711 (May)", one},
		{"a:x,b:x,12.50,RENT,usd", one + " USD"},
		{"Payroll\na:x b:x 12,50", one},
		{"from to amount\na:x b:x 12.50\n(a:x,b:x,12.50)", one + "; " + one},
		{"from,to,amount\na:x b:x 12.50\na:x,b:x,12.50 # rent, May\nfrom,to,amount", one + "; " + one},
		{"from\t\tto\t\tamount\na:x\tb:x\t\t12.50", one},
		{"# from,to,amount\na:x,b:x,12.50", one},
		{"creditor,debtor,amount\nb:x,a:x,12.50", one},
		{"Empfänger;Auftraggeber;Betrag\nb:x;a:x;12,50", one},
		{"CdtrAcct,DbtrAcct,InstdAmt,Ccy,RmtInf,Pay date,EndToEndId\nb:x,a:x,12.50,EUR,rent,2026-02-01,e-1", one + " EUR rent 2026-02-01 e-1"},
		{"Payee,Payee account,Payer,Employee ID,Amount\nBen Ng,b:x,a:x,1007,12.50", one},
		{"# goes to staff, taken from payroll, amount varies\na:x,b:x,12.50", one},
		{"Empfänger;Auftraggeber;\nb:x;a:x;12,50", one},
		{"from\tto\tamount\n(a:x\tb:x\t12.50)", one},
		{"from,to,amount\n-,-,EUR\n\t\"a:x\",b:x,12.50", one + " EUR"},
		{"from_account,to_account,amount_cents\na:x,b:x,1250", "a:x>b:x 1250 cents"},
		{"from,to,amountcents\na:x,b:x,1250", "a:x>b:x 1250 cents"},
		{"from,to,Amount ($)\na:x,b:x,12.50", one + " $"},
		{"from,to,amount\n,,USD\na:x,b:x,12.50", one + " USD"},
		{"from,to,amount,currency\na:x,b:x,12.50,ＥＵＲ.", one + " EUR"},
		{"from,to,amount\nA:X,b:x,12.50", one},
		{"from,to,amount,note\na:x,b:x,12.50,Order #4711", one + " Order #4711"},
		{"from,to,amount,note\na:x,b:x,12.50,\"two\nlines, \"\"quoted\"\"\"\na:x,b:x,12.50,5\" disk", one + ` two lines, "quoted"; ` + one + ` 5" disk`},
		{"\"from,to,amount\"\n\"a:x,b:x,12.50\"", one},
		{"from,to,amount;;\na:x,b:x,12.50;;", one},
		{"#,from,to,amount\n1,a:x,b:x,12.50", one},
		{"id,from,to,amount\n1,1,2,5\n2,1,2,5", "1>2 5 1; 1>2 5 2"},
		{"from,to,amount,id\n1,2,5,1\n1,2,5,20", "1>2 5 1; 1>2 5 20"},
		{"sep=;\nLohn Januar 2026;;\nErstellt am;31.01.2026;\n;;\nVon;An;Betrag\na:x;b:x;1.234,50\na:x;b:x;0,5\nSumme;;1.235,00\nSeite 1 von 1",
			"a:x>b:x 1234.50; a:x>b:x 0.5"},
		{"Alle Beträge in USD\nVon;An;Betrag\na:x;b:x;12,50", one + " USD"},
		{"from,to,amount,date\n1,2,3,01/02/2026\n1,2,3,1/31/2026\n1,2,3,3. März 2026\n1,2,3,04.03.26", "1>2 3 2026-01-02; 1>2 3 2026-01-31; 1>2 3 2026-03-03; 1>2 3 2026-03-04"},
		{"Set Number,Transactions,Live Nodes\n1,\"(1, 2, 3)\",\"[n1, n2]\"\n,F(n3),\n,(7),\n,\"(7, quorum)\",\n,-7,\n2.0,\"(4, 5, 6)\",[]\n,R(n3),",
			"step{[1 2] 0 0 }; 1>2 3; step{[] 3 0 }; step{[] 0 0 7}; step{[] 0 0 7}; step{[] 0 0 7}; step{[] 0 0 }; 4>5 6; step{[] 0 3 }"},
		{"1,\"(3, 7, 2)\",\"[S1, S2]\",\"[S1]\"\n,\"(5, 6, 3)\",,\n3 (1, 2, 3) [S1]", "step{[1 2] 0 0 }; 3>7 2; 5>6 3; step{[1] 0 0 }; 1>2 3"},
	} {
		if got := describePayments(strings.NewReader(c[0]), Options{}); got != c[1] {
			t.Errorf("%.200q\n got %s\nwant %s", c[0], got, c[1])
		}
	}
}

func TestInvalidPaymentFilesAreRefused(t *testing.T) {
	for _, c := range [][2]string{
		{"from,to,amount\na:x,b:x,\na:x,b:x,1", `line 2: column C ("amount"): the amount is empty`},
		{"a:x,b:x,\na:x,b:x,1", "line 1: the amount is empty"},
		{"anna,ben,\nanna,ben,1", "line 1: the amount is empty"},
		{"a:x,b:x,tbd\na:x,b:x,1", "line 1: invalid amount"},
		{"from\tto\tamount\tlimit\na:x\tb:x\t\t500", "line 2: column C (\"amount\"): the amount is empty"},
		{"a:x\tb:x\t\t500", "line 1: the amount is empty"},
		{"from,to,amount\n,b:x,5", `line 2: column A ("from"): the account is empty`},
		{"1;2;3\n#BEZUG!;2;3", "line 2: found the spreadsheet error #BEZUG!"},
		{"1;2;3\n#NV;2;3", "line 2: found the spreadsheet error #NV"},
		{"1;2;3\n#¡VALOR!;2;3", "spreadsheet error #¡VALOR!"},
		{"#N/A,2,3\n4,5,6", "line 1: found the spreadsheet error #N/A"},
		{"from,to,amount\n1,2,#DIV/0!", "spreadsheet error #DIV/0!"},
		{"ref,from,to,amount\n#1001,1,2,3", "line 2: \"#1001\" can be a value or the start of a comment"},
		{"# to,from,amount\n1,2,3", "line 1: this comment looks like a header"},
		{"from,to,amount,note\na:x,b:x,12,50", "12,50 can be one number or two cells"},
		{"from,to,amount,note\na:x,b:x,1,234.50", "1,234.50 can be one number or two cells"},
		{"from,to,amount\na:x,b:x,12,50", "12,50 can be one number or two cells"},
		{"a:x,b:x,12,50", "could be money"},
		{"1,2,3,000 EUR", "could be money"},
		{"1 2 3 rent", "expected three fields"},
		{"1,1,2,3", "set number"},
		{"from;to;amount\n1;2;1,234", "it can mean 1234 or 1.234"},
		{"from,to,amount (thousands)\n1,2,3", "no clear amount"},
		{"Amounts in cents\nfrom,to,amount\n1,2,3", "line 1: the title mentions \"cents\""},
		{"from,to,amount,currency\n1,2,3,dubloons", "unknown currency"},
		{"from,to,amount\n1,2,3\n1,2,4\nTotal,,8", "line 4: the total is 8, but the lines above it add up to 7"},
		{"from,to,amount\n1,2,3\nPay the rest\n1,2,4", "line 3: expected a row"},
		{"from,to,amount\n1,2,3\nto,from,amount\n1,2,4", "line 3: "},
		{"from,to,amount,note\n1,2,3,\"stray\n4,5,6,stray\"", "line 2: column D (\"note\"): a quoted cell runs over"},
		{"from,to,amount,note\n1,2,3,\"stray\n4,5,6,", "line 2: unclosed quote"},
		{"from,to,amount,date\n1,2,3,01/02/2026", "can mean 2026-02-01 or 2026-01-02"},
		{"from,to,amount,date\n1,2,3,46053", "serial number"},
		{"id,from,to,amount\n07,1,2,3\n7,1,2,3", "line 3: column A (\"id\"): line 2 has the same id"},
		{"id,from,to,amount\n7,1,2,3\n,1,2,3", "line 3: column A (\"id\"): the id is empty"},
		{"from,to,amount\n1.23457E+15,2,3", "turned the account number into"},
		{"from,to,amount\nAnna,2,3", "no capital letters"},
		{"(A,B,3)", `names have no capital letters; write "a"`},
		{"# from,to,net_cents\n1,2,3", "line 1: this comment looks like a header"},
		{"Empfänger;Betrag;Verwendungszweck\nb:x;5;x", "no clear payer"},
		{"payee payer how much\nb:x a:x 5", "line 1: this line names the payee before the payer"},
		{"x,\"(1,2,3)\"", `"x" is not a set number`},
		{"[1, 2, 3]", "ambiguous list"},
		{"(1,2)", "expected three fields"},
		{"(1,,2,3)", "expected three fields"},
		{"1,\"(1,2,3) (4,5,6)\",", "one transaction"},
		{"1,2,3\ntotal", "line 2: expected three fields"},
		{"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", ".xls"},
		{"<?xml version", "XML"},
	} {
		if got := describePayments(strings.NewReader(c[0]), Options{}); !strings.Contains(got, c[1]) {
			t.Errorf("%q\n got %s\nwant %s", c[0], got, c[1])
		}
	}
}

func TestOptions(t *testing.T) {
	for _, c := range []struct {
		text string
		o    Options
		want string
	}{
		{"x,y,z\n5,1,2", Options{Columns: []string{"from=C", "to=y", "amount=1"}}, "2>1 5"},
		{"5,1,2,Order 1", Options{Columns: []string{"from=C", "to=B", "amount=A", "reference=D"}}, "2>1 5 Order 1"},
		{"from,to,amount,fee,date\n1,2,3,0.50,soon", Options{Columns: []string{"ignore=fee", "date="}}, "1>2 3"},
		{"1;2;1,234", Options{DecimalMark: '.'}, "1>2 1234"},
		{"1;2;1.234", Options{DecimalMark: ','}, "1>2 1234"},
		{"from,to,amount,date\n1,2,3,01/02/2026", Options{DateOrder: DayFirst}, "1>2 3 2026-02-01"},
	} {
		if got := describePayments(strings.NewReader(c.text), c.o); got != c.want {
			t.Errorf("%q with %+v: got %s, want %s", c.text, c.o, got, c.want)
		}
	}
}

func TestAmounts(t *testing.T) {
	for text, want := range map[string]string{
		"12,5": "1250", "1.234,50": "123450", "1,234.50": "123450", "1 234,50": "123450", "1\u202f234": "123400", "1'234.50": "123450",
		"1,23,456.00": "12345600", "1.234.567": "123456700", "12,-": "1200", "1.234,-": "123400", "€12.50": "1250", "12,50 EUR": "1250",
		"eur 12.50": "1250", "1250 ct": "1250", "12.5000": "1250", "1.250E+01": "1250", "5E-2": "5", "１２.５０": "1250", ".5": "50",
		"1.000": "", "1,000": "", "12.345": "", "0.001": "", "1.23E+06": "", "12 50": "", "1,2,3": "", "1.234,5.6": "", "12%": "", "5k": "",
		"about 5": "", "NaN": "", "$5": "", "5 usd": "", "12.5 cents": "", "500 pence": "", "--5": "", "1e99": "", "01.05.2026": "",
	} {
		got := ""
		if a, err := (&Options{}).parseAmount(text); err == nil && a.CheckCurrency("EUR") == nil {
			if n, err := a.MinorUnits("EUR", 2); err == nil {
				got = n.String()
			}
		}
		if got != want {
			t.Errorf("%q is %q cents, want %q", text, got, want)
		}
	}
	for _, text := range []string{"-5", "5-", "−5", "(5.00)", "-€5", "€ -5", "($5)", "$(5)"} {
		if a, err := (&Options{}).parseAmount(text); err != nil || !a.Negative() {
			t.Errorf("%q: %+v, %v; want a negative amount", text, a, err)
		}
	}
}

// endless is one line without an end.
type endless struct{ read int }

func (e *endless) Read(b []byte) (int, error) {
	for i := range b {
		b[i] = 'x'
	}
	e.read += len(b)
	return len(b), nil
}

func TestLongLineIsRefusedQuickly(t *testing.T) {
	in := &endless{}
	_, err := ReadAccounts(t.Context(), io.MultiReader(strings.NewReader("name,currency,balance\n"), in), Options{})
	require.ErrorContains(t, err, "line 2: the line is longer than the limit of 65536 bytes")
	require.LessOrEqual(t, in.read, 1<<20)
}

func TestAccounts(t *testing.T) {
	for _, c := range [][2]string{
		{"i:x,EUR,5\n7,,20,100,frozen", "i:x EUR 5 0 open;7  20 100 frozen;"},
		{"name;currency;balance\ni:x;eur ;5,00", "i:x EUR 5.00 0 open;"},
		{"\ufeff\"name\",\"currency\",\"balance\",credit_line,state,\ni:x,EUR,5,0,open,\n,,,,,", "i:x EUR 5 0 open;"},
		{"Kontostand (€);Konto;Name;Dispo\n1.000,00;i:x;Ida Ng;50", "i:x EUR 1000.00 50 open;"},
		{"name,currency,balance_cents,note\ni:x,EUR,1250,since 2019", "i:x EUR 1250 cents 0 open;"},
		{"name,currency,balance,credit line\ni:x,EUR,0,5", "i:x EUR 0 5 open;"},
		{"name,currency,balance,credit_line,state\ni:x,EUR,12,50", "12,50 can be one number or two cells"},
		{"i:x,EUR,12,50", "12,50 can be one number or two cells"},
		{"name,currency,balance_cents,credit limit\ni:x,EUR,1250,500", "the credit line has no unit"},
		{"name,currency,balance (USD)\ni:x,EUR,5", "different currencies"},
		{"name,balance\ni:x,5", "no currency"},
		{"i:x,EUR,5\ni:x,EUR,6", "line 2: the account already appears on line 1"},
	} {
		f, err := ReadAccounts(t.Context(), strings.NewReader(c[0]), Options{})
		require.NoError(t, err, "%q", c[0])
		got := ""
		for a := range f.All() {
			got += fmt.Sprintf("%s %s %s %s %s;", a.Name, a.Currency, a.Balance, a.CreditLine, a.State)
		}
		for _, p := range f.Problems.First {
			got += p.Error()
		}
		require.Contains(t, got, c[1], "%q", c[0])
		if strings.HasSuffix(c[1], ";") {
			require.Equal(t, c[1], got, "%q", c[0])
		}
		f.Close()
	}
}

// FuzzRead checks that no input crashes the readers.
func FuzzRead(f *testing.F) {
	for _, seed := range []string{"", "(1,2,3)\n", "1,2,3 # x\r\n", "Von;An;Betrag;Datum\na;b;1.234,50 €;1.2.26\nSumme;;5", "name,currency,balance\na,EUR,5",
		"from,to,amount,note\n1,2,3,\"a\nb\"", "1,\"(1,2,3)\",[S1]", "#,from,to,amount\n#1,1,2,3", "PK\x03\x04", "a\t\tb\t\tc\n1\t2\t3"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if accounts, err := ReadAccounts(t.Context(), strings.NewReader(text), Options{}); err == nil {
			accounts.Close()
		}
		file, err := ReadPayments(t.Context(), strings.NewReader(text), Options{})
		if err != nil {
			return
		}
		defer file.Close()
		for _, err := range file.All() {
			if err != nil {
				t.Fatal(err)
			}
		}
	})
}

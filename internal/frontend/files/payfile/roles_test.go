package payfile

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"
)

var fromShop = Options{From: "shop:eur"}

// imported reads a file of accounts, and returns its accounts or its first problem.
func imported(in io.Reader, o Options) string {
	var out []string
	f, err := ReadAccounts(context.Background(), in, o)
	if err != nil {
		return "error: " + err.Error()
	}
	defer f.Close()
	if f.Problems.Count > 0 {
		return "bad " + f.Problems.First[0].Error()
	}
	for a := range f.All() {
		out = append(out, fmt.Sprint(a.Name, " ", a.Balance, " ", a.CreditLine, " ", a.State))
	}
	return strings.Join(out, "; ")
}

func wantRead(t *testing.T, o Options, cases [][2]string) {
	t.Helper()
	for _, c := range cases {
		if got := describePayments(strings.NewReader(c[0]), o); got != c[1] {
			t.Errorf("%q\n got %s\nwant %s", c[0], got, c[1])
		}
	}
}

var offered = regexp.MustCompile(`--columns (\w+=[A-Z](,\w+=[A-Z])*)`)

// follow reads a file with each --columns that its refusal offers, and so on until it is accepted. It
// returns the different results in the order of the advice.
func follow(t *testing.T, o Options, file string) (results []string) {
	t.Helper()
	got := describePayments(strings.NewReader(file), o)
	advice := offered.FindAllStringSubmatch(got, -1)
	if advice == nil {
		return []string{got}
	}
	require.Less(t, len(o.Columns), 8, "the advice does not settle %q: %s", file, got)
	for _, m := range advice {
		with := o
		with.Columns = slices.Concat(o.Columns, strings.Split(m[1], ","))
		for _, result := range follow(t, with, file) {
			if !slices.Contains(results, result) {
				results = append(results, result)
			}
		}
	}
	return results
}

// wantChoice checks what each file pays once the advice of its refusals has been followed.
func wantChoice(t *testing.T, o Options, cases [][]string) {
	t.Helper()
	for _, c := range cases {
		require.Equal(t, c[1:], follow(t, o, c[0]), "%q", c[0])
	}
}

func TestUnclearPayerIsRefused(t *testing.T) {
	for _, header := range []string{"Driver,Fleet,Amount", "a,b,c", "merchant,customer,refund", "employee,employer,salary",
		"Seller,Buyer,Price", "Haben,Soll,Betrag", "to_address,from_address,amount", "Account 1,Account 2,Amount"} {
		wantChoice(t, Options{}, [][]string{{header + "\na:x,b:x,3", "a:x>b:x 3", "b:x>a:x 3"}})
	}
	wantChoice(t, Options{}, [][]string{
		{"merchant,customer,refund\n1,2,3", "1>2 3", "2>1 3"},
		{"Date,Account 1,Account 2,Amount\n,1,2,3", "1>2 3", "2>1 3"},
		{"Name,Account,Other account,Amount\nAnna,a:x,b:x,3", "a:x>b:x 3", "b:x>a:x 3"},
	})
	wantEach(t, Options{}, "payee,*,amount\na:x,b:x,3", "account|Fleet", "refused: --columns from=B")
}

func TestNumberedAccountsInTheUsualOrderAreNoGuess(t *testing.T) {
	wantEach(t, Options{}, "*\n1,2,3", "x,y,amt|a,b,c|Driver,Fleet,Amount|customer,merchant,refund|Account 1,Account 2,Amount", "1>2 3")
	wantEach(t, Options{}, "x,y,amt\n*", "(1,2,3)|1 2 3", "1>2 3")

	// A named account is refused, also where the sample does not show it.
	wantEach(t, Options{}, "x,y,amt\n"+strings.Repeat("1,2,3\n", sampleRows)+"*", "a:x,b:x,3|(a:x,b:x,3)", "refused: does not say who pays")
}

func TestNamingOneColumnKeepsTheChecksOfTheOthers(t *testing.T) {
	o := Options{From: "a:x", Columns: []string{"to=A", "amount=B"}}
	wantEach(t, o, "Payee,Cost,*\nb:x,100.00,30.00", "Deposit|Open balance", "refused: --columns ignore=C")
	wantEach(t, o, "Driver,Amount,Alternative payee\nb:x,1.00,*", "c:x", "refused: could be the payee")
}

// The accounts are in the column that identifies the recipient.
func TestPayoutTemplatesNeedOnlyThePayer(t *testing.T) {
	for _, c := range []struct{ name, file string }{
		{"PayPal", "Email/Phone,Amount,Currency code,Reference ID (optional),Note to recipient,Recipient wallet,Social Feed Privacy (optional)\na:x,12.50,EUR,r1,may,PayPal,"},
		{"PayPal, short", "Recipient,Amount,Currency code,Reference ID\na:x,12.50,EUR,may"},
		{"Wise", "recipientId,name,sourceCurrency,targetCurrency,amountCurrency,amount,paymentReference\na:x,Ana Example,EUR,EUR,target,12.50,may"},
		{"Wise, by name", "name,recipientEmail,paymentReference,receiverType,amountCurrency,amount,sourceCurrency,targetCurrency\na:x,a@example.org,may,PERSON,source,12.50,EUR,EUR"},
		{"Wise, by IBAN", "name,recipientEmail,paymentReference,receiverType,amountCurrency,amount,sourceCurrency,IBAN\nAna Example,,may,PERSON,source,12.50,EUR,a:x"},
		{"Revolut", "Name,Recipient type,IBAN,BIC,Recipient bank country,Currency,Amount,Payment reference\nAna Example,Individual,a:x,REVOLT21,LT,EUR,12.50,may"},
		{"Payoneer", "Recipient Email,Amount,Currency,Description\na:x,12.50,EUR,may"},
		{"Payoneer, by id", "Payee ID,Amount,Currency,Internal Payment ID,Description\na:x,12.50,EUR,p1,may"},
	} {
		require.Equal(t, "shop:eur>a:x 12.50 EUR may", describePayments(strings.NewReader(c.file), fromShop), c.name)
	}
}

func TestNumberOfAPayeeIsNotTakenForItsAccount(t *testing.T) {
	wantChoice(t, Options{From: "1"}, [][]string{
		{"Payee ID,Payee Name,Account Number,Amount\n17,Anna Weber,1005,1250", "1>17 1250", "1>1005 1250"},
		{"Supplier,Amount,Account\n17,5,1005", "1>17 5", "1>1005 5"},
		{"Kreditor;Betrag;Konto\n17;5;a:x", "1>17 5", "1>a:x 5"},
		{"Expense account;y;Salary\ncosts:x;anna;5", "1>costs:x 5", "1>anna 5"},
	})
	wantRead(t, Options{From: "1"}, [][2]string{
		{"Payee ID,Account,Amount\n17,a:x,5", "1>a:x 5"},
		{"Payee ID,Name,Amount\n17,Anna Weber,5", "1>17 5"},
		{"Payee ID,Amount,Expense account\n17,5,costs:x", "1>17 5"},
		{"Payee,Amount,Account\n17,5,4400", "1>17 5"},
	})
	wantRead(t, Options{}, [][2]string{{"payer_id,payee_id,amount,account\n1,2,5,costs:eur", "1>2 5"}})
	wantEach(t, Options{}, "Payee ID,Account Number,Amount\n17,1005,*", "5", "refused: --from ACCOUNT")
}

func TestAmountBesideAnOpenBalanceOrQuantityIsRefused(t *testing.T) {
	wantChoice(t, fromShop, [][]string{
		{"Payee,Amount,Open balance\na:x,500.00,20.00", "shop:eur>a:x 20.00", "shop:eur>a:x 500.00"},
		{"Payee;Betrag;Offen\na:x;80;80\nb:x;500;20", "shop:eur>a:x 80; shop:eur>b:x 20", "shop:eur>a:x 80; shop:eur>b:x 500"},
		{"Payee;Amount;Outstanding\na:x;80;20", "shop:eur>a:x 20", "shop:eur>a:x 80"},
		{"Payee;Invoice;Amount;Balance\na:x;R7;80;20", "shop:eur>a:x 20", "shop:eur>a:x 80"},
		{"Payee;Quantity;Cost\na:x;20;61", "shop:eur>a:x 61"},
		{"Payee;Qty;Unit cost\na:x;20;61", "shop:eur>a:x 20", "shop:eur>a:x 61"},
		{"Payee;Cantidad;Precio\na:x;20;61", "shop:eur>a:x 20", "shop:eur>a:x 61"},
		{"Payee,Quantity,Price\na:x,20,61.00", "shop:eur>a:x 61.00"},
		{"Empfänger;Stück;Preis\na:x;20;61", "shop:eur>a:x 61"},
		{"Payee,Hours,Amount per hour\na:x,20,61", "shop:eur>a:x 61"},
	})
	wantRead(t, fromShop, [][2]string{
		{"Payee;Amount;Balance\na:x;5;995\nb:x;990;5", "shop:eur>a:x 5; shop:eur>b:x 990"},
		{"Payee;Amount;Open balance\na:x;5;5", "shop:eur>a:x 5"},
		{"Payee;Quantity;Price;Order\na:x;1;61;17", "shop:eur>a:x 61"},
	})
}

func TestStateOrCreditLineUnderAnUnknownHeaderIsNotDropped(t *testing.T) {
	for text, want := range map[string]string{
		"name,currency,balance,credit_line,flag\nz:x,EUR,1.00,5.00,frozen": "--columns state=E",
		"name,currency,balance,flag\ny:x,EUR,1,\nz:x,EUR,1,no_debits":      "--columns state=D",
		"name;currency;balance;line\nz:x;EUR;1;500":                        "--columns credit_line=D",
		"name;currency;balance;account floor\nz:x;EUR;1;500.00":            "--columns credit_line=D",
		"name;currency;balance;bank credit\nz:x;EUR;1;500":                 "--columns credit_line=D",
		"name,currency,balance,credit_line,team\nz:x,EUR,1,0,sales":        "z:x 1 0 open",
		"Name,Account,Currency,Balance\nZoe Ott,z:x,EUR,1":                 "z:x 1 0 open",
		",name,currency,balance\n0,z:x,EUR,1":                              "z:x 1 0 open",
	} {
		if got := imported(strings.NewReader(text), Options{}); !strings.Contains(got, want) {
			t.Errorf("%q\n got %s\nwant %s", text, got, want)
		}
	}
}

func TestAdviceSettlesAnUnclearAccountFile(t *testing.T) {
	for _, c := range []struct{ file, columns, want string }{
		{"name,currency,balance,flag\nz:x,EUR,1,frozen", "state=D", "z:x 1 0 frozen"},
		{"name,currency,balance,limit\nz:x,EUR,1,50", "credit_line=D", "z:x 1 50 open"},
		{"name,currency,Remaining balance\nz:x,EUR,1.50", "balance=C", "z:x 1.50 0 open"},
		{"Name,Handle,Currency,Balance\nZoe Ott,z:x,EUR,1", "name=B", "z:x 1 0 open"},
	} {
		require.Equal(t, "--columns "+c.columns, offered.FindString(imported(strings.NewReader(c.file), Options{})), c.file)
		require.Equal(t, c.want, imported(strings.NewReader(c.file), choosing(c.columns)), c.file)
	}
}

func TestAccountsWithoutBalancesOpenWithZero(t *testing.T) {
	for text, want := range map[string]string{
		"Name,Account,Currency,Credit limit,Signed on\nZoe Ott,z:x,EUR,50,2026-12-01": "z:x 0 50 open",
		"user_id,account_name,currency,state\n88,z:x,eur,frozen":                      "z:x 0 0 frozen",
		"First name,Last name,Account name,Currency\nZoe,Ott,z:x,EUR":                 "z:x 0 0 open",
		"name,currency\nz:x,EUR":                                   "z:x 0 0 open",
		"name,currency,state,available\nz:x,EUR,open,5":            "error: ",
		"name,currency,state,funds\ny:x,EUR,open,\nz:x,EUR,open,5": "error: line 1: no header clearly names the balance",
		"name,currency,state\n17,EUR,open":                         "bad line 2: a founding account",
		"name,currency,state\nx:x,EUR,open\ny:x,EUR,open\nZoe,,":   "bad line 4",
	} {
		if got := imported(strings.NewReader(text), Options{}); !strings.HasPrefix(got, want) {
			t.Errorf("%q\n got %s\nwant %s", text, got, want)
		}
	}
	sheet := workbookOf(t, [][]any{{"name", "currency", "state", "Signed on"}, {"z:x", "EUR", "open", time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)}}, func(*excelize.File) {})
	if got := imported(sheet, Options{}); got != "z:x 0 0 open" {
		t.Errorf("with a date cell: %s; want z:x 0 0 open", got)
	}
	if got := imported(strings.NewReader("name,currency,team\nz:x,EUR,IT"), Options{Columns: []string{"balance="}}); got != "z:x 0 0 open" {
		t.Errorf("with --columns balance=: %s; want z:x 0 0 open", got)
	}
}

func TestAccountBesideANameIsPaid(t *testing.T) {
	const paid = "shop:eur>a:x 12.50"
	wantRead(t, fromShop, [][2]string{
		{"Name,Account,Amount\nAnna Weber,a:x,12.50", paid},
		{"Payee Name,Account Number,Amount,Details\nAnna Weber,a:x,12.50,", paid},
		{"name,recipientEmail,receiverType,amountCurrency,amount,IBAN\na:x,a@example.org,PERSON,source,12.50,DE89370400440532013000", paid},
		{"recipientId,name,account,amount\n5f2c1a7e-0b1d,Anna Weber,a:x,12.50", paid},
		{"Name,Our account,Account,Amount\nAnna Weber,shop:eur,a:x,12.50", paid},
		{"Employer,Employee,Account,Amount\nShop Ltd,Anna Weber,a:x,12.50", paid},
		{"Anna Weber,a:x,12.50", paid},
		{"ID,Name,Account,Amount\n17,Anna,a:x,12.50\n17,Anna,a:x,12.50", paid + " 17; " + paid + ` 17; bad line 3: column A ("ID"): line 2 has the same id, and may be the same payment: ` +
			"delete one of the two, or change an id if both are due. If the column does not identify payments, leave it out with --columns id="},
	})

	wantChoice(t, fromShop, [][]string{
		{"Name,Account,Cost account,Amount\nAnna,a:x,costs:x,12.50", paid, "shop:eur>costs:x 12.50"},
		{"Employer,Payer,Customer,Amount\ncosts:x,shop:eur,a:x,12.50", "shop:eur>costs:x 12.50", paid},
		{"Name,Login,Tag,Amount\nAnna,anna,team:x,5", "shop:eur>anna 5", "shop:eur>team:x 5"},
		{"Name;Account;Balance\nAnna Weber;a:x;12,50", paid},
		{"Wer;Wohin;Team;Betrag\nAnna Weber;a:x;IT;12,50", paid},
		{"Payee Name,Account Number,Amount\nAnna Weber,1005,12.50", "shop:eur>1005 12.50"},
		{"Account;Hours\na:x;12,50", paid},
		{"Name;Account;Amount\nAnna;4400;5\nBen;4400;6", "shop:eur>4400 5; shop:eur>4400 6"},
		{"Name,Login,Amount\nAnna Weber,anna,5", "shop:eur>anna 5"},
	})
	for text, want := range map[string]string{
		"Name,Account,Amount\nAnna Weber,a:x,5":                 "--from ACCOUNT",
		"Payee,Account,Amount\nAnna Weber,a:x,5":                "--from ACCOUNT",
		"from,to,amount,tag\n1,Anna,5,costs:x\n1,Ben,5,costs:x": "no capital letters",
	} {
		if got := describePayments(strings.NewReader(text), Options{}); !strings.Contains(got, want) {
			t.Errorf("%q\n got %s\nwant %s", text, got, want)
		}
	}
}

func TestTemplatesAndCalculationsAreRead(t *testing.T) {
	const paid = "shop:eur>a:x 12.50"
	wantRead(t, fromShop, [][2]string{
		{"No.,Payee,Amount,Currency\n1,a:x,12.50,EUR\n2,,,EUR\n3,,0.00,EUR\n,Total,12.50,", paid + " EUR"},
		{"No.,Name,Payee,Amount\n1,Anna,a:x,12.50\n2,Ben,,", paid + `; bad line 3: column C ("Payee"): the account is empty`},
		{"Payer,,Payee,,Amount\nName,Account,Name,Account,\nShop,shop:eur,Anna,a:x,12.50", paid},
		{"Payee,,Payer,,\nName,Account,Name,Account,Amount\nAnna,a:x,Shop,shop:eur,12.50", paid},
		{",seller_id,seller_account,orders,payout_amount\n0,17,a:x,12,12.50", paid},
		{"Seller,Gross sales,Commission,Refunds,Payout\na:x,15.00,1.50,1.00,12.50", paid},
		{"Payee,Amount,Fee,Payout\na:x,15.00,2.50,12.50", paid},
		{"Payee,Quantity,Unit price,Total\na:x,5,2.50,12.50", paid},
		{"Payee,Invoice currency,Invoice amount,Rate,Amount EUR\na:x,USD,13.75,1.1,12.50", paid + " EUR"},
	})
	wantChoice(t, fromShop, [][]string{
		{"Payee,Deposit,Rest,Total\na:x,2.50,10.00,12.50", "shop:eur>a:x 10.00", paid},
	})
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

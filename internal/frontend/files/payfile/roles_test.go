package payfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const paid = "shop:eur>a:x 12.50"

func TestHeadersMatchInAnyCaseOrSpacing(t *testing.T) {
	wantEach(t, fromShop, "to,*\na:x,12.50", "Net pay|NETPAY|net_pay|netPay| Net-Pay: |Amt.|BETRAG", paid)
	wantEach(t, fromShop, "*,amount\na:x,12.50", "Empfänger|EMPFANGER|To account|Account|wallet|Employee", paid)
	wantEach(t, fromShop, "to,*\na:x,12.50", "Amount (EUR)|Net pay in EUR|amount_eur|AMOUNTEUR|EUR amount", paid+" EUR")
	wantEach(t, fromShop, "to,*\na:x,12.50", "Amount (TOP)|TOP amount", paid+" TOP")
	wantEach(t, fromShop, "to,*\na:x,1250", "amount_minor|Amount (minor units)", "shop:eur>a:x 1250 minor")

	// One more word, digit or sign makes another header.
	wantEach(t, fromShop, "to,*\na:x,12.50", "Amount 2|Amount %|Amount in|Gross amount|Top-up amount|All-in amount|Salary", "refused: no clear amount")
}

func TestHarmlessColumnsNeedNoFlag(t *testing.T) {
	wantRead(t, fromShop, [][2]string{
		{"Name,Employee no,Department,E-mail,IBAN,Period,Account,Amount\nAnna Weber,17,IT,a@example.org,DE89370400440532013000,2026-05,a:x,12.50", paid},
		{"Account,Gross pay,Tax,Net pay\na:x,15.00,2.50,12.50", paid},
		{"Payee,Account,Amount\nAnna Weber,a:x,12.50", paid},
		{"Payer,Employee,Account,Amount\nShop Ltd,Anna Weber,a:x,12.50", paid},
		{"to,amount,Withheld,,\na:x,12.50,,,", paid},
		{",to,amount\n0,a:x,12.50", paid},
		{"to,amount,Memo,Reference,Ref,Comment\na:x,12.50,m,first,second,c", paid + " first"},
		{"Payer,,Payee,,Amount\nName,Account,Name,Account,\nShop,shop:eur,Anna,a:x,12.50", paid},
		{"Payee,,Payer,,\nName,Account,Name,Account,Amount\nAnna,a:x,Shop,shop:eur,12.50", paid},
		{"No.,Payee,Amount,Currency\n1,a:x,12.50,EUR\n2,,,EUR\n3,,0.00,EUR\n,Total,12.50,", paid + " EUR"},
		{"No.,Name,Payee,Amount\n1,Anna,a:x,12.50\n2,Ben,,", paid + `; bad line 3: column C ("Payee"): the account is empty`},
		{"Memo,Payee,Amount\n# checked on 3 May, twice, by hand\n// old,b:x,5\n,a:x,12.50", paid},
	})
}

func TestCellsCanOverruleAHarmlessHeader(t *testing.T) {
	file := "to,amount,Remarks\n" + strings.Repeat("a:x,1.00,fine\n", sampleRows) + "a:x,1.00,*"
	wantEach(t, fromShop, file, "b:x|@fees", "refused: in line 202 is an account")
	wantEach(t, fromShop, file, "Cancelled|do not pay|Credit note", "refused: in line 202 may mean that the line does not count")
	wantEach(t, Options{}, "name,currency,balance,comment\na:x,EUR,1,*", "frozen", "refused: [state=comment]")

	// Gross and tax explain only a net pay.
	wantEach(t, fromShop, "to,amount,*\na:x,12.50,2.50", "Gross|Tax", "refused: column C")
}

func TestExportsAreRead(t *testing.T) {
	const export = "time,key,status,from,to,amount,total,actor_by,actor_via,uuid\n2026-05-01T10:00:00Z,order:17,"
	wantEach(t, Options{}, export+"committed,shop:eur,a:x,12.50,12.50,*,http,u1", "ann|void|cents|usd|1.5|c:x", paid)
	wantEach(t, Options{}, export+"*,shop:eur,a:x,12.50,,ann,http,u1", "aborted|pending", "refused: does not count")
	wantEach(t, Options{}, "from,to,amount,*\nshop:eur,a:x,12.50,committed", "status", "refused: [ignore=status]")
	wantEach(t, Options{}, "name,account,currency,balance,available,held\na:x,4711,EUR,5.00,*,1.00", "4.00", "a:x 5.00 0 open")
}

func TestFilesWithoutAHeader(t *testing.T) {
	wantEach(t, fromShop, "*", "a:x,12.50|Anna Weber,a:x,12.50|a:x,12.50,rent", paid)
	wantEach(t, fromShop, "a:x,12.50,*", "Dr|cancelled", "refused: [ignore=C]")
	wantEach(t, fromShop, "a:x;12,50;*", "2,50", "refused: no clear amount")
	wantEach(t, fromShop, "*;12,50", "1005|anna", "refused: no clear payee")
}

func TestLettersAboveNumberedAccountsAreNoGuess(t *testing.T) {
	wantEach(t, Options{}, "*\n1,2,3", "x,y,amt|a,b,c|S,R,Amount", "1>2 3")
	wantEach(t, Options{}, "x,y,amt\n*", "(1,2,3)|1 2 3", "1>2 3")

	// Words may name the payee first.
	wantEach(t, Options{}, "*\n1,2,3", "Naar,Van,Bedrag|A,Da,Importo|Driver,Fleet,Amount", "refused: no clear payer")

	// A named account is refused, also where the sample does not show it.
	wantEach(t, Options{}, "x,y,amt\n*", "a:x,b:x,3", "refused: no clear payer")
	wantEach(t, Options{}, "x,y,amt\n"+strings.Repeat("1,2,3\n", sampleRows)+"*", "a:x,b:x,3|(a:x,b:x,3)", "refused: does not say who pays")
}

func TestAccountHeaderNeedsAccountNames(t *testing.T) {
	wantEach(t, Options{}, "Name,Account,Amount\nAnna,*,5", "a:x", "refused: no clear payer")
	wantEach(t, fromShop, "Name;Account;Amount\nAnna;*;5", "4400|anna", "refused: no clear payee")
	wantEach(t, fromShop, "Name\t\tAccount\t\tAmount\nAnna\t*\t5", "4400", "refused: --columns to=C") // aligned rows are not sampled
}

// Stored batches derive their ids from these columns, so the choice must not change.
func TestColumnOfIDs(t *testing.T) {
	const file = "to,amount,*\na:x,12.50,p1"
	wantEach(t, fromShop, file, "id|UUID|EndToEndId|Transaction ID|Payout ID|external_id|Idempotency key", paid+" p1")
	wantEach(t, fromShop, file, "Employee ID", paid)
	wantEach(t, Options{From: "shop:eur", Columns: []string{"id="}}, file, "id|Payout ID", paid)
	wantOffers(t, fromShop, [][]string{
		{"to,amount,Payment No\na:x,12.50,p1", paid, paid + " p1"},
		{"to,amount,Booking ID\na:x,12.50,p1", paid, paid + " p1"},
		{"to,amount,Payout ID\na:x,12.50,p1\na:x,12.50,N/A", paid + "; " + paid},
		{"id,to,amount,Payout ID\nk1,a:x,12.50,p1", paid + " k1"},
	})
}

func TestColumnsOfAccounts(t *testing.T) {
	const opened = "a:x 0 0 open"
	for text, want := range map[string]string{
		"name,currency\na:x,EUR": opened,
		"First name,Last name,Account name,Currency\nZoe,Ott,a:x,EUR": opened,
		"Name,Account,Currency,Credit limit\nZoe Ott,a:x,EUR,50":      "a:x 0 50 open",
		"Konto;Währung;Saldo;Status\na:x;EUR;5;zamknięte":             "a:x 5 0 closed",
		",name,currency,balance\n0,a:x,EUR,0":                         opened,
	} {
		require.Equal(t, want, imported(strings.NewReader(text), Options{}), "%q", text)
	}
	wantEach(t, Options{}, "name,currency,state\n*,EUR,open", "17", "refused: a founding account")
	wantEach(t, Options{}, "name,currency,*\na:x,EUR,3.50", "Balance due|Debit|Owed|available", "refused: no clear balance")
	wantEach(t, Options{}, "name,currency,balance,*\na:x,EUR,1.00,50", "Limit|Daily limit|CAP", "refused: [credit_line=")
	wantEach(t, Options{}, "name,currency,balance,cap\na:x,EUR,1.00,*", "unlimited|-1", "refused: 0 or more, or none")
}

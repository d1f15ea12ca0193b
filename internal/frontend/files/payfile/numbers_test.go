package payfile

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// Small numbers make sums, products, equal cells and row numbers appear by chance.
func TestNumbersNeverChooseColumns(t *testing.T) {
	mayRefuse := []string{"Open balance", "Rest", "Deposit", "Quantity", "Hours", "Net pay"}
	others := append(strings.Split("Week,Size,Base,Bonus,Fee,Balance,Leave balance,Gross,Tax,Rate,No.,Xyz,Amount,Total,Net,Salary,Price,Payout", ","), mayRefuse...)
	paid := 0
	rapid.Check(t, func(t *rapid.T) {
		header := rapid.SliceOfNDistinct(rapid.SampledFrom(others), 1, 4, rapid.ID).Draw(t, "others")
		header = append(header, "Payee", pick(t, "amount", "Amount", "Payout", "Total", "Price", "Net pay", "Cost"))
		header = rapid.Permutation(header).Draw(t, "header")
		kinds := rapid.SliceOfN(rapid.SampledFrom([]string{"%d", "%d.00"}), len(header), len(header)).Draw(t, "kinds")
		kinds[slices.Index(header, "Payee")] = pick(t, "payees", "user-%d:eur", "%d")
		columns, accepted := map[string]string{}, map[bool]string{}
		for range 12 {
			text := strings.Join(header, ";")
			for range rapid.IntRange(1, 2).Draw(t, "rows") {
				var cells []string
				for _, kind := range kinds {
					cells = append(cells, fmt.Sprintf(kind, rapid.IntRange(0, 4).Draw(t, "number")))
				}
				text += "\n" + strings.Join(cells, ";")
			}
			f, err := ReadPayments(t.Context(), strings.NewReader(text), fromShop)
			if err != nil {
				columns[err.Error()] = text
				continue
			}
			f.Close()
			columns[fmt.Sprint(f.Columns)] = text
			accepted[f.Problems.Count == 0] = text
		}
		if len(columns) > 1 {
			t.Fatalf("the numbers chose the columns: %q", columns)
		}
		if len(accepted) > 1 && !slices.ContainsFunc(header, func(h string) bool { return slices.Contains(mayRefuse, h) }) {
			t.Fatalf("paid\n%s\nbut refused\n%s", accepted[true], accepted[false])
		}
		if accepted[true] != "" {
			paid++
		}
	})
	if paid == 0 {
		t.Error("no file was accepted")
	}
}

func TestAmountIsPaidWhateverTheNumbersBesideIt(t *testing.T) {
	const paid = "shop:eur>a:x 50.00; shop:eur>b:x 320.00"
	wantRead(t, fromShop, [][2]string{
		{"Payee,Week,Amount\na:x,50,50.00\nb:x,50,320.00", paid},
		{"Payee,Amount,Balance\na:x,50.00,50.00\nb:x,320.00,7.60", paid},
		{"Payee,Amount,Leave balance,Remaining leave,Open tickets\na:x,50.00,12,12,1\nb:x,320.00,7.5,7,2", paid},
		{"Payee,Amount,Days\na:x,50.00,12\nb:x,320.00,7.5", paid},
		{"Payee,Previous balance,Payment amount,New balance\na:x,70.00,50.00,20.00\nb:x,320.00,320.00,0.00", paid},
		{"Payee,Base,Bonus,Total\na:x,40.00,10.00,50.00\nb:x,320.00,0,320.00", paid},
		{"Payee,Invoice total,Deposit,Amount\na:x,60.00,10.00,50.00\nb:x,320.00,0,320.00", paid},
		{"Seller,Item,Size,Price\na:x,Boots,42,50.00\nb:x,Coat,38,320.00", paid},
	})
}

func TestDebitPaysCredit(t *testing.T) {
	for _, header := range []string{"Cr Account,Dr Account,Amount", "Cr A/c,Dr A/c,Amount", "Cr. Acct No,Dr. Acct No,Amount", "Cr,Dr,Amount",
		"Account (Cr),Account (Dr),Amount", "Avere,Dare,Importo"} {
		if got := describePayments(strings.NewReader(header+"\na:x,b:x,3"), Options{}); got != "b:x>a:x 3" {
			t.Errorf("%s: got %s, want b:x>a:x 3", header, got)
		}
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
	wantChoice(t, Options{}, [][]string{{"from,to,amount,status\na:x,b:x,3,completed", "a:x>b:x 3"}})
}

func TestPostingsGetOneMessage(t *testing.T) {
	for _, text := range []string{
		"txnidx,date,date2,status,code,description,comment,account,amount,commodity,credit,debit,posting-status,posting-comment\n" +
			"1,2024-01-05,,,,Rent,,expenses:rent,800,EUR,,800,,\n1,2024-01-05,,,,Rent,,assets:bank,-800,EUR,800,,,",
		"txnidx,date,code,description,account,amount,total\n1,2024-01-05,,Rent,expenses:rent,$8.00,$8.00\n1,2024-01-05,,Rent,assets:bank,$-8.00,0",
		"Date,Transaction ID,Description,Full Account Name,Account Name,Amount Num.\n2024-01-05,a1,Rent,Expenses:Rent,Rent,8.00\n,,,Assets:Bank,Bank,-8.00",
		"Date,Num,Memo,Account,Debit,Credit\n01/25/2024,1,Rent,Office rent,8.00,\n,,,Checking,,8.00",
		"Date,Source,Account Code,Account,Debit,Credit\n2024-01-05,Manual journal,469,Rent,8.00,0.00\n2024-01-05,Manual journal,090,Bank,0.00,8.00",
		"Datum;Konto;Betrag;S/H\n05.01.2024;4210;8,00;S\n05.01.2024;1200;8,00;H",
	} {
		for _, o := range []Options{{}, fromShop} {
			if got := describePayments(strings.NewReader(text), o); !strings.HasPrefix(got, "error: line 1: this looks like a journal with one posting per row") {
				t.Errorf("%q: got %s, want it to be refused as a journal with one posting per row", text, got)
			}
		}
	}
	wantRead(t, Options{}, [][2]string{{"Debit,Credit,Amount,Account\n1,2,5,4400", "1>2 5"}})
}

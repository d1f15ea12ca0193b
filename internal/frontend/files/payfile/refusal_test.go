package payfile

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"
	"pgregory.net/rapid"
)

func TestEveryAmountIsOffered(t *testing.T) {
	const pays = "shop:eur>a:x "
	wantOffers(t, fromShop, [][]string{
		{"Name,Account,Salary,Tax,Take-home pay\nAna,a:x,26.00,6.00,20.00", pays + "26.00", pays + "6.00", pays + "20.00"},
		{"Nome;Conta;Salário;Líquido\nBen;a:x;27,00;21,00", pays + "27.00", pays + "21.00"},
		{"Account,Net pay,Advance,Balance due\na:x,22.00,5.00,17.00", pays + "22.00", pays + "5.00", pays + "17.00"},
		{"to,amount,Payout\na:x,15.00,12.50", pays + "15.00", pays + "12.50"},
		// Numbers of employees and orders, and counts, are no amounts.
		{"Staff no,Order no,Account,Gross,Take-home pay\n101,7,a:x,26.00,20.00", pays + "26.00", pays + "20.00"},
		{"Employee Name,Account,Employee Pension,Net Pay\nAna Roth,a:x,100,20.00", pays + "20.00"},
		{"to,Amount (base units)\na:x,250", pays + "250", pays + "250 minor"},
		{"Amounts in cents\nto,Earnings\na:x,250", pays + "250", pays + "250 minor"},
	})
}

func TestEveryPartyIsOffered(t *testing.T) {
	wantOffers(t, Options{}, [][]string{
		{"Driver,Fleet,Amount\na:x,b:x,3", "a:x>b:x 3", "b:x>a:x 3"},
		{"Beneficiario,Ordenante,Importe\n24,b:x,3", "24>b:x 3", "b:x>24 3"},
		{"payee,Fleet,amount\na:x,b:x,3", "b:x>a:x 3"},
	})
	wantOffers(t, fromShop, [][]string{
		{"Payee,Amount,Alternative payee\na:x,12.50,b:x", paid, "shop:eur>b:x 12.50"},
		{"Payee,Login,Amount\nAnna Weber,anna,12.50", "shop:eur>anna 12.50"},
	})

	// A column that repeats --from keeps being compared with it.
	wantEach(t, fromShop, "*,to,amount\nshop:eur,a:x,12.50", "Ours", "refused: [from=Ours]")
}

func TestOptionalRolesAreOffered(t *testing.T) {
	wantOffers(t, fromShop, [][]string{
		{"to,amount,As of\na:x,12.50,2025-03-01", paid, paid + " effective 2025-03-01"},
		{"to,amount,id,uuid\na:x,12.50,k1,k2", paid + " k1", paid + " k2"},
		{"to,amount,Moneda\na:x,12.50,PHP", paid + " PHP"},
	})
	wantOffers(t, Options{}, [][]string{
		{"name,currency,balance,flag\na:x,EUR,1,frozen", "a:x 1 0 frozen"},
		{"name,currency,balance,limit\na:x,EUR,1.00,50", "a:x 1.00 0 open", "a:x 1.00 0 open", "a:x 1.00 50 open"},
		{"name,currency,Points\na:x,EUR,1.50", "a:x 1.50 0 open", "a:x 0 0 open"},
	})
}

func TestNoOfferIgnoresAUnit(t *testing.T) {
	wantOffers(t, fromShop, [][]string{
		{"to,amount,currency,Target\na:x,12.50,EUR,PHP"},
		{"to,Invoice currency,Amount EUR\na:x,USD,12.50"},
		{"to,amount,currency,counted\na:x,1250,EUR,cents"},
		{"to,amount,Kind\na:x,1250,bonus\na:x,1250,cents"},
		{"to,amount,Kind\na:x,1250,cents\na:x,1250,bonus"},
		{"to,Earnings,scale\na:x,1250,2"},
		{"to,Earnings,Info\na:x,12.50,in thousands"},
	})
}

func TestRefusalShowsAllColumnsWithTheirValues(t *testing.T) {
	file := "to,amount,Kind,Ticket,Withheld\n"
	for i := range sampleRows {
		file += fmt.Sprintf("a:x,1.25,bonus,t%d,\n", i)
	}
	file += "a:x,15.00,clawback,t,some\nTotal,265.00\n"
	const want = `refusal: column C ("Kind") has "bonus" in 200 lines (amount 250.00), "clawback" in 1 line (amount 15.00). ` +
		`column D ("Ticket") has many values, such as "t0". ` +
		`column E ("Withheld") has nothing in 200 lines (amount 250.00), "some" in 1 line (amount 15.00). ` +
		`[ignore=Kind,ignore=Ticket,ignore=Withheld]`
	require.Equal(t, want, describePayments(strings.NewReader(file), fromShop))
}

func TestOfferedSumsCoverTheWholeFile(t *testing.T) {
	file := "to,Gross,Net\n" + strings.Repeat("a:x,2.00,1.50\n", 300) + "Total,600.00,450.00\n"
	f, err := ReadPayments(t.Context(), strings.NewReader(file), fromShop)
	require.NoError(t, err)
	defer f.Close()
	require.Equal(t, []Offer{
		{`the amount is "Gross" (sum 600.00)`, []string{"amount=Gross", "ignore=Net"}},
		{`the amount is "Net" (sum 450.00)`, []string{"amount=Net", "ignore=Gross"}},
	}, f.Refusal.Offers)
}

func TestFormulaWithoutAResultIsNoEmptyColumn(t *testing.T) {
	in := workbookOf(t, [][]any{{"to", "amount", "Take-home pay"}, {"a:x", 26}}, func(f *excelize.File) {
		require.NoError(t, f.SetCellFormula("Sheet1", "C2", "B2-6"))
	})
	require.Contains(t, describePayments(in, fromShop), "never calculated")
}

func TestIgnoredColumnIsMarkedIfItWouldStopALine(t *testing.T) {
	for cells, marked := range map[string]bool{
		"Status,FAILED": true, "Status,paid 15.01.": true, "Status,not approved": true, "Info,Cancelled": true, "Already paid,yes": true, "Approved,no": true,
		"Status,open": false, "Status,not paid": false, "Kind,bonus": false, "Paid,no": false, "Approved,yes": false, "Exam,failed": false,
	} {
		header, value, _ := strings.Cut(cells, ",")
		f, err := ReadPayments(t.Context(), strings.NewReader("from,to,amount,"+header+"\na:x,b:x,1.50,"+value), choosing("ignore=D"))
		require.NoError(t, err)
		f.Close()
		require.Nil(t, f.Refusal, cells)
		require.Equal(t, marked, f.Categories()[0].Marked, cells)
	}
}

// Whatever the headers, a file either pays the column that a table names, or is refused with offers
// that all work. One of them pays the column that the user meant.
func TestEveryOfferWorks(t *testing.T) {
	others := map[string]string{
		"Name": "Ana Roth", "Staff no": "17", "Gross": "99.00", "Tax": "9.00", "Withheld": "3.00", "Payout": "7.00", "Status": "open", "A": "x",
		"x, y": "z", "Ticket ID": "t1", "Due": "2026-01-31", "Moneda": "EUR", "currency": "EUR", "Cost account": "costs:x", "": "note", "Memo": "",
	}
	var names []string
	for name := range others {
		names = append(names, name)
	}
	slices.Sort(names)
	rapid.Check(t, func(t *rapid.T) {
		payee, amount := pick(t, "payee", "to", "Account", "Creator"), pick(t, "amount", "Amount", "Net pay", "Earnings")
		header := append(rapid.SliceOfNDistinct(rapid.SampledFrom(names), 0, 4, rapid.ID).Draw(t, "others"), payee, amount)
		header = rapid.Permutation(header).Draw(t, "header")
		var cells []string
		for _, name := range header {
			cells = append(cells, others[name]+map[string]string{payee: "a:x", amount: "12.50"}[name])
		}
		file := strings.Join(header, ";") + "\n" + strings.Join(cells, ";")
		o := Options{From: "shop:eur", Strict: rapid.Bool().Draw(t, "strict")}
		f, err := ReadPayments(t.Context(), strings.NewReader(file), o)
		require.NoError(t, err, file)
		f.Close()

		offers := []Offer{{}}
		if f.Refusal != nil {
			offers = f.Refusal.Offers
		}
		meant := false
		for _, offer := range offers {
			o.Columns = offer.Choices
			got := describePayments(strings.NewReader(file), o)
			require.Regexp(t, `^shop:eur>[^;]*$`, got, "%q with %q", file, offer.Choices)
			meant = meant || strings.HasPrefix(got, paid)
		}
		require.True(t, meant, "%q has only the offers %q", file, offers)
	})
}

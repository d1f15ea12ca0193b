package filecmd_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/tokens"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// TestFileDates shares one bank in Berlin, whose books are closed through 2019. Each case has its own
// accounts.
func TestFileDates(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	c, _ := clitest.TwoClusters(t)
	b := clitest.Teller{T: t, Bank: c}
	b.Want(exit.OK, "books zone Europe/Berlin")
	b.Open("old:eur")
	closed := b.File(datedHeader + "@world,old:eur,5,2019-06-01\n@world,old:eur,7,2020-06-01\n")
	b.Want(exit.OK, "file-transfer --batch closed "+closed)
	b.Want(exit.OK, "books close 2019-12-31")
	for name, test := range map[string]func(clitest.Teller){
		"reversal on the line's date": testReversalOnOwnDate,
		"reversal of a closed period": func(b clitest.Teller) { testReversalOfClosedPeriod(b, closed) },
		"rights":                      testRightsOfAFile,
		"two date columns":            testTwoDateColumns,
		"unused dates":                testUnusedDates,
		"zones":                       testZonedDates,
		"earlier readings":            testEarlierReadings,
		"opening balances":            testOpeningBalances,
		"chart":                       testChartImport,
	} {
		t.Run(name, func(t *testing.T) { test(clitest.Teller{T: t, Bank: c}) })
	}
}

const datedHeader = "from,to,amount,effective_date\n"

// wantDatedBalance checks an account's balance at the end of a day.
func wantDatedBalance(b clitest.Teller, account, date, balance string) {
	b.Helper()
	b.Want(exit.OK, "balance "+account+" --effective-date "+date, "EUR "+balance)
}

func testReversalOnOwnDate(b clitest.Teller) {
	b.Open("ana:eur")
	b.Want(exit.OK, "account open @sales --type revenue")
	const text = datedHeader + "@world,ana:eur,500.00,2021-03-01\nana:eur,@sales,120.00,2021-03-31\nana:eur,@sales,80.00,2021-04-30\n"
	wrong, right := b.File(text)+" --batch wrong", b.File(strings.Replace(text, "120.", "12.", 1))+" --batch right"
	b.Want(exit.OK, "file-transfer "+wrong)
	b.Want(exit.OK, "reverse --dry-run -o json --file "+wrong, `"effective_date":"2021-03-31"`)
	b.Want(exit.OK, "reverse --file "+wrong)
	b.Want(exit.OK, "file-transfer --again "+right)
	b.Want(exit.OK, "books income-statement --month 2021-03 -o json", `"net_income":"1200"`)
	b.Want(exit.OK, "reverse --effective-date 2021-04-01 --file "+right, "the reversal of 1 line is dated before the payment")
	b.Want(exit.OK, "books income-statement --month 2021-04 -o json", `"net_income":"-1200"`)
}

func testReversalOfClosedPeriod(b clitest.Teller, file string) {
	command := "reverse --batch closed --file " + file
	b.Want(exit.Refused, command+" --effective-date 2019-07-01 --dry-run", "period_locked")
	b.Want(exit.Refused, command+" --dry-run", "raftbank books reopen 2019-06-01")

	// Only the line of the open period is reversed.
	b.Want(exit.Refused, command+" -q", "period_locked", "--effective-date "+today(b))
	b.Has(map[string]string{"old:eur": "500"})

	b.Want(exit.OK, command+" --effective-date "+today(b))
	wantDatedBalance(b, "old:eur", "2020-06-01", "5.00")
	b.Has(map[string]string{"old:eur": "0"})
}

func today(b clitest.Teller) string {
	chart, err := b.Bank.Books().Chart(b.Context())
	require.NoError(b.T, err)
	return chart.Today
}

// withRights confirms every token, with the rights that its text lists.
type withRights struct{ app.Backend }

func (withRights) Verify(token string) (tokens.Holder, error) {
	return tokens.Holder{Name: "clerk", Rights: strings.Split(token, ",")}, nil
}

func testRightsOfAFile(b clitest.Teller) {
	b.Open("ra:eur", "rb:eur")
	b.Want(exit.OK, "transfer @world ra:eur 10")
	clerk, token := clitest.Teller{T: b.T, Bank: withRights{b.Bank}}, " --token-file "+b.File("read,transfer")
	file := b.File(datedHeader+"ra:eur,rb:eur,1,\nra:eur,rb:eur,2,2022-01-05\n") + " --batch rights"
	for _, flags := range []string{token + " --dry-run", token} {
		clerk.Want(6, "file-transfer "+file+flags, "line 3", "an effective date requires the right accounts")
		clerk.Want(6, "file-transfer "+b.File("ra:eur,rb:eur,1\n@world,rb:eur,1\n")+flags, "company account")
		clerk.Want(6, "account import "+b.File("rc:eur,EUR,1\n")+flags, "requires the right accounts")
	}
	b.Has(map[string]string{"rb:eur": "0"})
	b.Want(exit.Refused, "file-transfer --dry-run --batch new --again "+b.File("ra:eur,nobody:eur,1\n"))
	b.Want(exit.OK, "file-transfer --batch rights "+b.File(datedHeader+"ra:eur,rb:eur,1,\n"))
	b.Want(exit.OK, "file-transfer "+file)
	clerk.Want(exit.OK, "file-transfer "+file+token, "2 already done")
	clerk.Want(6, "reverse --dry-run --effective-date 2022-02-01 --file "+file+token)
	clerk.Want(6, "reverse --file "+file+token, "requires the right accounts", "--effective-date "+today(b))
	b.Has(map[string]string{"rb:eur": "300"})
	clerk.Want(exit.OK, "reverse --file "+file+token+" --effective-date "+today(b))
	wantDatedBalance(b, "rb:eur", "2022-01-05", "2.00")
}

func testTwoDateColumns(b clitest.Teller) {
	b.Open("emp:eur")
	const first = "Employee,Net pay,Effective Date,Pay date\nemp:eur,24.00,2022-04-01,2023-12-27\n"
	const pay = "file-transfer --from @world --batch salaries "
	part, whole := b.File(first), b.File(first+"emp:eur,1.00,2022-04-01,2023-12-27\n")
	b.Want(exit.Usage, pay+whole, `--columns effective_date=D for "Pay date"`)
	b.Want(exit.OK, pay+part+" --columns effective_date=C") // as 0.3.0 read it
	b.Want(exit.OK, pay+part, "1 already done")
	b.Want(exit.OK, pay+whole+" --columns effective_date=D", "1 new, 1 already done", "read the dates differently")
	wantDatedBalance(b, "emp:eur", "2023-12-26", "24.00")
	b.Want(exit.OK, "reverse --from @world --batch salaries --columns effective_date=D --file "+whole)
	wantDatedBalance(b, "emp:eur", "2023-12-26", "0.00")
}

func testUnusedDates(b clitest.Teller) {
	const line = "@world,@fees,1.00 EUR,"
	for _, c := range []struct{ text, flags, warning string }{
		{line + "2020-03-05", "", "--columns effective_date=D"},
		{line + "2099-03-05", "", ""},
		{"from,to,amount,date\n" + line + "2020-03-05", "--columns effective_date=", ""},
		{"from,to,amount,date\n" + line + "2020-03-05", "--columns effective_date=D", ""},
		{line + "2020-03-05", "--columns effective_date=D", ""},
	} {
		code, out := clitest.RunLine(b.T, b.Bank, "file-transfer -q --dry-run --batch unused "+b.File(c.text)+" "+c.flags)
		require.Equal(b.T, exit.OK, code, "%+v: %s", c, out)
		require.Contains(b.T, out, c.warning, "%+v", c)
		require.Equal(b.T, c.warning != "", strings.Contains(out, "warning"), "%+v: %s", c, out)
	}
}

func testZonedDates(b clitest.Teller) {
	for cell, day := range map[string]string{
		"2023-11-30T23:00:00.000Z":      "2023-12-01",
		"2023-11-30T22:59:59Z":          "2023-11-30",
		"2023-06-30 22:00:00.123456+00": "2023-07-01",
		"2023-12-01T02:00:00+05:30":     "2023-11-30",
		"11/30/2023 6:30 pm -0500":      "2023-12-01",
		"30.11.2023 23:30 UTC":          "2023-12-01",
		"2023-11-30 23:30:00":           "2023-11-30",
	} {
		b.Want(exit.OK, "file-transfer --dry-run --batch new --again -o json "+b.File(datedHeader+"@world,@fees,1 EUR,"+cell), `"effective_date":"`+day)
	}
	b.Want(exit.Usage, "file-transfer "+b.File(datedHeader+"@world,@fees,1 EUR,2023-11-30T25:00Z"), "invalid time")
}

func testEarlierReadings(b clitest.Teller) {
	b.Open("ea:eur")
	const line = "@world,ea:eur,1,"
	b.Want(exit.OK, "file-transfer --batch earlier "+b.File(datedHeader+line+"\n"+line+"\n"))
	b.Want(exit.OK, "file-transfer --batch earlier "+b.File(datedHeader+line+"\n"+line+"\n"+line+"2023-11-30\n"))
	file := b.File(datedHeader+line+"2023-01-01\n"+line+"2999-01-01\n"+line+"2023-11-30T23:00:00Z\n"+line+"2023-02-01\n") + " --batch earlier"
	b.Want(exit.OK, "file-transfer "+file, "1 new, 3 already done", "paid 3 lines with another effective date")
	b.Want(exit.OK, "reverse --file "+file, "4.00 EUR in 4 lines")
	wantDatedBalance(b, "ea:eur", "2023-11-30", "0.00")

	file = b.File("Cr Account,Dr Account,Amount\n@world,ea:eur,3\n") + " --batch backwards"
	b.Want(exit.OK, "file-transfer --columns from=A,to=B "+file)
	b.Want(exit.Usage, "file-transfer --columns from=B,to=A "+file, "opposite direction", "--columns from=A,to=B")
	b.Want(exit.Usage, "reverse --columns from=B,to=A --file "+file, "opposite direction", "--columns from=A,to=B")
	b.Want(exit.OK, "reverse --columns from=A,to=B --file "+file)
	b.Has(map[string]string{"ea:eur": "0"})
}

func testOpeningBalances(b clitest.Teller) {
	const header, ida = "Account,Currency,Opening balance,Effective date\n", "ida:eur,EUR,120.00,2019-12-31\n"
	b.Want(exit.Usage, "account import "+b.File(header+ida), "closed through 2019-12-31")
	b.Want(exit.OK, "account import --columns effective_date= "+b.File(header+ida)) // as 0.3.0 read it
	file := b.File(header + ida + "olaf:eur,EUR,35.50,31.12.2022\nuwe:eur,EUR,-8.00,2022-12-30T23:00:00Z\n")
	for _, paid := range []string{`"new":2`, `"new":0`} {
		b.Want(exit.OK, "account import -o json "+file, paid, "1 balance without the effective date", "uwe:eur owes more than its credit line")
	}
	b.Has(map[string]string{"ida:eur": "12000", "olaf:eur": "3550", "uwe:eur": "-800"})
	wantDatedBalance(b, "olaf:eur", "2022-12-31", "35.50")
	wantDatedBalance(b, "uwe:eur", "2022-12-30", "0.00")
	b.Want(exit.Usage, "account import --dry-run "+b.File("name,currency,balance,As of\nvera:eur,EUR,1.00,2022-12-31\n"), "effective_date=As of")
}

func testChartImport(b clitest.Teller) {
	const header = "Name,Type,Currency,Balance\n"
	b.Want(exit.Usage, "account import "+b.File(header+"@new,bank,EUR,0\n"), "in a column named type")
	b.Want(exit.Usage, "account import "+b.File(header+"@new,asset,EUR,0\n@new,expense,USD,0\n"), "an earlier line gives @new the type asset")
	file := b.File(header + "@bank:savings,Asset,EUR,-900.00\n@travel,expense,EUR,0\nzoe:eur,savings,EUR,0\n")
	b.Want(exit.OK, "account import -o json "+file, `"new":1`)
	b.Want(exit.OK, "account import -o json "+file, `"new":0`)
	b.Want(exit.OK, "account show @travel", "expense")
	b.Want(exit.OK, "account import "+b.File("Name,Type\n@till,asset\n@travel,asset\n"), "@travel exists and keeps its type")
}

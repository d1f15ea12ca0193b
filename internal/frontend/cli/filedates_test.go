package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
)

// TestFileDates shares one bank in Berlin, whose books are closed through 2019. Each case has its own
// accounts.
func TestFileDates(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	c, _ := twoClusters(t)
	b := reversalBank{t, c}
	b.want(exit.OK, "books zone Europe/Berlin")
	b.open("old:eur")
	closed := b.file(datedHeader + "@world,old:eur,5,2019-06-01\n@world,old:eur,7,2020-06-01\n")
	b.want(exit.OK, "file-transfer --batch closed "+closed)
	b.want(exit.OK, "books close 2019-12-31")
	for name, test := range map[string]func(reversalBank){
		"reversal on the line's date": testReversalOnOwnDate,
		"reversal of a closed period": func(b reversalBank) { testReversalOfClosedPeriod(b, closed) },
		"reversal on another day":     testReversalOnAnotherDay,
		"rights":                      testRightsOfAFile,
		"two date columns":            testTwoDateColumns,
		"unused dates":                testUnusedDates,
		"zones":                       testZonedDates,
		"earlier readings":            testEarlierReadings,
		"opening balances":            testOpeningBalances,
		"chart":                       testChartImport,
	} {
		t.Run(name, func(t *testing.T) { test(reversalBank{t, c}) })
	}
}

const datedHeader = "from,to,amount,effective_date\n"

// wantDatedBalance checks an account's balance at the end of a day.
func wantDatedBalance(b reversalBank, account, date, balance string) {
	b.Helper()
	b.want(exit.OK, "balance "+account+" --effective-date "+date, "EUR "+balance)
}

func testReversalOnOwnDate(b reversalBank) {
	b.open("ana:eur")
	b.want(exit.OK, "account open @sales --type revenue")
	const text = datedHeader + "@world,ana:eur,500.00,2021-03-01\nana:eur,@sales,120.00,2021-03-31\nana:eur,@sales,80.00,2021-04-30\n"
	wrong, right := b.file(text)+" --batch wrong", b.file(strings.Replace(text, "120.", "12.", 1))+" --batch right"
	b.want(exit.OK, "file-transfer "+wrong)
	b.want(exit.OK, "reverse --dry-run -o json --file "+wrong, `"effective_date":"2021-03-31"`)
	b.want(exit.OK, "reverse --file "+wrong)
	b.want(exit.OK, "file-transfer "+right)
	b.want(exit.OK, "books income-statement --month 2021-03 -o json", `"net_income":"1200"`)
	b.want(exit.OK, "reverse --effective-date 2021-04-01 --file "+right, "the reversal of 1 line is dated before the payment")
	b.want(exit.OK, "books income-statement --month 2021-04 -o json", `"net_income":"-1200"`)
}

func testReversalOfClosedPeriod(b reversalBank, file string) {
	command := "reverse --batch closed --file " + file
	b.want(exit.Refused, command+" --effective-date 2019-07-01 --dry-run", "period_locked")
	b.want(exit.OK, command+" --dry-run", "first run: raftbank books reopen 2019-06-01")
	b.want(exit.OK, command+" -q", "1 line will be reversed in today's books", "closed through 2019-12-31")
	wantDatedBalance(b, "old:eur", "2020-06-01", "5.00")
	b.has(map[string]string{"old:eur": "0"})
}

func testReversalOnAnotherDay(b reversalBank) {
	b.open("da:eur", "db:eur")
	b.want(exit.OK, "transfer @world da:eur 10")
	const first = datedHeader + "da:eur,db:eur,1,2022-03-01\n"
	file := b.file(first+"da:eur,db:eur,2,2022-04-01\nda:eur,db:eur,3,\n") + " --batch days"
	b.want(exit.OK, "file-transfer "+file)
	// Like 0.3.0, a clerk reverses a dated line today.
	clerk := reversalBank{b.T, withRights{b.c}}
	clerk.want(exit.Refused, "reverse --batch days --file "+b.file(first)+" --token-file "+b.file("read,transfer"))
	for _, flags := range []string{" --dry-run", " -q", " -o json"} {
		b.want(exit.OK, "reverse --file "+file+flags, "reversal of 1 line is booked on another day", ":2: reversed on 20", "instead of 2022-03-01")
	}
	b.want(exit.OK, "reverse --effective-date 2022-04-01 --file "+file, "reversal of 2 lines", ":2: reversed", ":4: reversed")

	file = b.file("da:eur,db:eur,1\n") + " --batch undated"
	b.want(exit.OK, "file-transfer "+file)
	for range 2 {
		code, out := runLine(b.T, b.c, "reverse --effective-date 2022-05-01 --file "+file)
		if code != exit.OK || strings.Contains(out, "another day") {
			b.Errorf("want no warning of another day: exit %d\n%s", code, out)
		}
	}
	b.want(exit.OK, "reverse --file "+file, ":1: reversed on 2022-05-01 instead of 20")
}

// withRights confirms every token, with the rights that its text lists.
type withRights struct{ backend }

func (withRights) Verify(token string) (client.Holder, error) {
	return client.Holder{Name: "clerk", Rights: strings.Split(token, ",")}, nil
}

func testRightsOfAFile(b reversalBank) {
	b.open("ra:eur", "rb:eur")
	b.want(exit.OK, "transfer @world ra:eur 10")
	clerk, token := reversalBank{b.T, withRights{b.c}}, " --token-file "+b.file("read,transfer")
	file := b.file(datedHeader+"ra:eur,rb:eur,1,\nra:eur,rb:eur,2,2022-01-05\n") + " --batch rights"
	for _, flags := range []string{token + " --dry-run", token} {
		clerk.want(6, "file-transfer "+file+flags, "line 3", "an effective date requires the right accounts")
		clerk.want(6, "file-transfer "+b.file("ra:eur,rb:eur,1\n@world,rb:eur,1\n")+flags, "company account")
		clerk.want(6, "account import "+b.file("rc:eur,EUR,1\n")+flags, "requires the right accounts")
	}
	b.has(map[string]string{"rb:eur": "0"})
	b.want(exit.Refused, "file-transfer --dry-run --fail-on-abort "+b.file("ra:eur,nobody:eur,1\n"))
	b.want(exit.OK, "file-transfer "+file)
	clerk.want(exit.OK, "file-transfer "+file+token, "2 already done")
	clerk.want(6, "reverse --dry-run --effective-date 2022-02-01 --file "+file+token)
	clerk.want(exit.OK, "reverse --file "+file+token, "1 line will be reversed in today's books", "requires the right accounts")
	wantDatedBalance(b, "rb:eur", "2022-01-05", "2.00")
}

func testTwoDateColumns(b reversalBank) {
	b.open("emp:eur")
	const first = "Employee,Salary,Effective Date,Pay date\nemp:eur,24.00,2022-04-01,2023-12-27\n"
	const pay = "file-transfer --from @world --batch salaries "
	part, whole := b.file(first), b.file(first+"emp:eur,1.00,2022-04-01,2023-12-27\n")
	b.want(exit.Usage, pay+whole, `--columns effective_date=D for "Pay date"`)
	b.want(exit.OK, pay+part+" --columns effective_date=C") // as 0.3.0 read it
	b.want(exit.OK, pay+part, "1 already done")
	b.want(exit.OK, pay+whole+" --columns effective_date=D", "1 new, 1 already done", "read the dates differently")
	wantDatedBalance(b, "emp:eur", "2023-12-26", "24.00")
	b.want(exit.OK, "reverse --from @world --batch salaries --columns effective_date=D --file "+whole)
	wantDatedBalance(b, "emp:eur", "2023-12-26", "0.00")
}

func testUnusedDates(b reversalBank) {
	const line = "@world,@fees,1.00 EUR,"
	for _, c := range []struct{ text, flags, warning string }{
		{"from,to,amount,Posting Date\n" + line + "2020-03-05", "", "--columns effective_date=D"},
		{"from,to,amount,Buchungsdatum\n" + line + "05.03.2020", "", "--columns effective_date=D"},
		{"from,to,amount,xyz\n" + line + "\n" + line + "5 Mar 2020 10:00", "", "--columns effective_date=D"},
		{line + "2020-03-05", "", "--columns effective_date=D"},
		{datedHeader + line + "2020-03-05\n" + line, "", "the first is line 3"},
		{"from,to,amount,date\n" + line + "2099-03-05", "", ""},
		{"from,to,amount,date\n" + line + "2020-03-05", "--columns effective_date=", ""},
		{"from,to,amount,date\n" + line + "2020-03-05", "--columns effective_date=D", ""},
		{line + "2020-03-05", "--columns effective_date=D", ""},
	} {
		code, out := runLine(b.T, b.c, "file-transfer -q --dry-run --batch unused "+b.file(c.text)+" "+c.flags)
		require.Equal(b.T, exit.OK, code, "%+v: %s", c, out)
		require.Contains(b.T, out, c.warning, "%+v", c)
		require.Equal(b.T, c.warning != "", strings.Contains(out, "warning"), "%+v: %s", c, out)
	}
}

func testZonedDates(b reversalBank) {
	for cell, day := range map[string]string{
		"2023-11-30T23:00:00.000Z":      "2023-12-01",
		"2023-11-30T22:59:59Z":          "2023-11-30",
		"2023-06-30 22:00:00.123456+00": "2023-07-01",
		"2023-12-01T02:00:00+05:30":     "2023-11-30",
		"11/30/2023 6:30 pm -0500":      "2023-12-01",
		"30.11.2023 23:30 UTC":          "2023-12-01",
		"2023-11-30 23:30:00":           "2023-11-30",
	} {
		b.want(exit.OK, "file-transfer --dry-run -o json "+b.file(datedHeader+"@world,@fees,1 EUR,"+cell), `"effective_date":"`+day)
	}
	b.want(exit.Usage, "file-transfer "+b.file(datedHeader+"@world,@fees,1 EUR,2023-11-30T25:00Z"), "invalid time")
}

func testEarlierReadings(b reversalBank) {
	b.open("ea:eur")
	const line = "@world,ea:eur,1,"
	b.want(exit.OK, "file-transfer --batch earlier "+b.file(datedHeader+line+"2023-11-30\n"+line+"\n"+line+"\n"))
	file := b.file(datedHeader+line+"2023-11-30T23:00:00Z\n"+line+"2023-01-01\n"+line+"2999-01-01\n"+line+"2023-02-01\n") + " --batch earlier"
	b.want(exit.OK, "file-transfer "+file, "1 new, 3 already done", "paid 3 lines with another effective date")
	b.want(exit.OK, "reverse --file "+file, "4.00 EUR in 4 lines")
	wantDatedBalance(b, "ea:eur", "2023-11-30", "0.00")

	file = b.file("Cr Account,Dr Account,Amount\n@world,ea:eur,3\n") + " --batch backwards"
	b.want(exit.OK, "file-transfer --columns from=A,to=B "+file)
	b.want(exit.Usage, "file-transfer "+file, "opposite direction", "--columns from=A,to=B")
	b.want(exit.Usage, "reverse --file "+file, "opposite direction", "--columns from=A,to=B")
	b.want(exit.OK, "reverse --columns from=A,to=B --file "+file)
	b.has(map[string]string{"ea:eur": "0"})
}

func testOpeningBalances(b reversalBank) {
	const header, ida = "Account,Currency,Opening balance,Effective date\n", "ida:eur,EUR,120.00,2019-12-31\n"
	b.want(exit.Usage, "account import "+b.file(header+ida), "closed through 2019-12-31")
	b.want(exit.OK, "account import --columns effective_date= "+b.file(header+ida)) // as 0.3.0 read it
	file := b.file(header + ida + "olaf:eur,EUR,35.50,31.12.2022\nuwe:eur,EUR,-8.00,2022-12-30T23:00:00Z\n")
	for _, paid := range []string{`"new":2`, `"new":0`} {
		b.want(exit.OK, "account import -o json "+file, paid, "1 balance without the effective date", "uwe:eur owes more than its credit line")
	}
	b.has(map[string]string{"ida:eur": "12000", "olaf:eur": "3550", "uwe:eur": "-800"})
	wantDatedBalance(b, "olaf:eur", "2022-12-31", "35.50")
	wantDatedBalance(b, "uwe:eur", "2022-12-30", "0.00")
	b.want(exit.OK, "account import --dry-run "+b.file("name,currency,balance,As of\nvera:eur,EUR,1.00,2022-12-31\n"), "--columns effective_date=D")
}

func testChartImport(b reversalBank) {
	const header = "Name,Type,Currency,Balance\n"
	b.want(exit.Usage, "account import "+b.file(header+"@new,bank,EUR,0\n"), "in a column named type")
	b.want(exit.Usage, "account import "+b.file(header+"@new,asset,EUR,0\n@new,expense,USD,0\n"), "an earlier line gives @new the type asset")
	file := b.file(header + "@bank:savings,Asset,EUR,-900.00\n@travel,expense,EUR,0\nzoe:eur,savings,EUR,0\n")
	b.want(exit.OK, "account import -o json "+file, `"new":1`)
	b.want(exit.OK, "account import -o json "+file, `"new":0`)
	b.want(exit.OK, "account show @travel", "expense")
	b.want(exit.OK, "account import "+b.file("Name,Type\n@till,asset\n@travel,asset\n"), "@travel exists and keeps its type")
	b.want(exit.OK, "account import --dry-run "+b.file("@till,EUR,900.00\n"), "reports will show the asset @till as -900.00")
}

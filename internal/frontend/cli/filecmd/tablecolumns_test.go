package filecmd_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

var suggestedColumns = regexp.MustCompile(`--columns (?:['"]([^'"]*)['"]|(\S+))`)

// offeredFlags returns the arguments of each offer in a refusal.
func offeredFlags(refusal string) (offers [][]string) {
	for line := range strings.Lines(refusal) {
		_, flags, _ := strings.Cut(line, ", add: ")
		var args []string
		for _, m := range suggestedColumns.FindAllStringSubmatch(flags, -1) {
			args = append(args, "--columns", m[1]+m[2])
		}
		if args != nil {
			offers = append(offers, args)
		}
	}
	return offers
}

// dryRuns follows the first offer for a file, if it is refused, and does the same with --strict. It
// checks that both give the same preview, and returns that with the entries that --strict asks for.
func dryRuns(b clitest.Teller, command, text string) (preview, asked string) {
	b.Helper()
	args := append(strings.Fields(command), b.File(text), "--dry-run", "-o", "csv")
	follow := func(args []string) (preview string, added []string) {
		code, preview, errs := clitest.Run(clitest.StaysOpen{Backend: b.Bank}, "", nil, args...)
		if offers := offeredFlags(errs); offers != nil {
			added = offers[0]
			code, preview, errs = clitest.Run(clitest.StaysOpen{Backend: b.Bank}, "", nil, slices.Concat(args, added)...)
		}
		require.Equal(b, exit.OK, code, "%q with %q: %s", text, added, errs)
		return preview, added
	}
	preview, _ = follow(args)
	strict, added := follow(append(args, "--strict"))
	require.Equal(b, preview, strict, "%q with --strict %q", text, added)
	return preview, strings.TrimPrefix(strings.Join(added, " "), "--columns ")
}

func TestTakeHomePayIsNotPassedOver(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewBank(t)}
	b.Open("ana:eur")
	args := []string{"file-transfer", "--from", "@world", b.File("Name,Account,Salary,Tax,Take-home pay\nAna,ana:eur,2600.00,600.00,2000.00\n")}

	// Nothing is sent, and each column of numbers is offered with its sum.
	code, _, errs := clitest.Run(clitest.StaysOpen{Backend: b.Bank}, "", nil, args...)
	require.Equal(t, exit.Usage, code, errs)
	require.Contains(t, errs, `If the amount is "Salary" (sum 2600.00), add: `)
	require.Contains(t, errs, `If the amount is "Take-home pay" (sum 2000.00), add: `)

	// The last offer pays what it says.
	offers := offeredFlags(errs)
	require.Len(t, offers, 3)
	code, _, errs = clitest.Run(clitest.StaysOpen{Backend: b.Bank}, "", nil, slices.Concat(args, offers[2])...)
	require.Equal(t, exit.OK, code, errs)
	b.Want(exit.OK, "balance ana:eur -o json", `"balance":"200000"`)
}

func TestEveryCommandRefusesAnUnknownColumn(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewMemBank(t)}
	b.Open("ana:eur")
	payments := b.File("from,to,amount,Withheld\n@world,ana:eur,100.00,30.00\n")
	accounts := b.File("name,currency,balance,Withheld\nben:eur,EUR,100.00,30.00\n")
	for _, command := range []string{"file-transfer " + payments, "reverse --file " + payments, "account import " + accounts} {
		b.Want(exit.Usage, command, `:1: column D ("Withheld") has "30.00" in 1 line (amount 100.00`, "Delete the lines that are not due", "ignore=Withheld")
		b.Want(exit.Usage, command+" -o json", `"bad_lines":[`, "ignore=Withheld")
		b.Want(exit.OK, command+" --columns ignore=Withheld")
	}
}

func TestAdviceToSkipALineWorksAfterAColumnOfIDs(t *testing.T) {
	o := newOffice(t)
	const top = "ID,Account,Net pay\n101,ana:eur,20.00\n"
	o.want(fromShop+"--dry-run", "p.csv", top+"102,ben:eur,\n", exit.Usage, "put // before")
	o.want(fromShop+"--dry-run", "p.csv", top+"//102,ben:eur,\n", exit.OK, "total: 20.00 EUR")
}

func TestStrictSuggestsColumnsThatKeepTheReading(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewBank(t)}
	b.Open("a:eur", "b:eur")
	const pay, load = "file-transfer", "account import"
	for _, c := range [][3]string{
		{pay, "From,To,Amount,Effective date,actor_by,actor_via,\na:eur,b:eur,1.50,,ann,http,", ""},
		{pay, "from,to,amount_minor\na:eur,b:eur,150", ""},
		{pay + " --columns date=", "from,to,amount,date\na:eur,b:eur,1.50,soon", ""},
		{pay, "from,Payee,amount,type\na:eur,b:eur,1.50,clawback", "to=Payee,ignore=type"},
		{pay + " --from a:eur --columns ignore=C", "Wallet,amount,type\nb:eur,1.50,x", "to=Wallet"},
		{pay, "from,to,amount,x,x,\"y, z\",\na:eur,b:eur,1.50,p,q,r,t", "ignore=D,ignore=E,ignore=F,ignore=G"},
		{pay, "from,to,amount,counted\na:eur,b:eur,150,cents", "currency=counted"},
		{pay, "from,to,amount,Business unit\na:eur,b:eur,1.50,Sales", "ignore=Business unit"},
		{pay, "a:eur,b:eur,1.50,rent", "from=A,to=B,amount=C,ignore=D"},
		{pay, "(1,2,3)\n4 5 6", "from=A,to=B,amount=C"},
		{load, "c:eur,EUR,1.50,5.00", "name=A,currency=B,balance=C,credit_line=D"},
		{load, "name,currency,balance,overdraft\nc:eur,EUR,1.50,5.00", "credit_line=overdraft"},
		{load, clitest.MustRun(t, b.Bank, "account", "list", "-o", "csv"), ""},
	} {
		_, asked := dryRuns(b, c[0], c[1])
		require.Equal(t, c[2], asked, "%q", c[1])
	}
	wide := "from,to,amount"
	for i := range 40 {
		wide += fmt.Sprintf(",custom_field_%d", i)
	}
	dryRuns(b, pay, wide+"\na:eur,b:eur,1.50")
}

func TestStrictSendsNothingUntilAllIsNamed(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewBank(t)}
	for text, want := range map[string]string{
		"from,to,amount\n1,2,3,stop":                           "in no column",
		"from,to,amount\n1;2;3;stop":                           "in no column",
		"from,to,amount,action\n1,2,3,reject":                  "the line does not count",
		"from,to,amount,currency,counted\n1,2,3,EUR,cents":     "move the unit",
		"Set Number,Transactions,Live Servers\n1,(1,2,3),[S1]": "course file",
	} {
		b.Want(exit.Usage, "file-transfer --strict "+b.File(text), want)
	}
	file := b.File("from,to,amount,kind\n1,2,3,clawback\n3,4,99,bonus\n")
	b.Want(exit.Usage, "file-transfer --strict "+file, `has "clawback" in 1 line (amount 3.00), "bonus" in 1 line (amount 99.00)`)
	b.Has(map[string]string{"2": "10"})
	b.Want(exit.Refused, "file-transfer --strict --columns ignore=kind "+file, "--strict --retry")
	b.Want(exit.Usage, "reverse --strict --file "+file, "ignore=kind")
	b.Has(map[string]string{"2": "13"})
}

func TestStrictNeverAdvisesIgnoringAnotherCurrency(t *testing.T) {
	const header = "recipientId,name,sourceCurrency,targetCurrency,amountCurrency,amount,paymentReference\n"
	o := newOffice(t)
	const pay = fromShop + "--strict --fail-on-warning --batch a "
	for _, file := range []string{
		header + "ana:eur,Ana,EUR,EUR,target,1.00,May\nben:eur,Ben,EUR,PHP,target,120.00,May\n",
		"to,amount,paid in,billed in\nana:eur,120.00,EUR,USD\n",
	} {
		o.want(pay, "p.csv", file, exit.Usage, "cannot be ignored", "!ignore=")
	}

	// A single column of currencies keeps being compared with the accounts.
	for _, file := range []string{"to,amount,Unit,billed\nana:eur,120.00,Sales,USD\n", "to,amount_minor,asset\nana:eur,12000,USD/2\n"} {
		advice := suggestedColumns.FindString(o.want(pay, "p.csv", file, exit.Usage))
		o.want(pay+advice, "p.csv", file, exit.Usage, "these accounts use EUR")
	}

	// With one currency, the advice pays the file.
	file := header + "ana:eur,Ana,EUR,EUR,target,120.00,May\n"
	advice := suggestedColumns.FindString(o.want(pay, "p.csv", file, exit.Usage))
	o.want(pay+advice, "p.csv", file, exit.OK)
	require.Contains(t, clitest.MustRun(t, o, "balance", "ana:eur", "-o", "json"), `"balance":"12000"`)
}

func TestEveryValueOfAnIgnoredStatusIsNamed(t *testing.T) {
	for header, failed := range map[string]string{"Status": "FAILED", "State": "REVERTED"} {
		o := newOffice(t)
		rest := "ana:eur,10.00,COMPLETED\nana:eur,20.00,COMPLETED\n"
		top := "to,amount," + header + "\n"
		file := top + "ben:eur,500.00," + failed + "\n" + rest
		const pay = fromShop + "--strict --batch h "

		// The refusal lists the values, and advises deleting lines before ignoring the column.
		out := o.want(pay, "p.csv", file, exit.Usage, `"`+failed+`" in 1 line (amount 500.00), "COMPLETED" in 2 lines (amount 30.00)`, "ignore="+header)
		require.Regexp(t, `(?s)Delete the lines.*ignore=`, out)

		// The warning has the sums, also with --quiet.
		o.want(pay+"-q --fail-on-warning --columns ignore=C", "p.csv", file, exit.Usage,
			`"`+failed+`": 500.00 EUR in 1 transfer`, `"COMPLETED": 30.00 EUR in 2 transfers`)

		// Following the advice pays only the completed lines.
		o.want(pay+"--columns ignore=C", "p.csv", top+rest, exit.OK)
		require.Contains(t, clitest.MustRun(t, o, "balance", "ana:eur", "-o", "json"), `"balance":"3000"`)
		require.Contains(t, clitest.MustRun(t, o, "balance", "ben:eur", "-o", "json"), `"balance":"0"`)
	}
}

func TestStrictShowsAStatusWithManyValues(t *testing.T) {
	file := "to,amount,Status\n"
	for i := range 12 {
		file += fmt.Sprintf("ana:eur,1.50,Z%d\n", i)
	}
	newOffice(t).want(fromShop+"--strict --columns ignore=C --dry-run", "p.csv", file, exit.OK, `"Z11": 1.50 EUR in 1 transfer`)
}

func TestIgnoredValuesAreAddedUp(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewBank(t)}
	b.Open("a:eur", "a:jpy")
	text := "to,amount,kind,ticket\na:jpy,7,bonus\na:eur,2.00,clawback\na:eur,0.25\n"
	for i := range 11 {
		text += fmt.Sprintf("a:eur,1.10,bonus,t%d\n", i)
	}
	line := "file-transfer --from @world --columns ignore=kind,ignore=ticket " + b.File(text)
	const sums = `"kind" (C) is ignored, so all of these count: empty: 0.25 EUR in 1 transfer ` +
		`"bonus": 12.10 EUR in 11 transfers "bonus": 7 JPY in 1 transfer "clawback": 2.00 EUR in 1 transfer`
	b.Want(exit.OK, line+" --dry-run", sums)
	b.Want(exit.OK, line+" --dry-run -o jsonl", `{"column":"C","header":"kind","value":"clawback","currency":"EUR","lines":1,"amount":"200"}]`)
	b.Want(exit.OK, line, sums, "total 14 0")
	b.Want(exit.OK, "file-transfer --batch plain "+b.File("@world,a:eur,3.00,rent\n@world,a:eur,1.00,rent"), `"rent": 4.00 EUR in 2 transfers`)
	b.Want(exit.OK, "account import --columns ignore=D "+b.File("name,currency,balance,activity\nc:eur,EUR,1.00,dormant\nd:eur,EUR,2.50,dormant"), `"dormant": 3.50 EUR in 2 accounts`)
}

func TestIgnoredValuesThatGroupNothingAreNotShown(t *testing.T) {
	const file = "to,amount,department,ticket,status\nana:eur,1,Sales,t1,open\nben:eur,2,Sales,t2,due\n"
	newOffice(t).want(fromShop+"--columns ignore=ticket,ignore=status", "a.csv", file, exit.OK, `!"Sales"`, `!"t1"`, `"due": 2.00 EUR in 1 transfer`)
}

func TestFilesSavedInOtherWaysReadAlike(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewBank(t)}
	b.Open("a:eur", "b:eur")
	for command, text := range map[string]string{
		"file-transfer":  "from,to,amount,reference,Région\na:eur,b:eur,1234.50,Café,Süd\n",
		"account import": "name,currency,balance,credit_line,Région\nc:eur,EUR,1234.50,5,Süd\n",
	} {
		want, _ := dryRuns(b, command, text)
		for _, enc := range []encoding.Encoding{unicode.UTF8BOM, charmap.Windows1252, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)} {
			for _, changes := range [][]string{
				{",", ";", "1234.50", "1.234,50 €", "amount", "Betrag", "balance", "Saldo"},
				{",", "\t", "\n", "\r\n", "amount", "AMOUNT", "credit_line", "Credit Line"},
				{",", " , ", "\n", ",,\r", "1234.50", `"1,234.50"`},
			} {
				saved, err := enc.NewEncoder().String(strings.NewReplacer(changes...).Replace(text))
				if err != nil {
					t.Fatal(err)
				}
				got, asked := dryRuns(b, command+" --encoding windows-1252", saved) // a byte-order mark overrides it
				if got != want || !strings.Contains(asked, "ignore=Région") {
					t.Errorf("%q needs %s, and reads as\n%swant\n%s", saved, asked, got, want)
				}
			}
		}
	}
}

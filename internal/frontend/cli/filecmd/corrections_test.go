package filecmd_test

import (
	"regexp"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// adviceOf runs a line, and returns the commands that it recommends.
func adviceOf(b clitest.Teller, code int, line string) (commands []string) {
	b.Helper()
	got, out := clitest.RunLine(b.T, b.Bank, line)
	for _, match := range regexp.MustCompile(`[:;] raftbank ((?:[^;"\n]|"@[\w:]+")+)`).FindAllStringSubmatch(out, -1) {
		commands = append(commands, match[1])
	}
	if got != code || commands == nil {
		b.Fatalf("%s: exit %d, want %d and a command\n%s", line, got, code, out)
	}
	return commands
}

func TestAdviceAboutCompanyPartsIsSafeToFollow(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.BooksBank(t)}
	b.Want(exit.OK, "transfer @world bob:wallet 119000")
	b.Want(exit.OK, "transfer bob:wallet @revenue:usage 119000 + @revenue:usage @vat 19000 --currency EUR --id s1")
	b.Want(exit.Refused, "refund s1 119000", "--company-parts=false")
	first := adviceOf(b, exit.OK, "refund s1 11900 --company-parts=false -o table")
	second := adviceOf(b, exit.OK, "refund s1 11.90 --company-parts=false")
	for range 2 {
		b.Want(exit.OK, first[0])
		b.Want(exit.OK, second[0])
	}
	b.Want(exit.OK, "get-transfer s1 -o json", `"refunded":["1191190","190190"]`)
	b.Want(exit.OK, "refund s1 0.01 --company-parts=false", "No share of them is due")
	b.Want(exit.Refused, "reverse s1", "--company-parts")
	b.Want(exit.OK, "reverse s1 --company-parts")
	b.Want(exit.OK, "get-transfer s1 -o json", `"refunded":["11900000","1900000"]`)
}

func TestCompanyRefundWithTwoReadingsIsRefused(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.BooksBank(t)}
	for id, c := range map[string]struct{ one, other, instead string }{
		"invoice": {"@rent @world 100", "@vat @world 19", "11.90 --total"},
		"wages":   {"@rent bob:wallet 80", "@rent @vat 20", "1 1"},
		"coupon":  {"ana:wallet bob:wallet 95", "@rent bob:wallet 5 + @fees @vat 1", "10 --total"},
		"circle":  {"@rent @vat 50 + @vat @rent 50", "@fees @vat 20 + @vat @fees 20", "all"},
	} {
		for id, parts := range map[string]string{id + "1": c.one + " + " + c.other, id + "2": c.other + " + " + c.one} {
			b.Want(exit.OK, "transfer "+parts+" --currency EUR --id "+id)
			refund := "refund -o json --company-parts --id undo-" + id + " " + id + " "
			b.Want(exit.Refused, refund+"11.90", "amount_ambiguous")
			b.Want(exit.OK, refund+c.instead)
		}
	}
	b.Want(exit.Refused, "refund invoice1 11.90", "--total")
	b.Want(exit.OK, "get-transfer invoice1 -o json", `"refunded":["1000","190"]`)
}

func TestFileIsReversedOnlyIfTheTokenPermitsEveryLine(t *testing.T) {
	b := clitest.Teller{T: t, Bank: withRights{clitest.BooksBank(t)}}
	file := b.File("ana:wallet,bob:wallet,1\nana:wallet,@revenue:usage,2\n")
	b.Want(exit.OK, "file-transfer "+file)
	reverse := "reverse --file " + file + " --token-file "
	for _, flag := range []string{" --dry-run", ""} {
		b.Want(6, reverse+b.File("read,transfer")+flag, "nothing is reversed", "requires the right refund")
	}
	b.Want(exit.OK, reverse+b.File("read,refund"), "reversed: 3.00 EUR in 2 lines")
}

func TestImportSaysHowToCorrectABalance(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.BooksBank(t)}
	const line = "name,currency,effective_date,balance\nida:eur,EUR,2025-01-01,"
	wrong, right := "account import "+b.File(line+"120.00\n"), "account import "+b.File(line+"1200.00\n")
	b.Want(exit.OK, wrong)
	b.Want(exit.OK, "transfer ida:eur @fees 100")
	for _, flag := range []string{" --dry-run", ""} {
		b.Want(exit.Refused, right+flag, "already imported")
		b.Want(exit.Refused, "account import "+b.File("ana:wallet,EUR,5\n")+flag, "did not come from an import")
	}
	for _, command := range adviceOf(b, exit.Refused, right) {
		b.Want(exit.OK, command)
	}
	for _, command := range adviceOf(b, exit.Refused, right) {
		clitest.RunLine(t, b.Bank, command)
	}
	b.Want(exit.OK, wrong, "skipping 1 balance")
	b.Want(exit.OK, "balance ida:eur --effective-date 2025-01-01 -o json", `"120000"`)
	b.Has(map[string]string{"ida:eur": "110000"})
}

func TestChangeOfTypeExplainsClosedPeriods(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.BooksBank(t)}
	b.Want(exit.OK, "books zone UTC")
	b.Want(exit.OK, "books close 2025-12-31")
	b.Want(exit.OK, "account set @rent --type asset", "end by 2025-12-31", "retained earnings", `account set "@rent" --type expense`)
	b.Want(exit.OK, "books journal --to 2025-12-31 -o hledger", "expenses:rent")
	b.Want(exit.OK, "books journal -o hledger", "assets:rent")
}

func TestImportRefusesACorrectionToZero(t *testing.T) {
	for name, wrong := range map[string]string{"ida:eur": "120.00", "owing:eur": "-120.00", "@vat": "120.00"} {
		t.Run(name, func(t *testing.T) {
			b := clitest.Teller{T: t, Bank: clitest.BooksBank(t)}
			line := "name,currency,effective_date,balance\n" + name + ",EUR,2025-01-01,"
			first, zero := "account import "+b.File(line+wrong+"\n"), "account import "+b.File(line+"0\n")
			b.Want(exit.OK, first)

			// The correction is refused, but a file that states no balance is not.
			b.Want(exit.Refused, zero+" --dry-run", "already imported")
			b.Want(exit.OK, first+" --columns balance=,ignore=D")

			// The one printed command takes the deposit back on its own date.
			advice := adviceOf(b, exit.Refused, zero)
			require.Len(t, advice, 1)
			b.Want(exit.OK, advice[0])
			b.Want(exit.OK, "balance "+name+" --effective-date 2025-01-01 -o json", `"balance":"0"`)

			// The corrected file then agrees with the bank.
			b.Want(exit.OK, zero)
		})
	}
}

func TestImportRefusesACorrectionToTheFoundingBalance(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.BooksBank(t)}
	b.Want(exit.OK, "account import "+b.File("name,balance\n3,25\n"))

	// The account was founded with 10, so this line has nothing to pay in.
	b.Want(exit.Refused, "account import "+b.File("name,balance\n3,10\n"), "already imported")
}

func TestImportThatCannotBeComparedFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := clitest.Teller{T: t, Bank: clitest.NewMemBank(t, clitest.Minority)}

		// The line has nothing to pay in, but may contradict a deposit that only C1 knows of.
		b.Want(exit.Unavailable, "account import "+b.File("name,balance\n1003,10\n"), "C1")
	})
}

package cli_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// TestBank runs a shop's everyday commands on one bank, and checks each exit code and output.
func TestBank(t *testing.T) {
	c := clitest.NewBank(t)
	dir := t.TempDir()
	book := filepath.Join(dir, "book.csv")
	require.NoError(t, os.WriteFile(book, []byte("name,currency,balance,credit line\nann:eur,EUR,10.00\nbob:eur,EUR,0,5\nann:usd,USD,3.07,\n"), 0o600))
	run := func(line string) (int, string) { return clitest.RunLine(t, c, line) }
	booking, err := client.HoldID("booking")
	require.NoError(t, err)
	for _, x := range []struct {
		line string
		code int
		want string // a substring of the output, with white space collapsed
	}{
		{"account open user-42:eur --currency EUR", 0, "user-42:eur 885000000000001 EUR open 0.00"},
		{"account open user-42:eur --currency USD", 3, "already exists with currency \"EUR\", not \"USD\""},
		{"account open plain", 2, "--currency is required"},
		{"account open plain --currency EURO", 2, "not an ISO 4217 code"},
		{"account open User --currency EUR", 2, "must begin with a letter"},
		{"account open shop:eur --currency EUR -o table", 0, "shop:eur, number 1991000000000001: balance 0.00 EUR, 0.00 available"},
		{"transfer @world user-42:eur 50.00 --reference 'Card top-up' -o table", 0, "COMMITTED @world -> user-42:eur: 50.00 EUR"},
		{"transfer user-42:eur shop:eur 12.50 + shop:eur @fees 0.25 --id order-4711:1 -o table", 0, "12.50 EUR, shop:eur -> @fees: 0.25 EUR"},
		{"transfer user-42:eur shop:eur 12.50 + shop:eur @fees 0.25 --id order-4711:1 -o table", 0, "already COMMITTED"},
		{"transfer 3 4 1 --id cap1", 0, "committed"},
		{"transfer 3 4 1 --id cap1 -o table", 0, "already COMMITTED"},
		{"get-transfer cap1 -o table", 0, "COMMITTED 3 -> 4: 1"},
		{"transfer user-42:eur shop:eur 12.51 --id order-4711:1", 3, "this id belongs to another transfer"},
		{"transfer user-42:eur shop:eur 1000", 3, "user-42:eur has 37.50 EUR available, 1,000.00 EUR requested"},
		{"transfer user-42:eur shop:eur 1.005", 2, "EUR has 2 decimal places"},
		{"transfer user-42:eur nobody:eur 1", 3, "there is no account nobody:eur"},
		{"transfer user-42:eur @wages 1", 3, "company account @wages does not exist"},
		{"hold user-42:eur shop:eur 30 --until 2099-01-01 --id booking -o table", 0, "HELD user-42:eur -> shop:eur: 30.00 EUR until"},
		{"hold user-42:eur shop:eur 30 --until 2099-01-01 --id booking", 0, "committed"},
		{"hold user-42:eur shop:eur 30", 2, "specify exactly one of --for and --until"},
		{"hold user-42:eur shop:eur 3 --until 2020-01-01", 3, "the hold's expiry time, 2020-01-02T00:00:00Z, had already passed"},
		{"account open tips:usd --currency USD", 0, "tips:usd"},
		{"hold user-42:eur tips:usd 3 --for 1h", 3, "account tips:usd has a different currency"},
		{"resolve booking", 3, "booking is the id of a hold, not of a transfer; the hold's status is held. To see the hold, run: raftbank hold show booking"},
		{"cancel booking", 0, "a hold also has the id booking and is not affected"},
		{"resolve order-4711:1", 0, "user-42:eur shop:eur 12.50"},
		{"hold user-42:eur shop:eur 30 --for 7x", 2, "must be a positive duration"},
		{"hold list user-42:eur", 0, "user-42:eur shop:eur 30.00 0.00 30.00 EUR held"},
		{"account show user-42:eur -o table", 0, "balance 37.50 EUR, 7.50 available 30.00 is held"},
		{"account set user-42:eur --state closed", 3, "has a non-zero balance, a hold or a pending transfer"},
		{"hold capture booking 40", 3, "the hold has 30.00 EUR left, 40.00 EUR requested"},
		{"hold capture booking 1.00 + shop:eur @fees", 2, "+ must be followed by X Y AMT"},
		{"hold capture booking 1.00 + shop:eur @fees 0.10 --id booking:1", 0, "committed"},
		{"get-transfer booking:1 -o table", 0, "user-42:eur -> shop:eur: 1.00 EUR, shop:eur -> @fees: 0.10 EUR"},
		{"get-transfer booking:1 -o table", 0, "paid out of hold " + booking.String()},
		{"transfer shop:eur user-42:eur 1.00", 0, "committed"},
		{"hold capture booking 22.10 --release-rest --reference '1 night' -o table", 0, "user-42:eur -> shop:eur: 22.10 EUR"},
		{"hold show booking", 0, "30.00 23.10 6.90 EUR ended"},
		{"hold release nothing", 3, "there is no hold nothing"},
		{"balance user-42:eur -o table", 0, "balance 15.40"},
		{"balance user-42:eur --at 2020-01-01 -o table", 0, "balance 0.00 EUR"},
		{"balance @fees", 0, "@fees EUR 0.35"},
		{"account set shop:eur --credit-line 100 --state no_credits", 0, "no_credits 34.25 134.25 0.00 100.00"},
		{"transfer user-42:eur shop:eur 1", 3, "account shop:eur does not allow credits"},
		{"history user-42:eur --limit 1 --to 2099-12-31 -o csv", 0, "hold_ended,,15.40,15.40,,"},
		{"history user-42:eur -o table", 0, "shop:eur -22.10 15.40 1 night"},
		{"get-transfer order-4711:1 -o table", 0, "COMMITTED user-42:eur -> shop:eur: 12.50 EUR, shop:eur -> @fees: 0.25 EUR"},
		{"erase", 2, "specify either the ids to erase or --account"},
		{"erase nothing booking", 3, "erased related 1 3"},
		{"erase nothing", 3, "there is no transfer or hold nothing"},
		{"erase --account user-42:eur", 0, "erased related 10 0"}, // 6 in its statement, and 4 that were refused
		{"account list --owner user-42", 0, "user-42:eur"},
		{"account import " + book, 0, "accounts deposits elapsed_ms 3 2"},
		{"account import " + book, 0, "accounts deposits elapsed_ms 3 2"},
		{"account show ann:usd", 0, "3.07"},
		{"account show bob:eur", 0, "0.00 5.00 0.00 5.00"},
		{"transfer 1 2 4", 0, "committed"},
		{"account set bob:eur --credit-line 5 --state frozen", 0, "frozen"},
		{"transfer @world ann:usd 4.50", 0, "committed"},
		{"transfer ann:usd @fx 2.00", 0, "committed"},
		{"account open debtor:eur --currency EUR --credit-line 9", 0, "debtor:eur"},
		{"transfer debtor:eur @world 3.21", 0, "committed"},
		{"audit --accounts " + filepath.Join(dir, "closing.csv"), 0, "all EUR"},
		{"audit --accounts " + filepath.Join(dir, "closing.csv"), 2, "already exists"},
		{"datastore --account shop:eur --limit 3 --server 1 -o table", 0, "shop:eur"},
	} {
		code, text := run(x.line)
		require.Equal(t, x.code, code, "%s: %s", x.line, text)
		require.Contains(t, strings.Join(strings.Fields(text), " "), x.want, x.line)
	}

	// The statement keeps its amounts, but not the erased text.
	_, text := run("history user-42:eur -o csv")
	require.Contains(t, text, "15.40")
	require.NotContains(t, text, "night")
	require.NotContains(t, text, "top-up")

	// The export has the balances and settings of all kinds of account.
	closing, err := os.ReadFile(filepath.Join(dir, "closing.csv"))
	require.NoError(t, err)
	for _, want := range []string{"name,currency,balance,credit_line,state,max_balance\n", "\nuser-42:eur,EUR,15.40,0.00,open,\n", "\nshop:eur,EUR,34.25,100.00,no_credits,\n",
		"\n@world,EUR,-56.79,,open,\n", "\n@fees,EUR,0.35,,open,\n", "\n1,,6,0,open,\n"} {
		require.Contains(t, string(closing), want)
	}

	// A bank refuses to import its own accounts.
	own := filepath.Join(dir, "own.csv")
	require.NoError(t, os.WriteFile(own, []byte("ann:eur,EUR,10.00\nuser-42:eur,EUR,15.40\n"), 0o600))
	code, text := run("account import " + own)
	require.Equal(t, 3, code, text)
	require.Contains(t, text, "that did not come from an import")

	// A second bank imports all accounts, and then exports the same file. A repeat changes nothing.
	second := clitest.StaysOpen{Backend: clitest.NewBank(t)}
	for range 2 {
		code, _, errs := clitest.Run(second, "", nil, "account", "import", filepath.Join(dir, "closing.csv"))
		require.Zero(t, code, errs)
		again := filepath.Join(t.TempDir(), "again.csv")
		code, _, errs = clitest.Run(second, "", nil, "audit", "--accounts", again)
		require.Zero(t, code, errs)
		got, err := os.ReadFile(again)
		require.NoError(t, err)
		require.Equal(t, string(closing), string(got))
	}
}

// TestCommonMistakesAreExplained also checks that control characters in untrusted text are escaped.
func TestCommonMistakesAreExplained(t *testing.T) {
	c := clitest.NewBank(t)
	file := func(name, text string) string { return clitest.NewFile(t, name, text) }
	for _, x := range []struct {
		line string
		code int
		want string // a substring of the output, with white space collapsed
	}{
		{"account open ann:eur --currency EUR", 0, "ann:eur"},
		{"account open bob:eur --currency EUR", 0, "bob:eur"},
		{"transfer @world ann:eur 50 --id ''", 2, "--id is empty"},
		{"transfer @world ann:eur 50 --reference \"a\x1b[31mb\nc\" -o csv", 0, "id,from,to,amount,kind,outcome,reason,latency_us"},
		{"history ann:eur -o table", 0, `a\u001b[31mb\nc`},
		{"history ann:eur -o csv", 0, `,a\u001b[31mb\nc,`},
		{"transfer ann:eur bob:eur 1 + bob:eur @fees 0", 3, "amount must be positive: 0"},
		{"file-transfer " + file("pay.csv", "ann:eur,bob:eur,1.50,EUR,RENT\n@world;bob:eur;3;RENT\nann:eur,bob:eur,1000\n") + " -o table", 3, "line 3 ann:eur -> bob:eur 1,000 insufficient funds, 48.50 EUR available"},
		{"file-transfer " + file("cents.csv", "ann:eur,bob:eur,1.505\n"), 2, "cents.csv:1: invalid amount \"1.505\": EUR has 2 decimal places"},
		{"transfer ann:eur,bob:eur,1.50,USD", 3, "has a different currency"},
		{"file-transfer " + file("dollars.csv", "ann:eur,bob:eur,1.50,USD\n"), 2, "dollars.csv:1: 1.50 USD: these accounts use EUR"},
		{"file-transfer " + file("rent.csv", "ann:eur,bob:eur,1.50,RENT,USD\n"), 2, "rent.csv:1: 1.50 USD: these accounts use EUR"},
		{"account import " + file("abc.csv", "zed:eur,EUR,5\nzed:abc,ABC,5\n"), 2, "unknown currency \"ABC\": must be an ISO 4217 code or be defined under [decimals] in the configuration. Nothing was sent"},
		{"account import " + file("commas.csv", "name,currency,balance\nzed:eur,EUR,12,50\n"), 2, "line 2: column C (\"balance\"): 12,50 can be one number or two cells"},
		{"cancel order-77", 0, "a different id: use the key shown in the statement"},
		{"file-transfer " + file("own.csv", "@world,@fees,5,EUR,rent\n") + " --dry-run -o table", 0, "5.00 EUR"},
		{"file-transfer " + file("comma.csv", "ann:eur;bob:eur;1,500\n"), 2, "comma.csv:1: invalid amount \"1,500\": it can mean 1500 or 1.500"},
		{"file-transfer " + file("nobody.csv", "ann:eur,nobody:eur,1\n"), 3, "nobody.csv:1: ann:eur -> nobody:eur: 1: there is no account nobody:eur"},
		{"balance bob:eur -o table", 0, "balance 4.50"},
		{"account import " + file("owes.csv", "eve:eur,EUR,-5\n"), 2, "eve:eur owes more than its credit line: "},
		{"account import " + file("gone.csv", "zed:eur,EUR,5\n99999,,7\n"), 2, "line 2: account 99999 does not exist: this bank holds"},
		{"account import " + file("state.csv", "zed:eur,EUR,5,,closd\n"), 2, "invalid state \"closd\": must be one of open, no_debits, no_credits, frozen, closed. Nothing was sent"},
		{"account import " + file("closed.csv", "zed:eur,EUR,5,,closed\n"), 2, "zed:eur is closed but has a balance of 5: a closed account must have a zero balance. Nothing was sent"},
		{"account import " + file("name.csv", "zed:eur,EUR,5\nZED,EUR,5\n"), 2, "names have no capital letters; write \"zed\". Nothing was sent"},
		{"account import " + file("currency.csv", "7,EUR,5\n"), 2, "account 7 uses the bank's unnamed currency, not EUR. Nothing was sent"},
		{"balance zed:eur", 3, "there is no account zed:eur"},
		{"account list --owner ann --limit 1 -o table", 0, "ann:eur"},
		{"account list --limit 1", 0, "next page: raftbank account list --limit 1 --after ann:eur"},
		{"account set @fees --credit-line 5", 2, "no settings"},
		{"account set bob:eur --state closed", 3, "account bob:eur cannot be closed"},
		{"balance @world --at 2020-01-01", 0, "@world had not been used at that time"},
		{"balance @world --at 2030-01-01", 0, "@world EUR -53.00 provisional"},
		{"balance ann:eur --at 2999-01-01", 0, "ann:eur 1970-01-01T00:"}, // a future time is shown as the present
		{"history ann:eur --cluster 1", 2, "--cluster and --currency apply only to company accounts"},
		{"history ann:eur --limit 1 --stale", 0, "older lines: raftbank history ann:eur --cursor"},
		{"history ann:eur --limit 1 --stale", 0, "--stale --limit 1"},
		{"datastore --all --limit 2", 2, "--all and --limit 2 cannot be used together"},
		{"hold list @fees", 2, "only customer accounts can have holds"},
		{"hold capture nope 5", 3, "there is no hold nope"},
		{"hold ann:eur bob:eur 1 --until 2099-01-01 --id late -o table", 0, "HELD"},
		{"hold ann:eur bob:eur 1 --until 1969-12-30 --id early", 2, "expiry time, 1969-12-31 00:00, is in the past"},
		{"get-transfer late", 3, "late is the id of a hold, not of a transfer"},
		{"transfer ann:eur bob:eur 1 + bob:eur @fees 0.25 -o csv", 0, "bob:eur,@fees,0.25,intra,committed"},
		{"hold ann:eur bob:eur 1 --for 99999d -o table", 0, "HELD ann:eur -> bob:eur: 1.00 EUR until 2"},
	} {
		code, text := clitest.RunLine(t, c, x.line)
		if code != x.code || !strings.Contains(strings.Join(strings.Fields(text), " "), x.want) {
			t.Errorf("%s: exit %d, want %d with %q:\n%s", x.line, code, x.code, x.want, text)
		}
	}
	// An account's number can be used in place of its name.
	numbers, err := c.FindAll(t.Context(), "ann:eur", "bob:eur")
	if err != nil {
		t.Fatal(err)
	}
	path := file("numbers.csv", fmt.Sprintf("%s,%s,2\n", numbers[0], numbers[1]))
	_, _ = clitest.RunLine(t, c, "file-transfer "+path)
	if _, text := clitest.RunLine(t, c, "history bob:eur --limit 1 -o csv"); !strings.Contains(text, ",2.00,") {
		t.Errorf("the statement lacks the 2.00 that was paid by account number: %s", text)
	}
}

func TestHelpStartsWithAnExampleThatWorks(t *testing.T) {
	_, page, _ := clitest.Run(nil, "", nil, "--help")
	lines := strings.Split(strings.Split(page, "\n\n")[1], "\n")
	if !strings.HasPrefix(lines[0], "  raftbank start") {
		t.Fatalf("no example in\n%s", page)
	}
	b := clitest.Teller{T: t, Bank: clitest.NewBank(t)}
	for _, line := range lines[2:] { // the second line is a comment
		b.Want(exit.OK, strings.TrimPrefix(line, "  raftbank "))
	}
	b.Has(map[string]string{"ana:eur": "5000"})
}

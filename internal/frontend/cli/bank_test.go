package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/lab/fixtures/sessiontest"
)

// staysOpen ignores Close, so that the commands of a test can share one client.
type staysOpen struct{ backend }

func (staysOpen) Close() error { return nil }

func newBank(t *testing.T) *client.Client {
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	return clientOf(t, served)
}

func clientOf(t *testing.T, served *sessiontest.Bank) *client.Client {
	c, err := client.OpenWith(clienthook.With(t.Context(), clienthook.Hook{Topology: served.Topology}), "", client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// runLine runs a line as a user types it, on a wide screen, and returns the exit code and all that it prints.
func runLine(t *testing.T, c backend, line string) (code int, text string) {
	t.Helper()
	args, err := shell.SplitWords(line)
	if err != nil {
		t.Fatal(err)
	}
	code, out, errs := runFake(staysOpen{c}, "", map[string]string{"COLUMNS": "200"}, args...)
	return code, out + errs
}

// newFile writes text to a temporary file and returns its path.
func newFile(t *testing.T, name, text string) string {
	t.Helper()
	name = filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// TestBank runs a shop's everyday commands on one bank, and checks each exit code and output.
func TestBank(t *testing.T) {
	c := newBank(t)
	dir := t.TempDir()
	book := filepath.Join(dir, "book.csv")
	require.NoError(t, os.WriteFile(book, []byte("name,currency,balance,credit line\nann:eur,EUR,10.00\nbob:eur,EUR,0,5\nann:usd,USD,3.07,\n"), 0o600))
	run := func(line string) (int, string) { return runLine(t, c, line) }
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
	second := staysOpen{newBank(t)}
	for range 2 {
		code, _, errs := runFake(second, "", nil, "account", "import", filepath.Join(dir, "closing.csv"))
		require.Zero(t, code, errs)
		again := filepath.Join(t.TempDir(), "again.csv")
		code, _, errs = runFake(second, "", nil, "audit", "--accounts", again)
		require.Zero(t, code, errs)
		got, err := os.ReadFile(again)
		require.NoError(t, err)
		require.Equal(t, string(closing), string(got))
	}
}

// TestOwnerListsOnlyOwnAccounts pages through an owner's accounts. Neither a page nor its cursor
// may reveal the name of another owner's account.
func TestOwnerListsOnlyOwnAccounts(t *testing.T) {
	c := newBank(t)
	for _, name := range []string{"ann", "ann:eur", "ann:usd", "ann-b:eur", "ann.c", "anna:eur", "bob:eur"} {
		_, err := c.OpenAccount(t.Context(), client.Opening{Name: name, Currency: "EUR"})
		require.NoError(t, err)
	}
	for _, x := range []struct{ owner, prefix, want string }{
		{"ann", "", "ann ann:eur ann:usd"}, {"ann", "a", "ann ann:eur ann:usd"}, {"ann", "ann:u", "ann:usd"}, {"ann", "b", ""}, {"bob", "ann", ""}, {"an", "", ""},
	} {
		for limit := 1; limit < 5; limit++ {
			var names []string
			q := client.AccountQuery{Owner: x.owner, Prefix: x.prefix, Limit: limit}
			for more := true; more; more = q.After != "" {
				infos, next, err := c.Accounts(t.Context(), q)
				name, _, _ := strings.Cut(next, ",") // the filters follow it
				require.NoError(t, err, "%+v", q)
				require.LessOrEqual(t, len(infos), limit, "%+v", q)
				if next != "" && name != x.owner {
					require.True(t, strings.HasPrefix(name, x.owner+":"), name)
				}
				for _, i := range infos {
					names = append(names, i.Name)
				}
				q = client.AccountQuery{After: next, Limit: limit} // the cursor keeps the filters
			}
			require.Equal(t, x.want, strings.Join(names, " "), "%+v, limit %d", x, limit)
		}
	}
}

// TestCommonMistakesAreExplained also checks that control characters in untrusted text are escaped.
func TestCommonMistakesAreExplained(t *testing.T) {
	c := newBank(t)
	file := func(name, text string) string { return newFile(t, name, text) }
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
		{"file-transfer " + file("pay.csv", "ann:eur,bob:eur,1.50,EUR,RENT\n@world;bob:eur;3;RENT\nann:eur,bob:eur,1000\n") + " -o table", 0, "line 3 ann:eur -> bob:eur 1,000 insufficient funds, 48.50 EUR available"},
		{"file-transfer " + file("cents.csv", "ann:eur,bob:eur,1.505\n"), 2, "cents.csv:1: invalid amount \"1.505\": EUR has 2 decimal places"},
		{"transfer ann:eur,bob:eur,1.50,USD", 3, "has a different currency"},
		{"file-transfer " + file("dollars.csv", "ann:eur,bob:eur,1.50,USD\n"), 2, "dollars.csv:1: 1.50 USD: these accounts use EUR"},
		{"file-transfer " + file("rent.csv", "ann:eur,bob:eur,1.50,RENT,USD\n"), 2, "rent.csv:1: 1.50 USD: these accounts use EUR"},
		{"account import " + file("abc.csv", "zed:eur,EUR,5\nzed:abc,ABC,5\n"), 2, "unknown currency \"ABC\": must be an ISO 4217 code or be defined under [decimals] in the configuration. Nothing was sent"},
		{"account import " + file("commas.csv", "name,currency,balance\nzed:eur,EUR,12,50\n"), 2, "line 2: column C (\"balance\"): 12,50 can be one number or two cells"},
		{"cancel order-77", 0, "a different id: use the key shown in the statement"},
		{"file-transfer " + file("own.csv", "@world,@fees,5,EUR,rent\n") + " --dry-run -o table", 0, "5.00 EUR"},
		{"file-transfer " + file("comma.csv", "ann:eur;bob:eur;1,500\n"), 2, "comma.csv:1: invalid amount \"1,500\": it can mean 1500 or 1.500"},
		{"file-transfer " + file("nobody.csv", "ann:eur,nobody:eur,1\n"), 0, "nobody.csv:1: ann:eur -> nobody:eur: 1: there is no account nobody:eur"},
		{"balance bob:eur -o table", 0, "balance 4.50"},
		{"account import " + file("owes.csv", "eve:eur,EUR,-5\n"), 2, "eve:eur owes more than its credit line: "},
		{"account import " + file("gone.csv", "zed:eur,EUR,5\n99999,,7\n"), 2, "line 2: account 99999 does not exist: this bank holds"},
		{"account import " + file("state.csv", "zed:eur,EUR,5,,closd\n"), 2, "invalid state \"closd\": must be one of open, no_debits, no_credits, frozen, closed. Nothing was sent"},
		{"account import " + file("closed.csv", "zed:eur,EUR,5,,closed\n"), 2, "zed:eur is closed but has a balance of 5: a closed account must have a zero balance. Nothing was sent"},
		{"account import " + file("name.csv", "zed:eur,EUR,5\nZED,EUR,5\n"), 2, "names have no capital letters; write zed. Nothing was sent"},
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
		code, text := runLine(t, c, x.line)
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
	_, _ = runLine(t, c, "file-transfer "+path)
	if _, text := runLine(t, c, "history bob:eur --limit 1 -o csv"); !strings.Contains(text, ",2.00,") {
		t.Errorf("the statement lacks the 2.00 that was paid by account number: %s", text)
	}
}

// TestDatastoreOmitsTextOnlyRows checks that the history row which stores a payment's reference is
// not printed as another payment.
func TestDatastoreOmitsTextOnlyRows(t *testing.T) {
	c := newBank(t)
	_, text := runLine(t, c, "transfer 1 2 99999 --reference rent")
	if _, rows := runLine(t, c, "datastore -o csv"); !strings.Contains(rows, ",99999,aborted,") || strings.Contains(rows, ",intra,,") {
		t.Errorf("want the aborted transfer of 99999, and no row for its text alone:\n%s%s", text, rows)
	}
}

// TestAccountsOnStdoutMoveTotalsToStderr checks that stdout has only the accounts, so that it can
// be imported.
func TestAccountsOnStdoutMoveTotalsToStderr(t *testing.T) {
	code, out, errs := runFake(staysOpen{newBank(t)}, "", nil, "audit", "--accounts", "-", "-o", "csv")
	require.Equal(t, exit.OK, code, errs)
	require.True(t, strings.HasPrefix(out, "name,currency,"), out)
	require.NotContains(t, out, "cluster,")
	require.Contains(t, errs, "cluster,currency,")
}

type failingClosing struct{ staysOpen }

func (failingClosing) Closing(_ context.Context, _ uint32, each func([]client.AccountInfo) error) error {
	return cmp.Or(each([]client.AccountInfo{{Account: "1"}}), error(&client.Error{Code: client.CodeUnavailable, Message: "it broke off"}))
}

// TestFailedAccountExportLeavesNoFile guards against a partial file, which could be imported as if
// it were complete.
func TestFailedAccountExportLeavesNoFile(t *testing.T) {
	dir := t.TempDir()
	code, _, errs := runFake(failingClosing{staysOpen{newBank(t)}}, "", nil, "audit", "--accounts", filepath.Join(dir, "book.csv"))
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Equal(t, exit.Unavailable, code, errs)
	require.Empty(t, left)
}

type failingRelease struct{ staysOpen }

func (failingRelease) ReleaseHoldFrom(context.Context, client.ID, client.Account) (client.HoldInfo, error) {
	return client.HoldInfo{}, &client.Error{Code: client.CodeUnavailable, Message: "something is captured from it"}
}

// TestFailedReleaseAfterCaptureReportsThePayment checks that the exit code is not "unavailable".
// That code means that nothing was paid, so the user would retry and pay twice.
func TestFailedReleaseAfterCaptureReportsThePayment(t *testing.T) {
	c := failingRelease{staysOpen{newBank(t)}}
	if code, out, errs := runFake(c, "", nil, strings.Fields("hold 1 2 8 --until 2099-01-01 --id booking")...); code != exit.OK {
		t.Fatalf("exit %d; want success\n%s%s", code, out, errs)
	}
	code, out, errs := runFake(c, "", nil, "hold", "capture", "booking", "3", "--release-rest")
	if code != exit.Unknown || !strings.Contains(errs, "the payment is committed") {
		t.Errorf("exit %d; want an unknown outcome that says that the payment is committed\n%s%s", code, out, errs)
	}
}

// TestRetryByKeyMatchesTheTextID retries a payment under the 26-character key of its text id. The
// retry must return the original outcome, not an id conflict.
func TestRetryByKeyMatchesTheTextID(t *testing.T) {
	c := newBank(t)
	for word, to := range map[string]string{"pay-1": "4", "pay-2": "1004"} {
		id, err := client.TransferID(word)
		if err != nil {
			t.Fatal(err)
		}
		for _, form := range []string{word, id.String()} {
			if code, text := runLine(t, c, "transfer 3 "+to+" 1 --id "+form); code != exit.OK {
				t.Errorf("--id %s: exit %d; want success\n%s", form, code, text)
			}
		}
		if code, text := runLine(t, c, "transfer 3 "+to+" 2 --id "+id.String()); code != exit.Refused {
			t.Errorf("another payment under the id: exit %d; want a refusal\n%s", code, text)
		}
	}
	if b, err := c.Balance(t.Context(), 3); err != nil || b.Balance != "8" {
		t.Errorf("balance %s, %v; want 8", b.Balance, err)
	}
}

// TestRemovingALinePaysNothingTwice reruns a file without its first line, which moves a paid line
// to another position.
func TestRemovingALinePaysNothingTwice(t *testing.T) {
	c, path := newBank(t), filepath.Join(t.TempDir(), "pay.csv")
	for i, text := range []string{"5,9999,4\n1,9,3\n", "1,9,3\n", "1,9,3\n"} {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		line := "file-transfer " + path
		if i == 2 {
			line += " --batch pay.csv"
		}
		want := []string{1: "has changed since it was run", 2: "lines have been removed"}[i]
		code, out := runLine(t, c, line)
		if i > 0 {
			require.Equal(t, exit.Usage, code, out)
			require.Contains(t, out, want)
		}
	}

	// Account 9 was paid once.
	b, err := c.Balance(t.Context(), 9)
	require.NoError(t, err)
	require.Equal(t, "13", b.Balance)
}

// TestRemovingARefusedLineIsDetected moves a paid line to the position of a refused one. The paid
// line must not be reported as refused.
func TestRemovingARefusedLineIsDetected(t *testing.T) {
	c, dir := newBank(t), t.TempDir()
	path := filepath.Join(dir, "pay.csv")
	for i, text := range []string{"5,9999,4\n1,9,3\n", "1,9,3\n"} {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		code, out := runLine(t, c, fmt.Sprintf("file-transfer %s --batch may --rejected %s/rest%d.csv", path, dir, i))
		if i == 1 {
			require.Equal(t, exit.Usage, code, out)
			require.Contains(t, out, "lines have been removed")
		}
	}
}

// TestDecimalPlacesFollowISO4217 matters because other systems read minor units by that standard.
func TestDecimalPlacesFollowISO4217(t *testing.T) {
	for code, want := range map[client.Currency]int{"COP": 2, "IDR": 2, "IQD": 3, "JPY": 0, "KWD": 3, "EUR": 2, "XXL": 0, "XCG": 2, "DEM": 2} {
		if got := digitsOf(&shard.Topology{}, code); got != want {
			t.Errorf("%s has %d digits, want %d", code, got, want)
		}
	}
}

// TestLineFixedInBothFilesIsPaidOnce corrects a refused line in the original file and in the
// --rejected file, and runs both.
func TestLineFixedInBothFilesIsPaidOnce(t *testing.T) {
	c, dir := newBank(t), t.TempDir()
	pay, rest := filepath.Join(dir, "pay.csv"), filepath.Join(dir, "rest.csv")
	for _, x := range [][3]string{{pay, "5,9999,4\n", "--batch may --rejected " + rest}, {rest, "5,9,4\n", "--batch may-again"}, {pay, "5,9,4\n1,2,1\n", "--batch may"}} {
		if err := os.WriteFile(x[0], []byte(x[1]), 0o600); err != nil {
			t.Fatal(err)
		}
		runLine(t, c, "file-transfer "+x[0]+" "+x[2])
	}
	if b, err := c.Balance(t.Context(), 9); err != nil || b.Balance != "14" {
		t.Errorf("balance %s, want 14: %v", b.Balance, err)
	}
}

package raftbanktest_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/lab/fixtures/process"
	"raftbank/raftbanktest"
)

// TestExample runs the example, which go test only compiles.
func TestExample(test *testing.T) {
	t = test
	ExampleNew()
}

// request sends an HTTP request, and checks that it succeeds with a response that contains want.
func request(t *testing.T, methodAndURL, body, want string) {
	t.Helper()
	method, url, _ := strings.Cut(methodAndURL, " ")
	r, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	require.NoError(t, err)
	r.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err, methodAndURL)
	require.Less(t, response.StatusCode, 300, methodAndURL)
	require.Contains(t, string(text), want, methodAndURL)
}

// wallets opens two accounts on different clusters, and gives the first one 100 cents.
func wallets(t *testing.T, bank *client.Client) (ana, ben client.Account) {
	t.Helper()
	accounts, err := bank.OpenAccounts(t.Context(),
		client.Opening{Name: "ana:wallet", Currency: "EUR"}, client.Opening{Name: "ben:wallet", Currency: "EUR"})
	require.NoError(t, err)
	_, err = bank.Transfer(t.Context(), client.Transfer{From: client.World, To: accounts[0], Amount: client.Units(100)})
	require.NoError(t, err)
	return accounts[0], accounts[1]
}

func TestPaymentsBetweenClusters(t *testing.T) {
	t.Parallel()
	bank, url := raftbanktest.New(t)
	ana, ben := wallets(t, bank)

	// A payment through the client is visible over HTTP.
	paid, err := bank.Transfer(t.Context(), client.Transfer{From: ana, To: ben, Amount: client.Units(30)})
	require.NoError(t, err)
	require.Equal(t, client.Kind("cross"), paid.Kind)
	request(t, "GET "+url+"/v1/accounts/ben:wallet", "", `"balance":"30"`)

	// A payment over HTTP is visible to the client.
	request(t, "PUT "+url+"/v1/transfers/order-1", `{"parts":[{"from":"ana:wallet","to":"ben:wallet","amount":"12"}]}`, `"committed"`)
	b, err := bank.Balance(t.Context(), ben)
	require.NoError(t, err)
	require.Equal(t, "42", b.Balance)

	// The HTTP API outlives the test's client.
	require.NoError(t, bank.Close())
	request(t, "GET "+url+"/v1/accounts/ana:wallet", "", `"balance":"58"`)
}

// TestReportsShowOnlyTheTest checks that a test bank begins empty, so its reports contain only the
// test's own payments. It also uses features of the newest format level.
func TestReportsShowOnlyTheTest(t *testing.T) {
	t.Parallel()
	bank, url := raftbanktest.New(t)
	ctx := t.Context()
	request(t, "GET "+url+"/v1/accounts", "", `"accounts":[]`)
	request(t, "GET "+url+"/v1/books/trial-balance", "", `"currencies":[]`)

	ana, ben := wallets(t, bank)
	request(t, "POST "+url+"/v1/books/accounts", `{"name":"@sales","type":"revenue"}`, "@sales")
	sales, err := bank.Find(ctx, "@sales")
	require.NoError(t, err)
	paid, err := bank.Transfer(ctx, client.Transfer{From: ana, To: ben, Amount: client.Units(30),
		And: []client.Part{{From: ana, To: sales, Amount: client.Units(10)}}, Note: client.Note{Reference: "order 4711"}})
	require.NoError(t, err)
	_, err = bank.Refund(ctx, client.Refund{Payment: paid.Transfer.ID, Amount: client.Units(4)})
	require.NoError(t, err)

	// The reports, the search and the feed have only these payments.
	trial, err := bank.Books().TrialBalance(ctx, client.ReportQuery{})
	require.NoError(t, err)
	require.Len(t, trial.Currencies, 1)
	require.Equal(t, "100", trial.Currencies[0].Total.ClosingCredit)
	found, err := bank.Search(ctx, client.SearchQuery{Text: "4711"})
	require.NoError(t, err)
	require.Len(t, found.Transfers, 1)
	_, err = process.Await(time.Minute, "there are 3 events", func() (bool, string) {
		feed, err := bank.Events(ctx, "")
		require.NoError(t, err)
		return len(feed.Events) == 3, fmt.Sprintf("%+v", feed)
	})
	require.NoError(t, err)
}

// TestBalanceOfFees calls Balance on @fees, which is a likely mistake when testing a fee. The error
// must name the right method.
func TestBalanceOfFees(t *testing.T) {
	t.Parallel()
	bank, _ := raftbanktest.New(t)
	_, err := bank.Balance(t.Context(), client.Fees)
	require.ErrorContains(t, err, "Client.BankAccount")
}

func TestBanksAreIndependent(t *testing.T) {
	t.Parallel()
	first, _ := raftbanktest.New(t)
	second, _ := raftbanktest.New(t)
	wallets(t, first)
	_, err := second.Find(t.Context(), "ana:wallet")
	require.ErrorIs(t, err, client.ErrNoAccount)
}

// TestBankLeaksNoResources is not parallel, so no other bank runs meanwhile.
func TestBankLeaksNoResources(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	for _, name := range []string{"TMPDIR", "HOME", "RAFTBANK_DATA_DIR", "RAFTBANK_CONFIG", "RAFTBANK_TOKEN"} {
		t.Setenv(name, dir)
	}
	descriptors := func() int {
		if runtime.GOOS != "linux" { // under Wine, /proc lists the descriptors of Wine itself
			return 0
		}
		open, _ := filepath.Glob("/proc/self/fd/*")
		return len(open)
	}
	use := func(t *testing.T) {
		bank, url := raftbanktest.New(t)
		wallets(t, bank)
		request(t, "GET "+url+"/v1/transfers", "", "ana:wallet")
	}
	t.Run("first", use) // the runtime keeps descriptors for polling the network
	before := descriptors()
	t.Run("second", use)

	// Neither bank has left a file.
	files, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, files)

	// A goroutine may still be listed just after it has reported its end.
	_, err = process.Await(time.Minute, "goroutines have ended and ports are closed", func() (bool, string) {
		stacks := make([]byte, 1<<20)
		stacks = stacks[:runtime.Stack(stacks, true)]
		for stack := range strings.SplitSeq(string(stacks), "\n\n") {
			if !strings.Contains(stack, "\ntesting.") {
				return false, stack
			}
		}
		return descriptors() <= before, "file descriptors are left"
	})
	require.NoError(t, err)
}

package accountcmd_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/lab/fixtures/clienttest"
	"raftbank/lab/fixtures/clitest"
)

// namesIn returns the names of the accounts in a JSON list, and those that were not found.
func namesIn(t *testing.T, text string) (found, notFound []string) {
	var list report.Accounts
	require.NoError(t, json.Unmarshal([]byte(text), &list))
	require.NotNil(t, list.Accounts, text)
	for _, a := range list.Accounts {
		found = append(found, a.Name)
	}
	return found, list.NotFound
}

func TestListByNames(t *testing.T) {
	c := clitest.NewBank(t)
	clitest.Teller{T: t, Bank: c}.Open("ana:eur", "anabel:eur", "shop:eur")
	const names = "shop:eur,zoe:eur,ana:eur,anabel:eur"

	// The command and the HTTP API give the same answer.
	out := clitest.MustRun(t, c, "account", "list", "--names", "shop:eur,zoe:eur", "--names", "ana:eur,anabel:eur", "-o", "json")
	require.JSONEq(t, out, getAs(c, "", "/v1/accounts?names="+names).Body.String())
	found, notFound := namesIn(t, out)
	require.Equal(t, []string{"shop:eur", "ana:eur", "anabel:eur"}, found)
	require.Equal(t, []string{"zoe:eur"}, notFound)

	// Other formats report such names on stderr, even with --quiet.
	code, out, errs := clitest.Run(clitest.StaysOpen{Backend: c}, "", nil, "account", "list", "--names", names, "-o", "csv", "--quiet")
	require.Equal(t, exit.OK, code)
	require.Len(t, clitest.CSVOf(t, out), 1+3)
	require.Equal(t, "not found: zoe:eur\n", errs)

	// An owner cannot tell another owner's account from one that does not exist.
	found, notFound = namesIn(t, getAs(c, "ana", "/v1/accounts?names="+names).Body.String())
	require.Equal(t, []string{"ana:eur"}, found)
	require.Equal(t, []string{"shop:eur", "zoe:eur", "anabel:eur"}, notFound)
	require.JSONEq(t, `{"accounts":[],"not_found":["shop:eur"]}`, getAs(c, "ana", "/v1/accounts?names=shop:eur").Body.String())

	// Generated clients also send the defaults of the other parameters.
	require.Contains(t, getAs(c, "", "/v1/accounts?names=ana:eur&limit=100&overdrawn=false&after=").Body.String(), `"not_found":[]`)
	require.NotContains(t, getAs(c, "", "/v1/accounts").Body.String(), "not_found")

	// A time that has not passed is marked.
	require.Contains(t, getAs(c, "", "/v1/accounts?names=ana:eur&at=2100-01-01T00:00:00Z").Body.String(), `"provisional":true`)
	clitest.Teller{T: t, Bank: c}.Want(exit.OK, "account list --names ana:eur --at 2100-01-01", "provisional")
}

func TestListByNamesRefusesWhatItWouldIgnore(t *testing.T) {
	c := clitest.NewBank(t)
	const onlyAt = "can be combined only with"
	for _, x := range []struct{ names, flag, value, want string }{
		{names: "", want: "empty"},
		{names: ",", want: "name 1 of 2 is empty"},
		{names: "ana:eur,", want: "name 2 of 2 is empty"},
		{names: "ana:eur, ben:eur", want: "separate the names only with commas"},
		{names: "ana:eur,ana:eur", want: "given more than once"},
		{names: strings.Repeat("a,", 100) + "a", want: "100"},
		{"ana:eur", "owner", "ana", onlyAt},
		{"ana:eur", "prefix", "a", onlyAt},
		{"ana:eur", "currency", "EUR", onlyAt},
		{"ana:eur", "state", "open", onlyAt},
		{"ana:eur", "overdrawn", "true", onlyAt},
		{"ana:eur", "sort", "balance", onlyAt},
		{"ana:eur", "after", "a", onlyAt},
		{"ana:eur", "limit", "5", onlyAt},
	} {
		args := []string{"account", "list", "--names", x.names}
		query := url.Values{"names": {x.names}}
		if x.flag != "" {
			args = append(args, "--"+x.flag+"="+x.value)
			query.Set(x.flag, x.value)
		}
		code, out, errs := clitest.Run(clitest.StaysOpen{Backend: c}, "", nil, args...)
		require.Equal(t, exit.Usage, code, args)
		require.Empty(t, out, args)
		require.Contains(t, errs, x.want)

		w := getAs(c, "", "/v1/accounts?"+query.Encode())
		require.Equal(t, http.StatusBadRequest, w.Code, query)
		require.Contains(t, w.Body.String(), x.want)
	}
	for query, want := range map[string]string{"metadata[a]=b": onlyAt, "q=a": onlyAt, "format=csv": "remove names"} {
		require.Contains(t, getAs(c, "", "/v1/accounts?names=ana:eur&"+query).Body.String(), want)
	}
}

func TestListByNamesFailsForAnAccountInDoubt(t *testing.T) {
	m := clienttest.NewMarket(t)
	m.Isolate(2)
	_, err := m.Client.Transfer(t.Context(), client.Transfer{From: m.Local.Account, To: m.Remote.Account, Amount: client.Units(5)})
	require.ErrorIs(t, err, client.ErrUnknownOutcome)

	require.Equal(t, http.StatusServiceUnavailable, getAs(m.Client, "", "/v1/accounts?names="+m.Shop.Name+","+m.Local.Name).Code)
	require.Equal(t, http.StatusOK, getAs(m.Client, "", "/v1/accounts?names="+m.Shop.Name).Code)
}

// One payer always has payments in flight, to payees on both clusters.
func TestListByNamesIncludesEveryAcknowledgedPayment(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	c, topology := clitest.TwoClusters(t)
	payer, err := c.OpenAccount(t.Context(), client.Opening{Name: "payer:eur", Currency: "EUR", CreditLine: client.Units(1 << 40)})
	require.NoError(t, err)
	var paid [8]atomic.Int64
	var names []string
	var payments errgroup.Group
	paying, stop := context.WithCancel(t.Context())
	defer stop()
	for i := range paid {
		names = append(names, fmt.Sprintf("user-%d:eur", i))
		payee, err := c.OpenAccount(t.Context(), client.Opening{Name: names[i], Currency: "EUR"})
		require.NoError(t, err)
		payments.Go(func() error {
			for paying.Err() == nil {
				if _, err := c.Transfer(t.Context(), client.Transfer{From: payer, To: payee, Amount: client.Units(1)}); err != nil {
					return err
				}
				paid[i].Add(1)
			}
			return nil
		})
	}

	reader := clitest.OpenBank(t, topology)
	for range 30 {
		var acknowledged [len(paid)]int64
		for i := range paid {
			acknowledged[i] = paid[i].Load()
		}
		w := getAs(reader, "", "/v1/accounts?names="+strings.Join(names, ",")+",payer:eur")
		require.Equal(t, http.StatusOK, w.Code, w.Body)
		var list report.Accounts
		require.NoError(t, json.Unmarshal(w.Body.Bytes(), &list))
		for i, want := range acknowledged {
			balance, err := strconv.ParseInt(list.Accounts[i].Balance, 10, 64)
			require.NoError(t, err)
			require.GreaterOrEqual(t, balance, want, names[i])
		}
	}
	stop()
	require.NoError(t, payments.Wait())
	require.Positive(t, paid[0].Load())
}

func TestEmptyListNamesTheNumberedAccounts(t *testing.T) {
	c := clitest.NewBank(t)
	run := func(args ...string) (out, errs string) {
		code, out, errs := clitest.Run(clitest.StaysOpen{Backend: c}, "", nil, args...)
		require.Equal(t, exit.OK, code, errs)
		return out, errs
	}
	_, errs := run("account", "list", "-o", "table")
	_, command, found := strings.Cut(errs, "run: raftbank ")
	require.True(t, found, errs)
	out, _ := run(strings.Fields(command)...)
	require.Contains(t, out, "\n1,")

	// A list that is empty because of a filter gets no note, and neither does one with an account.
	_, errs = run("account", "list", "--owner", "ana")
	require.Empty(t, errs)
	run("account", "open", "ana:eur", "--currency", "EUR")
	_, errs = run("account", "list")
	require.Empty(t, errs)
}

func TestUnknownSubcommandNamesTheRightOne(t *testing.T) {
	for line, want := range map[string]string{
		"account close":                         "Did you mean: raftbank account set ACCOUNT --state closed\n",
		"account freeze ana:eur":                "Did you mean: raftbank account set ACCOUNT --state frozen\n",
		"account create ana:eur --currency EUR": "Did you mean: raftbank account open\n",
		"books pnl":                             "Did you mean: raftbank books income-statement\n",
		"account pay":                           "Available commands: changes, import, list, open, set, show\n",
		"account":                               "Available commands: changes, import, list, open, set, show\n",
		"key close":                             "Available commands: change\n",
	} {
		code, _, errs := clitest.Run(nil, "", nil, strings.Fields(line)...)
		require.Equal(t, exit.Usage, code, line)
		require.Contains(t, errs, want, line)
	}
}

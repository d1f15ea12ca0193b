package accountcmd_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/tokens"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/httpapi"
	"raftbank/lab/fixtures/clitest"
)

// newRankedBank has 130 accounts in euros with balances from -20 to 20, and a richer one in dollars.
func newRankedBank(t *testing.T) *clitest.Client {
	c := clitest.NewBank(t)
	file := "name,currency,balance,credit line\nowner-1:usd,USD,900.00,0\n"
	for i := range 130 {
		file += fmt.Sprintf("owner-%d:eur-%d,EUR,%d.00,20.00\n", i%13, i, i*7%41-20)
	}
	clitest.MustRun(t, c, "account", "import", clitest.NewFile(t, "accounts.csv", file))
	return c
}

// getAs sends a request with the token of an owner, or of the whole bank.
func getAs(c httpapi.Bank, owner, target string) *httptest.ResponseRecorder {
	api := httpapi.New(httpapi.Options{Bank: c, Listen: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}, Verify: func(string) (tokens.Holder, error) {
		return tokens.Holder{Name: "app", Rights: []string{"read"}, Owner: owner, Until: time.Now().Add(time.Hour)}, nil
	}})
	r := httptest.NewRequest("GET", "http://localhost"+target, nil)
	r.Header.Set("Authorization", "Bearer token")
	w := httptest.NewRecorder()
	api.ServeHTTP(w, r)
	return w
}

// rankExport returns the first rows of an export of accounts that is sorted by balance and name.
func rankExport(t *testing.T, export, sort string, limit int) [][]string {
	rows := clitest.CSVOf(t, export)
	column := slices.Index(rows[0], "balance")
	key := func(row []string) float64 {
		balance, err := strconv.ParseFloat(row[column], 64)
		if err != nil {
			t.Fatal(err)
		}
		if sort == "-balance" {
			return -balance
		}
		return balance
	}
	rows = rows[1:]
	slices.SortFunc(rows, func(a, b []string) int { return cmp.Or(cmp.Compare(key(a), key(b)), cmp.Compare(a[0], b[0])) })
	return rows[:min(limit, len(rows))]
}

func TestRankingEqualsTheExport(t *testing.T) {
	c := newRankedBank(t)
	for _, sort := range []string{"balance", "-balance"} {
		export := clitest.MustRun(t, c, "account", "list", "--currency", "EUR", "-o", "csv")
		want := rankExport(t, export, sort, 100)
		got := clitest.CSVOf(t, clitest.MustRun(t, c, "account", "list", "--currency", "EUR", "--sort", sort, "-o", "csv"))[1:]
		if len(got) != 100 || !slices.EqualFunc(got, want, slices.Equal) {
			t.Errorf("--sort %s:\n got %v\nwant %v", sort, got, want)
		}
		for _, owner := range []string{"", "owner-1"} {
			var page struct{ Accounts []client.AccountInfo }
			if err := json.Unmarshal(getAs(c, owner, "/v1/accounts?currency=EUR&limit=7&sort="+sort).Body.Bytes(), &page); err != nil {
				t.Fatal(err)
			}
			want := rankExport(t, getAs(c, owner, "/v1/accounts?currency=EUR&format=csv").Body.String(), sort, 7)
			same := func(a client.AccountInfo, row []string) bool {
				return a.Name == row[0] && strings.HasPrefix(a.Name, owner)
			}
			if len(want) != 7 || !slices.EqualFunc(page.Accounts, want, same) {
				t.Errorf("sort=%s for the owner %q:\n got %v\nwant %v", sort, owner, page.Accounts, want)
			}
		}
	}
	if got := getAs(c, "owner-1", "/v1/accounts?currency=EUR&sort=balance&owner=owner-2").Body.String(); strings.Contains(got, "owner-2") {
		t.Errorf("an owner ranks the accounts of another: %s", got)
	}
}

func TestRankingExplainsItsLimits(t *testing.T) {
	c := clitest.NewBank(t)
	for _, x := range []struct {
		flags string
		code  int
		want  string
	}{
		{"--currency EUR --sort -balance", 0, "not a snapshot"},
		{"--sort balance", 2, "needs a currency"},
		{"--sort largest --currency EUR -o csv", 2, "invalid sort"},
		{"--currency EUR --sort balance --limit 257", 2, "at most 256 accounts"},
		{"--currency EUR --sort balance --after ann", 2, "no further pages"},
	} {
		code, text := clitest.RunLine(t, c, "account list "+x.flags)
		require.Equal(t, x.code, code, "%s: %s", x.flags, text)
		require.Contains(t, text, x.want, x.flags)
		require.NotContains(t, text, app.IncompleteLine, x.flags)
	}

	// The HTTP API has the same limits.
	for query, want := range map[string]string{
		"sort=balance":                         "needs a currency",
		"sort=balance&currency=EUR&after=ann":  "no further pages",
		"sort=balance&currency=EUR&format=csv": "an export always has the whole list",
	} {
		w := getAs(c, "", "/v1/accounts?"+query)
		require.Equal(t, 400, w.Code, query)
		require.Contains(t, w.Body.String(), want, query)
	}
}

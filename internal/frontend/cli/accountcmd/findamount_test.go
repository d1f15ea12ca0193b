package accountcmd_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/tokens"
	"raftbank/internal/frontend/httpapi"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/frontend/report"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/clitest"
)

func TestFindByAmount(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	ports, err := freeport.Take(2)
	require.NoError(t, err)
	topology := loadtest.Topology(2, 30, ports)
	defer clitest.RunServers(t, topology, t.TempDir())()
	b := &searchBank{T: t, client: clitest.AwaitBank(t, topology)}
	b.api = httpapi.New(httpapi.Options{Bank: b.client, Verify: func(token string) (tokens.Holder, error) {
		holder := tokens.Holder{Name: token, Rights: []string{"read", "transfer", "accounts"}, Until: time.Now().Add(time.Hour)}
		if token != "operator" {
			holder.Owner = token
		}
		return holder, nil
	}})

	for name, currency := range map[string]string{"mia:eur": "EUR", "mia:jpy": "JPY", "shop:eur": "EUR", "courier:eur": "EUR"} {
		b.do("operator", "PUT", "/v1/accounts/"+name, fmt.Sprintf(`{"currency":%q,"credit_line":"9000"}`, currency), http.StatusOK)
	}
	b.pay("operator", "yen", "@world", "mia:jpy", 1250, `,"reference":"yen"`)
	b.pay("operator", "lamp", "mia:eur", "shop:eur", 1250, `,"reference":"lamp"`)
	b.pay("operator", "book", "mia:eur", "shop:eur", 999, `,"reference":"book"`)
	b.do("operator", "PUT", "/v1/transfers/order", `{"reference":"order","parts":[{"from":"mia:eur","to":"shop:eur","amount":"1000"},`+
		`{"from":"mia:eur","to":"courier:eur","amount":"250"},{"from":"shop:eur","to":"@fees","amount":"30"},`+
		`{"from":"@fx","to":"@world","amount":"7","currency":"EUR"}]}`, http.StatusOK)
	for reference, amount := range map[string]int{"room": 1250, "car": 300} {
		hold := fmt.Sprintf(`{"from":"mia:eur","to":"shop:eur","amount":"%d","reference":%q,"expires_at":"2100-01-01T00:00:00Z"}`, amount, reference)
		b.do("operator", "PUT", "/v1/holds/"+reference, hold, http.StatusOK)
	}

	b.checkAmountsOverHTTP()
	b.checkSummariesAreFound()
	b.checkAmountsOnTheCommandLine()
	b.checkNetOverHTTP()
	b.checkNetOnTheCommandLine()
	b.checkHintsAtAmounts()
	b.checkOwnersTotalsSayReceived()
}

func (b *searchBank) checkAmountsOverHTTP() {
	b.expect("operator", "amount=1250&account=mia:eur", "order", "lamp")
	b.expect("operator", "amount=1250&currency=JPY&from=2020-01-01T00:00:00Z", "yen")
	b.expect("shop", "amount=1250", "lamp")
	b.expect("shop", "amount=250")

	const mias = "/v1/transfers?account=mia:eur&"
	const notMinorUnits = "query.amount: must be a positive whole number of minor units"
	b.expectAnswers([]answerCheck{
		{"operator", "/v1/holds?account=mia:eur&amount=1250", `"room"`, `"car"`},
		{"operator", mias + "amount=1250&format=csv", "lamp", "book"},
		{"operator", "/v1/holds?account=mia:eur&amount=1250&format=csv", "room", ",car,"},
	})
	for target, want := range map[string]string{
		mias + "amount=0":                         notMinorUnits,
		mias + "amount=-1250":                     notMinorUnits,
		mias + "amount=12.50":                     notMinorUnits,
		mias + "amount=01250":                     notMinorUnits,
		mias + "amount=1250&currency=JPY":         "the amount is in JPY, but the account is in EUR",
		mias + "currency=EUR":                     "only together with an amount",
		"/v1/transfers?amount=1250&owner=mia":     "needs a currency",
		"/v1/holds?amount=1&owner=mia&currency=X": "unknown currency",
		"/v1/holds?amount=1250&currency=EUR":      "needs an account, an owner or the start of a period",
	} {
		b.do("operator", "GET", target, "", http.StatusBadRequest)
		b.expectAnswers([]answerCheck{{"operator", target, want, `"next"`}})
	}
}

// checkSummariesAreFound checks that each caller finds a payment by the amount that its summary shows.
func (b *searchBank) checkSummariesAreFound() {
	for _, token := range []string{"operator", "mia", "shop", "courier"} {
		const search = "q=order&from=2020-01-01T00:00:00Z"
		r, w := httptest.NewRequest("GET", "/v1/transfers?"+search, nil), httptest.NewRecorder()
		r.Header.Set("Authorization", "Bearer "+token)
		b.api.ServeHTTP(w, r)
		var page struct {
			Transfers []struct {
				Summary struct{ Amount, Currency string }
			}
		}
		require.NoError(b, json.Unmarshal(w.Body.Bytes(), &page))
		require.Len(b, page.Transfers, 1, token)
		summary := page.Transfers[0].Summary
		b.expect(token, search+"&amount="+summary.Amount+"&currency="+summary.Currency, "order")
	}
}

func (b *searchBank) checkAmountsOnTheCommandLine() {
	find := func(args ...string) (references []string, next string) {
		code, out, errs := clitest.Run(clitest.StaysOpen{Backend: b.client}, "", nil, append([]string{"find", "-o", "json"}, args...)...)
		require.Zero(b, code, out+errs)
		var v report.Found
		require.NoError(b, json.Unmarshal([]byte(out), &v))
		for _, item := range v.Results {
			references = append(references, item.Reference)
		}
		return references, v.Next
	}

	// The amount has the decimal places of the currency that is given or implied.
	for _, x := range []struct{ args, want []string }{
		{[]string{"--amount", "12.5", "--account", "mia:eur"}, []string{"order", "lamp"}},
		{[]string{"--amount", "1250", "--account", "mia:jpy"}, []string{"yen"}},
		{[]string{"--amount", "1250", "--account", "mia:eur"}, nil},
		{[]string{"--amount", "12.50", "--owner", "shop"}, []string{"lamp"}},
		{[]string{"--amount", "9.99", "--currency", "EUR", "--from", "2020-01-01"}, []string{"book"}},
		{[]string{"--amount", "3", "--account", "mia:eur", "--holds"}, []string{"car"}},
	} {
		got, _ := find(x.args...)
		require.Equal(b, x.want, got, x.args)
	}

	// A cursor keeps the amount, and the currency for an amount that is given again.
	_, next := find("--amount", "12.50", "--currency", "EUR", "--owner", "mia", "--limit", "1")
	rest, _ := find("--cursor", next)
	require.Equal(b, []string{"lamp"}, rest)
	rest, _ = find("--cursor", next, "--amount", "12.50")
	require.Equal(b, []string{"lamp"}, rest)

	for amount, want := range map[string]string{
		"0.00": "must be a positive number", "-5": "must be a positive number", "": "must be a positive number",
		"12.505": "EUR has 2 decimal places", "12,50": "use a decimal point",
	} {
		b.run(2, want, "find", "--account", "mia:eur", "--amount", amount)
	}
	b.run(0, "12.50", "find", "--amount", "12.50 eur", "--owner", "mia")
	b.run(2, "but --currency is JPY", "find", "--amount", "12.50 EUR", "--owner", "mia", "--currency", "JPY")
	b.run(2, "needs a currency", "find", "--amount", "12.50", "--owner", "mia")
	b.run(2, "but the account is in EUR", "find", "--amount", "12", "--account", "mia:eur", "--currency", "JPY")
	b.run(2, "needs an account, an owner or the start of a period", "find", "--amount", "12.50", "--currency", "EUR")
}

// checkNetOverHTTP searches for the order, of which the shop keeps 9.70 after a fee.
func (b *searchBank) checkNetOverHTTP() {
	b.expect("operator", "net=970&account=shop:eur", "order")
	b.expect("operator", "net=970&owner=shop", "order")
	b.expect("shop", "net=970", "order")
	b.expect("shop", "net=1000")
	b.expect("mia", "net=970&currency=EUR")
	b.expectAnswers([]answerCheck{
		{"operator", "/v1/holds?account=mia:eur&net=1250", `"room"`, `"car"`},
		{"shop", "/v1/transfers?net=970&format=csv", "order", "lamp"},
	})
	for target, want := range map[string]string{
		"/v1/transfers?owner=shop&net=-970":                            "query.net: must be a positive whole number",
		"/v1/transfers?owner=shop&net=0":                               "query.net: must be a positive whole number",
		"/v1/transfers?owner=mia&net=970":                              "needs a currency",
		"/v1/transfers?from=2020-01-01T00:00:00Z&net=970&currency=EUR": "needs the account or the owner",
	} {
		b.do("operator", "GET", target, "", http.StatusBadRequest)
		b.expectAnswers([]answerCheck{{"operator", target, want, `"next"`}})
	}
}

func (b *searchBank) checkNetOnTheCommandLine() {
	b.run(0, "order", "find", "--net", "9.70", "--account", "shop:eur")
	b.run(0, "order", "find", "--amount", "2.50", "--net", "12.50 eur", "--owner", "mia")
	b.run(0, "nothing matches", "find", "--net", "9.70 EUR", "--owner", "mia")
	b.run(2, "--net is in JPY, but --amount is in EUR", "find", "--amount", "1 EUR", "--net", "1 JPY", "--owner", "mia")
	b.run(2, "omit the sign", "find", "--net", "-12.50", "--account", "mia:eur")
	b.run(2, "must be a positive number", "find", "--net", "", "--account", "mia:eur")
	b.run(2, "needs the account or the owner", "find", "--net", "9.70")
	b.run(2, "needs the account or the owner", "find", "--net", "9.70 EUR", "--from", "2020-01-01")
}

func (b *searchBank) checkHintsAtAmounts() {
	// Each search has what follows "nothing matches" on stderr, or "" if it gets no hint.
	for line, want := range map[string]string{
		"--amount 9.70 --account shop:eur":               "use --net\n",
		"--amount 9.70 --currency EUR --from 2020-01-01": "use --net with --account or --owner\n",
		"--net 10.00 --account shop:eur":                 "use --amount\n",
		"10.00 --account shop:eur -o table":              "if 10.00 is an amount, use --amount\n",
		"10.00 EUR":                                      "use --amount with --account, --owner or --from\n",
		"sofa":                                           "",
		"--amount 9.70 --account shop:eur --holds":       "",
	} {
		code, out, errs := clitest.Run(clitest.StaysOpen{Backend: b.client}, "", nil, strings.Fields("find "+line)...)
		require.Zero(b, code, errs)
		require.NotContains(b, out, "use --", line)
		hint, empty := strings.CutPrefix(errs, "nothing matches\n")
		require.True(b, empty, "%s: %s", line, errs)
		require.Contains(b, hint, want, line)
		require.Equal(b, want == "", hint == "", "%s: %s", line, hint)
	}
}

// checkOwnersTotalsSayReceived checks that Mia, who has only spent, is not shown as having paid 0.00.
func (b *searchBank) checkOwnersTotalsSayReceived() {
	header := func(args ...string) string {
		yesterday := time.Now().AddDate(0, 0, -1).Format(time.DateOnly) // the test may run at midnight
		out := clitest.MustRun(b.T, b.client, append([]string{"totals", "--from", yesterday}, args...)...)
		first, _, _ := strings.Cut(out, "\n")
		return first
	}
	require.Contains(b, header("--owner", "mia", "-o", "table"), "received")
	require.NotContains(b, header("--owner", "mia", "-o", "table"), "paid")
	require.NotContains(b, header("-o", "table"), "received")
	require.Contains(b, header("--owner", "mia", "-o", "csv"), ",paid,")
}

package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/tokens"
	"raftbank/internal/support/requestlog"
)

func TestEveryChangingRouteLogsItsIDsAndAccounts(t *testing.T) {
	const (
		note    = `"reference":"secret","metadata":{"secret":"secret"}`
		parties = "from:ann:eur,to:bob:eur"
	)
	holdKey, _ := client.TextID("hold", "", "secret-h")
	hold := holdKey.String()
	deposit := func(id, amount string) string {
		return `{"id":"` + id + `",` + note + "," + orderOf("@world bob:eur " + amount)[1:] + "\n"
	}
	steps := []struct{ request, body, want string }{
		{"PUT /v1/transfers/secret-1", orderOf("ann:eur bob:eur 60", "ann:eur @fees 7"), keyOf("secret-1") + " " + parties + ",amount:60 to:@fees,amount:7"},
		{"PUT /v1/transfers/t2", `{"parts":[{"from":"a secret","to":"bob:eur","amount":"1"}]}`, "refused to:bob:eur"},
		{"PUT /v1/transfers/t3", orderOf("carl:eur dora:eur all"), "amount:all amount:3000"},
		{"PUT /v1/transfers/t5", onlyIf(orderOf("ann:eur bob:eur 1"), "bob:eur -5 _"), "conditions:[{account:bob:eur,min:-5}]"},
		{"POST /v1/batches", deposit("b1", "1") + deposit("b2", "99999900"), keyOf("b2") + ",parts:[{from:@world,to:bob:eur,amount:99999900}]"},
		{"PUT /v1/transfers/secret-1/refunds/r", `{"all":true,` + note + `}`, keyOf("r") + " from:bob:eur,to:ann:eur,amount:60 from:@fees"},
		{"DELETE /v1/transfers/t4", "", keyOf("t4")},
		{"DELETE /v1/transfers/secret-1/text", "", keyOf("secret-1") + " " + parties},
		{"PUT /v1/holds/secret-h", `{"from":"ann:eur","to":"bob:eur","amount":"90","expires_at":"2100-01-01T00:00:00Z",` + note + `}`, hold + " " + parties + ",amount:90"},
		{"PUT /v1/holds/secret-h/expiry", `{"expires_at":"2101-01-01T00:00:00Z"}`, hold + " expires_at:2101 " + parties},
		{"PUT /v1/holds/secret-h/adjustments/a", `{"increase":"5",` + note + `}`, hold + " " + keyOf("a") + " increase:5 000000001,to:"},
		{"PUT /v1/holds/secret-h/captures/c", `{"amount":"8",` + note + `}`, hold + " " + keyOf("c") + " " + parties + ",amount:8"},
		{"PUT /v1/holds/secret-h/release", "", hold + " " + parties},
		{"DELETE /v1/holds/secret-h?from=ann:eur", "", hold + " payer:ann:eur"},
		{"DELETE /v1/holds/secret-h/text", "", hold + " " + parties},
		{"PUT /v1/accounts/eve:eur", `{"currency":"EUR","credit_line":"4","metadata":{"secret":"secret"}}`, "subject:eve:eur currency:EUR,credit_line:4,metadata:changed"},
		{"PATCH /v1/accounts/eve:eur", `{"version":1,"state":"frozen","credit_line":"0","max_balance":"none"}`, "subject:eve:eur credit_line:0,state:frozen,max_balance:none"},
		{"DELETE /v1/accounts/eve:eur/metadata", "", "subject:eve:eur"},
		{"DELETE /v1/accounts/eve:eur/text", "", "subject:eve:eur"},
		{"POST /v1/erasures", `{"accounts":["eve:eur","dora:eur"]}`, "[{subject:eve:eur},{subject:dora:eur}]"},
		{"POST /v1/books/accounts", `{"name":"@vat","type":"liability"}`, "subject:@vat type:liability"},
		{"PATCH /v1/books/accounts/@vat", `{"refundable":false,"payout":true}`, "subject:@vat refundable:false payout:true"},
		{"PUT /v1/books/groups/*:loan", `{"type":"asset"}`, "subject:*:loan type:asset"},
		{"DELETE /v1/books/groups/*:loan", "", "subject:*:loan"},
		{"PUT /v1/books/time-zone", `{"time_zone":"Europe/Berlin"}`, "time_zone:Europe/Berlin"},
		{"POST /v1/books/close", `{"through":"2020-01-31"}`, "through:2020-01-31"},
		{"POST /v1/books/reopen", `{"from":"2020-01-01"}`, "from:2020-01-01"},
		{"POST /v1/audits", "", "token:operator"},
		{"GET /v1/accounts?format=csv&owner=ann&q=secret", "", "export:csv,owner:ann"},
		{"GET /v1/audits/1/accounts", "", "export:ndjson"},
		{"POST /console/login", `{"token":"clerk"}`, "token:clerk operation:sign_in"},
	}

	// Send every request.
	var text bytes.Buffer
	log := requestlog.New(&text, func(int, error) { t.Error("lines were lost") })
	m := newLoggedMarketplace(t, log)
	tried := map[string]bool{"POST /demo/faults": true, "POST /demo/marketplace": true} // they name no payment or account
	for _, step := range steps {
		method, path, _ := strings.Cut(step.request, " ")
		r := request(method, path, step.body, "Authorization: Bearer platform")
		_, pattern := m.api.mux.Handler(r)
		if rights[pattern] == operate {
			r.Header.Set("Authorization", "Bearer operator")
		}
		tried[pattern] = true
		m.api.ServeHTTP(httptest.NewRecorder(), r)
	}
	log.Close()

	// The steps cover every route that changes something.
	for pattern, need := range rights {
		if need != open && !strings.HasPrefix(pattern, "GET") {
			require.True(t, tried[pattern], "%s has no step in this test", pattern)
		}
	}

	// Each line of the log has its ids and accounts, but no erasable text.
	lines := slices.Collect(strings.Lines(text.String()))
	for i, line := range lines[len(lines)-len(steps):] {
		require.True(t, json.Valid([]byte(line)), steps[i].request)
		require.NotContains(t, line, "secret", steps[i].request)
		for want := range strings.FieldsSeq(steps[i].want) {
			require.Contains(t, strings.ReplaceAll(line, `"`, ""), want, steps[i].request)
		}
	}
}

func TestSignInsAreLogged(t *testing.T) {
	var text bytes.Buffer
	log := requestlog.New(&text, func(int, error) { t.Error("lines were lost") })
	api := New(Options{Bank: newBank(t), Listen: loopback, Requests: log, Verify: func(token string) (tokens.Holder, error) {
		if token == "wrong" {
			return tokens.Holder{}, &client.Error{Code: client.CodeUnauthorised}
		}
		return tokens.Holder{Name: token, Rights: []string{"read"}}, nil
	}})
	for _, token := range []string{"", "shop", "sso:zoë", "wrong"} {
		api.ServeHTTP(httptest.NewRecorder(), request("GET", "/console/login", "", "Authorization: Bearer "+token))
	}
	api.ServeHTTP(httptest.NewRecorder(), request("POST", "/console/login", `{"token":"wrong"}`))
	log.Close()

	// The log has the single sign-on, and one line for both wrong tokens.
	lines := slices.Collect(strings.Lines(text.String()))
	require.Len(t, lines, 2)
	require.Contains(t, lines[0], `"token":"sso:zoë"`)
	require.Contains(t, lines[1], `"tokens_refused","items":2,`)
}

// BenchmarkLoggedBatch measures all that the log does for payments of two parts, including the writes.
func BenchmarkLoggedBatch(b *testing.B) {
	const batches, size = 20, 1000
	part := bank.Part{From: "user-4711:eur", To: "shop-12:eur", Amount: bank.Amount{Units: client.Units(1250)}}
	orders := slices.Repeat([]bank.Order{{ID: bank.ID{Key: client.NewID()}, Parts: []bank.Part{part, part}}}, size)
	path := filepath.Join(b.TempDir(), requestlog.FileName)
	b.ReportAllocs()
	for b.Loop() {
		l := &loggedRequest{log: requestlog.New(requestlog.NewFile(path, 128<<20), func(int, error) { b.Error("lines were lost") })}
		ctx := context.WithValue(b.Context(), loggedKey{}, l)
		for range batches {
			logOrders(ctx, orders)
			l.end()
		}
		l.log.Close()
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*batches*size), "ns/payment")
}

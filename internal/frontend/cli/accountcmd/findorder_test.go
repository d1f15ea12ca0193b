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

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/tokens"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/httpapi"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/skip"
)

// read returns the body of the answer to a GET.
func (b *searchBank) read(token, target string) string {
	b.Helper()
	r, w := httptest.NewRequest("GET", target, nil), httptest.NewRecorder()
	r.Header.Set("Authorization", "Bearer "+token)
	b.api.ServeHTTP(w, r)
	if w.Code != http.StatusOK {
		b.Fatalf("GET %s: status %d: %s", target, w.Code, w.Body)
	}
	return w.Body.String()
}

func (b *searchBank) decode(token, target string, v any) {
	b.Helper()
	if err := json.Unmarshal([]byte(b.read(token, target)), v); err != nil {
		b.Fatal(err)
	}
}

// customerBank has a customer and a shop on different clusters.
type customerBank struct {
	*searchBank
	mia, shop string
}

func TestFindingCustomersAndOrders(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	ports, err := freeport.Take(2)
	if err != nil {
		t.Fatal(err)
	}
	topology := loadtest.Topology(2, 20, ports)
	defer clitest.RunServers(t, topology, t.TempDir())()
	c := clitest.AwaitBank(t, topology)
	api := httpapi.New(httpapi.Options{Bank: c, Verify: func(token string) (tokens.Holder, error) {
		return tokens.Holder{Name: token, Owner: strings.TrimPrefix(token, "operator"), Rights: []string{"read", "transfer", "accounts"}, Until: time.Now().Add(time.Hour)}, nil
	}})
	mia, shop := ownerLike("mia", func(s uint32) bool { return s < 1000 }), ownerLike("shop", func(s uint32) bool { return s > 3000 })
	b := &searchBank{T: t, client: c, api: api}
	b.do("operator", "PUT", "/v1/accounts/"+mia, `{"currency":"EUR","metadata":{"email":"mia.berg@example.com","crm":"8841","tier":"gold"}}`, http.StatusOK)
	b.do("operator", "PUT", "/v1/accounts/"+shop, `{"currency":"EUR","metadata":{"email":"berg.mia@example.com","tier":"gold"}}`, http.StatusOK)
	b.pay("operator", "in", "@world", mia, 10_000, "")
	run := func(name string, test func(*customerBank)) {
		t.Run(name, func(t *testing.T) { test(&customerBank{&searchBank{T: t, client: c, api: api}, mia, shop}) })
	}
	run("accounts by metadata", (*customerBank).testAccountsByMetadata)
	run("how holds end", (*customerBank).testHowHoldsEnd)
	run("captures and refunds", (*customerBank).testRelated)
}

func (b *customerBank) testAccountsByMetadata() {
	for _, c := range []struct{ token, query, want string }{
		{"operator", "metadata[crm]=8841", b.mia},
		{"operator", "metadata[tier]=gold", b.mia + " " + b.shop},
		{"operator", "q=Mia.Berg@example.com", b.mia},
		{"operator", "metadata[crm]=884", ""},
		{b.shop, "metadata[tier]=gold", b.shop},
		{b.shop, "q=8841&prefix=mia", ""},
		{b.shop, "q=8841&owner=" + b.mia, ""},
	} {
		var names []string
		for target := "/v1/accounts?limit=1&" + c.query; target != "/v1/accounts?limit=1&after="; {
			var page struct {
				Accounts []client.AccountInfo
				Next     string
			}
			b.decode(c.token, target, &page)
			for _, a := range page.Accounts {
				names = append(names, a.Name)
			}
			target = "/v1/accounts?limit=1&after=" + page.Next
			if len(names) > 2 {
				b.Fatalf("%s as %s lists %q", c.query, c.token, names)
			}
		}
		if got := strings.Join(names, " "); got != c.want {
			b.Errorf("%s as %s lists %q, want %q", c.query, c.token, got, c.want)
		}
	}
	for _, query := range []string{"metadata=8841", "metadata[crm=1", "q=8841&at=2026-01-01T00:00:00Z"} {
		b.do("operator", "GET", "/v1/accounts?"+query, "", http.StatusBadRequest)
	}
	_, words := clitest.RunLine(b.T, b.client, "account list --words mia.berg@example.com -o csv")
	_, pairs := clitest.RunLine(b.T, b.client, "account list --metadata tier=gold --metadata crm=8841 -o csv")
	for _, text := range []string{words, pairs, b.read("operator", "/v1/accounts?format=csv&metadata[crm]=8841")} {
		if !strings.Contains(text, b.mia) || strings.Contains(text, b.shop) {
			b.Errorf("want only %s in:\n%s", b.mia, text)
		}
	}
	b.run(exit.Usage, "use KEY=VALUE", "account", "list", "--metadata", "crm")
}

func (b *customerBank) hold(id string, lasts time.Duration, more string) {
	b.Helper()
	b.do("operator", "PUT", "/v1/holds/"+id, fmt.Sprintf(`{"from":%q,"to":%q,"amount":"500","expires_at":%q%s}`,
		b.mia, b.shop, time.Now().Add(lasts).Format(time.RFC3339), more), http.StatusOK)
}

func (b *customerBank) testHowHoldsEnd() {
	b.hold("expired", 4*time.Second, "")
	for _, id := range []string{"captured", "released", "active"} {
		b.hold(id, time.Hour, "")
	}
	b.do("operator", "PUT", "/v1/holds/captured/captures/all", `{"amount":"500"}`, http.StatusOK)
	b.do("operator", "PUT", "/v1/holds/released/captures/some", `{"amount":"100"}`, http.StatusOK)
	b.do("operator", "PUT", "/v1/holds/released/release", "", http.StatusOK)
	for after, ended, pages := "", 0, 0; ended < 3; pages++ { // the feed waits for the expiry
		if pages == 6 {
			b.Fatalf("only %d holds have ended", ended)
		}
		var page struct {
			Events []struct{ Hold bank.Hold }
			Next   string
		}
		b.decode("operator", "/v1/events/page?types=hold_ended&wait=10"+after, &page)
		for _, e := range page.Events {
			ended++
			if e.Hold.EndedBy != e.Hold.ID {
				b.Errorf("the event has the hold %+v", e.Hold)
			}
		}
		after = "&after=" + page.Next
	}
	for _, id := range []string{"captured", "released", "expired"} {
		want := `"ended_by":"` + id + `"`
		for _, target := range []string{"/v1/holds/" + id, "/v1/holds?q=" + id} {
			if text := b.read("operator", target); !strings.Contains(text, want) || !strings.Contains(text, `"status":"ended"`) {
				b.Errorf("%s: %s, want %s", target, text, want)
			}
		}
		b.run(exit.OK, want, "hold", "show", id, "-o", "json")
		b.run(exit.OK, want, "find", "--holds", id, "-o", "json")
	}
	if text := b.read("operator", "/v1/holds/active"); strings.Contains(text, "ended_by") {
		b.Errorf("an active hold says how it ended: %s", text)
	}
}

func (b *customerBank) testRelated() {
	b.pay("operator", "sale", b.mia, b.shop, 100, `,"metadata":{"order":"4711"}`)
	b.do("operator", "PUT", "/v1/transfers/sale/refunds/back-1", `{"amount":"30","reference":"torn"}`, http.StatusOK)
	b.hold("stay", time.Hour, `,"metadata":{"order":"4712"}`)
	for i := range 21 {
		b.do("operator", "PUT", fmt.Sprint("/v1/holds/stay/captures/night-", i), fmt.Sprintf(`{"amount":"10","reference":"night%d"}`, i), http.StatusOK)
	}
	b.do("operator", "PUT", "/v1/transfers/night-20/refunds/back-2", `{"amount":"4","reference":"noisy"}`, http.StatusOK)

	for _, token := range []string{"operator", b.mia, b.shop} {
		var page struct {
			Transfers []bank.Payment
			Holds     []bank.Hold
		}
		b.decode(token, "/v1/transfers?metadata[order]=4711&related=true", &page)
		require.Len(b, page.Transfers, 1, token)
		refunds := page.Transfers[0].Refunds.Refunds
		require.Len(b, refunds, 1, token)
		require.Equal(b, "torn", refunds[0].Reference, token)

		// A hold comes with its newest 20 captures, and their refunds.
		b.decode(token, "/v1/holds?metadata[order]=4712&related=true", &page)
		require.Len(b, page.Holds, 1, token)
		captures := page.Holds[0].Captures
		require.Len(b, captures, 20, token)
		require.Len(b, captures[0].Refunds.Refunds, 1, token)
		b.expect(token, "after="+page.Holds[0].MoreCaptures, "night0")
	}
	b.do("operator", "GET", "/v1/transfers?related=true&format=csv", "", http.StatusBadRequest)

	b.run(exit.OK, "add --related", "find", "--metadata", "order=4711", "-o", "table")
	b.run(exit.OK, "torn", "find", "--metadata", "order=4711", "--related", "-o", "table")
	b.run(exit.OK, "add --holds --related", "find", "4712", "-o", "table")
	for _, want := range []string{"capture", "noisy", "older captures: raftbank find --cursor "} {
		b.run(exit.OK, want, "find", "4712", "--holds", "--related", "-o", "table")
	}
	b.run(exit.OK, `"reference":"noisy"`, "find", "4712", "--holds", "--related", "-o", "json")
	b.run(exit.OK, `"sent_id":"back-2"`, "find", "4712", "--holds", "--related", "-o", "json")
	b.run(exit.Usage, "use --hold or --refund-of", "find", "4711", "--related", "-o", "csv")
}

package accountcmd_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/client/tokens"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/httpapi"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/clitest"
)

// searchBank is a bank of three real clusters behind the HTTP API. A token is the name of its owner,
// or "operator".
type searchBank struct {
	*testing.T
	client *clitest.Client
	api    http.Handler
}

// found is an answer of the routes for search and totals.
type found struct {
	Transfers, Holds []struct {
		ID, Key, Status, Reference string
		Parts                      []struct{ From, To string }
	}
	Totals         []client.PeriodTotal
	Next           string
	Silent, Behind []string
}

func (b *searchBank) do(token, method, target, body string, wantStatus int) (v found) {
	b.Helper()
	r, w := httptest.NewRequest(method, target, strings.NewReader(body)), httptest.NewRecorder()
	r.Header.Set("Authorization", "Bearer "+token)
	r.Header.Set("Content-Type", "application/json")
	b.api.ServeHTTP(w, r)
	if w.Code != wantStatus {
		b.Fatalf("%s %s: status %d, want %d: %s", method, target, w.Code, wantStatus, w.Body)
	}
	if err := json.Unmarshal(w.Body.Bytes(), &v); err != nil {
		b.Fatal(err)
	}
	return v
}

func (b *searchBank) pay(token, id, from, to string, amount int, more string) {
	b.Helper()
	b.do(token, "PUT", "/v1/transfers/"+id, fmt.Sprintf(`{"parts":[{"from":%q,"to":%q,"amount":"%d"}]%s}`, from, to, amount, more), http.StatusOK)
}

// expect follows the cursors of a search in pages of two, and compares the references.
func (b *searchBank) expect(token, query string, want ...string) {
	b.Helper()
	var got []string
	for target := "/v1/transfers?limit=2&" + query; ; {
		page := b.do(token, "GET", target, "", http.StatusOK)
		for _, t := range page.Transfers {
			got = append(got, t.Reference)
			if t.Status != "committed" {
				b.Errorf("%s: %+v is not committed", query, t)
			}
		}
		if page.Next != "" && len(got) >= len(want) {
			b.Errorf("%s as %s has a next page after %q", query, token, got)
		}
		target = "/v1/transfers?limit=2&after=" + page.Next
		if page.Next == "" {
			break
		}
	}
	if !slices.Equal(got, want) {
		b.Errorf("%s as %s found %q, want %q", query, token, got, want)
	}
}

func (b *searchBank) run(wantCode int, wantText string, args ...string) {
	b.Helper()
	code, out, errs := clitest.Run(clitest.StaysOpen{Backend: b.client}, "", nil, args...)
	if code != wantCode || !strings.Contains(out+errs, wantText) {
		b.Errorf("%v: exit %d, want %d with %q:\n%s%s", args, code, wantCode, wantText, out, errs)
	}
}

// ownerLike returns an owner's name that starts with prefix, and whose series passes test. The
// series determines which cluster has the owner's accounts.
func ownerLike(prefix string, test func(series uint32) bool) string {
	for n := 0; ; n++ {
		if name := fmt.Sprint(prefix, n); test(shard.SeriesOf(name)) {
			return name
		}
	}
}

func TestSearchAndTotals(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	ports, err := freeport.Take(3)
	if err != nil {
		t.Fatal(err)
	}
	topology := loadtest.Topology(3, 30, ports)
	defer clitest.RunServers(t, topology, t.TempDir())()
	b := &searchBank{T: t, client: clitest.AwaitBank(t, topology)}
	b.api = httpapi.New(httpapi.Options{Bank: b.client, Verify: func(token string) (tokens.Holder, error) {
		return tokens.Holder{Name: token, Owner: strings.TrimPrefix(token, "operator"), Rights: []string{"read", "transfer", "accounts"}, Until: time.Now().Add(time.Hour)}, nil
	}})
	// The customers and the shop are on three clusters, and the rival has the shop's series.
	mia, noah := ownerLike("mia", func(s uint32) bool { return s < 1000 }), ownerLike("noah", func(s uint32) bool { return s > 3000 })
	shop := ownerLike("shop", func(s uint32) bool { return s > 1500 && s < 2500 })
	rival := ownerLike("rival", func(s uint32) bool { return s == shard.SeriesOf(shop) })
	yesterday := time.Now().UTC().AddDate(0, 0, -1).Format(time.DateOnly)
	for _, name := range []string{mia, noah, shop, rival} {
		b.do("operator", "PUT", "/v1/accounts/"+name, `{"currency":"EUR"}`, http.StatusOK)
	}
	b.pay("operator", "in-1", "@world", mia, 1000, `,"reference":"top-up"`)
	b.pay("operator", "in-2", "@world", noah, 1000, "")
	b.pay(mia, "order-9", mia, shop, 100, `,"reference":"Café #4711","metadata":{"order":"4711","a[0]":"x"}`)
	b.expect("operator", "q=4711", "Café #4711") // the payment can be found without a delay
	between := url.QueryEscape(time.Now().Format(time.RFC3339Nano))
	b.pay(noah, "order-9", noah, rival, 20, `,"reference":"secret 4711"`)
	b.do("operator", "PUT", "/v1/transfers/split", fmt.Sprintf(`{"reference":"INV/2026/4711","parts":[{"from":%q,"to":%q,"amount":"30"},
		{"from":%[1]q,"to":%[3]q,"amount":"4"},{"from":%[2]q,"to":"@fees","amount":"1"}]}`, noah, shop, rival), http.StatusOK)
	b.do(mia, "PUT", "/v1/transfers/big", fmt.Sprintf(`{"reference":"4711","parts":[{"from":%q,"to":%q,"amount":"9999"}]}`, mia, shop), http.StatusUnprocessableEntity)
	b.do(mia, "PUT", "/v1/holds/stay", fmt.Sprintf(`{"from":%q,"to":%q,"amount":"50","reference":"two nights","expires_at":%q}`,
		mia, shop, time.Now().Add(time.Hour).Format(time.RFC3339)), http.StatusOK)
	holds := b.do(shop, "GET", "/v1/holds?q=nights", "", http.StatusOK).Holds
	if len(holds) != 1 || len(b.do(rival, "GET", "/v1/holds?q=nights", "", http.StatusOK).Holds) != 0 {
		t.Fatalf("only the shop must find its hold, and found %+v", holds)
	}
	b.do(shop, "PUT", "/v1/holds/"+holds[0].Key+"/captures/night-1", `{"amount":"25","reference":"first night"}`, http.StatusOK)

	b.checkDeclines(mia, shop)
	b.checkDeclinedTransfers(mia, shop, rival)
	b.expect("operator", "", "first night", "INV/2026/4711", "secret 4711", "Café #4711", "", "top-up")
	b.expect("operator", "reference=4711", "INV/2026/4711", "secret 4711", "Café #4711")
	b.expect("operator", "q=CAFE+4711", "Café #4711")
	b.expect("operator", "q=order-9", "secret 4711", "Café #4711")
	b.expect("operator", "q=%23")
	b.expect("operator", "metadata[order]=4711&metadata[a[0]]=x", "Café #4711")
	b.expect("operator", "metadata[order]=471")
	b.expect("operator", "account=@fees", "INV/2026/4711")
	b.expect("operator", "q=4711&from="+between, "INV/2026/4711", "secret 4711")
	b.expect("operator", "q=4711&to="+between, "Café #4711")
	b.expect("operator", "owner="+rival, "INV/2026/4711", "secret 4711")
	for _, query := range []string{"metadata=4711", "metadata[order=1", "after=abc", "owner=Not:one", "q=" + strings.Repeat("a", 257)} {
		b.do("operator", "GET", "/v1/transfers?"+query, "", http.StatusBadRequest)
	}

	b.expect(shop, "", "first night", "INV/2026/4711", "Café #4711")
	b.expect(shop, "q=4711", "INV/2026/4711", "Café #4711")
	b.expect(shop, "hold="+holds[0].Key, "first night")
	b.expect(shop, "q=secret")
	b.expect(shop, "q=order-9") // only its sender knows it by that id
	b.expect(mia, "q=order-9", "Café #4711")
	secret := b.do("operator", "GET", "/v1/transfers?q=secret", "", http.StatusOK).Transfers[0].Key
	b.expect(shop, "q="+secret)
	b.expect(rival, "q="+secret, "secret 4711")
	b.expect(shop, "after="+b.do("operator", "GET", "/v1/transfers?limit=1&owner="+rival, "", http.StatusOK).Next)
	if parts := b.do(rival, "GET", "/v1/transfers?q=inv", "", http.StatusOK).Transfers[0].Parts; len(parts) != 1 || parts[0].To != rival {
		t.Errorf("the rival sees the parts %+v; want only the part that pays the rival", parts)
	}
	b.do(shop, "GET", "/v1/transfers?account="+rival, "", http.StatusNotFound)
	b.do(shop, "GET", "/v1/transfers?owner="+rival, "", http.StatusForbidden)
	b.do(shop, "GET", "/v1/totals?owner="+rival, "", http.StatusForbidden)

	b.pay(mia, "last", mia, shop, 7, "")
	for token, want := range map[string]int{"operator": 186, shop: 162, rival: 24, "nobody": 0} {
		volume := 0
		for _, total := range b.do(token, "GET", "/v1/totals?time_zone=Asia/Kathmandu&interval=15m&from="+yesterday, "", http.StatusOK).Totals {
			n, _ := client.ParseAmount(total.Volume)
			volume += int(n.Lo)
		}
		if volume != want {
			t.Errorf("%s has the volume %d, want %d", token, volume, want)
		}
	}

	b.do("operator", "DELETE", "/v1/transfers/"+secret+"/text", "", http.StatusOK)
	b.expect("operator", "q=secret")
	b.expect(noah, "q=order-9", "") // the id index still has it
	b.run(exit.OK, shop+"\t1.00\tEUR\tCafé_#4711", "find", "cafe", "4711")
	b.run(exit.OK, "older results: raftbank find --cursor ", "find", "4711", "--limit", "1")
	b.run(exit.OK, `"reference":"two nights"`, "find", "--holds", "--account", mia, "-o", "json")
	b.run(exit.OK, "nothing matches", "find", "--metadata", "order=1")
	b.run(exit.Refused, "there is no hold nope", "find", "--hold", "nope")
	b.do("operator", "GET", "/v1/transfers?hold=nope", "", http.StatusNotFound)
	b.run(exit.Refused, "raftbank find 4711; to make sure", "get-transfer", "4711")
	b.run(exit.OK, "the owner boks has no accounts", "totals", "--owner", "boks")
	b.run(exit.OK, "the owner boks has no accounts", "find", "--owner", "boks")
	b.run(exit.Usage, "use KEY=VALUE", "find", "--metadata", "order")
	b.run(exit.OK, "date,currency,payments,refunds,paid,refunded,volume,fees,top_ups,payouts,to_asset,", "totals", "--from", yesterday, "-o", "csv")
	b.run(exit.Usage, "the limit for the interval day is 366", "totals", "--from", "2020-01-01")

	// A refused transfer is not in its payer's statement, but its text can be in the payee's.
	b.run(exit.Refused, "", "transfer", noah, shop, "9999", "--id", "refused-2", "--reference", "Schmidt")
	b.run(exit.OK, "erased", "erase", "--account", noah, "--statement-only")
	b.run(exit.OK, "Schmidt", "history", shop, "-o", "csv")
	b.run(exit.OK, "erased", "erase", "--account", noah)
	if _, text := clitest.RunLine(t, b.client, "history "+shop+" -o csv"); strings.Contains(text, "Schmidt") || !strings.Contains(text, "first night") {
		t.Errorf("only the text of %s must be erased:\n%s", noah, text)
	}
}

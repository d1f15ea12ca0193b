package httpapi

import (
	"regexp"
	"strings"
	"testing"
)

func TestLimitedTokenPaysWithinItsLimits(t *testing.T) {
	m := newMarketplace(t)
	m.want("platform", "PUT /v1/accounts/ann:jpy", `{"currency":"JPY"}`, 200)
	const good = `{"parts":[{"from":"bob:eur","to":"dora:eur","amount":"2000"}]`
	for _, order := range []string{
		orderOf("bob:eur dora:eur 2001"),
		orderOf("bob:eur nobody:eur 2001"),
		orderOf("bob:eur dora:eur all"),
		orderOf("bob:eur @fees 1"),
		orderOf("ann:eur dora:eur 1"),
		orderOf("@world dora:eur 1"),
		orderOf("nobody:eur dora:eur 1"),
		orderOf("bob:eur dora:eur 1", "bob:eur dora:eur 1"),
		good + `,"force":true}`,
		good + `,"overdraw":true}`,
		good + `,"effective_date":"2023-11-14"}`,
	} {
		m.want("kim", "PUT /v1/transfers/sorry", order, 403, "!token create")
		m.want("kim", "POST /v1/batches", `{"transfers":[`+good+`,"id":"first"},{"id":"sorry",`+order[1:]+`]}`, 403)
	}
	m.want("top-up", "PUT /v1/transfers/sorry", orderOf("@world ann:jpy 1"), 403, "up to 20 EUR")
	m.want("kim", "GET /v1/accounts/dora:eur", "", 200, `"balance":"0"`)

	// None of the refusals above has used up its id.
	m.want("kim", "PUT /v1/transfers/sorry", good+"}", 200, "committed")
	m.want("kim", "POST /v1/batches", `{"transfers":[`+good+`,"id":"first"}]}`, 200, "committed")
	m.want("top-up", "PUT /v1/transfers/card", orderOf("@world dora:eur 2000"), 200)
	m.want("kim", "GET /v1/accounts/dora:eur", "", 200, `"balance":"6000"`)
}

func TestLimitedTokenGainsNoOtherRoute(t *testing.T) {
	m := newMarketplace(t)
	tried := 0
	for route, need := range rights {
		if need == open || need == read || route == "PUT /v1/transfers/{id}" || route == "POST /v1/batches" {
			continue
		}
		method, path, _ := strings.Cut(regexp.MustCompile(`{[^}]*}`).ReplaceAllString(route, "order"), " ")
		status := func(token string) int {
			got, _, _ := send(t, m.api, request(method, path, orderOf("bob:eur dora:eur 1"), "Authorization: Bearer "+token))
			return got
		}
		got := status("kim")
		if want := status("reader"); got != want {
			t.Errorf("%s: status %d, but %d with the right read alone", route, got, want)
		}
		if got == 403 {
			tried++
		}
	}
	if tried < 15 {
		t.Errorf("only %d routes were forbidden", tried)
	}
	m.want("kim", "GET /v1/accounts/bob:eur", "", 200, `"available":"6000"`)
}

package httpapi

import (
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/tokens"
)

// idToken returns a token whose signature tells signOnAPI which result to return for it.
func idToken(kind string) string {
	return "e30." + base64.RawURLEncoding.EncodeToString([]byte(`{"aud":"bank"}`)) + "." + kind
}

func signOnAPI(b Bank) *API {
	refused := &client.Error{Code: client.CodeUnauthorised, Message: "refused"}
	bank := func(token string) (tokens.Holder, error) {
		if token != "shop" {
			return tokens.Holder{}, refused
		}
		return tokens.Holder{Name: "shop", Rights: []string{"read"}}, nil
	}
	provider := func(token string) (tokens.Holder, error) {
		switch token {
		case idToken("reader"):
			return tokens.Holder{Name: "sso:ana", Rights: []string{"read"}, Until: time.Now().Add(time.Minute)}, nil
		case idToken("guest"):
			return tokens.Holder{Name: "sso:ben"}, nil
		case idToken("expired"):
			return tokens.Holder{}, refused
		}
		return tokens.Holder{}, &client.Error{Code: client.CodeUnavailable, Message: "outage"}
	}
	describe := func(token string) string { return "Groups of " + strings.TrimPrefix(token, idToken("")) }
	return New(Options{Bank: b, Verify: bank, SignOn: &SignOn{Verify: provider, DescribeGroups: describe, SignOutURL: "/out"}})
}

func TestSignOn(t *testing.T) {
	const login, own = "GET /console/login", "Sec-Fetch-Site: same-origin"
	api := signOnAPI(newBank(t))
	for _, x := range []struct {
		route, token, header string
		status               int
		says, signOut        string
	}{
		{login, idToken("reader"), own, 200, "sso:ana", "/out"},
		{login, idToken("guest"), own, 403, "no group", "/out"},
		{login, idToken("guest"), own, 403, "Groups of guest", "/out"},
		{login, idToken("reader"), "Cookie: " + strings.Repeat("c", 111<<10), 200, "sso:ana", "/out"},
		{login, idToken("reader"), "Cookie: " + strings.Repeat("c", 112<<10), 431, "the limit is 114688", "/out"},
		{"PUT /v1/transfers/a", idToken("reader"), own, 403, "Groups of reader", ""},
		{login, idToken("expired"), own, 401, "refused", "/out"},
		{login, idToken("new key"), own, 503, "outage", "/out"},
		{login, "shop", own, 200, "shop", ""},
		{login, "e30.e30.revoked", own, 401, "refused", ""},
		{login, "", "X-Forwarded-User: ana", 401, "requires a token", ""},
		{"GET /readyz", idToken("new key"), own, 200, "ok", ""},
		{"PUT /v1/transfers/a", idToken("reader"), own, 403, "the groups of sso:ana", ""},
		{"PUT /v1/transfers/a", idToken("reader"), "Sec-Fetch-Site: cross-site", 403, "another origin", ""},
		{"GET /v1/accounts/1", idToken("reader"), "Sec-Fetch-Site: cross-site", 403, "another origin", ""},
		{"GET /v1/accounts/1", idToken("reader"), "Sec-Fetch-Site: same-site", 403, "another origin", ""},
		{"GET /v1/accounts/1", idToken("reader"), "Origin: https://wiki.example", 403, "another origin", ""},
		{"GET /v1/accounts/1", "shop", "Sec-Fetch-Site: cross-site", 200, "balance", ""},
	} {
		method, path, _ := strings.Cut(x.route, " ")
		w := httptest.NewRecorder()
		api.ServeHTTP(w, request(method, path, "", "Authorization: Bearer "+x.token, x.header))
		require.Equal(t, x.status, w.Code, "%s, %s, %.40s", x.route, x.token, x.header)
		require.Contains(t, w.Body.String(), x.says, "%s, %s, %.40s", x.route, x.token, x.header)
		require.Equal(t, x.signOut, w.Header().Get(signOutHeader), "%s, %s, %.40s", x.route, x.token, x.header)
	}
	status, text, _ := send(t, api, request("POST", "/console/login", `{"token":"`+idToken("reader")+`"}`))
	require.Equal(t, http.StatusBadRequest, status, "an ID token in the sign-in form: %s", text)
}

func TestSignOnRequestEndsWithItsToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := signOnAPI(&feed{})
		api.HandleFunc("GET /console/live", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
		start := time.Now()
		api.ServeHTTP(httptest.NewRecorder(), request("GET", "/console/live", "", "Authorization: Bearer "+idToken("reader")))
		if took := time.Since(start); took != time.Minute {
			t.Errorf("the request lasted %s; want one minute", took)
		}
	})
}

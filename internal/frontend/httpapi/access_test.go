package httpapi

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/tokens"
	"raftbank/internal/core/txn"
	"raftbank/internal/network/keys"
)

// externalRoutes are the routes that other packages add with HandleFunc.
var externalRoutes = []string{"GET /{$}", "GET /metrics", "GET /performance",
	"GET /console", "GET /console/", "GET /console/live", "GET /console/in-doubt", "GET /console/owed", "GET /console/activity", "GET /console/zones", "GET /console/seen/{id}", "GET /demo", "POST /demo/faults",
	"GET /demo/consensus", "GET /demo/recording", "POST /demo/marketplace"}

// TestEveryRouteHasARight checks that every entry of rights is served, and that a route without an
// entry cannot be registered.
func TestEveryRouteHasARight(t *testing.T) {
	api := newAPI(newBank(t))
	for _, pattern := range externalRoutes {
		api.HandleFunc(pattern, func(http.ResponseWriter, *http.Request) {})
	}
	for pattern := range rights {
		method, path, ok := strings.Cut(pattern, " ")
		if !ok {
			method, path = "GET", "/nowhere"
		}
		if _, got := api.mux.Handler(request(method, strings.TrimSuffix(path, "{$}"), "")); got != pattern {
			t.Errorf("%s is in the table, and %q serves it", pattern, got)
		}
	}
	defer func() {
		if recover() == nil {
			t.Error("a route without a right was registered")
		}
	}()
	api.HandleFunc("GET /v1/secrets", func(http.ResponseWriter, *http.Request) {})
}

// An open bank requires a loopback address and a local Host header, and refuses changes that come
// from a page of another site.
func TestOpenBankServesOnlyLocalCallers(t *testing.T) {
	for _, x := range []struct {
		listen  string
		headers []string
		path    string
		want    int
	}{
		{"127.0.0.1", nil, "/v1/accounts/1", 200},
		{"::1", []string{"Host: [::1]:9000"}, "/v1/accounts/1", 200},
		{"127.0.0.1", []string{"Host: 127.0.0.1"}, "/v1/accounts/1", 200},
		{"127.0.0.1", []string{"Host: LOCALHOST"}, "/v1/accounts/1", 200},
		{"127.0.0.1", []string{"Host: evil.example:9000"}, "/v1/accounts/1", 403},
		{"127.0.0.1", []string{"Host: localhost.evil.example"}, "/v1/accounts/1", 403},
		{"127.0.0.1", []string{"Host: 10.0.0.1:9000"}, "/v1/accounts/1", 403},
		{"127.0.0.1", []string{"Host: evil.example"}, "/livez", 200},
		{"0.0.0.0", nil, "/v1/accounts/1", 403},
		{"::", nil, "/v1/accounts/1", 403},
		{"10.0.0.1", nil, "/v1/accounts/1", 403},
		{"0.0.0.0", nil, "/readyz", 200},
		{"0.0.0.0", nil, "/docs", 200},
	} {
		api := New(Options{Bank: newBank(t), Listen: &net.TCPAddr{IP: net.ParseIP(x.listen)}})
		got, text, _ := send(t, api, request("GET", x.path, "", x.headers...))
		require.Equal(t, x.want, got, "on %s, %v, %s: %s", x.listen, x.headers, x.path, text)
	}

	// A batch from a page of another site sends nothing.
	b := newBank(t)
	for _, h := range []string{"Sec-Fetch-Site: cross-site", "Origin: http://evil.example"} {
		_, _, p := send(t, newAPI(b), request("POST", "/v1/batches", `{"id":"`+idA+`",`+five[1:], h))
		require.NotNil(t, p, h)
		require.Equal(t, codeForbidden, p.Code, h)
		require.Nil(t, b.sent, h)
	}
}

// newProtectedAPI returns the API of a protected bank, with all routes of the program. sign creates
// tokens of this bank, and foreign those of another bank. A token expires at now plus age.
func newProtectedAPI(t *testing.T, b Bank) (api *API, sign, foreign func(rights string, age time.Duration) string) {
	t.Helper()
	authority := func(bank byte) (*keys.Authority, func(string, time.Duration) string) {
		a := keys.New(&txn.KeyRing{Bank: txn.BankID{bank}, Keys: []txn.Key{{ID: 1, Secret: [32]byte{bank}}}})
		return a, func(rights string, age time.Duration) string {
			r, err := keys.ParseRights(rights)
			if err != nil {
				t.Fatal(err)
			}
			until := time.Now().Add(age)
			text, err := a.Sign(keys.Token{Name: "tester", Rights: r, From: until.Add(-48 * time.Hour), Until: until})
			if err != nil {
				t.Fatal(err)
			}
			return text
		}
	}
	own, sign := authority(1)
	_, foreign = authority(2)
	verify := func(token string) (tokens.Holder, error) {
		k, err := own.Check(token, time.Now())
		if err != nil {
			return tokens.Holder{}, &client.Error{Code: client.CodeUnauthorised, Message: err.Error()}
		}
		return tokens.Holder{Name: k.Name, Rights: k.Rights.Names(), Until: k.Until}, nil
	}
	api = New(Options{Bank: b, Listen: &net.TCPAddr{IP: net.IPv4zero}, Verify: verify})
	for _, pattern := range externalRoutes {
		api.HandleFunc(pattern, func(http.ResponseWriter, *http.Request) {})
	}
	return api, sign, foreign
}

// Each route gets missing, invalid and insufficient tokens, and then a valid one.
func TestProtectedRoutesRequireATokenWithTheirRight(t *testing.T) {
	b := newBank(t)
	api, sign, foreign := newProtectedAPI(t, b)
	// For each required right, another right that does not include it. Every right includes "read".
	without := map[right]string{refund: "operate", transfer: "refund", operate: "accounts", accounts: "support", release: "refund", freeze: "transfer"}
	for pattern, need := range rights {
		method, path, _ := strings.Cut(pattern, " ")
		if need == open {
			continue
		}
		path = strings.NewReplacer("{id}", idA, "{account}", "1").Replace(path)
		for _, x := range []struct {
			header, code, detail string
		}{
			{"", codeUnauthorized, "this bank requires a token"},
			{"Basic dTpw", codeUnauthorized, "this bank requires a token"},
			{"Bearer", codeUnauthorized, "this bank requires a token"},
			{"Bearer eyJ", codeUnauthorized, "not a valid raftbank token"},
			{"Bearer " + sign("accounts", time.Hour) + "A", codeUnauthorized, "signature is invalid"},
			{"Bearer " + sign("accounts", -time.Hour), codeUnauthorized, "has expired"},
			{"Bearer " + sign("accounts", 72*time.Hour), codeUnauthorized, "not valid yet"},
			{"Bearer " + foreign("accounts", time.Hour), codeUnauthorized, "belongs to another bank"},
			{"Bearer " + sign(cmp.Or(without[need], "read"), time.Hour), codeForbidden, "requires the right " + string(need)},
		} {
			if need == read && x.code == codeForbidden {
				continue
			}
			r := request(method, path, "", "Authorization: "+x.header)
			status, text, p := send(t, api, r)
			which := fmt.Sprintf("%s with %q: %d %s", pattern, x.header, status, text)
			require.NotNil(t, p, which)
			require.Equal(t, x.code, p.Code, which)
			require.Contains(t, p.Detail, x.detail, which)
			if x.detail != "not valid yet" { // then a new token would not help
				require.Contains(t, p.Detail, "raftbank token create", which)
			}
		}
		if pattern == "GET /v1/events" { // it would wait for events
			continue
		}

		// With the right, the request is admitted, although it may fail for another reason.
		_, _, p := send(t, api, request(method, path, "", "Authorization: bearer "+sign(need.alternatives()[0], time.Hour)))
		if p != nil {
			require.NotEqual(t, 401, p.Status, "%s with the right %s", pattern, need)
			require.NotEqual(t, 403, p.Status, "%s with the right %s", pattern, need)
		}
	}
	require.Nil(t, b.sent, "money moved")

	// The OpenAPI document and the health check need no token.
	_, text, _ := send(t, api, request("GET", "/v1/openapi.json", ""))
	for _, want := range []string{`"securitySchemes":{"token":{`, `"scheme":"bearer"`, `"security":[{"token":["transfer"]}]`} {
		require.Contains(t, text, want)
	}
	status, _, _ := send(t, api, request("GET", "/livez", ""))
	require.Equal(t, 200, status, "/livez")
}

// TestLogin exchanges a token for a cookie and its key.
// They must grant the same rights as the token, and other sites must not be able to use them.
func TestLogin(t *testing.T) {
	b := newBank(t)
	api, sign, foreign := newProtectedAPI(t, b)
	login := func(token string, headers ...string) (*http.Cookie, *httptest.ResponseRecorder) {
		w := httptest.NewRecorder()
		api.ServeHTTP(w, request("POST", "/console/login", `{"token":"`+token+`"}`, headers...))
		for _, c := range w.Result().Cookies() {
			return c, w
		}
		return nil, w
	}

	// A bad token or another site gets no cookie.
	for _, x := range []struct {
		token, header string
		want          int
	}{
		{"", "", 401}, {"eyJ", "", 401}, {foreign("read", time.Hour), "", 401}, {sign("read", -time.Hour), "", 401},
		{strings.Repeat("a", maxLoginBytes), "", 400},
		{sign("read", time.Hour), "Origin: https://evil.example", 403}, // that site could watch what the user does with its token
		{sign("read", time.Hour), "Sec-Fetch-Site: same-site", 403},
	} {
		c, w := login(x.token, cmp.Or(x.header, "X: y"))
		require.Nil(t, c, "%.20q, %s", x.token, x.header)
		require.Equal(t, x.want, w.Code, "%.20q, %s", x.token, x.header)
	}

	// A valid token gets a cookie that scripts cannot read, and that expires with the token.
	c, w := login(sign("transfer", time.Hour))
	require.Equal(t, 200, w.Code)
	require.NotNil(t, c)
	require.Equal(t, "__Host-raftbank", c.Name)
	require.True(t, c.HttpOnly)
	require.True(t, c.Secure)
	require.Equal(t, http.SameSiteStrictMode, c.SameSite)
	require.Equal(t, "/", c.Path)
	require.Empty(t, c.Domain)
	require.WithinDuration(t, time.Now().Add(time.Hour+keepExpiredCookie), c.Expires, time.Minute)

	// The cookie has the token's rights, but only the bank's own pages can pay with it.
	cookie := "Cookie: " + c.Name + "=" + c.Value
	key := cookieKeyHeader + ": " + keyIn(t, w)
	_, text, _ := send(t, api, request("GET", "/console/login", "", cookie, key))
	require.Contains(t, text, `"name":"tester","rights":["read","transfer"]`, "wrong signed-in user")
	for _, x := range []struct {
		method, path, body, header string
		want                       int
	}{
		{"GET", "/v1/accounts/1", "", "X: y", 200},
		{"GET", "/v1/accounts/1", "", "Authorization: Bearer eyJ", 401}, // the header takes precedence over the cookie
		{"POST", "/v1/audits", "", "X: y", 403},
		{"PUT", "/v1/transfers/" + idA, five, "Origin: https://evil.example", 403},
		{"PUT", "/v1/transfers/" + idA, five, "Sec-Fetch-Site: cross-site", 403},
		{"PUT", "/v1/transfers/" + idA, five, "Sec-Fetch-Site: same-site", 403},
		{"PUT", "/v1/transfers/" + idA, five, "Sec-Fetch-Site: same-origin", 200},
	} {
		got, text, _ := send(t, api, request(x.method, x.path, x.body, cookie, key, x.header))
		require.Equal(t, x.want, got, "%s %s, %s: %s", x.method, x.path, x.header, text)
	}
	require.Len(t, b.sent, 1)

	// Logging out deletes the cookie.
	w = httptest.NewRecorder()
	api.ServeHTTP(w, request("POST", "/console/logout", "", cookie))
	cookies := w.Result().Cookies()
	require.Len(t, cookies, 1)
	require.Negative(t, cookies[0].MaxAge)
	require.Empty(t, cookies[0].Value)
	require.Equal(t, cookieName, cookies[0].Name)
}

// An open stream must not give access to events beyond the token's lifetime.
func TestStreamEndsWhenItsTokenExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api, sign, _ := newProtectedAPI(t, &feed{})
		start := time.Now()
		send(t, api, request("GET", "/v1/events", "", "Authorization: Bearer "+sign("read", time.Minute)))
		if took := time.Since(start); took != time.Minute {
			t.Errorf("the stream ended after %s, but its token expired after a minute", took)
		}
	})
}

package httpapi

import (
	"cmp"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"raftbank/client"
	"raftbank/internal/core/txn"
	"raftbank/internal/network/keys"
)

// externalRoutes are the routes that other packages add with HandleFunc.
var externalRoutes = []string{"GET /{$}", "GET /metrics", "GET /performance",
	"GET /console", "GET /console/", "GET /console/live", "GET /console/in-doubt", "GET /console/owed", "GET /console/activity", "GET /console/seen/{id}", "GET /demo", "POST /demo/faults",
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
		if got, text, _ := send(t, api, request("GET", x.path, "", x.headers...)); got != x.want {
			t.Errorf("on %s, %v, %s: %d %s; want status %d", x.listen, x.headers, x.path, got, text, x.want)
		}
	}
	b := newBank(t)
	for _, h := range []string{"Sec-Fetch-Site: cross-site", "Origin: http://evil.example"} {
		if _, text, p := send(t, newAPI(b), request("POST", "/v1/batches", `{"id":"`+idA+`",`+five[1:], h)); p == nil || p.Code != codeForbidden || b.sent != nil {
			t.Errorf("%s: got %s, want the batch to be forbidden and nothing sent", h, text)
		}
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
	verify := func(token string) (client.Holder, error) {
		k, err := own.Check(token, time.Now())
		if err != nil {
			return client.Holder{}, &client.Error{Code: client.CodeUnauthorised, Message: err.Error()}
		}
		return client.Holder{Name: k.Name, Rights: k.Rights.Names(), Until: k.Until}, nil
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
			if p == nil || p.Code != x.code || !strings.Contains(p.Detail, x.detail) || !strings.Contains(p.Detail, "raftbank token create") && x.detail != "not valid yet" {
				t.Errorf("%s with %q: %d %s; want code %s with %q, and advice if a new token would help", pattern, x.header, status, text, x.code, x.detail)
			}
		}
		if pattern == "GET /v1/events" { // it would wait for events
			continue
		}
		if _, text, p := send(t, api, request(method, path, "", "Authorization: bearer "+sign(need.alternatives()[0], time.Hour))); p != nil && (p.Status == 401 || p.Status == 403) {
			t.Errorf("%s with the right %s: %s; want the request to be admitted", pattern, need, text)
		}
	}
	if b.sent != nil {
		t.Errorf("money moved: %v", b.sent)
	}
	_, text, _ := send(t, api, request("GET", "/v1/openapi.json", ""))
	for _, want := range []string{`"securitySchemes":{"token":{`, `"scheme":"bearer"`, `"security":[{"token":["transfer"]}]`} {
		if !strings.Contains(text, want) {
			t.Errorf("the OpenAPI document lacks %s", want)
		}
	}
	if status, _, _ := send(t, api, request("GET", "/livez", "")); status != 200 {
		t.Errorf("/livez: %d; want 200", status)
	}
}

// TestLogin exchanges a token for a cookie.
// The cookie must grant the same rights as the token, and other sites must not be able to use it.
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
	for _, x := range []struct {
		token, header string
		want          int
	}{
		{"", "", 401}, {"eyJ", "", 401}, {foreign("read", time.Hour), "", 401}, {sign("read", -time.Hour), "", 401},
		{strings.Repeat("a", maxLoginBytes), "", 400},
		{sign("read", time.Hour), "Origin: https://evil.example", 403}, // that site could watch what the user does with its token
		{sign("read", time.Hour), "Sec-Fetch-Site: same-site", 403},
	} {
		if c, w := login(x.token, cmp.Or(x.header, "X: y")); c != nil || w.Code != x.want {
			t.Errorf("%.20q, %s: %d, cookie %v; want status %d and no cookie", x.token, x.header, w.Code, c, x.want)
		}
	}
	c, w := login(sign("transfer", time.Hour))
	if c == nil || c.Name != "__Host-raftbank" || !c.HttpOnly || !c.Secure || c.SameSite != http.SameSiteStrictMode || c.Path != "/" || c.Domain != "" ||
		time.Until(c.Expires) > time.Hour || time.Until(c.Expires) < 59*time.Minute {
		t.Fatalf("%d, cookie %+v: %s", w.Code, c, w.Body)
	}
	cookie := "Cookie: " + c.Name + "=" + c.Value
	if _, text, _ := send(t, api, request("GET", "/console/login", "", cookie)); !strings.Contains(text, `"name":"tester","rights":["read","transfer"]`) {
		t.Errorf("wrong signed-in user: %s", text)
	}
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
		if got, text, _ := send(t, api, request(x.method, x.path, x.body, cookie, x.header)); got != x.want {
			t.Errorf("%s %s, %s: got %d %s, want status %d", x.method, x.path, x.header, got, text, x.want)
		}
	}
	if len(b.sent) != 1 {
		t.Errorf("%d transfers, want 1", len(b.sent))
	}
	w = httptest.NewRecorder()
	api.ServeHTTP(w, request("POST", "/console/logout", "", cookie))
	if c := w.Result().Cookies(); len(c) != 1 || c[0].MaxAge >= 0 || c[0].Value != "" || c[0].Name != cookieName {
		t.Errorf("after the logout: %v; want the login cookie to be deleted", c)
	}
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

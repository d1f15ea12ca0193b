//go:build browser

package browser

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/oauth2-proxy/mockoidc"

	"raftbank/lab/fixtures/process"
)

// TestSingleSignOn uses the console through oauth2-proxy, configured as the reference says.
func TestSingleSignOn(t *testing.T) {
	program, err := exec.LookPath("oauth2-proxy")
	if err != nil {
		t.Skip("NOT TESTED: oauth2-proxy is not on the PATH")
	}
	s := startSignOnSite(t)
	s.bank.open(t, "cem:eur", "books:eur")
	s.bank.pay(t, "top-up", "Top-up", "@world cem:eur 10000")
	s.bank.pay(t, "order", "Order", "cem:eur books:eur 5000")
	p := browse(t, s.startProxy(t, program))
	p.run("refund", s.testRefund)
	p.run("cross-site", s.testCrossSite)
	p.run("sessions", s.testSessions)
	t.Run("tokens", s.testTokens)
}

// newUser returns a user whose ID token is larger than any bank token.
func newUser(name string, groups ...string) *mockoidc.MockUser {
	for range 80 {
		groups = append(groups, rand.Text())
	}
	return &mockoidc.MockUser{Subject: "id-" + name, Email: name + "@example.com", EmailVerified: true, Groups: groups}
}

// signIn waits for the proxy's sign-in page, and presses its button.
func (s *signOnSite) signIn(p *page, user *mockoidc.MockUser) {
	p.t.Helper()
	s.provider.QueueUser(user)
	awaitExpression(p, `document.readyState === "complete" && probe.press("Sign in with OpenID Connect")`)
	awaitExpression(p, `document.getElementById("pages")`)
}

// awaitExpression is page.until for pages that need not follow the console's rules.
func awaitExpression(p *page, expression string) {
	p.t.Helper()
	_, err := process.Await(bound, expression, func() (bool, string) {
		text, err := chromedp.Run(p.ctx, chromedp.Evaluate[string](`(`+expression+`) ? "done" : document.body.innerText`))
		return text == "done", fmt.Sprint(text, err)
	})
	must(p.t, err)
}

func (s *signOnSite) testRefund(p *page) {
	s.signIn(p, newUser("alice", "helpdesk"))
	p.shows("Sign out sso:alice@example.com")
	p.visit("#/transfers/order")
	p.press("Refund")
	p.fill("amount", "12.50")
	p.press("Refund 12.50 EUR")
	p.shows("Refunded 12.50 EUR.")
	order := s.bank.get(p.t, "transfers/order")
	equal(p.t, "the refunded amounts", order.Refunded, "[1250]")
	equal(p.t, "the actor", s.bank.get(p.t, "transfers/"+order.Refunds[0].Key).Actor, "{sso:alice@example.com console}")
	p.shows("by sso:alice@example.com via console")
	awaitLine(p.t, s.clientServer, `"token":"sso:alice@example.com".*/refunds/.*"status":20`)
}

// testCrossSite submits forms from another port, with which the browser sends the proxy's cookie.
func (s *signOnSite) testCrossSite(p *page) {
	other := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `<html><form method="POST" action="%s/v1/batches"><button>POST</button></form>
			<form action="%[1]s/v1/accounts"><button>GET</button></form>`, p.url)
	}))
	defer other.Close()
	for _, method := range []string{"POST", "GET"} {
		p.do("open the other site", chromedp.Navigate(other.URL))
		awaitExpression(p, fmt.Sprintf("probe.press(%q)", method))
		awaitExpression(p, `probe.text().includes("a page from another origin may not send this request")`)
	}
}

func (s *signOnSite) testSessions(p *page) {
	p.visit("")
	p.press("Sign out sso:alice@example.com")
	s.signIn(p, newUser("guest"))
	p.shows("sso:guest@example.com is in no group that has rights")
	p.follow("Sign in again")

	s.signIn(p, newUser(strings.Repeat("b", 105), "helpdesk"))
	p.shows("has 117 bytes, but the limit is 116")
	p.follow("Sign in again")

	s.signIn(p, newUser(strings.Repeat("b", 104), "helpdesk")) // the longest name must fit into the header
	p.shows("All is well")
	p.do("end the session", chromedp.Evaluate[chromedp.Void](`fetch("oauth2/sign_out").then(() => 0)`))
	p.shows("Your session has ended.", "Sign in again")
}

// testTokens goes directly to the client server, because the proxy would not forward most of these.
func (s *signOnSite) testTokens(t *testing.T) {
	valid := s.idToken(t, audience, time.Now())
	unsigned := base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"none"}`)) + "." + strings.Split(valid, ".")[1] + "."
	s.expect(t, valid, "GET /v1/accounts", "200 .*cem:eur")
	s.expect(t, valid, `PUT /v1/accounts/new:eur {"currency":"EUR"}`, "403 .*client server's own token")
	(&bank{url: s.bank.url, token: valid}).open(t, "new:eur") // raftbank start has all rights
	s.expect(t, s.idToken(t, "wiki", time.Now()), "GET /v1/accounts", "401 .*expected audience")
	s.expect(t, s.idToken(t, audience, time.Now().Add(-time.Hour)), "GET /v1/accounts", "401 .*expired")
	s.expect(t, unsigned, "GET /v1/accounts", "401 .*none")

	s.outage.Store(true)
	s.expect(t, valid, "GET /v1/accounts", "200 ")
	s.startClientServer(t)
	s.expect(t, valid, "GET /v1/accounts", "503 .*cannot fetch the keys")
	s.expect(t, s.bank.token, "GET /v1/accounts", "200 ")
	s.expect(t, "", "GET /readyz", "200 ")
}

//go:build browser

package browser

import (
	"crypto/rand"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/oauth2-proxy/mockoidc"

	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/certs"
	"raftbank/lab/fixtures/process"
)

const audience = "raftbank"

// signOnSite is a bank, a provider, and a client server that accepts the provider's tokens.
type signOnSite struct {
	bank         *bank
	provider     *mockoidc.MockOIDC
	outage       atomic.Bool // of the provider
	clientServer *process.Process
	url          string // of the client server
}

func startSignOnSite(t *testing.T) *signOnSite {
	provider, err := mockoidc.NewServer(nil)
	must(t, err)
	provider.ClientID = audience
	s := &signOnSite{provider: provider}
	must(t, provider.AddMiddleware(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if s.outage.Load() {
				panic(http.ErrAbortHandler)
			}
			next.ServeHTTP(w, r)
		})
	}))
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	must(t, provider.Start(listener, nil))
	t.Cleanup(func() { _ = provider.Server.Close() })
	s.bank = startProtected(t, s.variables(t)...)
	s.startClientServer(t)
	return s
}

// documented returns a code block of the reference, with the test's provider and other replacements.
func (s *signOnSite) documented(t *testing.T, language string, replacements map[string]string) string {
	page, err := os.ReadFile("../../../docs/operate/single-sign-on.md")
	must(t, err)
	_, block, _ := strings.Cut(string(page), "```"+language+"\n")
	block, _, _ = strings.Cut(block, "```")
	replacements["https://login.example"] = s.provider.Issuer()
	for example, actual := range replacements {
		if !strings.Contains(block, example) {
			t.Fatalf("the reference's %s block lacks %s", language, example)
		}
		block = strings.ReplaceAll(block, example, actual)
	}
	return block
}

func (s *signOnSite) variables(t *testing.T) []string {
	return strings.Fields(s.documented(t, "ini", map[string]string{}))
}

// startClientServer starts one whose own token lacks the right accounts.
func (s *signOnSite) startClientServer(t *testing.T) {
	ports, err := freeport.Take(1)
	must(t, err)
	env := append(s.variables(t), "RAFTBANK_TOKEN="+s.bank.newToken(t, "console", "--rights", "transfer"))
	server, err := process.Start(raftbank(t), filepath.Join(t.TempDir(), "client.log"), env,
		"client", "--serve", "--config", s.bank.config, "--port", fmt.Sprint(ports[0]))
	must(t, err)
	t.Cleanup(func() { server.Kill() })
	awaitLine(t, server, "It serves the bank")
	s.clientServer = server
	s.url = fmt.Sprint("http://127.0.0.1:", ports[0])
}

func (s *signOnSite) startProxy(t *testing.T, program string) (url string) {
	ports, err := freeport.Take(1)
	must(t, err)
	address := fmt.Sprint("127.0.0.1:", ports[0])
	ca := certs.New(t)
	config := s.documented(t, "toml", map[string]string{
		`":443"`:                              `"` + address + `"`,
		"https://bank.example":                "https://" + address,
		"http://127.0.0.1:9000":               s.url,
		"/etc/ssl/bank.example/fullchain.pem": ca.CertFile,
		"/etc/ssl/bank.example/privkey.pem":   ca.KeyFile,
	})
	file := filepath.Join(t.TempDir(), "proxy.toml")
	must(t, os.WriteFile(file, []byte(config), 0o600))
	secrets := []string{"OAUTH2_PROXY_CLIENT_SECRET=" + s.provider.ClientSecret, "OAUTH2_PROXY_COOKIE_SECRET=" + rand.Text()[:16]}
	proxy, err := process.Start(program, file+".log", secrets, "--config", file)
	must(t, err)
	t.Cleanup(func() { proxy.Kill() })
	_, err = process.Await(bound, "the proxy listens", func() (bool, string) {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil, proxy.Log()
	})
	must(t, err)
	return "https://" + address
}

// idToken returns a token of a user with the right accounts.
func (s *signOnSite) idToken(t *testing.T, clientID string, issued time.Time) string {
	config := s.provider.Config()
	config.ClientID = clientID
	session := mockoidc.Session{User: newUser("fay", "finance"), Scopes: []string{"email", "groups"}}
	token, err := session.IDToken(config, s.provider.Keypair, issued)
	must(t, err)
	return token
}

// expect sends "METHOD PATH BODY" to the client server, and matches "STATUS BODY" with a pattern.
func (s *signOnSite) expect(t *testing.T, token, request, pattern string) {
	t.Helper()
	method, rest, _ := strings.Cut(request, " ")
	path, body, _ := strings.Cut(rest, " ")
	status, content, err := (&bank{url: s.url, token: token}).try(method, path, body)
	must(t, err)
	got := fmt.Sprintf("%d %s", status, content)
	if !regexp.MustCompile("^" + pattern).MatchString(got) {
		t.Errorf("%s: got %s, want %s", request, got, pattern)
	}
}

// awaitLine waits until the log of a process matches a pattern.
func awaitLine(t *testing.T, p *process.Process, pattern string) {
	t.Helper()
	line := regexp.MustCompile(pattern)
	_, err := process.Await(bound, pattern, func() (bool, string) { return line.MatchString(p.Log()), p.Log() })
	must(t, err)
}

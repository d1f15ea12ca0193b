package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/network/keys"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
	"raftbank/lab/fixtures/skip"
)

// serveHTTP starts a client server with the current token on every interface, waits until it is
// ready, and returns its address.
func (n *network) serveHTTP(flags ...string) (addr string) {
	n.t.Helper()
	port, err := freeport.Take(1)
	if err != nil {
		n.t.Fatal(err)
	}
	cmd := n.command(append([]string{"client", "--serve", "--listen", "0.0.0.0", "--port", fmt.Sprint(port[0])}, flags...)...)
	log, err := os.Create(filepath.Join(n.dir, fmt.Sprint(port[0], ".log")))
	if err != nil {
		n.t.Fatal(err)
	}
	defer func() { _ = log.Close() }()
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	_, err = process.Await(wait, "the client server is ready", func() (bool, string) {
		text, _ := os.ReadFile(log.Name())
		return strings.Contains(string(text), "It serves the bank"), string(text)
	})
	require.NoError(n.t, err)
	return fmt.Sprint("127.0.0.1:", port[0])
}

// wantPinned checks with curl that the printed pin identifies the client server, and another does not.
func (n *network) wantPinned(token, addr string) {
	n.t.Helper()
	if _, err := exec.LookPath("curl"); err != nil {
		n.t.Log(err)
		return
	}
	require.Contains(n.t, n.curlPinned(n.loggedPin(addr), token, addr), `"available"`)
	require.Contains(n.t, n.curlPinned("sha256//no", token, addr), "curl: (90)")
}

// loggedPin returns the pin that the client server at addr printed when it started.
func (n *network) loggedPin(addr string) string {
	n.t.Helper()
	_, port, _ := strings.Cut(addr, ":")
	log, err := os.ReadFile(filepath.Join(n.dir, port+".log"))
	require.NoError(n.t, err)
	return regexp.MustCompile(`sha256//\S+`).FindString(string(log))
}

// curlPinned reads an account with curl --pinnedpubkey, and returns the response or curl's error.
func (n *network) curlPinned(pins, token, addr string) string {
	cmd := exec.CommandContext(n.t.Context(), "curl", "-sSk", "--pinnedpubkey", pins,
		"--header", "Authorization: Bearer "+token, "https://"+addr+"/v1/accounts/1")
	out, _ := cmd.CombinedOutput() // the output includes the exit code
	return string(out)
}

// TestProtectedBankRequiresTokensOverHTTP checks tokens over HTTPS and plain HTTP. It also checks
// that callers can verify the client server's certificate with the bank's key.
func TestProtectedBankRequiresTokensOverHTTP(t *testing.T) {
	skip.Slow(t)
	n := newNetwork(t)
	n.useLoopback()
	n.want(0, []string{"init"}, "Created")
	n.startAll()
	reader := n.takeToken("reader", "read")
	payer := n.takeToken("payer", "transfer")
	n.wantTransfer()
	known, err := keys.ClientTLS(reader)
	if err != nil {
		t.Fatal(err)
	}
	web := &http.Client{Timeout: wait, Transport: &http.Transport{TLSClientConfig: known}}
	defer web.CloseIdleConnections()
	secure := n.serveHTTP()
	plain := n.serveHTTP("--plain-http", "--key-file", "none")
	for _, url := range []string{"https://" + secure, "http://" + plain} {
		for _, x := range []struct {
			method, token string
			want          int
		}{
			{"GET", "", 401}, {"PUT", "", 401}, {"GET", reader, 200}, {"PUT", reader, 403}, {"PUT", payer, 200},
		} {
			path, body := "/v1/accounts/1", ""
			if x.method == "PUT" {
				path, body = "/v1/transfers/01KCQ8Z5W3N7F0R9V2T4X6Y8AB", `{"parts":[{"from":"1","to":"2","amount":"1"}]}`
			}
			r, err := http.NewRequestWithContext(t.Context(), x.method, url+path, strings.NewReader(body))
			if err != nil {
				t.Fatal(err)
			}
			r.Header.Set("Content-Type", "application/json")
			if x.token != "" {
				r.Header.Set("Authorization", "Bearer "+x.token)
			}
			a, err := web.Do(r)
			if err != nil {
				t.Fatal(err)
			}
			text, _ := io.ReadAll(a.Body) // only for the failure message
			_ = a.Body.Close()
			if a.StatusCode != x.want {
				t.Errorf("%s %s: %d, want %d: %s", x.method, url, a.StatusCode, x.want, text)
			}
		}
	}
	n.wantPinned(reader, secure)
	n.want(0, []string{"performance", "--client", secure}, "committed")
	n.want(0, []string{"performance", "--client", "http://" + plain}, "committed")
	good := n.token
	// A client server without a valid token must not start. Every request would fail, and its port
	// would look like that of an open bank.
	for _, n.token = range []string{"", good + "A"} {
		n.want(6, []string{"client", "--serve", "--port", "1", "--plain-http"}, "not authorised: ", "raftbank token create")
	}
	n.token = good
	n.want(2, []string{"client", "--serve", "--key-file", "none"}, "none does not exist", "--plain-http")
	n.token = ""
	n.want(6, []string{"performance", "--client", secure}, "not authorised: this bank requires a token")
	n.want(6, []string{"performance", "--client", "http://" + plain}, "not authorised: this bank requires a token")
}

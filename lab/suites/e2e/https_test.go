//go:build e2e && linux

package e2e

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"raftbank/internal/config"
	"raftbank/lab/fixtures/certs"
	"raftbank/lab/fixtures/process"
)

// protectedBank is a running bank with keys.
type protectedBank struct {
	*bank
	keyFile, tokenFile string
}

// newProtectedBank starts a bank that needs tokens, with some bank_accounts.
func newProtectedBank(t *testing.T, bankAccounts ...string) *protectedBank {
	files, err := process.NewBank(binary, t.TempDir(), nil)
	b := &protectedBank{bank: &bank{files, t}}
	b.must(err)
	t.Cleanup(func() { b.must(b.Close()) })
	b.Topology.BankAccounts = bankAccounts
	b.write("bank.toml", config.Format(b.Topology))
	b.keyFile = filepath.Join(b.Dir, "bank.key")
	b.want(0, "init --data-dir "+b.DataDir(1))
	b.tokenFile = b.write("client.token", b.token("http"))
	b.must(b.Start(b.All()...))
	b.want(0, "status --wait --token-file "+b.tokenFile)
	return b
}

// token creates a token with all rights.
func (b *protectedBank) token(name string) string {
	return strings.TrimSpace(b.want(0, "token create "+name+" --rights accounts,operate -q --key-file "+b.keyFile).Out)
}

// serve starts a client server on one of the bank's spare ports. shell runs before it.
func (b *protectedBank) serve(port int, shell string, flags ...string) *process.Process {
	args := append([]string{"-c", shell + "\nexec \"$@\"", "sh", binary, "client", "--serve", "--config", b.Config, "--token-file", b.tokenFile,
		"--port", fmt.Sprint(port)}, flags...)
	p, err := process.Start("sh", filepath.Join(b.Dir, fmt.Sprint("client-", port, ".log")), nil, args...)
	b.must(err)
	b.t.Cleanup(p.Kill)
	b.logs(p, "It serves the bank", 1)
	return p
}

// logs waits until a process has printed a text at least n times.
func (b *bank) logs(p *process.Process, text string, n int) {
	b.t.Helper()
	_, err := process.Await(runBound, "the log has "+text, func() (bool, string) { return strings.Count(p.Log(), text) >= n, p.Log() })
	b.must(err)
}

// call sends a request, and returns the status and body of the response, or 0 and an error's text.
func call(web *http.Client, token, method, url, body string) (int, string) {
	r, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return 0, err.Error()
	}
	r.Header.Set("Authorization", "Bearer "+token)
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	a, err := web.Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer a.Body.Close()
	text, err := io.ReadAll(a.Body)
	if err != nil {
		return 0, err.Error()
	}
	return a.StatusCode, string(text)
}

// runWith runs the program with further environment variables.
func runWith(env []string, args ...string) (string, error) {
	cmd := exec.Command(binary, args...)
	cmd.Env = append(process.CleanEnviron(), env...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// TestCertificateRenewedUnderLoad renews the certificate in careless ways while callers pay, on
// lasting connections and with a new handshake for each payment. No request may fail.
func TestCertificateRenewedUnderLoad(t *testing.T) {
	b, ca := newProtectedBank(t), certs.New(t)
	server := b.serve(b.Ports[0], "", "--tls-cert", ca.CertFile, "--tls-key", ca.KeyFile, "--key-file", filepath.Join(t.TempDir(), "missing.key"))
	addr, token := fmt.Sprint("localhost:", b.Ports[0]), b.token("shop")
	var paid atomic.Int64
	var callers sync.WaitGroup
	var stop atomic.Bool
	defer func() { stop.Store(true); callers.Wait(); t.Logf("%d payments", paid.Load()) }()
	for n := range 8 {
		web := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Roots}, DisableKeepAlives: n%2 == 0, ForceAttemptHTTP2: n%4 < 2}}
		callers.Go(func() {
			for i := 0; !stop.Load(); i++ {
				status, text := call(web, token, "PUT", fmt.Sprintf("https://%s/v1/transfers/p-%d-%d", addr, n, i), `{"parts":[{"from":"@world","to":"1","amount":"1"}]}`)
				if status != 200 {
					t.Errorf("a payment failed: %d %s", status, text)
					return
				}
				paid.Add(1)
			}
		})
	}
	serves := func(want certs.Pair) {
		t.Helper()
		before := paid.Load()
		_, err := process.Await(runBound, "the certificate is served and payments go on", func() (bool, string) {
			c, err := tls.Dial("tcp", addr, &tls.Config{RootCAs: ca.Roots, MaxVersion: tls.VersionTLS12})
			b.must(err)
			defer c.Close()
			return c.ConnectionState().PeerCertificates[0].Equal(want.Leaf) && paid.Load() > before+50 || t.Failed(), server.Log()
		})
		b.must(err)
	}
	second, third := ca.Issue(2*time.Hour), ca.Issue(3*time.Hour)
	ca.Install(second)
	serves(second)
	for i, broken := range []certs.Pair{{Chain: third.Chain[:len(third.Chain)-100], Key: third.Key}, {Chain: third.Chain, Key: second.Key}} {
		ca.Install(broken)
		b.must(server.Signal(syscall.SIGHUP))
		b.logs(server, []string{"incomplete PEM block", "does not match"}[i], 1)
		serves(second)
	}
	ca.Install(third)
	b.write("client.token", b.token("renewed"))
	b.must(server.Signal(syscall.SIGHUP))
	for _, n := range b.All() {
		b.must(b.Server(n).Signal(syscall.SIGHUP))
	}
	serves(third)
	b.logs(server, "Loaded a new token: renewed", 1)
	for _, n := range b.All() {
		if !b.Server(n).Running() {
			t.Errorf("SIGHUP ended server %d", n)
		}
	}
	performance := []string{"performance", "--client", addr, "--token-file", b.tokenFile}
	if out, err := runWith([]string{"SSL_CERT_FILE=" + ca.RootFile}, performance...); err != nil {
		t.Errorf("performance with a trusted certificate: %v, %s", err, out)
	}
	if out, err := runWith(nil, performance...); err == nil || !strings.Contains(out, "nor a trusted certificate") {
		t.Errorf("performance with an unknown authority: %v, %s", err, out)
	}
}

// TestStartWithACertificate runs start as a container does: on a volume, and with flags as variables.
func TestStartWithACertificate(t *testing.T) {
	files, err := process.NewBank(binary, t.TempDir(), nil)
	b, ca := &bank{files, t}, certs.New(t)
	b.must(err)
	defer func() { b.must(b.Close()) }()
	b.want(0, "init --data-dir "+b.DataDir(1))
	b.must(os.Mkdir(filepath.Join(b.Dir, "lost+found"), 0))
	p, err := process.Start(binary, filepath.Join(t.TempDir(), "start.log"), []string{"RAFTBANK_TLS_CERT=" + ca.CertFile, "RAFTBANK_TLS_KEY=" + ca.KeyFile},
		"start", "--data-dir", b.Dir, "--port", fmt.Sprint(b.Ports[0]))
	b.must(err)
	defer p.Stop(syscall.SIGTERM)
	b.logs(p, "Press Ctrl-C", 1)
	addr := fmt.Sprint("127.0.0.1:", b.Ports[0])
	if log := p.Log(); !strings.Contains(log, "ready at https://"+addr) || strings.Contains(log, "pinnedpubkey") {
		t.Errorf("the banner: %s", log)
	}
	ca.Install(ca.Issue(time.Hour))
	b.must(p.Signal(syscall.SIGHUP))
	b.logs(p, "Loaded a new TLS certificate", 1)
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Roots}}}
	if status, text := call(web, "", "GET", "https://"+addr+"/readyz", ""); status != 200 {
		t.Errorf("after SIGHUP: %d %s", status, text)
	}
	// The process has the bank's key, so a command needs no certificate authority.
	b.want(0, "performance --client "+addr+" --token-file "+filepath.Join(b.Dir, "admin.token"))
}

func TestPerformanceIgnoresHTTPProxy(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("the proxy got %s", r.URL) }))
	defer proxy.Close()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "{}") }))
	defer server.Close()
	// Go never uses a proxy for a loopback address, and connects to this machine for 0.0.0.0.
	url := strings.Replace(server.URL, "127.0.0.1", "0.0.0.0", 1)
	if out, err := runWith([]string{"HTTP_PROXY=" + proxy.URL, "NO_PROXY=", "no_proxy=", "RAFTBANK_TOKEN=secret"}, "performance", "--client", url); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

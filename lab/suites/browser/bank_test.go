//go:build browser

package browser

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

// build and buildBackdating compile raftbank once for all tests. TestMain sets them.
var build, buildBackdating func() (string, error)

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "raftbank-browser")
	if err != nil {
		panic(err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	build = sync.OnceValues(func() (string, error) { return process.Build(dir, "raftbank") })
	buildBackdating = sync.OnceValues(func() (string, error) { return backdatingProgram(filepath.Join(dir, "backdating")) })
	m.Run()
}

func raftbank(t *testing.T) string {
	program, err := build()
	must(t, err)
	return program
}

// bank is a running bank, which a test asks directly to check what the console has done.
type bank struct {
	url     string
	token   string // with all rights; empty in the demo
	keyFile string
	config  string // the file
	program string
}

func startDemo(t *testing.T) *bank {
	demo, err := process.Start(raftbank(t), filepath.Join(t.TempDir(), "demo.log"), []string{"TMPDIR=" + t.TempDir()}, "demo", "--acts=false")
	must(t, err)
	t.Cleanup(func() { demo.Stop(syscall.SIGTERM) })
	_, err = process.Await(bound, "the demo is ready", func() (bool, string) { return strings.Contains(demo.Log(), "may be stopped now: yes"), demo.Log() })
	must(t, err)
	return &bank{
		url: regexp.MustCompile(`http://[\d.:]+`).FindString(demo.Log()), program: raftbank(t),
		config: regexp.MustCompile(`RAFTBANK_CONFIG=(.*)`).FindStringSubmatch(demo.Log())[1],
	}
}

// label is that of the protected bank.
const label = "staging <i>2"

// startProtected starts a protected bank that serves plain HTTP.
func startProtected(t *testing.T, env ...string) *bank {
	return startProgram(t, raftbank(t), label, env...)
}

// startProgram is startProtected with another build of raftbank, and another label.
func startProgram(t *testing.T, program, label string, env ...string) *bank {
	b, err := process.NewBank(program, t.TempDir(), nil)
	must(t, err)
	t.Cleanup(func() { _ = b.Close() })
	settings, err := os.ReadFile(b.Config)
	must(t, err)
	must(t, os.WriteFile(b.Config, fmt.Appendf(nil, "label = %q\n%s\n[decimals]\nSOL = 9\nCRD = 9\n", label, settings), 0o600))
	if o, err := process.Command(program, "", bound, "init", "--config", b.Config, "--data-dir", b.DataDir(1)); err != nil || o.Code != 0 {
		t.Fatalf("%v: %s", err, o)
	}
	p, err := process.Start(program, filepath.Join(t.TempDir(), "start.log"), append(env, "RAFTBANK_PLAIN_HTTP=true"),
		"start", "--data-dir", b.Dir, "--port", fmt.Sprint(b.Ports[0]))
	must(t, err)
	t.Cleanup(func() { p.Stop(syscall.SIGTERM) })
	_, err = process.Await(bound, "the bank is ready", func() (bool, string) { return strings.Contains(p.Log(), "Press Ctrl-C"), p.Log() })
	must(t, err)
	token, err := os.ReadFile(filepath.Join(b.Dir, "admin.token"))
	must(t, err)
	return &bank{url: fmt.Sprint("http://127.0.0.1:", b.Ports[0]), token: strings.TrimSpace(string(token)), keyFile: filepath.Join(b.Dir, "bank.key"), config: b.Config, program: program}
}

// newToken creates a token. args are those of raftbank token create.
func (b *bank) newToken(t *testing.T, args ...string) string {
	o, err := process.Command(b.program, "", bound, append([]string{"token", "create", "--key-file", b.keyFile, "-q"}, args...)...)
	if err != nil || o.Code != 0 {
		t.Fatalf("%v: %s", err, o)
	}
	return strings.TrimSpace(o.Out)
}

// record has the fields that the tests read of accounts, transfers and holds.
type record struct {
	Key, Status, Reference, State string
	Balance, Available, Rest      string
	CreditLine                    string    `json:"credit_line"`
	ExpiresAt                     time.Time `json:"expires_at"`
	CommittedAt                   time.Time `json:"committed_at"`
	Balances, Metadata            map[string]string
	Refunded                      []string
	Refunds, Transfers            []record
	Actor                         struct{ By, Via string }
}

// try sends a request and returns its status and body.
func (b *bank) try(method, path, body string) (status int, content []byte, err error) {
	r, err := http.NewRequest(method, b.url+path, strings.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	r.Header.Set("Authorization", "Bearer "+b.token)
	r.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = response.Body.Close() }()
	content, err = io.ReadAll(response.Body)
	return response.StatusCode, content, err
}

// send sends a request that must succeed.
func send[T any](t *testing.T, b *bank, request, body string) (v T) {
	t.Helper()
	method, path, _ := strings.Cut(request, " ")
	status, content, err := b.try(method, path, body)
	if err != nil || status/100 != 2 {
		t.Fatalf("%s: %d %s %v", request, status, content, err)
	}
	must(t, json.Unmarshal(content, &v))
	return v
}

func (b *bank) get(t *testing.T, path string) record {
	t.Helper()
	return send[record](t, b, "GET /v1/"+path, "")
}

func (b *bank) put(t *testing.T, path, body string) record {
	t.Helper()
	return send[record](t, b, "PUT /v1/"+path, body)
}

// open opens accounts whose names end in their currency.
func (b *bank) open(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		b.put(t, "accounts/"+name, fmt.Sprintf(`{"currency":%q}`, strings.ToUpper(name[len(name)-3:])))
	}
}

// pay sends a transfer whose parts are written as "FROM TO AMOUNT", and returns it as the bank has it.
func (b *bank) pay(t *testing.T, id, reference string, parts ...string) record {
	t.Helper()
	var list []map[string]string
	for _, part := range parts {
		f := strings.Fields(part)
		list = append(list, map[string]string{"from": f[0], "to": f[1], "amount": f[2]})
	}
	body, err := json.Marshal(map[string]any{"parts": list, "reference": reference, "metadata": map[string]string{"source": id}})
	must(t, err)
	b.put(t, "transfers/"+id, string(body))
	return b.get(t, "transfers/"+id)
}

// awaitIndex waits until a search finds a number of payments.
func (b *bank) awaitIndex(t *testing.T, query string, want int) {
	t.Helper()
	_, err := process.Await(bound, "the search finds "+query, func() (bool, string) {
		found := b.get(t, "transfers?"+query).Transfers
		return len(found) == want, fmt.Sprint(found)
	})
	must(t, err)
}

// hasBalances checks balances, which are written as "ACCOUNT AMOUNT".
func (b *bank) hasBalances(t *testing.T, want ...string) {
	t.Helper()
	for _, pair := range want {
		account, balance, _ := strings.Cut(pair, " ")
		equal(t, "the balance of "+account, b.get(t, "accounts/"+account).Balance, balance)
	}
}

// equal compares a value with its expected text.
func equal(t *testing.T, what string, got any, want string) {
	t.Helper()
	if fmt.Sprint(got) != want {
		t.Errorf("%s is %v, want %s", what, got, want)
	}
}

//go:build clients

package clients

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

const bound = 5 * time.Minute // of anything that a test waits for

// bank is a protected bank of real processes, with a client server.
type bank struct {
	*process.Bank
	url   string
	token string // with all rights
}

// startBank passes the flags to the client server.
func startBank(t *testing.T, program string, flags ...string) bank {
	t.Helper()
	b, err := process.NewBank(program, t.TempDir(), nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	command := func(args ...string) string {
		t.Helper()
		o, err := process.Command(program, "", bound, args...)
		if err != nil || o.Code != 0 {
			t.Fatalf("%v: %s", err, o)
		}
		return strings.TrimSpace(o.Out)
	}
	command("init", "--config", b.Config, "--data-dir", b.DataDir(1))
	token := command("token", "create", "test", "--rights", "accounts,operate", "--key-file", filepath.Join(b.Dir, "bank.key"), "-q")
	tokenFile := filepath.Join(b.Dir, "token")
	if err := os.WriteFile(tokenFile, []byte(token), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := b.Start(b.All()...); err != nil {
		t.Fatal(err)
	}
	args := []string{"client", "--serve", "--plain-http", "--config", b.Config, "--token-file", tokenFile, "--port", fmt.Sprint(b.Ports[0])}
	server, err := process.Start(program, filepath.Join(b.Dir, "client.log"), nil, append(args, flags...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Kill)
	out := bank{Bank: b, url: fmt.Sprintf("http://127.0.0.1:%d", b.Ports[0]), token: token}
	if _, err := process.Await(bound, "every cluster answers", func() (bool, string) {
		status, text := out.send("POST", "/v1/audits", "")
		return status == 200, text + "\n" + server.Log()
	}); err != nil {
		t.Fatal(err)
	}
	return out
}

// send makes a request without a generated client. The status is 0 if there is no response.
func (b bank) send(method, path, body string) (status int, text string) {
	r, err := http.NewRequest(method, b.url+path, strings.NewReader(body))
	if err != nil {
		return 0, err.Error()
	}
	r.Header.Set("Authorization", "Bearer "+b.token)
	r.Header.Set("Content-Type", "application/json")
	response, err := (&http.Client{Timeout: bound}).Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer func() { _ = response.Body.Close() }()
	all, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err.Error()
	}
	return response.StatusCode, string(all)
}

// must is send for a request that has to succeed.
func (b bank) must(t *testing.T, method, path, body string) string {
	t.Helper()
	status, text := b.send(method, path, body)
	if status != http.StatusOK {
		t.Fatalf("%s %s: %d %s", method, path, status, text)
	}
	return text
}

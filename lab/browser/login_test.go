//go:build browser

package browser

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"raftbank/lab/process"
)

// TestLogin signs in to a bank with keys and out again, over TLS and over plain HTTP.
func TestLogin(t *testing.T) {
	program, err := process.Build(t.TempDir(), "raftbank")
	if err != nil {
		t.Fatal(err)
	}
	bank, err := process.NewBank(program, t.TempDir(), nil)
	if err != nil {
		t.Fatal(err)
	}
	key := filepath.Join(bank.Dir, "bank.key")
	run := func(args ...string) string {
		t.Helper()
		o, err := process.Command(program, "", bound, args...)
		if err != nil || o.Code != 0 {
			t.Fatalf("%v: %s", err, o)
		}
		return strings.TrimSpace(o.Out)
	}
	run("init", "--config", bank.Config, "--data-dir", bank.DataDir(1))
	reader := run("token", "create", "reader", "--rights", "read", "--key-file", key, "-q")
	payer := run("token", "create", "payer", "--rights", "accounts,operate", "--key-file", key, "-q")
	file := filepath.Join(bank.Dir, "token")
	if err := os.WriteFile(file, []byte(payer), 0o600); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = bank.Close() }()
	if err := bank.Start(bank.All()...); err != nil {
		t.Fatal(err)
	}
	for i, flags := range [][]string{{"--key-file", key}, {"--plain-http"}} {
		log := filepath.Join(bank.Dir, fmt.Sprintf("client-%d.log", i))
		c, err := process.Start(program, log, nil, append([]string{"client", "--serve", "--config", bank.Config, "--token-file", file,
			"--port", fmt.Sprint(bank.Ports[i])}, flags...)...)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Kill()
		if _, err := process.Await(bound, "the client server serves", func() (bool, string) {
			return strings.Contains(c.Log(), "It serves the bank"), c.Log()
		}); err != nil {
			t.Fatal(err)
		}
		scheme := []string{"https", "http"}[i]
		p := browse(t, fmt.Sprintf("%s://127.0.0.1:%d", scheme, bank.Ports[i]))

		p.shows("This bank requires a token")
		p.fill("token", "eyJ")
		p.press("Sign in")
		p.shows("this is not a valid raftbank token")
		p.fill("token", reader)
		p.press("Sign in")
		p.shows("The bank is healthy.")
		p.shows("Sign out reader")
		if seen, err := chromedp.Run(p.ctx, chromedp.Evaluate[string]("document.cookie")); err != nil || seen != "" {
			t.Errorf("a page can read the cookie: %q, %v", seen, err)
		}
		p.visit("#/accounts/1")
		p.press("New transfer")
		p.fill("to", "2")
		p.fill("amount", "1")
		p.press("Send")
		p.shows("token reader has the rights read")

		// The token ends while a payment waits: it goes on after the login, under the same id.
		p.do("lose the cookie", chromedp.Evaluate[chromedp.Void](`fetch("console/logout", {method: "POST"}).then(() => 0)`))
		p.shows("This bank requires a token")
		p.fill("token", payer)
		p.press("Sign in")
		p.shows("Sign out payer")
		p.press("Send")
		p.shows("View details")
		p.press("Close")
		p.press("Sign out payer")
		if _, err := process.Await(bound, "the page is loaded anew", func() (bool, string) { // looks at it fail meanwhile
			text, _ := chromedp.Run(p.ctx, chromedp.Evaluate[string]("document.body.innerText"))
			return strings.Contains(text, "This bank requires a token"), text
		}); err != nil {
			t.Error(err)
		}
	}
}

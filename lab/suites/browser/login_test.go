//go:build browser

package browser

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"raftbank/lab/fixtures/process"
)

// TestLogin signs in to a bank with keys and out again, over TLS and over plain HTTP.
func TestLogin(t *testing.T) {
	program := raftbank(t)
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
		p.shows("All is well")
		if seen := evaluate[string](p, "document.cookie"); seen != "" {
			t.Errorf("a script can read the cookie: %q", seen)
		}
		p.visit("#/accounts/1")
		p.shows("Opening balance")
		p.offers("Search", "Sign out reader", "CSV", "Excel", "Show")
		p.press("Sign out reader")
		p.signIn(payer)

		// The cookie is lost while a payment is being typed.
		p.visit("#/accounts/1")
		p.press("Move money")
		p.do("lose the cookie", chromedp.Evaluate[chromedp.Void](`fetch("console/logout", {method: "POST"}).then(() => 0)`))
		p.shows("your session has ended")
		p.signIn(payer)
		p.press("Move money")
		p.send("", "2", "1")
		p.shows("Moved 1.")

		// Another user must not see the page of the first.
		p.do("lose the cookie", chromedp.Evaluate[chromedp.Void](`fetch("console/logout", {method: "POST"}).then(() => 0)`))
		p.signIn(reader)
		p.shows("Opening balance")
		p.offers("Search", "Sign out reader", "CSV", "Excel", "Show")
	}
}

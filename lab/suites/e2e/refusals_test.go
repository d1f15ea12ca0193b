//go:build e2e

package e2e

import (
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

// TestFirstAnswerStays names an account and a hold that do not exist, creates them, and sends the
// same ids again, through the interface that was used first and through the other one.
func TestFirstAnswerStays(t *testing.T) {
	b := newBank(t)
	port, err := freeport.Take(1)
	b.must(err)
	server, err := process.Start(binary, filepath.Join(b.Dir, "http.log"), nil, "client", "--serve", "--port", fmt.Sprint(port[0]), "--config", b.Config)
	b.must(err)
	defer server.Stop(syscall.SIGTERM)
	refused := func(path, body, code string) {
		t.Helper()
		_, err := process.Await(runBound, "PUT "+path, func() (bool, string) {
			r, err := http.NewRequest("PUT", fmt.Sprintf("http://localhost:%d%s", port[0], path), strings.NewReader(body))
			b.must(err)
			r.Header.Set("Content-Type", "application/json")
			a, err := http.DefaultClient.Do(r)
			if err != nil {
				return false, err.Error()
			}
			defer a.Body.Close()
			text, err := io.ReadAll(a.Body)
			b.must(err)
			if a.StatusCode < 500 && (a.StatusCode != 422 || !strings.Contains(string(text), `"code":"`+code+`"`)) {
				t.Errorf("PUT %s: %d %s, want 422 %s", path, a.StatusCode, text, code)
			}
			return a.StatusCode < 500, string(text)
		})
		b.must(err)
	}
	const pay = `{"parts":[{"from":"ana:eur","to":"shop:eur","amount":"100"}]}`
	b.want(0, "account open ana:eur --currency EUR")
	b.want(0, "transfer @world ana:eur 50")

	refused("/v1/transfers/by-http", pay, "no_account")
	b.want(3, "transfer ana:eur shop:eur 1 --id by-cli", "there is no account shop:eur", "needs a new --id")
	b.want(3, "hold ana:eur shop:eur 1 --for 1h --id early", "there is no account shop:eur")
	refused("/v1/holds/h/captures/take-http", `{"amount":"100"}`, "no_hold")
	b.want(3, "hold capture h 1 --id take-cli", "there is no hold h")

	b.want(0, "account open shop:eur --currency EUR")
	b.want(0, "hold ana:eur shop:eur 5 --for 1h --id h")
	for _, way := range []string{"http", "cli"} {
		refused("/v1/transfers/by-"+way, pay, "no_account")
		b.want(3, "transfer ana:eur shop:eur 1 -o json --id by-"+way, `"no_account"`)
		refused("/v1/holds/h/captures/take-"+way, `{"amount":"100"}`, "no_hold")
		b.want(3, "hold capture h 1 -o json --id take-"+way, `"no_hold"`)
	}
	b.want(3, "hold ana:eur shop:eur 1 --for 1h -o json --id early", `"no_account"`)
	b.want(0, "transfer ana:eur shop:eur 1 --id new")
}

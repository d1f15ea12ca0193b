//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

// The founding accounts leave room for @world's share and two named accounts.
func TestAccountsAreRefusedBeforeMemoryRunsOut(t *testing.T) {
	const refusal = "C1 has no memory for more accounts or holds"
	b := cappedBankOf(t, 1, (512<<20-1600)/280)
	b.want(0, "account open ana:eur --currency EUR")
	b.want(0, "account open bob:eur --currency EUR")
	b.want(4, "account open cem:eur --currency EUR", "cannot open account cem:eur: "+refusal)
	b.want(0, "account open ana:eur --currency EUR")
	b.want(0, "transfer @world ana:eur 50")
	b.want(0, "hold ana:eur bob:eur 1 --for 1h")
	b.want(0, "status", "the accounts and holds of C1 take 100% of the memory")

	port, err := freeport.Take(1)
	b.must(err)
	server, err := process.Start(binary, filepath.Join(b.Dir, "http.log"), nil, "client", "--serve", "--port", fmt.Sprint(port[0]), "--config", b.Config)
	b.must(err)
	defer server.Stop(syscall.SIGTERM)
	_, err = process.Await(runBound, "the refusal over HTTP", func() (bool, string) {
		code, text := call(http.DefaultClient, "", "PUT", fmt.Sprintf("http://localhost:%d/v1/accounts/cem:eur", port[0]), `{"currency":"EUR"}`)
		return code == http.StatusServiceUnavailable && strings.Contains(text, refusal) && strings.Contains(text, `"retry":"same_id"`), text
	})
	b.must(err)
}

package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/network/keys"
	"raftbank/lab/fixtures/process"
	"raftbank/lab/fixtures/skip"
)

// TestOwnTokenOfAClientServer takes a client server through the warning about its token, the
// token's revocation, and its replacement without a restart.
func TestOwnTokenOfAClientServer(t *testing.T) {
	skip.Slow(t)
	n := newNetwork(t)
	n.useLoopback()
	n.want(0, []string{"init"}, "")
	n.startAll()
	caller := n.takeToken("caller", "transfer")
	n.wantTransfer()
	// renew writes the client server's token file, and returns the line expected in its metrics.
	renew := func(days string) string {
		// Just after a revocation, standard error says when the new token begins to work.
		text, err := n.command("token", "create", "http", "--rights", "transfer", "--days", days, "-q").Output()
		require.NoError(t, err)
		token, err := keys.ParseUnverified(strings.TrimSpace(string(text)))
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(n.dir, "client.token"), text, 0o600))
		return fmt.Sprintf("\nraftbank_client_token_expiry_timestamp_seconds %g\n", float64(token.Until.Unix()))
	}
	metric := renew("13")
	n.want(0, []string{"balance", "1", "-q", "--token-file", "client.token"}, "warning: token http expires at ")
	addr := n.serveHTTP("--plain-http", "--token-file", "client.token")
	get := func(path string) string {
		r, _ := http.NewRequestWithContext(t.Context(), "GET", "http://"+addr+path, nil)
		r.Header.Set("Authorization", "Bearer "+caller)
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		return response.Status + " " + string(body)
	}
	log := func(string) string {
		_, port, _ := strings.Cut(addr, ":")
		text, _ := os.ReadFile(filepath.Join(n.dir, port+".log"))
		return string(text)
	}
	await := func(read func(string) string, path, want string) {
		t.Helper()
		_, err := process.Await(wait, path+" has "+want, func() (bool, string) {
			text := read(path)
			return strings.Contains(text, want), text
		})
		require.NoError(t, err, "log: %s", log(""))
	}
	await(log, "the log", `level=WARN msg="token http expires at `)
	await(get, "/metrics", metric)
	await(get, "/v1/accounts/1", "200 OK")

	n.want(0, []string{"token", "revoke", "http", "--no-wait"}, "revoked")
	const refusal = "the bank refuses this service's own token http"
	await(get, "/readyz", "503 Service Unavailable")
	await(get, "/v1/accounts/1", refusal)
	await(log, "the log", refusal)
	await(get, "/livez", "200 OK")

	await(get, "/metrics", renew("90"))
	await(get, "/readyz", "200 OK")
	await(get, "/v1/accounts/1", "200 OK")
}

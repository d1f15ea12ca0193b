package main

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/network/keys"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/certs"
	"raftbank/lab/fixtures/process"
	"raftbank/lab/fixtures/skip"
)

// TestClientServerWithTheKeyOfAnEarlierBank restores a bank, and gives client servers the new token
// but the old key file.
func TestClientServerWithTheKeyOfAnEarlierBank(t *testing.T) {
	skip.Slow(t)
	n := newNetwork(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	oldKey, tokenFile := filepath.Join(n.dir, "raftbank-data", "bank.key"), filepath.Join(n.dir, "client.token")
	mismatch := "no key that was read from " + oldKey
	// await polls /readyz until it has a text.
	await := func(addr string, config *tls.Config, want string) {
		t.Helper()
		web := &http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
		_, err := process.Await(wait, want, func() (bool, string) {
			response, err := web.Get("https://" + addr + "/readyz")
			if err != nil {
				return false, err.Error()
			}
			defer response.Body.Close()
			body, _ := io.ReadAll(response.Body)
			got := response.Status + " " + string(body)
			return strings.Contains(got, want), got
		})
		must(err)
	}
	install := func(token string) *tls.Config {
		must(os.WriteFile(tokenFile, []byte(token), 0o600))
		config, err := keys.ClientTLS(token)
		must(err)
		return config
	}
	flags := func(keyFile string, more ...string) []string {
		return append([]string{"--listen", "127.0.0.1", "--token-file", tokenFile, "--key-file", keyFile}, more...)
	}

	n.useLoopback()
	n.want(0, []string{"init"}, "")
	n.startAll()
	oldCaller := install(n.takeToken("http", "transfer,operate"))
	n.wantTransfer()
	running := n.serveHTTP(flags(oldKey)...)
	await(running, oldCaller, "200 OK")
	n.want(0, []string{"backup", "backups"}, "")
	for id := 1; id <= 3; id++ {
		n.kill(id)
	}
	n.dir = t.TempDir()
	n.config = filepath.Join(filepath.Dir(tokenFile), "bank.toml")
	n.want(0, []string{"restore", filepath.Join(filepath.Dir(tokenFile), "backups"), "--to", "raftbank-data"}, "")
	n.startAll()
	caller := install(n.takeToken("http", "transfer,operate"))
	n.wantTransfer()

	await(running, oldCaller, mismatch)
	port, err := freeport.Take(1)
	must(err)
	n.want(2, append([]string{"client", "--serve", "--port", fmt.Sprint(port[0])}, flags(oldKey)...), mismatch)

	ca := certs.New(t)
	certified := n.serveHTTP(flags(oldKey, "--tls-cert", ca.CertFile, "--tls-key", ca.KeyFile)...)
	_, err = process.Await(wait, "a warning", func() (bool, string) {
		log, _ := os.ReadFile(filepath.Join(n.dir, strings.TrimPrefix(certified, "127.0.0.1:")+".log"))
		return strings.Contains(string(log), `level=WARN msg="`+mismatch), string(log)
	})
	must(err)
	await(certified, &tls.Config{RootCAs: ca.Roots}, "200 OK")

	await(n.serveHTTP(flags(filepath.Join(n.dir, "raftbank-data", "bank.key"))...), caller, "200 OK")
}

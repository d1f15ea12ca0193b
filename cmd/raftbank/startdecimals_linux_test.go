package main

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"raftbank/lab/fixtures/skip"
)

func TestTemporaryBankHasDecimals(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b := startTemporary(t, dir, "--empty", "--decimals=USD=9,PTS=0", "--decimals", "BTC=8", "--decimals=USD=9")
	for code, units := range map[string]string{"USD": "3000000000", "PTS": "3", "BTC": "300000000", "EUR": "300"} {
		name := "ana:" + strings.ToLower(code)
		for _, args := range [][]string{{"account", "open", name, "--currency", code}, {"transfer", "@world", name, "3"}} {
			out, err := programIn(dir, append(args, "--config", b.Config)...).CombinedOutput()
			if err != nil {
				t.Fatalf("%s: %v: %s", args, err, out)
			}
		}
		if got := b.get(t, "/v1/accounts/"+name); !strings.Contains(got, `"balance":"`+units+`"`) {
			t.Errorf("want a balance of %s: %s", units, got)
		}
	}
}

// The configuration can be edited, so only the bank knows what its amounts mean.
func TestStartComparesDecimalsWithTheBank(t *testing.T) {
	skip.Slow(t)
	n, port := newLocalNetwork(t)
	path := filepath.Join(n.dir, n.config)
	clusters, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	configure := func(table string) {
		if err := os.WriteFile(path, []byte(string(clusters)+"[decimals]\n"+table), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	refused := func(value, message string) {
		t.Helper()
		n.want(2, []string{"start", "--port", port, "--decimals", value}, message)
	}
	configure("USD = 9")
	n.startBank("--port", port, "--decimals", "USD=9").stop(syscall.SIGTERM, 0)

	configure("USD = 6")
	refused("USD=6", "--decimals USD=6 contradicts the bank in raftbank-data, where USD has 9 decimal places")

	configure("")
	refused("USD=2", "where USD has 9 decimal places")
	refused("PTS=0", "which does not define PTS")
	s := n.startBank("--port", port, "--decimals", "USD=9,EUR=2")
	n.want(0, strings.Fields("account open ana:usd --currency USD"))
	n.want(0, strings.Fields("transfer @world ana:usd 1.5 -o json"), `"amount":"1500000000"`)
	s.stop(syscall.SIGTERM, 0)
}

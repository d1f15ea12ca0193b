package runcmd

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/clientserver"
)

func TestStartDecimals(t *testing.T) {
	saved := t.TempDir()
	existing := t.TempDir()
	if err := os.MkdirAll(filepath.Join(existing, "7", "search"), 0o700); err != nil {
		t.Fatal(err)
	}
	flag := func(code string, digits uint8) []shard.Decimals {
		return []shard.Decimals{{Currency: shard.CurrencyOf(code), Digits: digits}}
	}
	for i, c := range []struct {
		args   startArgs
		config string
		want   string // the servers' table, or a part of the error
	}{
		{args: startArgs{DataDir: saved, Decimals: flag("USD", 9)}, want: "map[USD:9]"},
		{args: startArgs{DataDir: saved}, want: "map[USD:9]"},
		{args: startArgs{DataDir: saved, Decimals: flag("USD", 9)}, want: "map[USD:9]"},
		{args: startArgs{DataDir: saved, Decimals: flag("USD", 2)}, want: "--decimals USD=2 contradicts the configuration " + deploy.OwnConfig(saved) + ", where USD has 9 decimal places"},
		{args: startArgs{DataDir: t.TempDir(), Decimals: flag("PTS", 0), Clusters: new(1), Empty: new(true)}, want: "map[PTS:0]"},
		{args: startArgs{DataDir: t.TempDir(), Decimals: flag("EUR", 2)}, config: deploy.OwnConfig(saved), want: "map[USD:9]"},
		{args: startArgs{DataDir: t.TempDir(), Decimals: flag("EUR", 9)}, config: deploy.OwnConfig(saved), want: "where EUR has 2 decimal places"},
		{args: startArgs{DataDir: t.TempDir(), Decimals: flag("PTS", 0)}, config: deploy.OwnConfig(saved), want: "which does not define PTS"},
		// The flag never reaches the servers of an existing bank. confirmDecimals checks it.
		{args: startArgs{DataDir: existing, Decimals: flag("USD", 9)}, want: "map[]"},
	} {
		a := app.New(nil, io.Discard, io.Discard)
		a.ConfigPath = c.config
		c.args.Port = clientserver.DefaultPort
		c.args.LogLevel = "warn"
		err := configureStart(a, &c.args)
		if err == nil && c.args.unsaved {
			err = saveClusters(a, c.args.DataDir)
		}
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(shard.DigitsByCode(a.Topology.Decimals))
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("case %d: got %q, want %q", i, got, c.want)
		}
	}
}

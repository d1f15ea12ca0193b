package backupcmd_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/backupcmd"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/restore"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/process"
	"raftbank/lab/fixtures/sessiontest"
	"raftbank/lab/fixtures/skip"
)

// TestBackup takes backups of a small bank and restores the first one. It then creates a third bank
// from the restored bank's data directories.
func TestBackup(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("waits for timers")
	}
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	c := clitest.OpenBank(t, served.Topology)
	run := func(want int, words string, args ...string) string {
		t.Helper()
		code, out, errs := clitest.Run(clitest.StaysOpen{Backend: c}, "", map[string]string{"COLUMNS": "200"}, args...)
		if text := strings.Join(strings.Fields(out+errs), " "); code != want || !strings.Contains(text, words) {
			t.Fatalf("%s: exit %d, want %d with %q:\n%s%s", strings.Join(args, " "), code, want, words, out, errs)
		}
		return out
	}
	dir := t.TempDir()
	backups, restored, again := filepath.Join(dir, "backups"), filepath.Join(dir, "restored"), filepath.Join(dir, "again")
	run(0, "EUR", "account", "open", "ann:eur", "--currency", "EUR")
	run(0, "committed", "transfer", "@world", "ann:eur", "50", "--id", "one")
	run(0, "committed", "hold", "ann:eur", "@fees", "7", "--until", "2099-01-01", "--id", "set-aside")
	run(0, "committed", "transfer", "1", "1002", "3")
	run(2, "no backup", "backup", "verify", backups)
	run(0, "new OK", "backup", backups, "-o", "table")
	run(0, "committed", "transfer", "@world", "ann:eur", "5", "--id", "two")
	run(0, "new OK", "backup", backups, "-o", "table")
	run(0, "verified, totals match the audit OK", "backup", "verify", backups, "-o", "table")
	first := strings.Fields(strings.Split(run(0, "point rows cut bank", "backup", "list", backups), "\n")[1])[0]

	// The restored bank has other addresses.
	moved, configFile := *served.Topology, filepath.Join(dir, "bank.toml")
	moved.Clusters = slices.Clone(moved.Clusters)
	ports, err := freeport.Take(2)
	if err != nil {
		t.Fatal(err)
	}
	for i := range moved.Clusters {
		moved.Clusters[i].Servers = []shard.Server{{ID: shard.ServerID(i + 1), Addr: fmt.Sprintf("127.0.0.1:%d", ports[i])}}
	}
	if err := os.WriteFile(configFile, []byte(config.Format(&moved)), 0o600); err != nil {
		t.Fatal(err)
	}
	run(2, "contains no backup that matches 1999", "restore", backups, "--point", "1999", "--to", restored)
	run(0, "Or start the servers one by one: raftbank server 1 --config", "restore", backups, "--config", configFile, "--point", first, "--to", restored, "-o", "table")
	run(2, "is not empty", "restore", backups, "--to", restored)
	run(2, "--bank applies only to data directories", "restore", backups, "--bank", "ff", "--to", again)
	run(1, "not a directory", "restore", backups, "--to", configFile) // the target is a file, which must not be removed

	shop := func(to string, what [][]string) {
		t.Helper()
		end := clitest.RunServers(t, &moved, to)
		defer end()
		c = clitest.AwaitBank(t, &moved)
		if _, err := process.Await(time.Minute, "the restored bank serves", func() (bool, string) {
			s, err := c.Status(t.Context())
			return err == nil && !slices.ContainsFunc(s.Shards, func(c opsapi.ShardStatus) bool { return c.LeadingServer() == nil }), fmt.Sprint(s, err)
		}); err != nil {
			t.Fatal(err)
		}
		for _, line := range what {
			run(0, line[0], line[1:]...)
		}
	}
	shop(restored, [][]string{
		{"balance 50.00", "balance", "ann:eur", "-o", "table"},
		{"7.00", "hold", "show", "set-aside"},
		{"already COMMITTED", "transfer", "@world", "ann:eur", "50", "--id", "one", "-o", "table"},
		{"committed", "transfer", "@world", "ann:eur", "5", "--id", "two"},
		{"balance 55.00", "balance", "ann:eur", "-o", "table"},
		{"1002 C2 - strong - - - 13", "balance", "1002"},
		{"none lost, none added", "audit", "-o", "table"},
		{"new OK", "backup", backups + "-2", "-o", "table"},
	})
	run(0, "OK", "backup", "verify", backups+"-2", "-o", "table")
	mixed := filepath.Join(dir, "mixed")
	for _, from := range []string{backups, backups + "-2"} {
		points, err := filepath.Glob(filepath.Join(from, "*.json"))
		if err != nil || os.MkdirAll(mixed, 0o700) != nil {
			t.Fatal(err)
		}
		for _, point := range points {
			if err := os.Link(point, filepath.Join(mixed, filepath.Base(point))); err != nil {
				t.Fatal(err)
			}
		}
	}
	run(2, "of several banks", "restore", mixed, "--to", again)

	key, err := os.ReadFile(filepath.Join(restored, "bank.key"))
	if err != nil {
		t.Fatal(err)
	}
	_, id, _ := strings.Cut(string(key), `bank = "`)
	id, _, _ = strings.Cut(id, `"`)
	run(2, "--point applies only to backups", "restore", restored, "--point", first, "--to", again)
	run(2, "is not the bank's id", "restore", restored, "--config", configFile, "--to", again, "--bank", "ff")
	if err := os.CopyFS(filepath.Join(dir, "copy"), os.DirFS(filepath.Join(restored, "1"))); err != nil {
		t.Fatal(err)
	}
	run(2, "no usable data directory for C2", "restore", filepath.Join(restored, "1"), filepath.Join(dir, "copy"), "--config", configFile, "--to", again)
	if err := os.RemoveAll(filepath.Join(dir, "copy", "state")); err != nil {
		t.Fatal(err)
	}
	run(2, "Skipped: "+filepath.Join(dir, "copy"), "restore", restored, filepath.Join(dir, "copy"), "--config", configFile, "--to", again)
	run(2, "2x contains no readable server data", "restore", filepath.Join(restored, "1"), filepath.Join(restored, "2x"), "--config", configFile, "--to", again)
	run(0, "from the surviving data", "restore", restored, "--config", configFile, "--to", again, "--bank", id, "-o", "table")
	shop(again, [][]string{{"balance 55.00", "balance", "ann:eur", "-o", "table"}, {"none lost, none added", "audit", "-o", "table"}})

	// The same data can go through a backup, which needs an empty location.
	salvaged, fourth := filepath.Join(dir, "salvaged"), filepath.Join(dir, "fourth")
	run(2, "is not empty", "backup", backups, "--from-data", restored, "--config", configFile)
	run(2, "contains no server data", "backup", salvaged, "--from-data", backups, "--config", configFile)
	run(2, "cannot be used with --every", "backup", salvaged, "--from-data", restored, "--every", "1m")
	run(0, "new OK", "backup", salvaged, "--from-data", restored, "--config", configFile, "-o", "table")
	run(0, "OK", "backup", "verify", salvaged, "-o", "table")
	run(0, "Created a new bank", "restore", salvaged, "--to", fourth, "-o", "table")
	shop(fourth, [][]string{{"balance 55.00", "balance", "ann:eur", "-o", "table"}, {"none lost, none added", "audit", "-o", "table"}})

	p, err := backupcmd.PointOf(t.Context(), backup.Dir(backups), "")
	if err != nil {
		t.Fatal(err)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	if err := restore.Verify(ctx, backup.Dir(backups), p, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("an interrupted verification returned %v, want context.Canceled", err)
	}
	files, err := filepath.Glob(filepath.Join(backups, "C2-*.rows"))
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	if err := os.Remove(files[0]); err != nil {
		t.Fatal(err)
	}
	run(7, "lacks row 0 of C2", "backup", "verify", backups)
}

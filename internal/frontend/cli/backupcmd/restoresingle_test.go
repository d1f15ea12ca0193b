package backupcmd_test

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"raftbank/internal/frontend/cli/deploy"
	"raftbank/lab/fixtures/clitest"
)

func TestRestoreOfOneServer(t *testing.T) {
	g := newGeneration(t)
	backups := g.backUp()
	key := clitest.NewTestKey(t)
	volume := t.TempDir()
	restore := func(code int, says string, more ...string) {
		t.Helper()
		valid := []string{"--to", volume, "--only-server=1", "--point=2", "--new-key-file", key, "--restore-time", time.Now().Format(time.RFC3339)}
		g.run(code, says, slices.Concat([]string{"restore", backups}, valid, more)...)
	}
	for _, missing := range []string{"--only-server=0", "--point=", "--new-key-file=", "--restore-time="} {
		restore(2, "restoring one server needs", missing)
	}
	restore(2, "invalid --restore-time", "--restore-time=2026-12-26T13:30")
	restore(2, "cannot be used together", "--hosts=a.example")
	restore(2, "does not exist", "--new-key-file", key+".missing")
	open := t.TempDir()
	g.run(0, "needs no token", "restore", backups, "--to", open)
	restore(2, "key of an open bank", "--new-key-file", filepath.Join(open, "bank.key"))
	restore(0, "Only server 1 was restored")
	if !deploy.Exists(filepath.Join(volume, "1")) || deploy.Exists(filepath.Join(volume, "bank.key")) {
		t.Error("the volume must have the server's directory, and no key")
	}
	restore(2, "is not empty")
}

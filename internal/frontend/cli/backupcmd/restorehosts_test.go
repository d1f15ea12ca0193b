package backupcmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/config"
)

func TestRestoreProtectsABankThatLeavesLoopback(t *testing.T) {
	g := newGeneration(t)
	backups := g.backUp()
	restored := func(says string, flags ...string) (dir, key string) {
		t.Helper()
		dir = t.TempDir()
		g.run(0, says, append([]string{"restore", backups, "--to", dir}, flags...)...)
		return dir, filepath.Join(dir, "bank.key")
	}
	createToken := []string{"token", "create", "admin", "--rights", "operate", "--key-file"}

	moved, key := restored("ssh root@c.example systemctl enable --now raftbank@3 raftbank@6", "--hosts", "a.example,B.example,c.example")
	g.run(0, "eyJ", append(createToken, key)...)
	topology, _, err := config.Load(filepath.Join(moved, "bank.toml"))
	g.must(err)
	if servers := topology.Servers(); len(servers) != 6 || servers[4].Addr != "b.example:9005" {
		t.Errorf("the moved bank has the servers %v; want 6 servers, the fifth at b.example:9005", servers)
	}
	_, key = restored("Clients need a token", "--config", filepath.Join(moved, "bank.toml"))
	g.run(0, "eyJ", append(createToken, key)...)

	local, key := restored("raftbank start --data-dir")
	g.run(2, `delete the line "open = true"`, append(createToken, key)...)

	// A data directory of raftbank start has its configuration beside it.
	text, err := os.ReadFile(key)
	g.must(err)
	_, id, _ := strings.Cut(string(text), `bank = "`)
	to := t.TempDir()
	g.run(0, "nothing is lost", "restore", local, "--hosts", "a.example,b.example,c.example", "--to", to, "--bank", id[:32])
	g.run(0, "eyJ", append(createToken, filepath.Join(to, "bank.key"))...)
	g.run(2, "give 3 or 5", "restore", backups, "--hosts", "a.example,b.example", "--to", t.TempDir())
}

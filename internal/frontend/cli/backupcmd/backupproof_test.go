package backupcmd_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/report"
	"raftbank/internal/storage/backup"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/sessiontest"
)

// TestSignedBackups takes signed backups as an operator would, and verifies them as an auditor
// would. Forged rows are tested in package proof.
func TestSignedBackups(t *testing.T) {
	if testing.Short() {
		t.Skip("starts servers")
	}
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	c := clitest.OpenBank(t, served.Topology)
	run := func(want int, words string, args ...string) string {
		t.Helper()
		code, out, errs := clitest.Run(clitest.StaysOpen{Backend: c}, "", map[string]string{"COLUMNS": "200"}, args...)
		text := strings.Join(strings.Fields(out+errs), " ")
		require.Equal(t, want, code, "%q: %s", args, text)
		require.Contains(t, text, words, "%q", args)
		return out
	}
	dir := t.TempDir()
	in := func(name string) string { return filepath.Join(dir, name) }
	sign := func(to string) {
		run(0, "", "backup", in(to), "--signing-key", in("key"), "--checkpoints", in("signed"))
	}
	verify := func(want int, words, from string, more ...string) string {
		t.Helper()
		return run(want, words, append([]string{"backup", "verify", in(from), "--checkpoints", in("signed"), "--public-key", in("key.pub")}, more...)...)
	}

	// A key is never overwritten, and signing needs a private key and a directory.
	run(0, "raftbank+", "backup", "keygen", in("key"))
	run(2, "exists", "backup", "keygen", in("key"))
	run(0, "raftbank+", "backup", "keygen", in("other"))
	run(2, "needs both", "backup", in("b"), "--signing-key", in("key"))
	run(2, "is not a signing key", "backup", in("b"), "--signing-key", in("key.pub"), "--checkpoints", in("signed"))

	// Signing begins in a directory without a head, as a released program leaves it.
	run(0, "EUR", "account", "open", "ann:eur", "--currency", "EUR")
	run(0, "committed", "transfer", "@world", "ann:eur", "50", "--id", "one", "--reference", "Ann's rent")
	run(0, "", "backup", in("b"))
	require.NoError(t, os.Remove(filepath.Join(in("b"), backup.HeadName)))
	sign("b")
	verify(0, "the whole history is proven by 2 checkpoints", "b")

	// An unsigned backup is proven only in part, until the next signed one.
	run(0, "committed", "transfer", "1", "2", "3")
	run(0, "", "backup", in("b"))
	verify(0, "proven only as far as they cover it", "b")
	run(0, "committed", "transfer", "1", "2", "1")
	files, err := filepath.Glob(filepath.Join(in("b"), "C1-000000000000-*.rows"))
	require.NoError(t, err)
	require.NoError(t, os.Remove(files[0])) // its rows are copied again, but not hashed again
	sign("b")
	verify(0, "the whole history is proven by 4 checkpoints", "b")

	// A wrong key, missing checkpoints and an older backup prove nothing.
	verify(7, "unknown key", "b", "--public-key", in("other.pub"))
	verify(2, "no checkpoint in", "b", "--checkpoints", t.TempDir())
	verify(2, "cannot be empty", "b", "--checkpoints", "", "--public-key", "")
	points, err := backup.Points(t.Context(), backup.Dir(in("b")))
	require.NoError(t, err)
	verify(7, "older than the checkpoint", "b", "--point", points[1].Name())

	// A restore from the first signed backup drops two payments that the auditor has seen.
	moved := *served.Topology
	moved.Clusters = slices.Clone(moved.Clusters)
	ports, err := freeport.Take(2)
	require.NoError(t, err)
	for i := range moved.Clusters {
		moved.Clusters[i].Servers = []shard.Server{{ID: shard.ServerID(i + 1), Addr: fmt.Sprintf("127.0.0.1:%d", ports[i])}}
	}
	require.NoError(t, os.WriteFile(in("bank.toml"), []byte(config.Format(&moved)), 0o600))
	run(0, "", "restore", in("b"), "--config", in("bank.toml"), "--point", points[1].Name(), "--to", in("restored"))
	defer clitest.RunServers(t, &moved, in("restored"))()
	c = clitest.AwaitBank(t, &moved)
	run(0, "committed", "transfer", "1", "2", "4")
	sign("b2")

	// The history is unproven, with one problem that starts at the restored backup's end.
	var v report.Verified
	require.NoError(t, json.Unmarshal([]byte(verify(7, "forked", "b2", "-o", "json")), &v))
	h := v.History
	require.False(t, v.OK)
	require.False(t, h.Proven)
	require.Len(t, h.Problems, 1)
	require.Equal(t, points[1].Shards[0].Rows, h.Problems[0].Rows.First)
	require.Equal(t, points[1].Bank, h.Restores[0].Bank)

	// Without the checkpoint that covers the dropped payments, the restore is accepted.
	require.NoError(t, os.Remove(filepath.Join(in("signed"), v.History.Problems[0].Files[0])))
	verify(0, "records a restore from bank "+points[1].Bank, "b2", "-o", "table")
}

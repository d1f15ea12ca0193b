//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/report"
	"raftbank/internal/storage/datadir"
	"raftbank/lab/fixtures/process"
)

// TestBackupOfSurvivorsThatWereBehind loses a payment that only the other two machines had.
func TestBackupOfSurvivorsThatWereBehind(t *testing.T) {
	t.Parallel()
	b, salvaged := newBank(t), t.TempDir()
	b.want(0, "transfer 1 1001 1")
	b.conserved()
	b.must(b.Kill(3, 6, 9))
	lostAt := time.Now()
	b.want(0, "transfer 2 3 1")
	b.must(b.Kill(1, 2, 4, 5, 7, 8))
	b.want(0, fmt.Sprintf("backup %s --from-data %s --from-data %s --from-data %s", salvaged, b.DataDir(3), b.DataDir(6), b.DataDir(9)))

	// The backup is dated after the lost payment, but each cluster's data ends before it.
	p := decode[report.Backups](t, b.want(0, "backup list -o json "+salvaged)).Points[0]
	require.True(t, p.Time.After(lostAt))
	require.Len(t, p.DataEnds, 3)
	for _, end := range p.DataEnds {
		require.WithinRange(t, end.Time, lostAt.Add(-time.Hour), lostAt)
		text := end.Time.Format(time.RFC3339)
		b.want(0, "backup list -o table "+salvaged, fmt.Sprintf("C%d ends at %s", end.Shard, text))
		b.want(0, "backup list -o csv "+salvaged, "point,rows,cut,bank,data_ends", fmt.Sprintf("C%d=%s", end.Shard, text))
	}

	// A restore advises the earliest of those times, from the backup and from the directories.
	earliest := slices.MinFunc(p.DataEnds, func(a, b report.DataEnd) int { return a.Time.Compare(b.Time) }).Time
	directories := fmt.Sprintf("%s %s %s --bank %s", b.DataDir(3), b.DataDir(6), b.DataDir(9), b.id(3))
	for _, source := range []string{salvaged, directories} {
		b.want(0, fmt.Sprintf("restore %s --to %s", source, t.TempDir()), "ends at "+earliest.Format(time.RFC3339), "shortly before that time")
		restored := decode[report.Restored](t, b.want(0, fmt.Sprintf("restore %s --to %s -o json", source, t.TempDir())))
		require.Equal(t, earliest, restored.ResendFrom)
	}

	// With every directory, nothing is lost.
	whole := b.want(0, fmt.Sprintf("restore %s --bank %s --to %s", b.Dir, b.id(3), t.TempDir()))
	require.NotContains(t, whole.Out+whole.Err, "Repeat the requests")
}

// id returns the bank's id, as a server's directory records it.
func (b *bank) id(server int) string {
	id, err := datadir.ReadIdentity(datadir.Disk(), b.DataDir(server))
	b.must(err)
	return fmt.Sprintf("%x", id.Bank)
}

// afterMounts runs a command line in a mount namespace of its own, after some shell commands.
func afterMounts(t *testing.T, mounts, line string) process.Output {
	o, err := process.Command("unshare", "", runBound, "--map-root-user", "--mount", "sh", "-ec", mounts+"; "+line)
	require.NoError(t, err)
	return o
}

func TestSurvivorsOnAReadOnlyMount(t *testing.T) {
	t.Parallel()
	if o, err := process.Command("unshare", "", runBound, "--map-root-user", "--mount", "mount", "-t", "tmpfs", "tmpfs", t.TempDir()); err != nil || o.Code != 0 {
		t.Skipf("no mount namespace: %v %s", err, o)
	}
	b, mount, temp := newBank(t), t.TempDir(), t.TempDir()
	b.want(0, "transfer 1 1001 1")
	readOnly := fmt.Sprintf("export TMPDIR=%s; mount --bind -o ro %s %s", temp, b.Dir, mount)
	full := fmt.Sprintf("export TMPDIR=%s; mount -t tmpfs -o size=4k tmpfs $TMPDIR", temp)
	backUp := func(from string) string {
		return fmt.Sprintf("%s backup %s --from-data %s --config %s", binary, t.TempDir(), from, b.Config)
	}

	// The lock of a running server also counts through the mount.
	want(t, afterMounts(t, readOnly, backUp(mount)), 2, "in use by a running server")
	b.must(b.Kill(b.All()...))

	// Both commands work, also with a symbolic link, and leave no copy behind.
	b.must(os.Symlink(b.Config, filepath.Join(b.DataDir(1), "bank.toml")))
	want(t, afterMounts(t, readOnly, backUp(mount)), 0)
	restore := fmt.Sprintf("%s restore %s --to %s --bank %s --config %s", binary, mount, filepath.Join(t.TempDir(), "new"), b.id(1), b.Config)
	want(t, afterMounts(t, readOnly, restore), 0, "needs no token")
	left, err := os.ReadDir(temp)
	require.NoError(t, err)
	require.Empty(t, left)

	// Neither the copies nor the temporary bank fit into a full TMPDIR.
	want(t, afterMounts(t, readOnly+"; "+full, backUp(mount)), 2, "is read-only", "set TMPDIR")
	o := afterMounts(t, full, backUp(b.Dir))
	want(t, o, 1, "set TMPDIR")
	require.NotContains(t, o.Err, "empty location")
}

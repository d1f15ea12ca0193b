//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftbank/internal/frontend/report"
	"raftbank/lab/fixtures/process"
)

// TestRestoreFromMixedBackups restores the payer's cluster from before a payment and the others from
// after it, which would leave the money in both accounts.
func TestRestoreFromMixedBackups(t *testing.T) {
	t.Parallel()
	old, backups := newBank(t), t.TempDir()
	before := decode[report.Backup](t, old.want(0, "backup -o json "+backups)).Point
	old.want(0, "transfer 1 1001 10")
	after := decode[report.Backup](t, old.want(0, "backup -o json "+backups)).Point
	old.must(old.Kill(old.All()...))

	files, err := process.NewBank(binary, t.TempDir(), old.Topology)
	b := &protectedBank{bank: &bank{files, t}}
	b.must(err)
	t.Cleanup(func() { b.must(b.Close()) })
	b.keyFile = filepath.Join(b.Dir, "bank.key")
	b.want(0, "init --key-file "+b.keyFile)
	token := " --token-file " + b.write("client.token", b.token("operator"))
	flags := fmt.Sprintf("--new-key-file %s --restore-time %s", b.keyFile, time.Now().Format(time.RFC3339))
	restore := func(point string, servers ...int) {
		for _, n := range servers {
			volume := t.TempDir()
			b.want(0, fmt.Sprintf("restore %s --to %s --only-server %d --point %s %s", backups, volume, n, point, flags))
			b.must(os.RemoveAll(b.DataDir(n)))
			b.must(os.Rename(filepath.Join(volume, fmt.Sprint(n)), b.DataDir(n)))
		}
		b.must(b.Start(servers...))
	}
	restore(before, 1, 2, 3)
	restore(after, b.All()[3:]...)
	b.must(b.Says(4, "waiting for C1 to confirm it: server 1 has"))
	b.want(4, "status -o json"+token, "server 4 was restored from backup "+after, "server 1 has backup "+before, "restore them again")

	b.must(b.Kill(1, 2))
	restore(after, 1, 2)
	b.must(b.Says(3, "raftbank replace 3"))
	_, err = process.Await(runBound, "the bank serves without server 3", func() (bool, string) {
		o := command(t, "", strings.Fields("status --config "+b.Config+token)...)
		return strings.Contains(o.Err, "no, it needs server 3"), o.String()
	})
	b.must(err)
	b.want(0, "transfer 2 1002 1"+token)
	b.must(b.Kill(3))
	b.must(os.RemoveAll(b.DataDir(3)))
	b.must(b.Start(3))
	b.want(0, "replace 3"+token)
	b.want(0, "status --wait"+token)
	b.want(0, "balance 1 -o json"+token, `"balance":"0"`)
	b.want(0, "balance 1001 -o json"+token, `"balance":"20"`)
	b.want(0, "audit"+token)
}

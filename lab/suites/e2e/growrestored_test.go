//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/report"
	"raftbank/lab/fixtures/process"
)

// TestRestoredChild replaces a server of a child in a restored bank, where the child has founders of
// its own and no SPLIT in its log. It then splits that child, and replaces a server of the grandchild.
// The new servers still know the old bank's event positions.
func TestRestoredChild(t *testing.T) {
	t.Parallel()
	grow := func(b *bank, parent shard.ID) {
		s, err := b.NextSplit(parent)
		b.must(err)
		b.write("bank.toml", config.Format(b.Topology))
		for _, server := range s.Servers {
			b.must(b.Start(int(server.ID)))
		}
		b.want(0, fmt.Sprintf("grow %s --yes", parent))
	}
	replace := func(b *bank, n int) {
		b.must(b.Kill(n))
		b.must(os.RemoveAll(b.DataDir(n)))
		b.must(b.Start(n))
		b.want(0, fmt.Sprint("replace ", n))
	}
	old, backups, dir := newBank(t), t.TempDir(), filepath.Join(t.TempDir(), "restored")
	grow(old, 1)
	old.want(0, "transfer 1 900 3")
	early := decode[report.Events](t, old.want(0, "events --after now -o json")).Next
	old.want(0, "backup "+backups)
	old.want(0, "transfer 900 901 1")
	late := decode[report.Events](t, old.want(0, "events --after now -o json")).Next
	old.must(old.Kill(old.All()...))
	old.want(0, "restore "+backups+" --to "+dir)

	files, err := process.NewBank(binary, dir, old.Topology)
	b := &bank{files, t}
	b.must(err)
	t.Cleanup(func() { b.must(b.Close()) })
	b.must(b.Start(b.All()...))
	b.serving(b.All()...)
	replace(b, 12)
	grow(b, 4)
	replace(b, 15)
	b.want(0, "transfer 900 600 13")
	b.want(0, "balance 600", "23")
	b.serving(b.All()...)
	b.conserved()
	b.must(b.Kill(slices.Concat(process.ServersOf(1), process.ServersOf(2), process.ServersOf(3))...)) // only children can answer
	b.want(4, "events -o json --after "+early, `"amount":"13"`)
	resume := decode[report.Events](t, b.want(3, "events -o json --after "+late)).Resume
	b.want(4, "events -o json --after "+resume, `"amount":"13"`)
}

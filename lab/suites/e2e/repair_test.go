//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"raftbank/client"
	"raftbank/lab/fixtures/process"
)

func TestRepairFromABackup(t *testing.T) {
	for _, servers := range []int{1, 3} {
		t.Run(fmt.Sprint(servers), func(t *testing.T) {
			t.Parallel()
			b := newAgedBankOf(t, servers, "--scrub-rate=0")
			//lint:ignore SA1019 existing backups use X25519 keys
			key, err := age.GenerateX25519Identity()
			b.must(err)
			identity := filepath.Join(t.TempDir(), "identity")
			b.must(os.WriteFile(identity, []byte(key.String()), 0o600))
			old, dir, redacted := t.TempDir(), t.TempDir(), t.TempDir()
			backups := dir + " --identity " + identity
			wantRepair := func() {
				t.Helper()
				t.Log(b.want(0, "repair -o table "+backups, "repaired", "taken from backup"))
				b.serving(b.All()...)
				if o := b.want(0, "history 1000 -o json", "Bartholomew", "Later"); strings.Contains(o.Out, "Zacharias") {
					t.Error("the erased text has returned")
				}
			}

			b.want(0, "backup "+old)
			b.pay(1000)
			b.want(0, "transfer 1000 2 3 --id private --reference Zacharias")
			b.want(0, "transfer 1000 2 3 --id public --reference Bartholomew")
			b.age(20_000)
			b.want(0, "backup "+dir+" --recipient "+key.Recipient().String())
			b.want(0, "backup redact "+backups+" "+redacted)
			id, err := client.TransferID("private")
			b.must(err)
			_, err = b.Client.Erase(t.Context(), client.Erasure{IDs: []client.ID{id}})
			b.must(err)
			b.want(0, "transfer 1000 2 3 --reference Later")
			b.want(0, "check conservation")

			for block := 30; block < 40; block++ {
				b.flip(block, b.All()...)
			}
			b.want(7, "repair "+old, "is too old")
			b.want(7, "repair "+redacted, "redacted copy")
			b.want(2, "repair "+dir, "--identity")
			wantRepair()

			b.must(b.Kill(b.All()...))
			for _, n := range b.All() {
				for _, name := range process.HistoryFiles(b.DataDir(n))[:5] {
					b.must(os.Remove(name))
				}
			}
			b.must(b.Start(b.All()...))
			b.until("the servers pause, and name the command", func() (bool, string) {
				note := b.Status().Cluster(1).Servers[0].Note
				return strings.Contains(note, "raftbank repair"), note
			})
			t.Log(b.want(4, "status -o table", "raftbank repair"))
			wantRepair()
			b.backupVerifies()

			other := newAgedBankOf(t, 1)
			other.want(2, "repair "+old, "but this is bank")
		})
	}
}

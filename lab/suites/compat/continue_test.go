//go:build compat

package compat

import (
	"fmt"
	"testing"

	"raftbank/internal/serverapi/opsapi"
)

// TestBackupsContinue has the last release and this program take turns to back up into one directory,
// before and after the servers are upgraded. Each backup must copy only what is new.
func TestBackupsContinue(t *testing.T) {
	old := lastRelease(t).build(t)
	b := newBank(t, old)
	b.do("start")
	var taken []opsapi.Backup
	var rows uint64
	for i, program := range []string{old.client, current.client, old.client, current.client} {
		if i == 2 {
			b.do("kill")
			b.programs = current
			b.do("start")
		}
		var next opsapi.Backup
		b.client = program
		b.ask(new(any), "transfer", "1", "11", "5", "--reference", fmt.Sprint("payment ", i))
		args := []string{"backup", "backups"}
		if i%2 == 1 { // this program signs rows that the release has copied
			args = append(args, "--signing-key", "audit.key", "--checkpoints", "signed")
		}
		if i == 1 {
			b.ask(new(any), "backup", "keygen", "audit.key")
		}
		b.ask(&next, args...)
		if next.New == 0 || next.New != next.Rows-rows {
			t.Errorf("backup %d copied %d rows, but has %d after %d", i, next.New, next.Rows, rows)
		}
		taken, rows = append(taken, next), next.Rows
	}
	b.do("kill")
	for _, backup := range taken {
		b.ask(new(any), "backup", "verify", "backups", "--point", backup.Point)
	}
	var verified struct{ History struct{ Proven bool } }
	b.ask(&verified, "backup", "verify", "backups", "--checkpoints", "signed", "--public-key", "audit.key.pub")
	if !verified.History.Proven {
		t.Error("the checkpoints do not prove the whole history")
	}
	b.ask(new(any), "restore", "backups", "--to", "restored")
	b.do("data restored")
	b.do("start")
	var payee struct{ Balance string }
	b.ask(&payee, "balance", "11")
	if payee.Balance != "1000020" {
		t.Errorf("the restored balance is %q, want 1000020", payee.Balance)
	}
}

//go:build upgrade

package upgrade

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"raftbank/lab/fixtures/process"
)

// Requests that format level 5 decides differently. The first two take a suffix for their id.
const (
	passThrough = "transfer 1 2 2 + 2 1001 1 -o json --id through-" // 2 may not pay
	ownRefund   = "refund saved 1.00 -o json --id back-"            // ben:eur is above its cap
	sweepWithin = "transfer 3 4 all --force -o json --id within"
	sweepAcross = "transfer 5 1005 all --force -o json --id across"
)

// TestControlsWaitForTheUpgrade checks that the rules of format level 5 begin with upgrade finish, and
// do not change what was decided before.
func TestControlsWaitForTheUpgrade(t *testing.T) {
	u := storedBank(t, "4-controls")
	u.run(0, passThrough+"unfinished")
	u.run(0, ownRefund+"unfinished")
	u.run(2, sweepWithin, "upgrade finish")
	u.run(2, sweepAcross, "upgrade finish")
	u.raise(1)
	u.run(2, sweepAcross, "upgrade finish") // the payee's cluster is still behind
	u.run(0, "upgrade finish", "The upgrade is finished")

	checkAnswers := func() {
		for _, earlier := range []string{"stored", "unfinished"} {
			u.run(0, passThrough+earlier)
			u.run(0, ownRefund+earlier)
		}
		u.run(3, passThrough+"late", `"reason":"no_debits"`)
		u.run(3, ownRefund+"late", `"reason":"max_balance"`)
		u.run(0, sweepWithin, `"amount":"10"`)
		u.run(0, sweepAcross, `"amount":"10"`)
		for account, want := range map[string]int{"2": 12, "ben:eur": 1200, "3": 0, "4": 20, "5": 0, "1005": 20} {
			u.run(0, "account show -o json "+account, fmt.Sprintf(`"balance":"%d"`, want))
		}
	}
	checkAnswers()
	u.restoreFromBackup()
	checkAnswers()
}

// restoreFromBackup takes a backup, verifies it, and replaces the bank with the restored one.
func (u *upgrade) restoreFromBackup() {
	backups := filepath.Join(u.Dir, "backups")
	restored := filepath.Join(u.Dir, "restored")
	u.run(0, "backup "+backups)
	u.run(0, "backup verify "+backups)
	u.must(u.Kill(u.All()...))
	u.run(0, "restore "+backups+" --to "+restored)
	for _, n := range u.All() {
		u.must(os.RemoveAll(u.DataDir(n)))
		u.must(os.Rename(filepath.Join(restored, fmt.Sprint(n)), u.DataDir(n)))
	}
	u.must(os.Rename(filepath.Join(restored, "bank.key"), filepath.Join(u.Dir, "bank.key")))
	u.must(u.Start(u.All()...))
	_, err := process.Await(runBound, "the restored bank passes an audit", func() (bool, string) {
		o := u.command(u.new, "audit")
		return o.Code == 0, o.String()
	})
	u.must(err)
}

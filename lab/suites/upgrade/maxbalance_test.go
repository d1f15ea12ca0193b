//go:build upgrade

package upgrade

import (
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/lab/fixtures/process"
)

func TestReleasedClientsKeepAndObeyCaps(t *testing.T) {
	fromReleases(t, acrossLevels, useCappedAccounts)
}

func useCappedAccounts(t *testing.T, u *upgrade) {
	wantOld := func(code int, line, says string) {
		t.Helper()
		o, err := process.Command(u.old, "", runBound, append(strings.Fields(line), "-o", "json", "--config", u.Config)...)
		u.must(err)
		if o.Code != code || !strings.Contains(o.Out, says) {
			t.Errorf("%s: exit %d, want %d and %q in\n%s%s", line, o.Code, code, says, o.Out, o.Err)
		}
	}
	const setCap = "account set 1 --max-balance 0"
	if u.oldLevel < ledger.LevelCorrections {
		u.run(3, setCap, "raftbank upgrade finish")
	}
	u.must(u.Kill(u.All()...))
	u.Program = u.new
	u.must(u.Start(u.All()...))
	u.serving(u.All()...)
	if u.oldLevel < ledger.LevelCorrections {
		u.run(3, setCap, "raftbank upgrade finish")
	}
	u.run(0, "upgrade finish", "The upgrade is finished")
	u.run(0, setCap)
	u.run(0, "account open ann:eur --currency EUR --max-balance 5")

	wantOld(0, "account open ann:eur --currency EUR", `"credit_line":"0"`)
	wantOld(0, "account set 1 --credit-line 7", `"credit_line":"7"`)
	u.run(0, "account show 1 -o json", `"max_balance":"0"`)
	for _, payer := range []string{"2", "1001"} {
		wantOld(3, "transfer "+payer+" 1 1 --id from-"+payer, `"outcome":"aborted"`)
		wantOld(0, "get-transfer from-"+payer, `"outcome":"aborted"`)
	}
	wantOld(0, "transfer @world ann:eur 5", `"outcome":"committed"`)
	wantOld(0, "history ann:eur", `"balance":"500"`)
	wantOld(0, "audit", `"ok":true`)
	u.run(0, "backup "+filepath.Join(u.Dir, "backups"))
	u.run(0, "restore "+filepath.Join(u.Dir, "backups")+" --to "+filepath.Join(u.Dir, "restored"))
}

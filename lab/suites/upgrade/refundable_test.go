//go:build upgrade

package upgrade

import (
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/lab/fixtures/process"
)

func TestReleasedClientsKeepRefundSettings(t *testing.T) {
	fromReleases(t, acrossLevels, func(t *testing.T, u *upgrade) {
		if u.oldLevel < ledger.LevelNames || u.oldLevel >= ledger.LevelControls {
			t.Skip("the release has no chart, or knows refund settings")
		}
		const open = "account open @network --type liability"
		u.run(2, open+" --refundable false", "raftbank upgrade finish")
		u.must(u.Kill(u.All()...))
		u.Program = u.new
		u.must(u.Start(u.All()...))
		u.serving(u.All()...)
		u.run(2, open+" --refundable false", "raftbank upgrade finish")
		u.run(3, "account show @network", "does not exist;")
		u.run(0, "upgrade finish", "The upgrade is finished")
		u.run(0, open+" --refundable false")

		backups := filepath.Join(u.Dir, "backups")
		for _, line := range []string{
			open, "account open @vat --type liability", "account set @network --type expense", "transfer 1 @network 1",
			"books zone Europe/Berlin", "books close " + daysAgo(30), "books trial-balance", "datastore --all", "backup " + backups,
		} {
			o, err := process.Command(u.old, "", runBound, append(strings.Fields(line), "--config", u.Config)...)
			u.must(err)
			if o.Code != 0 {
				t.Error(o)
			}
		}
		u.run(0, "account show @network -o json", `"type":"expense"`, `"refundable":false`)
		u.run(0, "datastore --all -o json", "set to not refundable")
		u.run(0, "restore "+backups+" --to "+filepath.Join(u.Dir, "restored"))
	})
}

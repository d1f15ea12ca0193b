//go:build upgrade

package upgrade

import (
	"strings"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/lab/fixtures/process"
)

// TestFinishRecordsOffsetsOfEarlierCloses also checks that the release can still use the chart, and
// what this version reports before the servers are upgraded.
func TestFinishRecordsOffsetsOfEarlierCloses(t *testing.T) {
	fromReleases(t, acrossLevels, func(t *testing.T, u *upgrade) {
		if u.oldLevel != ledger.LevelNames {
			t.Skip("the release does not close periods without offsets")
		}
		old := func(line string) {
			o, err := process.Command(u.old, "", runBound, append(strings.Fields(line), "--config", u.Config)...)
			u.must(err)
			if o.Code != 0 {
				t.Fatal(o)
			}
		}
		old("books zone Europe/Berlin")
		old("books close " + daysAgo(40))
		old("transfer 1 @fees 1")
		totals := "totals -o json --from " + daysAgo(2)
		u.run(0, totals, `"payouts":"0"}`)
		u.run(3, "books balance-sheet --gross", "are upgraded")

		u.must(u.Kill(u.All()...))
		u.Program = u.new
		u.must(u.Start(u.All()...))
		u.serving(u.All()...)
		u.run(0, "upgrade finish", "The upgrade is finished")
		u.run(0, "datastore --all -o json", "offset of the time zone")
		u.run(0, totals, `"revenue":"1"`)
		old("books close " + daysAgo(30))
		old("books trial-balance")
	})
}

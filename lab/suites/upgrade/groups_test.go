//go:build upgrade

package upgrade

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestGroupsWaitForTheUpgrade lets the last release close a month with a loan in it. That month must
// report as before once loans are assets, and the release's clients and positions must keep working.
func TestGroupsWaitForTheUpgrade(t *testing.T) {
	const setGroup = "books set-group *:principal --type asset"
	closed := time.Now().UTC().AddDate(0, 0, -2).Format(time.DateOnly)
	u := lastRelease(t, nil)
	u.runOld(0, "books zone UTC")
	u.runOld(0, "account open ana:loan-1:principal --currency EUR --credit-line 100.00")
	u.runOld(0, "transfer ana:loan-1:principal @world 100.00 --effective-date "+closed)
	u.runOld(0, "books close "+closed)
	reports := func(program string) (all string) {
		for _, name := range []string{"trial-balance", "balance-sheet", "balance-sheet --gross", "journal"} {
			var report struct{ Currencies, Payments json.RawMessage }
			require.NoError(t, json.Unmarshal([]byte(u.command(program, "books "+name+" -o json --to "+closed).Out), &report))
			all += string(report.Currencies) + string(report.Payments)
		}
		return all
	}
	position := func(program string) string {
		var page struct{ Next string }
		require.NoError(t, json.Unmarshal([]byte(u.command(program, "events -o json").Out), &page))
		return page.Next
	}
	before := reports(u.old)
	require.Contains(t, before, "*:loan-1:principal")
	oldPosition := position(u.old)

	// Until the upgrade is finished, positions are such as the release's servers can read.
	u.restartAll(u.new)
	u.run(2, setGroup, "raftbank upgrade finish")
	require.NotContains(t, position(u.new), "-")

	u.run(0, "upgrade finish", "The upgrade is finished")
	u.run(0, setGroup)
	require.Equal(t, before, reports(u.new))
	u.run(0, "books trial-balance -o csv", "EUR,asset,group,*:principal")

	newPosition := position(u.new)
	require.Contains(t, newPosition, "-")
	u.runOld(0, "transfer @world ana:loan-1:principal 1.00 --id repayment")
	u.run(0, "events -o json --after "+oldPosition, "repayment")
	u.runOld(0, "events -o json --after "+newPosition, "repayment")
	require.Equal(t, before, reports(u.old))

	u.restoreFromBackup()
	require.Equal(t, before, reports(u.new))
	u.run(0, "books trial-balance -o csv", "EUR,asset,group,*:principal")
	u.run(0, "events -o json --after "+newPosition, "repayment")
}

//go:build upgrade

package upgrade

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// TestBlocksWaitForTheUpgrade checks that the rules of format level 7 for blocked accounts begin with
// upgrade finish, and do not change what was decided before.
func TestBlocksWaitForTheUpgrade(t *testing.T) {
	fromReleases(t, []release{lastOfLevel6}, blocksWaitForTheUpgrade)
}

func blocksWaitForTheUpgrade(t *testing.T, u *upgrade) {
	// The transfers pass money through a blocked account of another cluster. Each takes a suffix for its id.
	const (
		throughNoCredits = "transfer 1 1002 1 + 1002 2003 1 -o json --id in-"
		throughNoDebits  = "transfer 2 2002 1 + 2002 @sales:cafe 1 -o json --id out-"
		mark             = "account set @sales:cafe --payout true"
	)
	require.Equal(t, ledger.LevelSafeguards, u.oldLevel)
	u.runOld(0, "account set 1002 --state no_credits")
	u.runOld(0, "account set 2002 --state no_debits")
	u.runOld(0, "account open @sales:cafe --type liability")

	// Both versions decide alike while the servers are replaced.
	stages := [][]int{{}, {1, 4, 7}, {2, 3, 5, 6, 8, 9}}
	for stage, servers := range stages {
		for _, n := range servers {
			u.restart(n, u.new)
		}
		u.run(2, mark, "raftbank upgrade finish")
		u.run(0, fmt.Sprint(throughNoCredits, stage))
		u.run(0, fmt.Sprint(throughNoDebits, stage))
		u.serving(u.All()...)
		u.run(0, "check conservation") // compares the replicas of both versions
	}
	u.run(0, "upgrade finish", "The upgrade is finished")
	u.run(0, mark)

	// The release's client still changes the chart, keeps the mark, and gets the new refusals.
	u.runOld(0, "account open @vat --type liability")
	u.runOld(0, "account set @sales:cafe --type expense --refundable true")
	u.runOld(0, "books trial-balance")
	u.runOld(3, throughNoCredits+"old", `"reason":"no_credits"`)
	u.runOld(3, throughNoDebits+"old", `"reason":"no_debits"`)

	// Earlier payments keep their answers, also after a restore has replayed them.
	checkAnswers := func(suffix string) {
		for stage := range stages {
			u.run(0, fmt.Sprint(throughNoCredits, stage))
			u.run(0, fmt.Sprint(throughNoDebits, stage))
		}
		u.run(3, throughNoCredits+suffix, `"reason":"no_credits"`)
		u.run(3, throughNoDebits+suffix, `"reason":"no_debits"`)
	}
	checkAnswers("upgraded")
	u.restoreFromBackup()
	checkAnswers("restored")
}

//go:build upgrade

package upgrade

import "testing"

// TestBlocksWaitForTheUpgrade upgrades a stopped bank of 0.7.0. The rules of format level 7 for blocked
// accounts must begin with upgrade finish, and must not change what was decided before.
func TestBlocksWaitForTheUpgrade(t *testing.T) {
	// The transfers pass money through a blocked account of another cluster. Each takes a suffix for its id.
	const (
		throughNoCredits = "transfer 1 1002 1 + 1002 2003 1 -o json --id in-"
		throughNoDebits  = "transfer 2 2002 1 + 2002 @sales:cafe 1 -o json --id out-"
		mark             = "account set @sales:cafe --payout true"
	)
	u := storedBank(t, "6-blocks")

	// This version decides as the release did.
	u.run(2, mark, "raftbank upgrade finish")
	u.run(0, throughNoCredits+"unfinished")
	u.run(0, throughNoDebits+"unfinished")
	u.run(0, "upgrade finish", "The upgrade is finished")
	u.run(0, mark)

	// Earlier payments keep their answers, also after a restore has replayed them.
	checkAnswers := func(suffix string) {
		for _, earlier := range []string{"stored", "unfinished"} {
			u.run(0, throughNoCredits+earlier)
			u.run(0, throughNoDebits+earlier)
		}
		u.run(3, throughNoCredits+suffix, `"reason":"no_credits"`)
		u.run(3, throughNoDebits+suffix, `"reason":"no_debits"`)
		u.run(0, "balance 2003 -o json", `"balance":"12"`)
	}
	checkAnswers("upgraded")
	u.restoreFromBackup()
	checkAnswers("restored")
}

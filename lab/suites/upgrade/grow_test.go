//go:build upgrade

package upgrade

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/process"
)

// TestUpgradeThenGrow splits a cluster whose accounts, history and holds the last release has written.
func TestUpgradeThenGrow(t *testing.T) {
	u := lastRelease(t, nil)
	u.runOld(0, "transfer 900 1 3 --id within")
	u.runOld(0, "transfer 1001 900 2 --id between")
	u.runOld(0, "hold 901 2 4 --for 1d --id held")
	u.restartAll(u.new)
	u.finishAndGrow(u.growCommand())
}

// TestFirstLevelBankGrowsAndRefunds has the same payments from 0.2.0, which had neither splits nor
// refunds.
func TestFirstLevelBankGrowsAndRefunds(t *testing.T) {
	const refund = "refund between 1 --id back"
	u := storedBank(t, "1-payments")
	grow := u.growCommand()
	founding, err := os.ReadFile(u.Config)
	require.NoError(t, err)

	// Both are refused until the upgrade is finished.
	u.run(2, refund, "raftbank upgrade finish")
	u.run(3, grow, "upgrade finish")
	now, err := os.ReadFile(u.Config)
	require.NoError(t, err)
	require.Equal(t, string(founding), string(now))

	u.finishAndGrow(grow)
	u.run(0, refund)
	u.run(3, "refund between 2 -o json", "refund_exceeded")
	u.run(0, "balance 1001 -o json", `"balance":"9"`)
}

// growCommand returns the command that moves accounts 501 to 1000 to a new cluster.
func (u *upgrade) growCommand() string {
	split, err := u.NextSplit(1)
	u.must(err)
	return fmt.Sprintf("grow C1 --yes --hosts %s --data-dir %s", process.Hosts(split), u.Dir)
}

func (u *upgrade) finishAndGrow(grow string) {
	u.run(0, "upgrade finish", "The upgrade is finished")
	u.run(0, grow+" --prepare")
	u.must(u.Start(10, 11, 12))
	u.run(0, grow, "C4")
	u.run(0, "status -o table", "501-1000", "C4 from C1")
	u.run(0, "transfer 900 1 3 --id within") // a retry, which now involves two clusters
	u.run(0, "hold capture held 4")
	u.run(0, "history 900 -o json", `"counterparty":"1001"`)
	for account, want := range map[int]int{1: 13, 2: 14, 900: 9, 901: 6} {
		u.run(0, fmt.Sprintf("balance %d -o json", account), fmt.Sprintf(`"balance":"%d"`, want))
	}
	u.run(0, "audit -o json", `"ok":true`)
}

// TestSplitBetweenReleases splits a cluster in the middle of a rolling upgrade, while customers pay
// through the last release's client server. The upgrade is then completed, and rolled back.
func TestSplitBetweenReleases(t *testing.T) {
	u := lastRelease(t, nil)
	u.openDoor(u.old)
	load := u.load()
	load.Run(1)
	people := openCustomers(t, fmt.Sprintf("http://localhost:%d", u.Ports[0]), callers)
	for _, n := range []int{1, 2, 4, 7} {
		u.restart(n, u.new)
	}

	// The new cluster has servers of both releases too.
	grow := u.growCommand()
	u.runOld(0, grow+" --prepare")
	u.must(u.Start(10))
	u.Program = u.old
	u.must(u.Start(11, 12))
	u.runOld(0, grow, "C4")
	u.work()

	for _, n := range []int{3, 5, 8, 11, 6, 9, 12} {
		u.restart(n, u.new)
	}
	u.runOld(0, "audit -o json", `"ok":true`)
	for _, n := range []int{1, 4, 7, 10, 2, 5, 8, 11, 3, 6, 9, 12} {
		u.restart(n, u.old)
	}
	u.run(0, "audit -o json", `"ok":true`)
	people.end()
	load.Stop()
	u.compare(load)
}

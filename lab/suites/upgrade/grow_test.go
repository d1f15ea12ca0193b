//go:build upgrade

package upgrade

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/lab/fixtures/process"
)

// TestUpgradeThenGrow splits a cluster whose accounts, history and holds a release has written. If
// that release has no splits, the split is refused until the upgrade is finished.
func TestUpgradeThenGrow(t *testing.T) { fromEachRelease(t, upgradeThenGrow) }

func upgradeThenGrow(t *testing.T, u *upgrade) {
	founders := u.All()
	// Accounts 501 to 1000 will move.
	for _, line := range []string{"transfer 900 1 3 --id within", "transfer 1001 900 2 --id between", "hold 901 2 4 --for 1d --id held"} {
		o, err := process.Command(u.old, "", runBound, append(strings.Fields(line), "--config", u.Config)...)
		u.must(err)
		if o.Code != 0 {
			t.Fatal(o)
		}
	}

	split, err := u.NextSplit(1)
	u.must(err)
	grow := fmt.Sprintf("grow C1 --yes --hosts %s --data-dir %s", process.Hosts(split), u.Dir)
	founding, err := os.ReadFile(u.Config)
	u.must(err)
	if u.oldLevel < ledger.LevelFacts {
		u.run(3, grow, "upgrade")
	}
	u.must(u.Kill(founders...))
	u.Program = u.new
	u.must(u.Start(founders...))
	u.serving(founders...)
	if u.oldLevel < ledger.LevelFacts {
		u.run(3, grow, "upgrade finish")
	}
	if now, _ := os.ReadFile(u.Config); string(now) != string(founding) {
		t.Fatalf("a refused split has changed %s:\n%s", filepath.Base(u.Config), now)
	}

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

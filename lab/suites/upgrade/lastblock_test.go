//go:build upgrade

package upgrade

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/lab/fixtures/process"
)

// TestDoubtAmongOlderServers checks that a doubt ends during a rolling upgrade, and does not prevent a rollback.
func TestDoubtAmongOlderServers(t *testing.T) {
	fromReleases(t, []release{lastOfLevel4}, doubtAmongOlderServers)
}

func doubtAmongOlderServers(t *testing.T, u *upgrade) {
	if u.oldLevel != ledger.LevelCorrections {
		t.Skip("the release does not have format level 4")
	}
	u.runOld(0, "transfer 1 2 3")
	for _, servers := range [][]int{{2}, {2, 3}} {
		u.startAfterTornWrite(servers...)
		u.run(0, "status --wait=2m")
	}

	u.must(u.Kill(1, 3))
	u.startAfterTornWrite(2)
	u.must(u.Says(2, "is waiting to compare logs"))
	u.must(u.Kill(2))
	u.Program = u.old
	u.must(u.Start(1, 2, 3))
	u.runOld(0, "status --wait=2m")
	u.restart(2, u.new)
	u.run(0, "status --wait=2m")

	// The release also opens a log that has moved past damage.
	u.must(process.FlipBit(u.DataDir(2), func(int) int { return 0 }))
	u.run(0, "check storage", "repaired")
	u.restart(2, u.old)
	u.run(0, "check conservation")
	u.run(0, "account show -o json 2", `"balance":"13"`)
}

// startAfterTornWrite kills servers, adds the beginning of a block to their logs, and starts the new program.
func (u *upgrade) startAfterTornWrite(servers ...int) {
	const sector = 512
	u.must(u.Kill(servers...))
	for _, n := range servers {
		name := filepath.Join(u.DataDir(n), datadir.Segments.Name(1))
		raw, err := os.ReadFile(name)
		u.must(err)
		free := (len(bytes.TrimRight(raw, "\x00"))/sector + 2) * sector
		copy(raw[free:], raw[sector:][:16]) // up to the segment's number
		u.must(os.WriteFile(name, raw, 0o600))
	}
	u.Program = u.new
	u.must(u.Start(servers...))
}

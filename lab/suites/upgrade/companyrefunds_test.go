//go:build upgrade

package upgrade

import (
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/lab/fixtures/process"
)

// TestCompanyPartsOfAReleaseAreReversed reverses payments that a release has stored. Its client must
// then report each refund as committed, or fail.
func TestCompanyPartsOfAReleaseAreReversed(t *testing.T) {
	fromReleases(t, acrossLevels, reverseCompanyParts)
}

func reverseCompanyParts(t *testing.T, u *upgrade) {
	old := func(line string) (code int, out string) {
		o, err := process.Command(u.old, "", runBound, append(strings.Fields(line), "-o", "json", "--config", u.Config)...)
		u.must(err)
		return o.Code, o.Out + o.Err
	}
	wantOld := func(line, says string) {
		if code, out := old(line); code != 0 || !strings.Contains(out, says) {
			t.Fatalf("%s: exit %d, want %q in\n%s", line, code, says, out)
		}
	}
	wantOld("transfer @world @fees 95 --id entry", "committed")
	wantOld("transfer 1001 @fees 5 + @fees @world 4 + 1001 2001 1 --id sale", "committed")
	if u.oldLevel < ledger.LevelCorrections {
		u.run(2, "reverse entry --id undo-entry", "raftbank upgrade finish")
	}
	u.must(u.Kill(u.All()...))
	u.Program = u.new
	u.must(u.Start(u.All()...))
	u.serving(u.All()...)
	if u.oldLevel < ledger.LevelCorrections {
		u.run(2, "reverse sale --company-parts --id undo-sale", "raftbank upgrade finish")
	}
	u.run(0, "upgrade finish", "The upgrade is finished")
	u.run(0, "reverse entry --id undo-entry")
	u.run(0, "refund sale 0 1 0 --id undo-part --reference lonely") // its accounts would lead to the first cluster
	u.run(0, "reverse sale --company-parts --id undo-sale")

	for _, id := range []string{"undo-entry", "undo-part", "undo-sale"} {
		for _, command := range []string{"resolve ", "cancel "} {
			if code, out := old(command + id); code != 5 && !strings.Contains(out, `"outcome":"committed"`) {
				t.Errorf("%s%s: exit %d, want the outcome unknown or committed\n%s", command, id, code, out)
			}
		}
		wantOld("get-transfer "+id, `"outcome":"committed"`)
		u.run(0, "resolve "+id, "committed")
	}
	wantOld("get-transfer sale", `"outcome":"committed"`)
	wantOld("history 1001", `"amount":"6"`)
	wantOld("audit", `"ok":true`)
	u.run(3, "reverse sale --company-parts -o json", "refund_exceeded")
	u.run(0, "history @fees -o json", "lonely")
	u.run(0, "events -o json", "lonely")
	u.run(0, "backup "+filepath.Join(u.Dir, "backups"))
	u.run(0, "restore "+filepath.Join(u.Dir, "backups")+" --to "+filepath.Join(u.Dir, "restored"))
}

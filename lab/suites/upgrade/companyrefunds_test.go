//go:build upgrade

package upgrade

import (
	"path/filepath"
	"testing"
)

// TestCompanyPartsOfAReleaseAreReversed reverses payments that 0.3.0 has stored.
func TestCompanyPartsOfAReleaseAreReversed(t *testing.T) {
	u := storedBank(t, "3-company")
	u.run(2, "reverse entry --id undo-entry", "raftbank upgrade finish")
	u.run(2, "reverse sale --company-parts --id undo-sale", "raftbank upgrade finish")
	u.run(0, "upgrade finish", "The upgrade is finished")
	u.run(0, "reverse entry --id undo-entry")
	u.run(0, "refund sale 0 1 0 --id undo-part --reference lonely") // its accounts would lead to the first cluster
	u.run(0, "reverse sale --company-parts --id undo-sale")

	for _, id := range []string{"undo-entry", "undo-part", "undo-sale"} {
		u.run(0, "resolve "+id, "committed")
	}
	u.run(0, "history 1001 -o json", `"amount":"6"`)
	u.run(0, "audit")
	u.run(3, "reverse sale --company-parts -o json", "refund_exceeded")
	u.run(0, "history @fees -o json", "lonely")
	u.run(0, "events -o json", "lonely")
	u.run(0, "backup "+filepath.Join(u.Dir, "backups"))
	u.run(0, "restore "+filepath.Join(u.Dir, "backups")+" --to "+filepath.Join(u.Dir, "restored"))
}

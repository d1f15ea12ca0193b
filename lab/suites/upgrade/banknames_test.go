//go:build upgrade

package upgrade

import (
	"os"
	"path/filepath"
	"testing"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/lab/fixtures/process"
)

// TestUpgradeRecordsBankNames upgrades a bank of format level 2 that has bank_accounts, and then
// sorts that list.
func TestUpgradeRecordsBankNames(t *testing.T) {
	const right = `["@tax", "@escrow"]`
	dir := unpackLevel(t, "2-names")
	u := newUpgrade(t, dir, nil)
	u.Topology.BankAccounts = []string{"@tax", "@escrow"}
	u = newUpgrade(t, dir, u.Topology)
	good := u.Config
	sorted := u.configWith("@escrow", "@tax")

	// One server with another list keeps the upgrade from recording anything.
	u.Configs = map[int]string{9: sorted}
	others := u.All()[:8]
	u.must(u.Start(others...))
	u.serving(others...)
	u.must(u.Start(9)) // last, so that it does not become a leader, which no client could use
	_, err := process.Await(runBound, "server 9 answers", func() (bool, string) {
		s := u.Status().Cluster(3).Servers[2]
		return s.Cause == client.CauseOtherConfiguration, s.Note
	})
	u.must(err)
	u.run(2, "upgrade finish", `bank_accounts: `+right+` here, ["@escrow", "@tax"] at server 9`)
	u.Configs = nil
	u.restart(9, u.new)
	u.run(0, "upgrade finish -o json", `"bank_accounts":["@world","@fees","@fx","@tax","@escrow"]`)
	_, err = u.Settled()
	u.must(err)

	u.Config = sorted
	u.run(2, "balance @tax", right+" at server")
	u.run(1, "restore "+filepath.Join(u.Dir, "backups")+" --to "+filepath.Join(u.Dir, "restored"), "set bank_accounts = "+right)
	u.must(u.Kill(u.All()...))
	u.must(u.Start(u.All()...))
	for _, n := range []int{1, 4, 7} {
		u.must(u.EndsSaying(n, "set bank_accounts = "+right))
	}
	for _, n := range u.All() {
		u.Server(n).Kill()
	}

	u.Config = good
	u.startAll()
	u.run(0, "balance @tax -o json", `"balance":"3"`)
	u.run(0, "balance @escrow -o json", `"balance":"5"`)
}

// configWith writes the bank's configuration with another list bank_accounts, and returns its path.
func (u *upgrade) configWith(names ...string) string {
	edited := *u.Topology
	edited.BankAccounts = names
	path := filepath.Join(u.t.TempDir(), "bank.toml")
	u.must(os.WriteFile(path, []byte(config.Format(&edited)), 0o600))
	return path
}

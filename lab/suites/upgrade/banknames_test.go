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
	u := &upgrade{t: t}
	var err error
	u.new, err = newProgram()
	u.must(err)
	u.old, err = beforeLevel3(t).program()
	u.must(err)
	u.Bank, err = process.NewBank(u.old, t.TempDir(), nil)
	u.must(err)
	topology := u.Topology
	u.must(u.Close())
	topology.BankAccounts = []string{"@tax", "@escrow"}
	u.Bank, err = process.NewBank(u.old, t.TempDir(), topology)
	u.must(err)
	defer func() { u.must(u.Close()) }()
	good, sorted := u.Config, u.configWith("@escrow", "@tax")

	u.must(u.Start(u.All()...))
	u.serving(u.All()...)
	u.run(0, "transfer 1 @tax 3")
	u.run(0, "transfer 1001 @escrow 5")
	u.run(0, "backup "+filepath.Join(u.Dir, "backups"))

	// One server with another list keeps the upgrade from recording anything.
	u.must(u.Kill(u.All()...))
	u.Program, u.Configs = u.new, map[int]string{9: sorted}
	others := u.All()[:8]
	u.must(u.Start(others...))
	u.serving(others...)
	u.must(u.Start(9)) // last, so that it does not become a leader, which no client could use
	_, err = process.Await(runBound, "server 9 answers", func() (bool, string) {
		s := u.Status().Cluster(3).Servers[2]
		return s.Cause == client.CauseOtherConfiguration, s.Note
	})
	u.must(err)
	u.run(2, "upgrade finish", `bank_accounts: `+right+` here, ["@escrow", "@tax"] at server 9`)
	u.Configs = nil
	u.restart(9, u.old) // it can still be rolled back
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
	u.must(u.Start(u.All()...))
	u.serving(u.All()...)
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

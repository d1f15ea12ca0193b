package replica

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// This file keeps the list bank_accounts in the server's configuration consistent with the list in
// the log (docs/internals/protocol/settings.md, "Names of the company accounts"). Clients compare
// their list with the server's when they connect.

// proposeChanges queues changes for the log. If they raise the shard's format level to
// ledger.LevelNames, it adds the configured names of the company accounts to the same command, so
// that no shard is at that level without them.
func (r *Replica) proposeChanges(changes []ledger.Change, waiters []waiter, actors ledger.Actors) {
	if r.lacksNames() && slices.ContainsFunc(changes, raisesToNames) {
		names := ledger.NameBankAccounts(r.options.Topology.BankAccounts)
		changes, waiters = slices.Concat(changes, names), append(waiters, noWaiter(len(names))...)
	}
	bytes := 0
	for _, change := range changes {
		bytes += len(change) + 64
	}
	r.queue.add(ledger.Command{Kind: ledger.CmdChange, Changes: changes, Actors: actors}, waiters, bytes)
}

func raisesToNames(c ledger.Change) bool {
	level, ok := c.Raises()
	return ok && level >= ledger.LevelNames
}

// lacksNames reports whether the configuration lists more company accounts than the applied state
// has recorded.
func (r *Replica) lacksNames() bool {
	return len(r.state.BankAccounts()) < len(r.options.Topology.BankAccounts)
}

// checkNames stops the server if its configuration contradicts the recorded names.
func (r *Replica) checkNames() {
	if recorded := r.state.BankAccounts(); len(recorded) > 0 {
		r.out.Fail(shard.CompareBankAccounts(r.options.Topology.BankAccounts, recorded))
	}
}

// checkNameCount stops the server if the number of configured company accounts differs from the
// number in GENESIS. It waits until the log has been replayed, because the log may have the names,
// in which case checkNames gives a more helpful error.
func (r *Replica) checkNameCount() {
	g := r.state.Genesis()
	if g == nil || len(r.state.BankAccounts()) > 0 {
		return
	}
	const builtIn = int(shard.Exchange-shard.World) + 1
	if configured := len(r.options.Topology.BankAccounts); g.BankAccounts != builtIn+configured && !r.Group.Replaying() {
		r.out.Fail(fmt.Errorf("the number of names in bank_accounts is %d, but %s was created with %d. The list cannot change: %s",
			configured, r.options.Shard, g.BankAccounts-builtIn, genesisRemedy))
	}
}

// namesChecked replies BUSY and returns false while a new leader has unapplied entries that may
// record names which differ from its configuration. Applying such an entry would stop the server,
// but operations that it had already proposed with the wrong names could still commit.
func (r *Replica) namesChecked(c call) bool {
	if r.lacksNames() && !r.Group.OwnTermApplied() {
		r.busy(c, "the new leader is still applying its log")
		return false
	}
	return true
}

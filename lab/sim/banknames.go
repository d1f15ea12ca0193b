package sim

import (
	"encoding/binary"
	"errors"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/server/replica"
)

// The configuration lists additional company accounts in bank_accounts, and a name's position in
// the list determines its account number. A server that had [@escrow, @tax] instead of [@tax,
// @escrow] would give one account's money to the other. From ledger.LevelNames on, each shard
// therefore records the names in its log (docs/internals/protocol/settings.md).
//
// faultReorder imitates an operator who sorts the list on one server. That server must accept no
// operation, and must stop as soon as it has applied the recorded names. It gets the correct list
// back at its next restart.

// drawBankAccounts returns the run's list bank_accounts, or nil if it has none. It uses its own
// random stream, so that it does not affect the rest of the plan.
func drawBankAccounts(o Options) []string {
	if !o.allowsFault(faultReorder) || len(o.Faults) == 0 && !newRandom(o.Seed, "bank accounts").chance(1.0/8) {
		return nil
	}
	return []string{"@tax", "@escrow", "@revenue:a-name-that-does-not-fit-into-one-record-of-text-at-all"}
}

// startingConfig returns the configuration with which a server starts this time. It sorts
// bank_accounts only after the cluster has recorded the names in its log. Before that, no server
// can know that the order is wrong.
func (s *server) startingConfig() *shard.Topology {
	w := s.w
	// Skip the fault in the liveness phase, in runs that exceed the fault model, and while the
	// nemesis shields a shard from faults.
	if len(w.plan.bankAccounts) == 0 || w.faultsStopped || w.plan.beyond || w.loss.kind != "" || w.now < w.nemesis.shieldUntil {
		return s.config
	}
	if t := w.check.truthFollowedBy(s); t == nil || len(t.ref.bankNames) == 0 || !s.rng.chance(0.4) {
		return s.config
	}
	sorted := *s.config
	sorted.BankAccounts, s.reordered = slices.Sorted(slices.Values(sorted.BankAccounts)), true
	w.countFault(faultReorder)
	w.tracef(s.name(), "starts with bank_accounts reordered")
	return &sorted
}

// refusesNames reports whether err is the error expected from a server with a reordered list.
func (s *server) refusesNames(err error) bool {
	return s.reordered && errors.Is(err, shard.ErrOtherBankAccounts)
}

// reorderedServerStops checks that a server with a reordered list accepts no operation, and stops
// once it knows the recorded names. It runs before the server's output is sent.
func (k *checker) reorderedServerStops(s *server, out *replica.Output) {
	if !s.reordered {
		return
	}
	if counters := s.machine.Group.Counters; counters["transfers"]+counters["prepares"] > 0 {
		k.w.fail(CheckModel, "%s has accepted an operation, although its bank_accounts are reordered", s.name())
	}
	if out.Fatal == nil && len(s.machine.State().BankAccounts()) > 0 {
		k.w.fail(CheckModel, "%s keeps running, although the recorded account names differ from its configuration", s.name())
	}
}

// namesAreRight checks that a server that has applied the whole log has recorded bank_accounts in
// the original order, if its format level records names.
func (k *checker) namesAreRight(t *shardTruth, s *server) {
	var want []string
	if t.ref.level >= ledger.LevelNames {
		want = k.w.plan.bankAccounts
	}
	if got := s.machine.State().BankAccounts(); !slices.Equal(got, want) {
		k.w.fail(CheckModel, "%s has recorded the names %q at format level %d, want %q", s.name(), got, t.ref.level, want)
	}
}

// nameAccount models ChangeName, which records one name of bank_accounts.
func (s *refShard) nameAccount(c ledger.Change) verdict {
	// The kind byte is followed by the account's number (8 bytes) and its name. i is the position
	// in bank_accounts, whose numbers begin after shard.Exchange.
	i, name := int(shard.Account(binary.LittleEndian.Uint64(c[1:]))-shard.Exchange-1), string(c[9:])
	switch {
	case s.level < ledger.LevelNames:
		return verdict{code: ledger.ResultNoEffect, reason: ledger.ReasonSettings}
	case i == len(s.bankNames):
		s.bankNames = append(s.bankNames, name)
		s.nameActor()
		s.rows += uint64(len(ledger.Operation{ledger.Record{}}.WithText(name)))
	case s.bankNames[i] != name:
		return verdict{code: ledger.ResultConflict, reason: ledger.ReasonSettings}
	}
	return verdict{code: ledger.ResultChanged}
}

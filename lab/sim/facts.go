package sim

import (
	"encoding/binary"
	"maps"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// The ledger counts in minor units, so "12.50" is 1,250 units to a client that assumes two decimal
// places, and 12,500 to a client that assumes three. From ledger.LevelFacts on, each shard
// therefore records the currencies' decimal places in its log, and refuses to change them
// (docs/internals/protocol/settings.md). ChangeConfirmDecimals creates or extends that table, and
// ChangeAddDecimals only extends an existing table.
//
// This file sends and models these changes. It also compares the servers' recorded settings, of the
// bank and of each account, with the model. It is unrelated to the facts in certificates.

// recordDecimals asks a random cluster to record a currency's decimal places, whatever its format
// level is. The number of digits is random, so some requests conflict and must be refused.
func (l *workload) recordDecimals(c *clientProc) {
	rng := l.clerks.rng
	d := shard.Decimals{Currency: pick(rng, clerkCurrencies), Digits: uint8(rng.IntN(3))}
	change := pick(rng, []ledger.Change{ledger.AddDecimals(d), ledger.ConfirmDecimals([]shard.Decimals{d})[0]})
	l.change(c, pick(rng, c.view().Clusters).Shard, change)
}

// recordDecimals models ChangeConfirmDecimals and ChangeAddDecimals.
func (s *refShard) recordDecimals(c ledger.Change) verdict {
	if s.level < ledger.LevelFacts || c.Kind() == ledger.ChangeAddDecimals && s.decimals == nil {
		return verdict{code: ledger.ResultNoEffect, reason: ledger.ReasonSettings}
	}
	table := map[string]int{}
	maps.Copy(table, s.decimals)
	// After the kind byte, each entry is a currency (4 bytes) and its number of digits (1 byte).
	for b := c[1:]; len(b) > 0; b = b[5:] {
		code := shard.Currency(binary.LittleEndian.Uint32(b)).String()
		if digits, ok := table[code]; ok && digits != int(b[4]) {
			return verdict{code: ledger.ResultConflict, reason: ledger.ReasonSettings}
		}
		table[code] = int(b[4])
	}
	s.decimals = table
	return verdict{code: ledger.ResultChanged}
}

// recordedSettingsAreRight checks that a server has the reference model's format level, names and
// decimal places. s must have applied the whole log.
func (k *checker) recordedSettingsAreRight(t *shardTruth, s *server) {
	state := s.machine.State()
	if level := state.Marks().Level; level != t.ref.level {
		k.w.fail(CheckModel, "%s is at format level %d, but the model is at %d", s.name(), level, t.ref.level)
	}
	k.namesAreRight(t, s)
	entries, confirmed := state.Decimals()
	if got := shard.DigitsByCode(entries); confirmed != (t.ref.decimals != nil) || !maps.Equal(got, t.ref.decimals) {
		k.w.fail(CheckModel, "%s has the decimal places %v (confirmed: %t), but the model has %v", s.name(), got, confirmed, t.ref.decimals)
	}
}

// refSettings is a change of an account's settings, with the position of its row.
type refSettings struct {
	row   uint64
	line  ledger.Amount
	state ledger.AccountState
	limit ledger.Cap
}

// pastSettingsAreRight checks that each line of a named account's statement shows the credit line,
// state and cap that the account had at that row.
func (k *checker) pastSettingsAreRight(t *shardTruth, s *server) {
	s.store.Tick() // a server that has just started has not had its first tick
	for _, named := range k.w.load.clerks.accounts {
		a := t.ref.accounts[keyOf(named.Number, 0)]
		if a == nil {
			continue
		}
		lines, _, err := s.machine.State().Statement(named.Number, 0, nil, 1<<20)
		if err != nil {
			k.w.fail(CheckModel, "%s, statement of account %s: %v", s.name(), named.Name, err)
		}
		for i := range lines {
			l, want := &lines[i], refSettings{line: amountOf(a.firstCreditLine), limit: a.firstLimit}
			for _, change := range a.changes {
				if change.row < l.Row.Position { // the last change before the row applies
					want = change
				}
			}
			if l.SettingsKnown && l.Cap != want.limit {
				k.w.fail(CheckCaps, "%s, statement of account %s at row %d: the cap %q, but the model has %q", s.name(), named.Name, l.Row.Position, l.Cap, want.limit)
			}
			if !l.SettingsKnown || l.After.CreditLine != want.line || l.After.State != want.state {
				k.w.fail(CheckModel, "%s, statement of account %s at row %d: credit line %s and state %d (known: %t), but the model has %s and %d",
					s.name(), named.Name, l.Row.Position, l.After.CreditLine, l.After.State, l.SettingsKnown, want.line, want.state)
				return
			}
		}
	}
}

package restore

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/store"
)

// This file lets the directories repair each other's history, as their servers would.

// findDamage reads the whole history, after which the store knows its damaged blocks.
func (m *member) findDamage() error {
	checker := m.store.Checker()
	for position := uint64(0); position < checker.Rows(); {
		checked, err := checker.Check(position, math.MaxInt32)
		if err != nil {
			return err
		}
		position = checked.Next
	}
	return nil
}

// repairReplicas repairs the members of one cluster from each other, and reloads those that had
// failed on a damaged block. It repeats until no block is repaired, because a member that has
// applied its log has more rows to offer.
func repairReplicas(replicas []*member, table shard.Map) error {
	for again := true; again; {
		again = false
		for _, m := range replicas {
			before := m.repaired
			for _, source := range replicas {
				if err := m.repairFrom(source, table); err != nil {
					return err
				}
			}
			if m.repaired == before {
				continue
			}
			again = true
			if _, stopped := store.AsHistoryDamage(m.failure); stopped {
				if err := m.unload(); err != nil {
					return err
				}
				m.failure = m.load(table)
			}
		}
	}
	return nil
}

// repairFrom replaces m's damaged blocks with intact ones from source. Text that m has erased stays
// erased, even if source still has it (see store.Store.Repair).
func (m *member) repairFrom(source *member, table shard.Map) error {
	if m == source || m.store == nil || source.store == nil || len(m.store.Damage()) == 0 {
		return nil
	}
	shared := m.sharedRows(source, table)
	for _, rows := range slices.Backward(m.store.Damage()) { // a repair reads later rows for erasures
		rows.End = min(rows.End, shared-shared%store.BlockRows)
		for rows.First < rows.End {
			c, err := source.store.Copy(rows)
			if err != nil {
				return err
			}
			c.Applied = min(c.Applied, shared)
			blocks, err := m.store.Repair(c)
			if errors.Is(err, store.ErrNotRepaired) {
				m.refusal = fmt.Errorf("the copy in %s was not used: %w", source.path, err)
			} else if err != nil {
				return err
			}
			m.repaired += blocks
			rows.First = max(rows.First+store.BlockRows, c.First+uint64(len(c.Rows)/ledger.RowSize))
		}
	}
	return nil
}

// sharedRows returns how many leading rows are certain to be the same in m and in source.
func (m *member) sharedRows(source *member, table shard.Map) (rows uint64) {
	own, other := m.dir.Identity().Shard, source.dir.Identity().Shard
	if own == other {
		if m.contradicts(source) || source.contradicts(m) {
			return 0
		}
		return source.committedRows
	}
	// Clusters that are related by a split share the rows up to its RowSplit, provided that both
	// can read that row.
	defer func() { _ = readError(recover(), nil) }()
	here, there := historyIn(m, other, table), historyIn(source, own, table)
	if here.end != there.end {
		return 0
	}
	return there.Rows
}

// contradicts reports whether two replicas have committed different entries, which can happen after
// a majority was restored from older copies.
func (m *member) contradicts(other *member) bool {
	if m.state == nil {
		return false
	}
	checkpoint := other.store.Last()
	entries := []ledger.EntryID{{Index: checkpoint.Index, Term: checkpoint.Term}}
	if other.state != nil {
		entries = append(entries, other.committed())
	}
	return slices.ContainsFunc(entries, func(e ledger.EntryID) bool {
		term, known := m.state.TermAt(e.Index)
		return known && term != e.Term && e.Index <= m.committed().Index
	})
}

// repairAcrossSplits lets the chosen members of all clusters repair each other.
// Errors: datadir.ErrDamaged if damage remains.
func repairAcrossSplits(chosen []*member, table shard.Map) error {
	for _, m := range chosen {
		for _, source := range chosen {
			if err := m.repairFrom(source, table); err != nil {
				return err
			}
		}
		if damage := m.store.Damage(); len(damage) > 0 {
			lost := datadir.Explain(datadir.ErrDamaged, "rows %d to %d of the history in %s are damaged, and no other directory has a usable copy. "+
				"Add the directory of another server of %s, start the servers and run raftbank repair, or restore from a backup", damage[0].First, damage[0].End-1, m.path, m.state.Shard())
			return errors.Join(lost, m.refusal)
		}
	}
	return nil
}

package restore

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/backup"
)

// This file searches the rows for the few ids on which unfinished transfers depend, because a replay
// keeps no index.

// scanRows is how many rows are searched for commits at a time. The search runs backwards, because
// a transfer that is still prepared on another cluster was usually committed recently.
const scanRows = 1 << 22

// committed finds, for each cluster, the commits of transfers that are still prepared on another
// participant but not on this one.
func (b *books) committed(votes map[shard.ID][]ledger.Vote) (map[shard.ID]map[ledger.TransferID]ledger.Commit, error) {
	wanted := map[shard.ID]map[ledger.TransferID]bool{}
	prepared := map[shard.ID]map[ledger.TransferID]bool{}
	for id, list := range votes { // order does not matter: maps are filled
		prepared[id], wanted[id] = map[ledger.TransferID]bool{}, map[ledger.TransferID]bool{}
		for _, v := range list {
			prepared[id][v.ID] = true
		}
	}
	for _, list := range votes { // order does not matter: likewise
		for _, v := range list {
			for _, other := range v.Shards {
				if !prepared[other][v.ID] {
					wanted[other][v.ID] = true
				}
			}
		}
	}
	found := make([]map[ledger.TransferID]ledger.Commit, len(b.point.Shards))
	err := inParallel(len(found), func(i int) error {
		s := &b.point.Shards[i]
		found[i] = map[ledger.TransferID]ledger.Commit{}
		for to := s.Rows; to > 0 && len(wanted[shard.ID(s.Shard)]) > 0; to -= min(to, scanRows) {
			if err := b.scan(s, to-min(to, scanRows), to, wanted[shard.ID(s.Shard)], found[i]); err != nil {
				return err
			}
		}
		return nil
	})
	all := map[shard.ID]map[ledger.TransferID]ledger.Commit{}
	for i := range found {
		all[shard.ID(b.point.Shards[i].Shard)] = found[i]
	}
	return all, err
}

// scan searches a range of rows for the commits of wanted ids, and moves those ids from wanted to
// found. It starts a little before from, in case an operation with several rows straddles the
// boundary.
func (b *books) scan(s *backup.Shard, from, to uint64, wanted map[ledger.TransferID]bool, found map[ledger.TransferID]ledger.Commit) error {
	from -= min(from, ledger.MaxDigested)
	var op ledger.Operation
	var first ledger.Row
	take := func() {
		if len(op) > 0 && wanted[op.ID()] {
			found[op.ID()] = ledger.Commit{Digest: op.Digest(), Epoch: first.Epoch, TimeNs: first.CommitNs}
			delete(wanted, op.ID())
		}
		op = op[:0]
	}
	err := b.rows(s.Shard, from, to, func(raw []byte) error {
		for ; len(raw) > 0; raw = raw[ledger.RowSize:] {
			id, final := ledger.RowOutcome(raw[:ledger.RowSize])
			if len(op) == 0 && (!final || !wanted[id]) { // the common case: skip the row without decoding it
				continue
			}
			var row ledger.Row
			if err := row.Decode(raw[:ledger.RowSize]); err != nil {
				return err
			}
			if !row.Continuation {
				take()
				if row.Kind != ledger.RowCommit || !wanted[row.Record.ID()] {
					continue
				}
				first = row
			}
			if row.Continuation && len(op) == 0 {
				continue
			}
			op = append(slices.Clip(op), row.Record)
		}
		return nil
	})
	take()
	return err
}

// findOutcomes returns the positions of the outcomes that a cluster has for the wanted ids.
func (b *books) findOutcomes(s *backup.Shard, wanted map[ledger.TransferID]bool) (map[ledger.TransferID]uint64, error) {
	found := map[ledger.TransferID]uint64{}
	for to := s.Rows; to > 0 && len(found) < len(wanted); to -= min(to, scanRows) {
		position := to - min(to, scanRows)
		err := b.rows(s.Shard, position, to, func(raw []byte) error {
			for row := range slices.Chunk(raw, ledger.RowSize) {
				if id, ok := ledger.RowOutcome(row); ok && wanted[id] {
					found[id] = position
				}
				position++
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return found, nil
}

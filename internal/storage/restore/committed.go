package restore

import (
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/backup"
)

// commit is a transfer that one cluster has committed.
type commit struct {
	op ledger.Operation // without text; valid until the function that receives it returns
	// route follows the backup's placement table, even if the transfer was made under an earlier
	// one. A new cluster inherits its parent's rows, so each cluster of the route has the commit in
	// its history.
	route ledger.Routing
	shard shard.ID
	row   uint64 // position of the first row; the history's length if only a ledger.Ending commits it
}

// operations reads a cluster's history, and passes on the rows of one operation at a time.
func (b *books) operations(from source, s *backup.Shard, each func(rows []ledger.Row) error) error {
	var rows []ledger.Row
	position := uint64(0)
	read := b.progress.of(readAhead(from))
	err := read(s.Shard, 0, s.Rows, func(raw []byte) error {
		for ; len(raw) > 0; raw = raw[ledger.RowSize:] {
			var row ledger.Row
			if err := row.Decode(raw[:ledger.RowSize]); err != nil {
				return fmt.Errorf("row %d: %w", position, err)
			}
			row.Position = position
			if !row.Continuation && len(rows) > 0 {
				if err := each(rows); err != nil {
					return err
				}
				rows = rows[:0]
			}
			rows = append(rows, row)
			position++
		}
		return nil
	})
	if err == nil && len(rows) > 0 {
		err = each(rows)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", shard.ID(s.Shard), err)
	}
	return nil
}

// A commitFilter passes on the commits in a cluster's history in which that cluster is a
// participant. It omits inherited commits that concern only accounts on the other side of a split.
type commitFilter struct {
	table shard.Map
	each  func(*commit)
	next  commit
}

func (b *books) filter(s *backup.Shard, each func(*commit)) *commitFilter {
	return &commitFilter{table: b.topology.Map(), each: each, next: commit{shard: shard.ID(s.Shard)}}
}

// rows passes on an operation if its rows are those of a commit.
func (f *commitFilter) rows(rows []ledger.Row) {
	r := &rows[0]
	if r.State != ledger.Committed || r.Kind != ledger.RowIntra && r.Kind != ledger.RowCommit {
		return
	}
	op := f.next.op[:0]
	for i := range rows {
		op = append(op, rows[i].Record)
	}
	f.pass(op, r.Position)
}

// ended passes on operations that were still prepared at the end of the history, and that the
// restore commits (ledger.Endings). rows is the length of the history.
func (f *commitFilter) ended(ops []ledger.Operation, rows uint64) {
	for _, op := range ops {
		f.pass(append(f.next.op[:0], op...), rows)
	}
}

func (f *commitFilter) pass(op ledger.Operation, row uint64) {
	c := &f.next
	c.op, c.row = op.WithoutText(), row
	if c.route, _ = ledger.Route(f.table, c.op); c.route.Has(c.shard) {
		f.each(c)
	}
}

// commits passes every commit of a cluster to a callback, including the prepared operations that
// the restore commits. It must run after checkSides has set b.ended.
func (b *books) commits(s *backup.Shard, each func(*commit)) error {
	f := b.filter(s, each)
	if err := b.operations(b.rows, s, func(rows []ledger.Row) error { f.rows(rows); return nil }); err != nil {
		return err
	}
	f.ended(b.ended[shard.ID(s.Shard)], s.Rows)
	return nil
}

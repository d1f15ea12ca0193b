package prune

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/restore"
)

// ErrNotEmpty says that the destination of a copy has files, which might contain text.
var ErrNotEmpty = errors.New("is not empty")

// Copy is a copy of one backup with all erasable text blanked. It keeps account names, and has the
// same Merkle roots.
type Copy struct {
	From, To backup.Store
	Point    *backup.Point
	Progress restore.Progress // may be nil
}

// Run makes the copy, and returns the number of rows whose text it left out. The point is written
// last, so an interrupted copy has no backup.
// Errors: ErrNotEmpty; those of backup.Rows.Read and of the stores; the end of ctx.
func (c Copy) Run(ctx context.Context) (blanked uint64, err error) {
	if err := backup.Prepare(c.To); err != nil {
		return 0, err
	}
	if names, err := c.To.List(ctx); err != nil {
		return 0, err
	} else if len(names) > 0 {
		return 0, fmt.Errorf("%s %w", c.To, ErrNotEmpty)
	}
	rows, err := backup.ListRows(ctx, c.From)
	if err != nil {
		return 0, err
	}
	var done uint64
	for _, s := range c.Point.Shards {
		out := backup.NewWriter(c.To, c.Point.Bank, s.Shard, s.Inherited)
		err := rows.Read(ctx, c.Point, backup.Range{Shard: s.Shard, From: s.Inherited, To: s.Rows}, func(raw []byte) error {
			for row := range slices.Chunk(raw, ledger.RowSize) {
				if blank(row) {
					blanked++
				}
			}
			done += uint64(len(raw) / ledger.RowSize)
			if c.Progress != nil {
				c.Progress(done, c.Point.Rows())
			}
			return errors.Join(out.Write(ctx, raw), ctx.Err())
		})
		if err := errors.Join(err, out.Close(ctx)); err != nil {
			return blanked, err
		}
	}
	return blanked, backup.Add(ctx, c.To, *c.Point)
}

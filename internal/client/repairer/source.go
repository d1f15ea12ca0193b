package repairer

import (
	"context"
	"errors"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
	"raftbank/internal/storage/backup"
)

// windowRows is how many rows a Source caches (64 MiB), because each read decodes whole files.
const windowRows = 512 << 10

// Source reads the rows of one backup. It is not safe for concurrent use.
type Source struct {
	Rows  *backup.Rows
	Point *backup.Point
	// Verify, if not nil, must succeed before the first read.
	Verify func() error

	window backup.Range
	raw    []byte // the rows of window
}

// length returns how many rows of a cluster the backup has.
func (s *Source) length(cluster int) uint64 {
	if c := s.Point.Shard(cluster); c != nil {
		return c.Rows
	}
	return 0
}

// read returns rows that the backup has, with their neighbors.
func (s *Source) read(ctx context.Context, cluster int, rows serverapi.RowRange) (*serverapi.BackupRows, error) {
	end := rows.Last + 1
	want := backup.Range{Shard: cluster, From: max(rows.First, 1) - 1, To: min(end+1, s.length(cluster))}
	if s.window.Shard != cluster || want.From < s.window.From || want.To > s.window.To {
		if err := s.load(ctx, want); err != nil {
			return nil, err
		}
	}
	cut := func(from, to uint64) []byte {
		return slices.Clone(s.raw[(from-s.window.From)*ledger.RowSize : (to-s.window.From)*ledger.RowSize])
	}
	return &serverapi.BackupRows{First: rows.First, Rows: cut(rows.First, end), Previous: cut(want.From, rows.First), Next: cut(end, want.To)}, nil
}

// load fills the window. Repairs go backwards, so it adds earlier rows of the first file.
func (s *Source) load(ctx context.Context, want backup.Range) error {
	if s.Verify != nil {
		if err := s.Verify(); err != nil {
			return err
		}
		s.Verify = nil
	}
	want.From = max(s.Rows.FileStart(s.Point, want.Shard, want.From), want.From-min(want.From, windowRows))
	s.window = backup.Range{}
	s.raw = s.raw[:0]
	err := s.Rows.Read(ctx, s.Point, want, func(raw []byte) error {
		s.raw = append(s.raw, raw...)
		return ctx.Err()
	})
	if err == nil {
		s.window = want
	}
	return err
}

// errNotRedacted ends the search of Source.redacted.
var errNotRedacted = errors.New("the backup is not redacted")

// redacted reports whether the given rows are blank because the backup was redacted (backup
// redact). The server knows no erasure of them. Two findings rule a redaction out: the backup
// itself has their erasures, which a paused server may not have applied yet, or it has text in an
// earlier row, which a redaction would have removed.
func (s *Source) redacted(ctx context.Context, cluster int, blank []uint64) (bool, error) {
	if len(blank) == 0 {
		return false, nil
	}
	var position uint64
	err := s.Rows.Read(ctx, s.Point, backup.Range{Shard: cluster, To: s.length(cluster)}, func(raw []byte) error {
		for row := range slices.Chunk(raw, ledger.RowSize) {
			for _, erased := range ledger.ErasedBy(row) {
				if i, ok := slices.BinarySearch(blank, erased); ok {
					blank = slices.Delete(blank, i, i+1)
				}
			}
			if len(blank) == 0 || position < blank[0] && hasText(row) {
				return errNotRedacted
			}
			position++
		}
		return ctx.Err()
	})
	if errors.Is(err, errNotRedacted) {
		return false, nil
	}
	return err == nil, err
}

// hasText reports whether an encoded row has text that can still be erased.
func hasText(row []byte) bool { return ledger.Erasable(row) && ledger.EraseRow(slices.Clone(row)) }

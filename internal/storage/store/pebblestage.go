package store

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"

	"raftbank/internal/storage/datadir"
)

// stagedFiles are the sorted tables that Table.Stage has written since the last Commit.
//
// A checkpoint is written as many small files, because Pebble compacts whole files, and only once
// it has many. With one file for each checkpoint, a large bank would keep eight checkpoints on
// disk.
type stagedFiles struct {
	names  []string
	writer *sstable.Writer // of the last one; nil: that is complete and synced
	bytes  int64           // given to writer
}

// finish completes and syncs the last file.
func (s *stagedFiles) finish() error {
	if s.writer == nil {
		return nil
	}
	w := s.writer
	s.writer, s.bytes = nil, 0
	return w.Close()
}

// Stage implements Table.
func (t *pebbleTable) Stage(b Batch) error {
	return t.writeStaged(func() error {
		for _, p := range b {
			if err := t.stage(p); err != nil {
				return err
			}
		}
		return nil
	})
}

func (t *pebbleTable) stage(p Pair) error {
	s := &t.staged
	if s.writer == nil {
		name := t.options.FS.PathJoin(t.path, fmt.Sprintf("staged-%d%s", len(s.names), datadir.TempSuffix))
		w, err := t.createSorted(name)
		if err != nil {
			return err
		}
		s.writer = w
		s.names = append(s.names, name)
	}
	if err := s.writer.Set(p.Key, p.Value); err != nil {
		return err
	}
	s.bytes += int64(len(p.Key) + len(p.Value))
	if s.bytes < t.stagedFileBytes {
		return nil
	}
	return s.finish()
}

// writeStaged runs write unless the table has failed or is closed. The files are new, so no error
// means that data is damaged.
func (t *pebbleTable) writeStaged(write func() error) error {
	if err := t.Health(); err != nil {
		return err
	}
	t.use.RLock()
	defer t.use.RUnlock()
	err := pebble.ErrClosed
	if !t.closed {
		err = write()
	}
	if err != nil {
		return stoppingError(t.path, "write a checkpoint", err)
	}
	return nil
}

// Commit implements Table. Pebble adds all files with one record in its manifest.
func (t *pebbleTable) Commit() error {
	if err := t.writeStaged(t.staged.finish); err != nil {
		return err
	}
	return t.call("ingest a checkpoint", func() error {
		// A compaction of the new files can begin just before they become visible. This snapshot
		// makes it keep the old values, which a View that is taken at that moment reads.
		old := t.db.NewSnapshot()
		if err := t.db.Ingest(context.Background(), t.staged.names); err != nil {
			return errors.Join(err, old.Close())
		}
		t.staged.names = nil // Ingest has removed them
		return old.Close()
	})
}

// discardStaged removes what was staged and not committed.
func (t *pebbleTable) discardStaged() error {
	if len(t.staged.names) == 0 {
		return nil
	}
	_ = t.staged.finish() // only to close the file
	return t.removeTemporary()
}

// removeTemporary removes the files that were written for Pebble to ingest. If it has ingested one,
// it has its own link to it.
func (t *pebbleTable) removeTemporary() error {
	fsys := t.options.FS
	names, err := fsys.List(t.path)
	for _, name := range names {
		if strings.HasSuffix(name, datadir.TempSuffix) {
			err = errors.Join(err, fsys.Remove(fsys.PathJoin(t.path, name)))
		}
	}
	return err
}

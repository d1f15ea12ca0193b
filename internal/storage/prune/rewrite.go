package prune

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/backup"
)

// spareName is the file that has a second copy of the rows that are being overwritten. Readers
// ignore it.
const spareName = "PRUNE.spare"

// rewriter replaces files of rows.
type rewriter struct {
	*survey
	store backup.Store
	rows  *backup.Rows
}

// prepare checks that what is written can be read back, which fails if the recipients do not match
// the identity. It also removes the spare file and the old drafts of interrupted runs.
func (w *rewriter) prepare(ctx context.Context) error {
	if err := backup.Prepare(w.store); err != nil {
		return err
	}
	sample := w.files[0].Range
	sample.To = sample.From + 1
	_, err := w.write(ctx, backup.File{Name: spareName, Range: sample})
	return errors.Join(err, w.store.Remove(ctx, spareName))
}

// mustWrite reports whether a group needs a new file: no single file has all its rows, or that file
// still has text that the bank has erased.
func (w *rewriter) mustWrite(g group) bool {
	return g.files[0] != backup.FileOf(g.Range) || w.stale(g.files[0]) > 0
}

// replace turns a group into a single file without erased text, and removes the group's other
// files.
func (w *rewriter) replace(ctx context.Context, g group) (err error) {
	target := backup.FileOf(g.Range)
	switch {
	case !w.mustWrite(g): // the survey has already verified the target
	case slices.Contains(g.files, target):
		err = w.overwrite(ctx, target)
	default:
		err = w.merge(ctx, target, g.files)
	}
	if err != nil {
		return err
	}
	var covered [][]string
	for _, f := range g.files {
		if f != target {
			covered = append(covered, []string{f.Name})
		}
	}
	_, err = remove(ctx, w.store, covered)
	return err
}

// merge writes the rows of several files to a new file. Readers prefer the new file to its sources,
// so merge removes it again if it cannot be read back.
func (w *rewriter) merge(ctx context.Context, target backup.File, sources []backup.File) error {
	unconfirmed, err := w.write(ctx, target)
	if !unconfirmed {
		return err
	}
	// Keep the target if a source is gone: another prune may have removed it.
	for _, rows := range backup.ReadFiles(ctx, w.store, w.newest.Bank, sources) {
		if rows(func([]byte) error { return nil }) != nil {
			return err
		}
	}
	return errors.Join(err, w.store.Remove(ctx, target.Name))
}

// overwrite replaces a file with one of the same name.
func (w *rewriter) overwrite(ctx context.Context, target backup.File) error {
	if _, err := w.write(ctx, backup.File{Name: spareName, Range: target.Range}); err != nil {
		return err
	}
	if unconfirmed, err := w.write(ctx, target); unconfirmed {
		return overwriteError(err, target.Name)
	} else if err != nil {
		return backup.MustReplace(err, target.Name)
	}
	return w.store.Remove(ctx, spareName)
}

// overwriteError adds the remedy to an error after which a file may be damaged.
func overwriteError(err error, name string) error {
	return fmt.Errorf("%w. If verification now fails, %s is an intact copy of %s: rename it", err, spareName, name)
}

// write stores rows without their erased text, and reads them back. unconfirmed is true if the
// error occurred after the file was stored.
func (w *rewriter) write(ctx context.Context, f backup.File) (unconfirmed bool, err error) {
	held := &heldStore{Store: w.store}
	out := backup.NewWriter(held, w.newest.Bank, f.Shard, f.From)
	written := sha256.New()
	position := f.From
	err = w.rows.Read(ctx, w.newest, f.Range, func(raw []byte) error {
		for row := range slices.Chunk(raw, ledger.RowSize) {
			if w.isErased(f.Shard, position) {
				blank(row)
				copy(ledger.MetadataIn(row), w.metadata.kept[w.id(f.Shard, position)])
			}
			position++
		}
		written.Write(raw)
		return errors.Join(out.Write(ctx, raw), ctx.Err())
	})
	if err := held.finish(ctx, f.Name, errors.Join(err, out.Close(ctx))); err != nil {
		return false, err
	}
	read := sha256.New()
	err = f.Read(ctx, w.store, w.newest.Bank, func(raw []byte) error {
		read.Write(raw)
		return nil
	})
	if err == nil && !bytes.Equal(read.Sum(nil), written.Sum(nil)) {
		err = errors.New("its rows differ")
	}
	if err != nil {
		return true, fmt.Errorf("cannot read back %s after writing it: %w", f.Name, err)
	}
	return false, nil
}

// heldStore takes one file from a backup.Writer and delays its commit, because the checksum of a
// source is known only after its last row.
type heldStore struct {
	backup.Store
	draft backup.Draft
}

func (h *heldStore) Create(ctx context.Context) (backup.Draft, error) {
	if h.draft != nil {
		return nil, errors.New("a file has more rows than this raftbank can write")
	}
	draft, err := h.Store.Create(ctx)
	if err != nil {
		return nil, err
	}
	h.draft = draft
	return heldDraft{draft}, nil
}

// finish commits the file under a name, or discards it if writing has failed.
func (h *heldStore) finish(ctx context.Context, name string, failure error) error {
	if failure == nil {
		return h.draft.Commit(ctx, name)
	}
	if h.draft != nil {
		_ = h.draft.Discard() // the first error is the cause
	}
	return failure
}

type heldDraft struct{ backup.Draft }

func (heldDraft) Commit(context.Context, string) error { return nil }
func (heldDraft) Discard() error                       { return nil }

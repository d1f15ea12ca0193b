package prune

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/proof"
)

// reencrypter makes all files of a store readable by the prune's recipients. Its methods do nothing
// if the store is plain, or if its head says that all files have these recipients.
type reencrypter struct {
	store  backup.Store
	keys   []string // nil if there is nothing to do
	dryRun bool
	// done has the files that this prune has written or removed, or would have in a dry run.
	done map[string]bool
	// dropped are the recorded keys that are not among the new ones.
	dropped []string
}

func newReencrypter(ctx context.Context, store backup.Store, dryRun bool) (*reencrypter, error) {
	e := &reencrypter{store: store, keys: backup.RecipientsOf(store), dryRun: dryRun, done: map[string]bool{}}
	if e.keys == nil {
		return e, nil
	}
	head, err := backup.ReadHead(ctx, store)
	e.dropped = formerRecipients(head.Recipients, e.keys)
	if len(head.Recipients.Without(e.keys)) == 0 {
		e.keys = nil
	}
	return e, err
}

// announce records the recipients before a file is written for them, so that the head is right if
// the prune is interrupted.
func (e *reencrypter) announce(ctx context.Context) error {
	if e.keys == nil || e.dryRun {
		return nil
	}
	return backup.UpdateRecipients(ctx, e.store, func(r backup.Recipients) backup.Recipients {
		if r.Has(e.keys) {
			return r
		}
		return append(backup.Recipients{e.keys}, r.Without(e.keys)...)
	})
}

// run rewrites the files that are not done, records the result, and returns their number.
func (e *reencrypter) run(ctx context.Context, progress func(done, of uint64)) (files int, err error) {
	if e.keys == nil {
		return 0, nil
	}
	for range 2 { // the second pass is for the backups that were taken during the first
		names, err := e.pending(ctx)
		if err != nil || e.dryRun {
			return len(names), err
		}
		if err := e.announce(ctx); err != nil { // a backup may have replaced the head at the same moment
			return files, err
		}
		for i, name := range names {
			if err := e.rewrite(ctx, name); err != nil {
				return files, err
			}
			e.done[name] = true
			files++
			progress(uint64(i+1), uint64(len(names)))
		}
	}
	newer, err := e.pending(ctx)
	if err != nil {
		return files, err
	}
	return files, backup.UpdateRecipients(ctx, e.store, func(r backup.Recipients) backup.Recipients {
		if len(newer) == 0 {
			return backup.Recipients{e.keys}
		}
		latest := r[max(len(r)-1, 0):]
		return append(backup.Recipients{e.keys}, latest.Without(e.keys)...)
	})
}

// pending lists the files of backups that are not done.
func (e *reencrypter) pending(ctx context.Context) ([]string, error) {
	names, err := e.store.List(ctx)
	slices.Sort(names)
	return slices.DeleteFunc(names, func(name string) bool {
		return e.done[name] || !backup.IsData(name) && !strings.HasSuffix(name, proof.Suffix)
	}), err
}

// rewrite replaces a file with the same content, by way of the spare file.
func (e *reencrypter) rewrite(ctx context.Context, name string) error {
	if err := e.copy(ctx, name, spareName); err != nil {
		return err
	}
	if err := e.copy(ctx, spareName, name); err != nil {
		return overwriteError(err, name)
	}
	return e.store.Remove(ctx, spareName)
}

// copy copies a file, and reads the copy back.
func (e *reencrypter) copy(ctx context.Context, from, to string) error {
	draft, err := e.store.Create(ctx)
	if err != nil {
		return err
	}
	written, err := e.read(ctx, from, draft)
	if err != nil {
		return errors.Join(err, draft.Discard())
	}
	if err := draft.Commit(ctx, to); err != nil {
		return backup.MustReplace(err, to)
	}
	read, err := e.read(ctx, to, io.Discard)
	if err == nil && read != written {
		err = errors.New("its content differs")
	}
	if err != nil {
		return fmt.Errorf("cannot read back %s after writing it: %w", to, err)
	}
	return nil
}

// read passes on the content of a file, and returns its hash.
func (e *reencrypter) read(ctx context.Context, name string, to io.Writer) (sum [sha256.Size]byte, err error) {
	f, err := e.store.Open(ctx, name)
	if err != nil {
		return sum, err
	}
	defer func() { _ = f.Close() }() // it was only read
	hash := sha256.New()
	if _, err := io.Copy(io.MultiWriter(to, hash), f); err != nil {
		return sum, err
	}
	return [sha256.Size]byte(hash.Sum(nil)), ctx.Err()
}

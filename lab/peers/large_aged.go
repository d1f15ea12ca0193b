package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftbank/internal/frontend/loadtest"
)

// backupFolder is in a bank's directory, beside the servers' data.
const backupFolder = "backup"

// largeOptions are the sizes of the sections on a large bank.
type largeOptions struct {
	earlier    int           // payments that the aged bank has behind it
	interval   time.Duration // between backups, and between reports
	keep       string        // directory that keeps the aged bank between reports; "": none
	steadyRate int           // payments per second in the section large-steady
}

// largeBench measures a large bank. Each measurement starts from a copy of the same aged bank, which
// the release has written.
type largeBench struct {
	largeOptions
	s            *sitting
	size         bankSize
	own, release build
}

// largeSection makes a section of a measurement.
func largeSection(measure func(*largeBench, context.Context) error) func(*sitting, context.Context) error {
	return func(s *sitting, ctx context.Context) error {
		old, err := s.release()
		if err != nil {
			return err
		}
		return measure(&largeBench{
			largeOptions: s.large,
			s:            s,
			size:         bankSize{numbered: s.o.accounts, customers: s.o.customers},
			own:          build{thisVersion, s.o.raftbank},
			release:      build{lastVersion, old},
		}, ctx)
	}
}

// start starts a bank that lasts until the section cleans up.
func (l *largeBench) start(ctx context.Context, v build, dir string) (*protectedBank, error) {
	b, err := startProtected(ctx, v, dir, l.size)
	l.s.cleanups = append(l.s.cleanups, func() {
		if err := b.close(); err != nil {
			l.s.fail(err)
		}
	})
	return b, err
}

// startAged starts a copy of the aged bank, and suspends it.
func (l *largeBench) startAged(ctx context.Context, v build) (*protectedBank, error) {
	name := fmt.Sprintf("aged-%d-%d-%d", l.size.numbered, l.size.customers, l.earlier)
	aged := filepath.Join(cmp.Or(l.keep, l.s.dir), name)
	if _, err := os.Stat(aged); err != nil {
		if err := l.age(ctx, aged); err != nil {
			return nil, fmt.Errorf("age a bank: %w", err)
		}
	}
	dir, err := l.s.tempDir()
	if err != nil {
		return nil, err
	}
	l.s.logf("starting %s on a copy of the aged bank", v.name)
	if err := copyBank(aged, dir); err != nil {
		return nil, err
	}
	b, err := l.start(ctx, v, dir)
	if err != nil {
		return nil, err
	}
	if _, err := b.run(ctx, operatorHolder, "upgrade", "finish"); err != nil {
		return nil, err
	}
	// A server that has just started adds up its history, and after an upgrade may rebuild its index.
	for work := time.Hour; work > time.Second; {
		work, err = loadtest.AwaitQuiet(ctx, b.pids...)
		if err != nil {
			return nil, err
		}
	}
	_, _, err = b.suspend(ctx)
	return b, err
}

// age creates the aged bank and its first backup. The directory exists only once both are complete.
func (l *largeBench) age(ctx context.Context, dir string) error {
	l.s.logf("making %s earlier payments", number(float64(l.earlier)))
	partial := dir + ".partial"
	if err := errors.Join(os.RemoveAll(partial), os.MkdirAll(partial, 0o700)); err != nil {
		return err
	}
	b, err := startProtected(ctx, l.release, partial, l.size)
	if err == nil {
		err = l.fill(ctx, b)
	}
	if err := errors.Join(err, b.close()); err != nil {
		return err
	}
	return os.Rename(partial, dir)
}

func (l *largeBench) fill(ctx context.Context, b *protectedBank) error {
	if err := b.target.OpenShop(ctx); err != nil {
		return err
	}
	if err := b.pay(ctx, l.size, l.earlier); err != nil {
		return err
	}
	if err := b.backUp(ctx); err != nil {
		return err
	}
	_, err := b.stored(ctx) // waits for packing and indexing
	return err
}

// copyBank copies a stopped bank. It links Pebble's tables, packed history and the backup's files
// where it can, because payments never change them in place.
func copyBank(from, to string) error {
	return fs.WalkDir(os.DirFS(from), ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		source, target := filepath.Join(from, path), filepath.Join(to, path)
		if e.IsDir() {
			return os.MkdirAll(target, 0o700)
		}
		immutable := strings.HasSuffix(path, ".sst") || strings.HasPrefix(path, backupFolder+"/") || isPackedHistory(source)
		if immutable && os.Link(source, target) == nil {
			return nil
		}
		return copyFile(source, target)
	})
}

// isPackedHistory reports whether path is a full history file that has shrunk. A starting server may
// rewrite the other history files from its log.
func isPackedHistory(path string) bool {
	files, _ := filepath.Glob(filepath.Join(filepath.Dir(path), "history-*.seg")) // in doubt, it is copied
	full := files[:max(len(files)-1, 0)]
	info, err := os.Stat(path)
	return err == nil && slices.Contains(full, path) && info.Size() < historyFileBytes/2
}

func copyFile(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Close())
}

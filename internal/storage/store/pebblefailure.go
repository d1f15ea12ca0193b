package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"sync"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/storage/datadir"
)

// maxCauseBytes limits how much of Pebble's error message is shown, because it may list every
// missing table.
const maxCauseBytes = 240

// pebbleFailure records the first failure of Pebble's background goroutines, for Health. It is also
// Pebble's logger, and discards everything except fatal messages.
type pebbleFailure struct {
	path string
	once sync.Once
	seen chan struct{} // closed at the first failure
	err  error         // set before seen is closed

	last  sync.Once
	fatal chan struct{} // closed by Fatalf; a call into Pebble may now block forever

	damage pebbleDamage
}

func newPebbleFailure(path string) *pebbleFailure {
	p := &pebbleFailure{path: path, seen: make(chan struct{}), fatal: make(chan struct{})}
	p.damage.intact, p.damage.cancel = context.WithCancel(context.Background())
	return p
}

func (p *pebbleFailure) note(err error) {
	p.once.Do(func() {
		p.err = err
		close(p.seen)
	})
}

// noteUnlessTolerated is note for a failure after which Pebble itself can continue.
func (p *pebbleFailure) noteUnlessTolerated(err error) {
	if !p.damage.tolerate(err) {
		p.note(err)
	}
}

func (p *pebbleFailure) get() error {
	select {
	case <-p.seen:
		return p.err
	default:
		return nil
	}
}

// Infof implements pebble.Logger.
func (p *pebbleFailure) Infof(string, ...any) {}

// Errorf implements pebble.Logger.
func (p *pebbleFailure) Errorf(string, ...any) {}

// Fatalf implements pebble.Logger. It records the failure and, as Pebble expects, never returns.
// The calling goroutine blocks forever and keeps its locks, so that no other goroutine continues
// from an inconsistent state. The store's owner sees the failure in Health and ends the process.
func (p *pebbleFailure) Fatalf(f string, v ...any) {
	err := fmt.Errorf(f, v...)
	for _, a := range v { // Pebble passes the cause as an argument, usually for %s
		if cause, ok := a.(error); ok {
			err = cause
		}
	}
	p.note(pebbleError(p.path, "update id index", err))
	p.last.Do(func() { close(p.fatal) })
	select {}
}

// pebbleError classifies an error from Pebble, and returns nil for nil. If a file is corrupt,
// truncated or missing, the result is a datadir.ErrDamaged. Any other error comes from a disk
// failure or a bug, and is no reason to replace the server.
func pebbleError(path, doing string, err error) error {
	info := pebble.ExtractDataCorruptionInfo(err)
	switch {
	case err == nil || errors.Is(err, datadir.ErrDamaged):
		return err
	case info != nil:
		return damagedTable(info.Path, info.Details)
	case pebble.IsCorruptionError(err) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		return damagedTable(path, err)
	}
	return stoppingError(path, doing, err)
}

// openError classifies an error from pebble.Open, and returns nil for nil. Any error that does not
// come from a system call counts as damage, because Pebble does not mark all corruption as such.
func openError(path string, err error) error {
	if system := syscall.Errno(0); err == nil || errors.As(err, &system) || pebble.ExtractDataCorruptionInfo(err) != nil {
		return err
	}
	return damagedTable(path, err)
}

func stoppingError(path, doing string, err error) error {
	return fmt.Errorf("%s in %s: %w (this server must stop)", doing, path, err)
}

// damagedTable returns a datadir.ErrDamaged for a file or directory that Pebble cannot use.
func damagedTable(path string, err error) error {
	text := strings.ReplaceAll(strings.TrimSpace(err.Error()), "\n", "; ")
	if len(text) > maxCauseBytes {
		text = strings.ToValidUTF8(text[:maxCauseBytes], "") + "..."
	}
	return datadir.Damaged(path, "cannot be used as the id index (%s)", text)
}

// checkPebbleNames refuses a directory that has lost its manifest marker. Pebble would take it for
// an empty database and delete the other files. Pebble writes the marker before the first OPTIONS
// file, so OPTIONS without a marker proves the loss.
func checkPebbleNames(fsys vfs.FS, path string) error {
	was, err := pebble.Peek(path, fsys)
	if system := syscall.Errno(0); errors.As(err, &system) {
		return err
	}
	if err != nil {
		return datadir.Explain(datadir.ErrNewerFormat, "cannot read %s: the id index has a format that this program does not support (%v). "+
			"Keep the data as it is, and run the version of raftbank that wrote it", path, err)
	}
	if !was.Exists && was.OptionsFilename != "" {
		return datadir.Damaged(fsys.PathJoin(path, "marker.manifest.*"), "is missing, although %s exists", was.OptionsFilename)
	}
	return nil
}

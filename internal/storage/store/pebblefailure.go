package store

import (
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

// maxCauseBytes of pebble's own words are shown: it lists every table that is missing.
const maxCauseBytes = 240

// pebbleFailure keeps the first thing that pebble's own goroutines have failed at, for Health. It is pebble's logger too, and
// drops all but what pebble says before its process should end.
type pebbleFailure struct {
	path string
	once sync.Once
	seen chan struct{} // closed with the failure
	err  error         // set before seen is closed

	last  sync.Once
	fatal chan struct{} // closed by Fatalf: what waits for pebble now may wait for ever

	damage pebbleDamage
}

func newPebbleFailure(path string) *pebbleFailure {
	return &pebbleFailure{path: path, seen: make(chan struct{}), fatal: make(chan struct{})}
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

// Fatalf implements pebble.Logger: it notes the failure and never returns, as pebble expects. Its goroutine stops where it
// is, with the locks that it holds, so that nobody goes on from there. The owner ends the process by Health.
func (p *pebbleFailure) Fatalf(f string, v ...any) {
	err := fmt.Errorf(f, v...)
	for _, a := range v { // the cause comes as an argument, mostly of %s
		if cause, ok := a.(error); ok {
			err = cause
		}
	}
	p.note(pebbleError(p.path, "update id index", err))
	p.last.Do(func() { close(p.fatal) })
	select {}
}

// pebbleError is an error of pebble, nil or not, in our words: datadir.ErrDamaged, if it says that a file is wrong, ends early or is
// missing. All else is no reason to replace a server: the disk has refused, or this program is wrong.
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

// openError is an error of opening a database, nil or not: what is not the disk's comes from what the files hold, and pebble does not mark all of that.
func openError(path string, err error) error {
	if system := syscall.Errno(0); err == nil || errors.As(err, &system) || pebble.ExtractDataCorruptionInfo(err) != nil {
		return err
	}
	return damagedTable(path, err)
}

func stoppingError(path, doing string, err error) error {
	return fmt.Errorf("%s in %s: %w (this server must stop)", doing, path, err)
}

// damagedTable is the datadir.ErrDamaged of a file or directory of a table that pebble does not understand.
func damagedTable(path string, err error) error {
	text := strings.ReplaceAll(strings.TrimSpace(err.Error()), "\n", "; ")
	if len(text) > maxCauseBytes {
		text = strings.ToValidUTF8(text[:maxCauseBytes], "") + "..."
	}
	return datadir.Damaged(path, "cannot be used as the id index (%s)", text)
}

// checkPebbleNames refuses a directory that has lost the name which says what counts in it: pebble would take it for an empty one,
// and remove the rest. It writes that name before the first OPTIONS.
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

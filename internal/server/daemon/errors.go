package daemon

import (
	"errors"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/storage/datadir"
)

// ErrHasKey means that Init found an existing key file.
var ErrHasKey = errors.New("no key was created")

// HasKey reports whether Init failed because the key file already exists.
func HasKey(err error) bool { return errors.Is(err, ErrHasKey) }

// NoKey reports whether err means that the key file is missing, and that this machine has no data
// to suggest that it ever existed.
func NoKey(err error) bool { return errors.Is(err, datadir.ErrNoKey) }

// KeyLost reports whether err means that the key file is missing although the bank has data on this
// machine.
func KeyLost(err error) bool { return errors.Is(err, datadir.ErrKeyLost) }

// BadDirectory reports whether Run or Init failed because the data directory or the key file is
// missing, is in use, belongs to another server, or has another version's format. In those cases no
// data was changed.
func BadDirectory(err error) bool {
	return isAny(err, ErrHasKey, ErrOtherServers, datadir.ErrForeignDir, datadir.ErrLocked, datadir.ErrKeyFile,
		datadir.ErrNewerFormat, datadir.ErrOlderFormat, ledger.ErrFormat)
}

// Gone reports whether Run failed because the data directory, or a file in it, was deleted or
// replaced while the server was running.
func Gone(err error) bool { return errors.Is(err, datadir.ErrGone) }

// Lost reports whether Run failed because a majority of the cluster's servers, including this one,
// has lost its data.
func Lost(err error) bool { return isAny(err, raftgroup.ErrLost, raftgroup.ErrGone) }

// Emptied reports whether Run failed because the data directory is empty although the cluster has a
// log. With Options.Replace, the server instead waits to be replaced.
func Emptied(err error) bool { return errors.Is(err, raftgroup.ErrEmptied) }

// Refused reports whether Run failed because the other replicas refused this one: its directory was
// emptied or rolled back, or the configurations disagree. The server has cast no Raft vote and
// acknowledged no entry.
func Refused(err error) bool {
	return isAny(err, raftgroup.ErrEmptied, raftgroup.ErrRolledBack, raftgroup.ErrForeign)
}

func isAny(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(t error) bool { return errors.Is(err, t) })
}

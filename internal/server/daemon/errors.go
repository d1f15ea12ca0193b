package daemon

import (
	"errors"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/storage/datadir"
)

// ErrHasKey says that a bank has its key already.
var ErrHasKey = errors.New("no key was created")

// HasKey reports whether Init found a key file.
func HasKey(err error) bool { return errors.Is(err, ErrHasKey) }

// NoKey reports whether a key file is missing that nobody has made yet, as far as this machine shows.
func NoKey(err error) bool { return errors.Is(err, datadir.ErrNoKey) }

// KeyLost reports whether the key file of a bank that has data here is missing.
func KeyLost(err error) bool { return errors.Is(err, datadir.ErrKeyLost) }

// BadDirectory reports whether Run or Init ended because the data directory or the key file is not this
// server's, has another version's format, is missing or in use. Nothing was changed.
func BadDirectory(err error) bool {
	return isAny(err, ErrHasKey, ErrOtherServers, datadir.ErrForeignDir, datadir.ErrLocked, datadir.ErrKeyFile,
		datadir.ErrNewerFormat, datadir.ErrOlderFormat, ledger.ErrFormat)
}

// Gone reports whether Run ended because the data directory, or a file in it, was taken away meanwhile.
func Gone(err error) bool { return errors.Is(err, datadir.ErrGone) }

// Lost reports whether Run ended because a majority of the cluster's servers has lost its data, this one among them.
func Lost(err error) bool { return isAny(err, raftgroup.ErrLost, raftgroup.ErrGone) }

// Emptied reports whether Run ended because the data directory is empty, though the cluster has a log. With Options.Replace it
// waits there until the server is replaced.
func Emptied(err error) bool { return errors.Is(err, raftgroup.ErrEmptied) }

// Refused reports whether Run ended because the other replicas refused this one: its directory was
// emptied or rolled back, or the configurations disagree. It has voted for and acknowledged nothing.
func Refused(err error) bool {
	return isAny(err, raftgroup.ErrEmptied, raftgroup.ErrRolledBack, raftgroup.ErrForeign)
}

func isAny(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(t error) bool { return errors.Is(err, t) })
}

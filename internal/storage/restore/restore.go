package restore

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	mrand "math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"raftbank/internal/config"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/store"
	"raftbank/internal/support/platform"
)

// Options configures Restore.
type Options struct {
	From  backup.Store
	Point *backup.Point
	// To is the new bank's directory, which must be empty or not exist. It receives bank.key,
	// bank.toml, and a data directory for each server, named by the server's number.
	To string
	// Topology can change the servers' addresses and the number of servers in each cluster. If it
	// is nil, the backup's configuration is used.
	Topology *shard.Topology
	Choices
	BookTime BookTimeChoice
	Progress Progress
	// Single, unless it is nil, limits the restore to one server. Hosts must then be empty.
	Single *Single

	storage store.Options // lets tests fill files and indexes with few rows
}

// Choices are the operator's settings for the new bank, whichever source it is created from.
type Choices struct {
	// Decimals are decimal places by currency, for an old bank that had not recorded any. They take
	// precedence over the configuration.
	Decimals map[string]int
	// Hosts, if not empty, replaces the configured addresses. Each host gets one server of every
	// cluster.
	Hosts []string
	// HoldGrace gives the new bank HoldGracePeriod even if its source has lost nothing.
	HoldGrace bool
}

// Restored describes the new bank.
type Restored struct {
	Bank     string // id
	Topology *shard.Topology
	// Open means that clients need no token. The new bank is open only if the old one was, and all of
	// its servers listen on loopback.
	Open bool
	// Decimals are the decimal places that were recorded although the old bank had not recorded them.
	Decimals map[string]int
	// Closed is the last day of the closed periods, such as 2026-11-30, or "" if there is none.
	Closed string
	// ResendFrom is the earliest time at which a cluster's surviving data ends. It is zero if the
	// source is an ordinary backup, or has lost nothing.
	ResendFrom time.Time
	// Marked are the old data directories on which servers now refuse to start.
	Marked []string
	// Warnings lists doubtful values in the backup that the new bank has adopted, and the directories
	// that could not be marked.
	Warnings []Warning
	// Overdue are the holds that OverdueFile lists, in the order of their expiry.
	Overdue []OverdueHold
	// Expiring are those of ExpiringFile, in the same order.
	Expiring []OverdueHold
}

// Restore writes the data directories of a new bank with the contents of a backup, which it
// verifies first. After an error it removes its unfinished output.
//
// Errors: To is not empty; the configuration has different clusters; I/O errors; those of Verify
// and ctx.
func Restore(ctx context.Context, o Options) (r Restored, err error) {
	err = writeStaged(o.To, func(to string) error {
		b, err := open(ctx, o.From, o.Point, o.Progress)
		if err != nil {
			return err
		}
		b.chosen = o.Choices
		r.Warnings = b.decimalsWarnings()
		r.ResendFrom = o.Point.EarliestDataEnd()
		if o.Topology != nil {
			other := o.Topology.At(b.topology.Version()) // the bank may have grown since the backup
			if err := sameBooks(b.topology, other); err != nil && b.topology.Version() > shard.FirstVersion {
				return InputError{MismatchError{err}}
			} else if err != nil {
				return MismatchError{err}
			}
			b.topology = other
		}
		b.single = o.Single
		if b.single != nil {
			if err := b.single.check(b, time.Now()); err != nil {
				return InputError{err}
			}
		}
		b.overdue.at = b.now()
		b.bookTime = o.BookTime
		b.storage = o.storage
		b.placeServers()
		if err := b.verify(); err != nil {
			return err
		}
		if err := b.checkBookTime(b.now()); err != nil {
			return err
		}
		return b.write(ctx, to, &r)
	})
	return r, err
}

// restoring is the subdirectory in which a new bank is written until it is complete.
const restoring = ".restoring"

// Unfinished returns the path of the unfinished output that a running or killed restore has left in
// dir, or "" if there is none.
func Unfinished(dir string) string {
	path := filepath.Join(dir, restoring)
	if _, err := os.Stat(path); err != nil {
		return ""
	}
	return path
}

// writeStaged calls write with a staging directory inside path, and moves its contents to path only
// if write succeeds. path must be empty or not exist.
func writeStaged(path string, write func(to string) error) (err error) {
	to := filepath.Join(path, restoring)
	entries, err := platform.Contents(path)
	isNew := errors.Is(err, os.ErrNotExist)
	switch {
	case err != nil && !isNew:
		return TargetError{err}
	case len(entries) == 1 && entries[0].Name() == restoring:
		return TargetError{fmt.Errorf("another restore is writing to %s, or was killed while doing so. If no restore is running, delete its unfinished output, %s", path, to)}
	case len(entries) > 0:
		return fmt.Errorf("%w: %s must be empty or not exist", fs.ErrExist, path)
	}
	if err := errors.Join(os.MkdirAll(path, 0o700), os.Mkdir(to, 0o700)); err != nil {
		return TargetError{err}
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(to))
		}
		if err != nil && isNew { // servers would start a new bank in an empty directory
			_ = os.Remove(path) // fails, as intended, if part of the bank was already moved there
		}
	}()
	if err := write(to); err != nil {
		return err
	}
	if entries, err = os.ReadDir(to); err != nil {
		return err
	}
	// The entries are sorted by name, so the data directories are moved before bank.key, without
	// which no server starts.
	for _, e := range entries {
		if err := platform.Rename(filepath.Join(to, e.Name()), filepath.Join(path, e.Name())); err != nil {
			return err
		}
	}
	// MakeDir syncs those parent directories that the process may read.
	return errors.Join(os.Remove(to), datadir.SyncDir(datadir.Disk(), path), datadir.MakeDir(datadir.Disk(), filepath.Clean(path)))
}

// A TargetError means that the new bank's directory cannot be used. The source has not been read.
type TargetError struct{ error }

// Unwrap returns the cause.
func (e TargetError) Unwrap() error { return e.error }

// A MismatchError means that the configuration does not fit the backup. The backup itself is
// intact.
type MismatchError struct{ error }

// sameBooks returns an error unless the new configuration (is) has the same clusters, opening
// balance, currencies and company accounts as the backup's configuration (was).
func sameBooks(was, is *shard.Topology) error {
	const remedy = "a restored bank must keep its clusters, accounts and currencies; only the addresses and the number of servers may change"
	switch {
	case is.Version() < was.Version() && sameClusters(was.At(is.Version()), is):
		lacking := was.Splits()[is.Version()-shard.FirstVersion]
		return fmt.Errorf("the configuration lacks %s, which was split from %s before the backup. Add it, with the addresses that its servers should have:\n%s\nOr restore without a configuration, to use that of the backup",
			lacking.Child, lacking.Parent, config.FormatSplit(lacking))
	case !sameClusters(was, is):
		return fmt.Errorf("the clusters in the configuration (%s) differ from those in the backup (%s): %s", is.Map(), was.Map(), remedy)
	case was.OpeningBalance != is.OpeningBalance || was.Currency != is.Currency:
		return fmt.Errorf("the opening balance or currency in the configuration differs from that in the backup: %s", remedy)
	case slices.ContainsFunc(was.Decimals, func(d shard.Decimals) bool { return !slices.Contains(is.Decimals, d) }):
		return fmt.Errorf("[decimals] in the configuration differs from the backup, which would change the meaning of amounts: %s", remedy)
	}
	return shard.CompareBankAccounts(is.BankAccounts, was.BankAccounts)
}

// sameClusters reports whether two configurations assign all accounts to the same clusters. It
// ignores their servers.
func sameClusters(a, b *shard.Topology) bool {
	return slices.EqualFunc(a.Clusters, b.Clusters, func(c, d shard.Cluster) bool {
		return c.Shard == d.Shard && c.Range == d.Range && c.Parent == d.Parent
	})
}

// setMarks computes the new bank's marks: its format level, the earliest expiry of holds, and its
// first account number. That number is derived from the time (see numbersSince). A series has only
// 10^12 numbers, so a clock that is far off is an error.
func (b *books) setMarks(now time.Time) error {
	behind := time.Unix(0, b.newest).After(now) // this machine's clock is slow, or the old bank's was fast
	if behind {
		now = time.Unix(0, b.newest)
	}
	since := now.Sub(numbersSince)
	if since <= 0 || since > 30*365*24*time.Hour {
		return fmt.Errorf("this machine's clock shows %s, but new account numbers are derived from the time: correct the clock and run the command again", now.UTC().Format(time.DateTime))
	}
	from := max(b.last, uint64(since.Milliseconds()))
	// In these cases the first number does not depend on the clock, so every bank that is restored
	// from this backup would get the same one. A random gap keeps their numbers apart.
	if behind || from == b.last {
		from += uint64(b.gap().Milliseconds())
	}
	b.marks = ledger.Marks{Level: ledger.Level, HoldsUntil: b.graceEnd(now).Unix(), NumbersFrom: from}
	return nil
}

// graceEnd returns the time before which no hold of a bank that is restored now expires.
func (b *books) graceEnd(now time.Time) time.Time {
	restoredAt := time.Unix(0, max(now.UnixNano(), b.newest))
	if b.noGrace {
		return restoredAt
	}
	return restoredAt.Add(HoldGracePeriod)
}

// placeServers decides which servers the new bank has, and adds the rows that write will read for
// them to the total of the progress. It must run before verify, because the replayed state records
// the servers of each split.
func (b *books) placeServers() {
	if len(b.chosen.Hosts) > 0 {
		placed := *b.topology
		placed.Clusters = slices.Clone(placed.Clusters)
		placed.Place(b.chosen.Hosts...)
		b.topology = &placed
	}
	written := func(s shard.Server) bool { return b.single.includes(s.ID) }
	for _, s := range b.point.Shards {
		if slices.ContainsFunc(b.topology.Cluster(shard.ID(s.Shard)).Servers, written) {
			b.progress.total += s.Rows
		}
	}
}

// write creates the new bank's key file, configuration and data directories.
func (b *books) write(ctx context.Context, to string, r *Restored) error {
	if err := b.setMarks(b.now()); err != nil {
		return err
	}
	var err error
	if r.Decimals, err = b.chooseDecimals(); err != nil {
		return err
	}
	r.Overdue, r.Expiring = b.overdue.sorted(b.decimals)
	if err := writeHolds(filepath.Join(to, OverdueFile), r.Overdue); err != nil {
		return err
	}
	if err := writeHolds(filepath.Join(to, ExpiringFile), r.Expiring); err != nil {
		return err
	}
	r.Topology = b.topology
	r.Open = b.single == nil && b.point.Open && onLoopback(b.topology)
	if b.chart.Closed > 0 {
		r.Closed = time.Unix(0, int64(b.chart.Closed)*ledger.DayNs).UTC().Format(time.DateOnly)
	}
	bank, err := b.newBank(to, r.Open)
	if err != nil {
		return err
	}
	r.Bank = hex.EncodeToString(bank[:])
	name := filepath.Join(to, "bank.toml") // world-readable, unlike the other files that this process creates
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(config.Format(r.Topology))
	if err := errors.Join(err, f.Chmod(0o644), f.Sync(), f.Close()); err != nil {
		return err
	}
	return b.writeServers(ctx, to, bank)
}

// now returns the time of the restore.
func (b *books) now() time.Time {
	if b.single != nil {
		return b.single.Time
	}
	return time.Now()
}

// gap returns a duration below clockGap that differs between restored banks.
func (b *books) gap() time.Duration {
	if b.single != nil {
		return time.Duration(b.single.derive("gap") % uint64(clockGap))
	}
	return mrand.N(clockGap)
}

// newBank returns the new bank's id, and creates its key file in dir. With a Single, the id is
// given and no key file is created.
func (b *books) newBank(dir string, open bool) (id [16]byte, err error) {
	if b.single != nil {
		return b.single.Bank, nil
	}
	ring, _, err := datadir.NewKeyFile(datadir.Disk(), filepath.Join(dir, "bank.key"), "", open, rand.Reader)
	if err != nil {
		return id, err
	}
	return ring.Bank, nil
}

// incarnation returns the incarnation of a server of the new bank.
func (b *books) incarnation(server shard.ServerID) uint32 {
	if b.single != nil {
		return b.single.incarnation(b, server)
	}
	return incarnation()
}

// onLoopback reports whether only this machine can reach a bank's servers.
func onLoopback(t *shard.Topology) bool {
	return !slices.ContainsFunc(t.Servers(), func(s shard.Server) bool {
		host, _, _ := net.SplitHostPort(s.Addr) // it was validated
		return host != "localhost" && !net.ParseIP(host).IsLoopback()
	})
}

// incarnation returns a random incarnation for a new data directory. It is never 0, which means
// none.
func incarnation() uint32 {
	var b [4]byte
	for binary.LittleEndian.Uint32(b[:]) == 0 {
		rand.Read(b[:]) // never fails
	}
	return binary.LittleEndian.Uint32(b[:])
}

// numbersSince is the origin for account numbers. A restored bank numbers its new accounts starting
// from the milliseconds between this time and the restore. This assumes that a bank opens less than
// one account per millisecond on average, so that two banks restored from one backup do not assign
// the same number.
var numbersSince = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// clockGap bounds the random offset that setMarks adds to the first account number when it cannot
// rely on the clock.
const clockGap = 30 * 24 * time.Hour

// HoldGracePeriod is how long holds stay open at least after a restore that may have lost requests,
// so that callers can resend their captures.
const HoldGracePeriod = 24 * time.Hour

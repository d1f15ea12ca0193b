package restore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/storage/backup"
	"raftbank/internal/support/platform"
)

// SalvageOptions configure Survivors.Salvage.
type SalvageOptions struct {
	// To must be empty.
	To backup.Store
	// Version is that of this program, which the backup records.
	Version  string
	Progress Progress
}

// Salvaged describes the backup that Salvage has written.
type Salvaged struct {
	Point backup.Point
	Bytes int64 // written to the store, after compression; also set after an error
}

// Salvage writes the surviving data as an ordinary backup, for servers that must each restore their
// own directory.
//
// A backup shows all clusters at one cut, which the survivors do not: one may lack a transfer that
// another has committed. So Salvage first restores a bank with one server per cluster in the
// directory for temporary files, and backs that up. The backup therefore has a new bank id. The old
// bank is its ancestor, so event positions stay valid.
//
// Errors: To is not empty; those of Restore and of the store.
func (l *Survivors) Salvage(ctx context.Context, o SalvageOptions) (s Salvaged, err error) {
	if err := checkEmpty(ctx, o.To); err != nil {
		return s, err
	}
	if err := backup.Prepare(o.To); err != nil {
		return s, err
	}
	scratch, err := os.MkdirTemp("", "raftbank-salvage-")
	if err != nil {
		return s, platform.TempDirError(err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()

	configured := *l.books.topology
	configured.Label = "" // as in any backup, so that a restored copy does not pass for the original
	l.books.topology = oneServerEach(&configured)
	r, err := l.Restore(ctx, scratch, o.Progress)
	if err != nil {
		return s, inTempDir(err)
	}
	var paths []string
	for _, server := range r.Topology.Servers() {
		paths = append(paths, filepath.Join(scratch, server.ID.String()))
	}
	whole, err := OpenSurvivors(paths, r.Topology)
	if err != nil {
		return s, inTempDir(err)
	}
	defer func() { err = errors.Join(err, whole.Close()) }()

	s.Point = whole.point()
	for _, old := range l.books.point.Shards { // the temporary bank's rows end at its restore
		s.Point.Shard(old.Shard).DataEnd = old.DataEnd
	}
	s.Point.Raftbank = o.Version
	s.Point.Open = l.books.point.Open
	s.Point.Configuration = config.Format(&configured)
	s.Bytes, err = whole.copyRows(ctx, o.To)
	if err != nil {
		return s, err
	}
	return s, backup.Add(ctx, o.To, s.Point)
}

func checkEmpty(ctx context.Context, store backup.Store) error {
	names, err := store.List(ctx)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if len(names) > 0 {
		return InputError{fmt.Errorf("%s is not empty: a backup of surviving data needs a new location", store)}
	}
	return nil
}

func oneServerEach(t *shard.Topology) *shard.Topology {
	small := *t
	small.Clusters = slices.Clone(t.Clusters)
	for i, c := range small.Clusters {
		small.Clusters[i].Servers = c.Servers[:1]
	}
	return &small
}

// point describes the whole histories of a bank in which no transfer is unfinished.
func (l *Survivors) point() backup.Point {
	p := *l.books.point
	p.Time = time.Now().UTC().Truncate(time.Millisecond)
	p.Shards = slices.Clone(p.Shards)
	for i, h := range l.histories {
		s := &p.Shards[i]
		s.Parent = int(l.books.topology.Clusters[i].Parent)
		for _, t := range h.State.Count().Tally().Totals() {
			s.Accounts += uint64(t.Accounts)
			s.Totals = append(s.Totals, serverapi.Total{Currency: t.Currency.String(), Customers: t.Customers.String(), Bank: t.Bank.String()})
		}
		if s.Totals == nil { // the cluster has no accounts, but readers require a total
			s.Totals = []serverapi.Total{{Currency: l.books.topology.Currency.String(), Customers: "0", Bank: "0"}}
		}
	}
	return p
}

// copyRows writes the histories of all clusters to a store.
func (l *Survivors) copyRows(ctx context.Context, to backup.Store) (bytes int64, err error) {
	rows := withContext(ctx, l.rows)
	for _, s := range l.books.point.Shards {
		w := backup.NewWriter(to, l.Bank(), s.Shard, 0)
		err := rows(s.Shard, 0, s.Rows, func(raw []byte) error { return w.Write(ctx, raw) })
		err = errors.Join(err, w.Close(ctx))
		bytes += w.Bytes
		if err != nil {
			return bytes, err
		}
	}
	return bytes, nil
}

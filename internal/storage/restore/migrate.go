package restore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"raftbank/internal/core/shard"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/legacy"
)

// MigrateOptions configures Migrate.
type MigrateOptions struct {
	From     []string        // data directories
	To       string          // as in Options
	Topology *shard.Topology // the old bank's
	Choices
	// Confirm is called once the directories have been read. An error stops the migration.
	Confirm  func(*legacy.Bank) error
	Progress Progress
}

// InputError is returned by Migrate and Restore if the directories or the configuration cannot be used as given.
type InputError struct{ error }

// Unwrap returns the cause.
func (e InputError) Unwrap() error { return e.error }

// Migrate writes the data directories of a new bank with the whole history of a bank of raftbank 0.1.
// It does not change the old directories.
// Errors: InputError, and those of Confirm and Restore. After an error, no bank is created.
func Migrate(ctx context.Context, o MigrateOptions) (r Restored, err error) {
	target, _ := filepath.Abs(o.To) // fails only without a working directory, and then so does what follows
	for _, from := range o.From {
		if source, _ := filepath.Abs(from); strings.HasPrefix(target, source+string(filepath.Separator)) {
			return r, InputError{fmt.Errorf("the new bank cannot be inside the old data directory %s", from)}
		}
	}
	err = writeStaged(o.To, func(to string) (err error) {
		scratch := filepath.Join(to, "old")
		old, err := legacy.Open(ctx, o.From, o.Topology, scratch)
		if err != nil {
			return InputError{err}
		}
		defer func() { err = errors.Join(err, old.Close(), os.RemoveAll(scratch)) }()
		if err := o.Confirm(old); err != nil {
			return err
		}
		// 0.1 had no tokens. Its key file looks like that of a protected bank of later releases, so only
		// the format of the data proves that the bank was open.
		b := &books{
			topology: o.Topology, progress: meter{report: o.Progress}, chosen: o.Choices, point: &backup.Point{Bank: old.ID, Open: true, Cut: old.Audits() + 1},
			rows: func(id int, from, to uint64, each func(raw []byte) error) error {
				return old.Rows(ctx, shard.ID(id), from, to, each)
			},
		}
		b.noGrace = !o.HoldGrace      // a majority has every acknowledged request
		if o.Topology.Currency == 0 { // 0.1 knew only the unnamed currency, in whole units
			b.point.Decimals = map[string]int{"": 0}
		}
		for _, c := range o.Topology.Clusters {
			b.point.Shards = append(b.point.Shards, backup.Shard{Shard: int(c.Shard), Rows: old.RowCount(c.Shard)})
		}
		b.placeServers()
		err = b.verify()
		if b.endings != nil && !old.Complete(b.endings) { // checked before err, because it also explains a wrong total
			return InputError{errors.New("a transfer between clusters is committed on only one of them: the directories were " +
				"copied at different times. Stop all servers, then copy the directories again")}
		}
		if err != nil {
			return err
		}
		return b.write(ctx, to, &r)
	})
	return r, err
}

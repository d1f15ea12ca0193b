package legacy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strconv"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
)

// Bank is a bank of raftbank 0.1, read from the data directories of its stopped servers.
type Bank struct {
	// ID is the bank's id, in hexadecimal.
	ID string
	// Missing lists the servers without a usable directory. They are a minority of each cluster.
	Missing []shard.ServerID
	// Skipped has the reason for each directory that was given but cannot be used.
	Skipped []error

	best    map[shard.ID]*replica // the most up-to-date one of each cluster
	locks   []io.Closer
	digests map[ledger.Digest]ledger.Digest // from old to new, for tombstones
	commits ledger.Digest                   // see Complete
}

// Open reads the data directories of a bank with the given configuration. It needs a majority of
// each cluster, because only that is sure to contain every acknowledged transfer. Copies are made
// in scratch, and removed by Close.
//
// Errors: a server is running (datadir.ErrLocked); directories are missing, damaged or from different
// banks; the configuration is not the bank's; those of the disk and of ctx.
func Open(ctx context.Context, paths []string, t *shard.Topology, scratch string) (_ *Bank, err error) {
	b := &Bank{best: map[shard.ID]*replica{}}
	defer func() {
		if err != nil {
			err = errors.Join(err, b.Close())
		}
	}()
	ids, err := b.lock(paths, t)
	if err != nil {
		return nil, err
	}
	usable, commit := map[shard.ServerID]bool{}, map[shard.ID]uint64{}
	for i, path := range paths {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		copied := filepath.Join(scratch, strconv.Itoa(i))
		r, err := openReplica(path, copied, ids[i])
		if errors.Is(err, datadir.ErrDamaged) || errors.Is(err, errEmpty) {
			b.Skipped = append(b.Skipped, describe(path, copied, err))
			continue
		}
		if err != nil {
			return nil, describe(path, copied, err)
		}
		usable[ids[i].Server], commit[ids[i].Shard] = true, max(commit[ids[i].Shard], r.commit)
		if err := b.keepBest(r); err != nil {
			return nil, err
		}
	}
	for i := range t.Clusters {
		if err := b.checkMajority(&t.Clusters[i], usable); err != nil {
			return nil, err
		}
	}
	for _, c := range t.Clusters {
		if err := b.best[c.Shard].read(ctx, t, commit[c.Shard]); err != nil {
			return nil, err
		}
	}
	return b, b.survey(ctx)
}

// describe names the original directory in an error about its copy, and drops the advice for servers.
func describe(path, copied string, err error) error {
	if errors.Is(err, context.Canceled) {
		return err
	}
	return datadir.Explain(err, "%s: %s", path, strings.ReplaceAll(datadir.DamageText(err), copied, path))
}

// lock reads the identity of each directory, and locks it so that its server cannot run.
func (b *Bank) lock(paths []string, t *shard.Topology) (ids []datadir.Identity, err error) {
	for _, path := range paths {
		id, err := datadir.ReadIdentity(datadir.Disk(), path)
		if err != nil {
			return nil, err
		}
		if ids = append(ids, id); id.Bank != ids[0].Bank {
			return nil, fmt.Errorf("%s belongs to bank %x and %s to bank %x: specify the directories of only one bank", paths[0], ids[0].Bank, path, id.Bank)
		}
		if _, c, ok := t.Server(id.Server); !ok || c.Shard != id.Shard {
			return nil, fmt.Errorf("%s belongs to server %s of %s, which is not in the configuration: specify the bank's configuration with --config", path, id.Server, id.Shard)
		}
		if data := raftlog.Peek(datadir.Disk(), path); len(data) > 0 && data[0] != entryVersion {
			return nil, fmt.Errorf("%s was written by a later release than 0.1: specify only the directories that 0.1 wrote", path)
		}
		b.ID = fmt.Sprintf("%x", id.Bank)
		lock, err := datadir.LockShared(path)
		if err != nil {
			return nil, err
		}
		b.locks = append(b.locks, lock)
	}
	return ids, nil
}

// keepBest keeps the more up-to-date of a replica and its cluster's best so far, and closes the other.
func (b *Bank) keepBest(r *replica) error {
	other := b.best[r.state.shard]
	if other != nil && !r.ahead(other) {
		return r.close()
	}
	b.best[r.state.shard] = r
	if other != nil {
		return other.close()
	}
	return nil
}

func (b *Bank) checkMajority(c *shard.Cluster, usable map[shard.ServerID]bool) error {
	var missing []string
	for _, s := range c.Servers {
		if !usable[s.ID] {
			b.Missing, missing = append(b.Missing, s.ID), append(missing, s.ID.String())
		}
	}
	if 2*len(missing) < len(c.Servers) {
		return nil
	}
	err := fmt.Errorf("%s needs the directories of at least %d of its %d servers, or acknowledged transfers could be lost. "+
		"Find the directories of these servers, and specify them too: %s",
		c.Shard, len(c.Servers)/2+1, len(c.Servers), strings.Join(missing, ", "))
	return errors.Join(append([]error{err}, b.Skipped...)...)
}

// read replays the log of a cluster's best replica. commit is the highest index that any replica of
// the cluster knew to be committed.
func (r *replica) read(ctx context.Context, t *shard.Topology, commit uint64) error {
	if commit > r.last.Index {
		return fmt.Errorf("%s has the newest term but lacks committed log entry %d: some directories of %s are older copies. Leave those out",
			r.path, commit, r.state.shard)
	}
	if err := r.replay(ctx); err != nil {
		return describe(r.path, r.scratch, err)
	}
	switch g := r.state.genesis; {
	case g == nil:
		return fmt.Errorf("%s contains no accounts: %s was never initialized", r.path, r.state.shard)
	case !g.accounts.Equal(t.Map()) || g.openingBalance != t.OpeningBalance || t.Currency != 0:
		return fmt.Errorf("%s belongs to a bank with the accounts %s, an opening balance of %d and no currency, and the configuration differs: "+
			"specify the bank's configuration with --config", r.path, g.accounts, g.openingBalance)
	}
	return nil
}

// Audits returns the highest audit number that the bank has used.
func (b *Bank) Audits() (n uint32) {
	for _, r := range b.best {
		n = max(n, r.state.epoch, r.state.allocated)
	}
	return n
}

// Close deletes the copies and unlocks the directories.
func (b *Bank) Close() (err error) {
	for _, r := range b.best {
		err = errors.Join(err, r.close())
	}
	for _, f := range b.locks {
		err = errors.Join(err, f.Close())
	}
	b.best, b.locks = nil, nil
	return err
}

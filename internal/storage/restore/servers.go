package restore

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"

	"golang.org/x/sync/errgroup"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/storage/store"
	"raftbank/internal/support/platform"
)

// This file writes the data directories of the new bank from the verified clusters.

// coresPerCluster is about how many cores the writing of one cluster keeps busy. Writing more
// clusters at once would only take more memory.
const coresPerCluster = 3

var errRowsChanged = errors.New("its rows changed after they were verified")

// writeServers writes the data directory of each wanted server into the directory to.
func (b *books) writeServers(ctx context.Context, to string, bank [16]byte) error {
	var writers []*clusterWriter
	for _, c := range b.verified {
		w := &clusterWriter{cluster: c, options: b.storage}
		w.options.WithoutPacking = !platform.ReplacesOpenFiles // the repair of a packed file replaces it
		if b.single != nil {
			w.unconfirmed = b.point.Name()
		}
		for _, server := range b.topology.Cluster(c.shard).Servers {
			id := datadir.Identity{Bank: bank, Shard: c.shard, Server: server.ID, Incarnation: b.incarnation(server.ID)}
			w.members = append(w.members, uint64(id.Server)<<32|uint64(id.Incarnation))
			if b.single.includes(server.ID) {
				w.servers = append(w.servers, id)
			}
		}
		if len(w.servers) == 0 {
			continue
		}
		c.replay.SetFounders(bank, w.members)
		if err := b.completeState(c.replay.State()); err != nil {
			return err
		}
		writers = append(writers, w)
	}

	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit((runtime.GOMAXPROCS(0) + coresPerCluster - 1) / coresPerCluster)
	for _, w := range writers {
		w.rows = b.progress.of(withContext(ctx, b.rows))
		group.Go(func() error { return w.write(to) })
	}
	return group.Wait()
}

// completeState gives a verified state what the new bank adds to it.
func (b *books) completeState(state *ledger.State) error {
	state.SetMarks(b.marks)
	if !state.RestoreDecimals(b.decimals) {
		return fmt.Errorf("the backup has decimal places for %d currencies, but a bank can have at most %d", len(b.decimals), ledger.MaxCurrencies)
	}
	if !state.RestoreBankAccounts(b.topology.BankAccounts) {
		return shard.CompareBankAccounts(b.topology.BankAccounts, state.BankAccounts())
	}
	return b.restoreAncestor(state)
}

// restoreAncestor records the old bank in a shard, so that the new one can read its event positions.
func (b *books) restoreAncestor(state *ledger.State) error {
	if b.shared == nil {
		return nil
	}
	id, err := hex.DecodeString(b.point.Bank)
	if err != nil || len(id) != len(ledger.Ancestor{}.Bank) {
		return fmt.Errorf("the old bank's id, %q, is damaged", b.point.Bank)
	}
	if !state.RestoreAncestor(ledger.Ancestor{Bank: [16]byte(id), Rows: b.shared}) {
		return fmt.Errorf("the history of bank %s names that bank as its own ancestor", b.point.Bank)
	}
	return nil
}

// clusterWriter writes the data directories of one cluster. Each gets the history, the indexes, a
// checkpoint, and an empty log that starts after the checkpoint.
type clusterWriter struct {
	cluster *verifiedCluster
	rows    source
	options store.Options
	members []uint64           // the Raft ids of all servers of the cluster
	servers []datadir.Identity // those that are written
	// unconfirmed is the backup's name if the servers must compare it at their first start.
	unconfirmed string
}

func (w *clusterWriter) write(to string) (err error) {
	dirs := make([]*datadir.Dir, len(w.servers))
	defer func() {
		for _, d := range dirs {
			if d != nil {
				err = cmp.Or(err, d.Close())
			}
		}
	}()
	err = inParallel(len(dirs), func(i int) error {
		id := w.servers[i]
		d, err := datadir.Open(datadir.Disk(), filepath.Join(to, id.Server.String()), id)
		if err != nil {
			return err
		}
		dirs[i] = d
		return w.writeMembership(d)
	})
	if err != nil {
		return err
	}
	start, err := w.writeStores(dirs)
	if err != nil {
		return fmt.Errorf("%s: %w", w.cluster.shard, err)
	}
	return inParallel(len(dirs), func(i int) error {
		log, err := raftlog.Open(dirs[i], raftlog.Options{Voters: w.members, Start: start})
		if err != nil {
			return err
		}
		return log.Close()
	})
}

func (w *clusterWriter) writeMembership(d *datadir.Dir) error {
	if w.unconfirmed != "" {
		if err := d.SetUnconfirmed(w.unconfirmed); err != nil {
			return err
		}
	}
	return d.SetMembers(w.members)
}

// writeStores returns where the servers' logs start.
func (w *clusterWriter) writeStores(dirs []*datadir.Dir) (start raftlog.Start, err error) {
	stores, err := store.NewBuilder(dirs, w.cluster.replay.State().Freeze(), w.options)
	if err != nil {
		return start, err
	}
	defer func() { err = cmp.Or(err, stores.Close()) }()
	if err := w.copyRows(stores); err != nil {
		return start, err
	}
	return stores.Finish()
}

// copyRows reads the old history a second time, and writes the new one. It fails unless it has read
// the rows that were verified.
func (w *clusterWriter) copyRows(stores *store.Builder) error {
	c := w.cluster
	digest := c.digest.fresh()
	rows := readAhead(digest.of(w.rows))
	position := uint64(0)
	err := rows(int(c.shard), 0, c.edits.oldRows, func(raw []byte) error {
		if err := c.edits.apply(raw, position); err != nil {
			return err
		}
		position += uint64(len(raw) / ledger.RowSize)
		return stores.Add(raw)
	})
	if err != nil {
		return err
	}
	if !digest.equal(&c.digest) {
		return errRowsChanged
	}
	return stores.Add(c.edits.added)
}

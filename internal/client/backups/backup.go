package backups

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/api"
	"raftbank/internal/client/audit"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/decimals"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/storage/backup"
	"raftbank/internal/support/config"
)

// phaseBackup names a backup in errors.
const phaseBackup = "backup"

const (
	// backupRows is how many rows of history are asked for at once: 512 KiB.
	backupRows = 4096
	// backupPatience is for how long no server may tell rows of a cluster before a backup is given up.
	backupPatience = 30 * time.Second
	// backupPause follows when a server has none to tell.
	backupPause = 100 * time.Millisecond
)

// Copier copies the history of a bank into a directory.
type Copier struct{ *conn.View }

// Backup implements Client.Backup of package client, which documents it.
func (c Copier) Backup(ctx context.Context, path string, o api.BackupOptions) (api.Backup, error) {
	dir := backup.Dir(path)
	bank, err := c.bankID(ctx)
	if err != nil {
		return api.Backup{}, err
	}
	if err := checkBackups(ctx, dir, bank); err != nil {
		return api.Backup{}, err
	}
	now := time.Now().UTC().Truncate(time.Millisecond)
	a, err := audit.Auditor{View: c.View}.Audit(ctx)
	switch {
	case err != nil:
		return api.Backup{}, err
	case a.Error != nil:
		return api.Backup{}, a.Error
	}
	p := backup.Point{Raftbank: o.Version, Bank: bank, Open: c.Options.Claims == nil, Time: now, Cut: a.Epoch}
	var topology shard.Topology
	if p.Decimals, topology, err = decimals.ForBackup(ctx, c.View); err != nil { // after the cut, so that it has every currency before it
		return api.Backup{}, err
	}
	// Each split since the cut has added one cluster that the audit does not have.
	p.Configuration = config.Format(topology.At(topology.Version() - shard.Version(len(topology.Clusters)-len(a.Shards))))
	slices.SortFunc(a.Shards, func(x, y api.ShardAudit) int { return x.Shard - y.Shard })
	for _, s := range a.Shards {
		if s.CutRows == 0 {
			return api.Backup{}, &api.Error{Code: api.CodeUsage, Phase: phaseBackup, Shard: s.Shard, Message: fmt.Sprintf("server %d of %s runs a version that does not support backups", s.Server, s.Cluster),
				Hint: "upgrade every server first: raftbank upgrade"}
		}
		p.Shards = append(p.Shards, backup.Shard{
			Shard: s.Shard, Rows: s.CutRows, Accounts: s.Accounts, BookNs: s.BookNs, Totals: s.Totals,
			Parent: int(topology.Cluster(shard.ID(s.Shard)).Parent), Inherited: s.InheritedRows,
		})
	}
	out := api.Backup{Dir: path, Point: p.Name(), Time: now, Bank: bank, Cut: a.Epoch, Rows: p.Rows(), Totals: a.Totals}
	if out.New, out.Bytes, err = c.copyRows(ctx, dir, &p, a.Shards, o.Progress); err != nil {
		return out, err
	}
	if err := backup.Add(ctx, dir, p); err != nil {
		return out, diskError(err)
	}
	lack, err := c.ChangeAll(ctx, ledger.Backup{Cut: a.Epoch, TimeNs: now.UnixNano()}.Change())
	out.Noted = err == nil && len(lack) == 0 // the backup is as good without
	return out, nil
}

// bankID asks any server for the bank's id.
func (c Copier) bankID(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, backupPatience)
	defer cancel()
	var last error
	for _, s := range c.Latest().Topology.Servers() {
		hello, err := c.Hello(ctx, s)
		if err != nil {
			last = err
			continue
		}
		return hex.EncodeToString(hello.Bank[:]), nil
	}
	if refused := conn.TurnedAway(last); refused != nil {
		return "", conn.Unauthorised(refused.Error(), phaseBackup)
	}
	return "", &api.Error{Code: api.CodeUnavailable, Phase: phaseBackup, Message: fmt.Sprintf("no server answers: %v", last), Retryable: true}
}

// checkBackups says whether a directory can take a backup of a bank.
func checkBackups(ctx context.Context, dir backup.Dir, bank string) error {
	if err := dir.Make(); err != nil {
		return diskError(err)
	}
	points, err := backup.Points(ctx, dir)
	if errors.Is(err, backup.ErrNone) {
		return nil
	}
	if err != nil {
		return diskError(err)
	}
	if last := points[len(points)-1]; last.Bank != bank {
		return &api.Error{Code: api.CodeUsage, Phase: phaseBackup, Message: fmt.Sprintf("%s contains backups of bank %s, but this is bank %s", dir, last.Bank, bank),
			Hint: "use a different directory; a restored bank has a new id"}
	}
	return nil
}

func diskError(err error) *api.Error {
	return &api.Error{Code: api.CodeInternal, Phase: phaseBackup, Message: err.Error(), Hint: "fix the problem and run the command again; it resumes where it stopped"}
}

// copyRows copies what a directory lacks of a point, all clusters at once.
func (c Copier) copyRows(ctx context.Context, store backup.Store, p *backup.Point, shards []api.ShardAudit, progress func(done, of uint64)) (rows uint64, bytes int64, err error) {
	stored, err := backup.ListRows(ctx, store)
	if err != nil {
		return 0, 0, diskError(err)
	}
	copies, lacking := make([]rowCopy, len(p.Shards)), uint64(0)
	var done atomic.Uint64
	for i := range copies {
		have := stored.Have(&p.Shards[i])
		copies[i] = rowCopy{c: c, store: store, stored: stored, point: p, shard: &p.Shards[i], have: have, done: &done}
		copies[i].order(c.Latest().Topology.Cluster(shard.ID(p.Shards[i].Shard)), shards[i].Server)
		lacking += p.Shards[i].Rows - min(p.Shards[i].Rows, have)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var wg sync.WaitGroup
	for i := range copies {
		wg.Go(func() {
			if err := copies[i].run(ctx); err != nil {
				cancel(err) // the others keep what they have
			}
		})
	}
	ended := make(chan struct{})
	go func() { wg.Wait(); close(ended) }()
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for waits := true; waits; {
		select {
		case <-ended:
			waits = false
		case <-ticker.C:
			if progress != nil {
				progress(done.Load(), lacking)
			}
		}
	}
	for i := range copies {
		bytes += copies[i].bytes
	}
	return done.Load(), bytes, context.Cause(ctx) // the first error, or that of the caller's context
}

// rowCopy copies the rows of one cluster.
type rowCopy struct {
	c       Copier
	store   backup.Store
	stored  *backup.Rows
	point   *backup.Point
	shard   *backup.Shard
	servers []shard.ServerID // in the order in which they are asked: the leader comes last
	have    uint64
	done    *atomic.Uint64
	bytes   int64
}

func (r *rowCopy) order(cluster *shard.Cluster, leader int) {
	for _, s := range cluster.Servers {
		if int(s.ID) != leader {
			r.servers = append(r.servers, s.ID)
		}
	}
	r.servers = append(r.servers, shard.ServerID(leader))
}

func (r *rowCopy) run(ctx context.Context) error {
	if min(r.have, r.shard.Rows) > r.shard.Inherited {
		if err := r.continues(ctx); err != nil {
			return err
		}
	}
	w := backup.NewWriter(r.store, r.point.Bank, r.shard.Shard, r.have)
	var err error
	for next := r.have; next < r.shard.Rows && err == nil; {
		var raw []byte
		if raw, err = r.ask(ctx, next, min(backupRows, r.shard.Rows-next)); err != nil {
			break
		}
		if writeErr := w.Write(ctx, raw); writeErr != nil {
			err = diskError(writeErr)
		}
		n := uint64(len(raw) / ledger.RowSize)
		next += n
		r.done.Add(n)
	}
	if closeErr := w.Close(context.WithoutCancel(ctx)); closeErr != nil && err == nil { // the next backup resumes from these rows
		err = diskError(closeErr)
	}
	r.bytes = w.Bytes
	return err
}

// continues checks that the bank has the last row that was copied before.
func (r *rowCopy) continues(ctx context.Context) error {
	last := min(r.have, r.shard.Rows) - 1
	raw, err := r.ask(ctx, last, 1)
	if err != nil {
		return err
	}
	err = r.stored.Read(ctx, r.point, backup.Range{Shard: r.shard.Shard, From: last, To: last + 1}, func(was []byte) error {
		for _, row := range [][]byte{raw, was} {
			if ledger.TransferOf((*ledger.Record)(row)).Kind == ledger.KindText {
				ledger.EraseRow(row) // it may have been erased since
			}
		}
		if !slices.Equal(raw, was) {
			return &api.Error{Code: api.CodeRefused, Phase: phaseBackup, Shard: r.shard.Shard,
				Message: fmt.Sprintf("row %d of C%d differs between the backup in %s and the bank: one of them has lost data", last, r.shard.Shard, r.store),
				Hint:    "keep that directory unchanged, and back up to a different one"}
		}
		return nil
	})
	var e *api.Error
	if err != nil && !errors.As(err, &e) {
		return diskError(err)
	}
	return err
}

// ask gets rows from a server that has them.
func (r *rowCopy) ask(ctx context.Context, first, n uint64) ([]byte, error) {
	var last error
	for began := time.Now(); time.Since(began) < backupPatience; {
		for i, s := range r.servers {
			q := &wire.QueryRequest{Kind: wire.QueryRows, Cursor: strconv.FormatUint(first, 10), Limit: uint32(n)}
			res, err := conn.Follow(r.c.View, func(v *conn.View) (*session.Result, error) { // a split changes no row
				return v.Ask(ctx, session.Call{Shard: shard.ID(r.shard.Shard), Server: s, Ticks: conn.SurveyTicks, Build: func(h wire.Header) wire.Message {
					m := *q
					m.Header = h
					return &m
				}}, phaseBackup)
			})
			switch {
			case ctx.Err() != nil:
				return nil, ctx.Err()
			case errors.Is(err, conn.ErrClosed) || conn.UsageOf(err) != nil:
				return nil, err
			case err != nil:
				last = err
			case len(res.Reply.Body) == 0 || len(res.Reply.Body)%ledger.RowSize != 0:
				last = fmt.Errorf("server %s has not reached row %d", s, first)
			default:
				if i > 0 { // the next rows come from here, too
					r.servers = append(append([]shard.ServerID{s}, r.servers[:i]...), r.servers[i+1:]...)
				}
				return res.Reply.Body, nil
			}
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(backupPause):
		}
	}
	return nil, &api.Error{Code: api.CodeUnavailable, Phase: phaseBackup, Shard: r.shard.Shard, Retryable: true,
		Message: fmt.Sprintf("no server of C%d returned its history within %v: %v", r.shard.Shard, backupPatience, last),
		Hint:    "run the command again; it resumes where it stopped"}
}

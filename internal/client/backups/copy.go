package backups

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/serverapi/query"
	"raftbank/internal/storage/backup"
)

const (
	// serverTimeout is how long a backup keeps trying while no server of a cluster returns the rows
	// that it needs.
	serverTimeout = 30 * time.Second
	// backupPause is the wait after a round in which no server returned them.
	backupPause = 100 * time.Millisecond
	// saveGrace is how long an interrupted backup may take to store the rows that it has fetched.
	saveGrace = 5 * time.Second
)

// plan returns one rowCopy for each cluster of the backup p.
func (c Copier) plan(e *earlier, p *backup.Point, shards []api.ShardAudit) []rowCopy {
	copies := make([]rowCopy, len(p.Shards))
	for i := range copies {
		s := &p.Shards[i]
		copies[i] = rowCopy{c: c, earlier: e, point: p, shard: s, firstNew: e.firstNewRow(s), gaps: e.gaps(s), head: e.head.Shard(s.Shard), pageRows: minPageRows}
		copies[i].order(c.Latest().Topology.Cluster(shard.ID(s.Shard)), shards[i].Server)
	}
	return copies
}

// copyRows runs the copies of all clusters concurrently, and returns the rows and bytes that they
// stored.
func copyRows(ctx context.Context, copies []rowCopy, progress func(done, of uint64)) (rows uint64, bytes int64, err error) {
	var done atomic.Uint64
	var lacking uint64
	for i := range copies {
		r := &copies[i]
		r.done = &done
		lacking += r.shard.Rows - min(r.shard.Rows, r.firstNew)
		for _, gap := range r.gaps {
			lacking += gap.To - gap.From
		}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var wg sync.WaitGroup
	for i := range copies {
		wg.Go(func() {
			if err := copies[i].run(ctx); err != nil {
				cancel(err) // the other copies stop, and store what they have fetched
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
	c        Copier
	earlier  *earlier
	point    *backup.Point
	shard    *backup.Shard
	servers  []shard.ServerID // in the order in which they are asked; initially the leader is last, to spare it the load
	leader   shard.ServerID   // the server that answered the audit; it has every row of an earlier backup
	firstNew uint64           // the first row that no earlier backup has copied
	gaps     []backup.Range   // rows before firstNew whose files are missing
	recopied uint64           // rows of the gaps that are stored again
	done     *atomic.Uint64
	bytes    int64
	head     backup.HeadShard // the store's earlier head until run has succeeded
	// pageRows is the most rows that the next request asks for.
	pageRows uint64
	// copied, if not nil, is called in order with each page of rows from firstNew on. Its argument
	// first is the number of the page's first row.
	copied func(first uint64, raw []byte)
}

func (r *rowCopy) order(cluster *shard.Cluster, leader int) {
	for _, s := range cluster.Servers {
		if int(s.ID) != leader {
			r.servers = append(r.servers, s.ID)
		}
	}
	r.leader = shard.ServerID(leader)
	r.servers = append(r.servers, r.leader)
}

func (r *rowCopy) run(ctx context.Context) error {
	if err := r.checkContinuity(ctx); err != nil {
		return err
	}
	for _, gap := range r.gaps {
		if _, err := r.store(ctx, gap.From, gap.To, nil); err != nil {
			return err
		}
		r.recopied += gap.To - gap.From
	}
	last, err := r.store(ctx, r.firstNew, r.shard.Rows, r.copied)
	if err != nil {
		return err
	}
	return r.advanceHead(ctx, last)
}

// store copies the rows in [next, end) to the backup store, and returns the last row. The callback
// copied may be nil.
func (r *rowCopy) store(ctx context.Context, next, end uint64, copied func(first uint64, raw []byte)) (last []byte, err error) {
	w := backup.NewWriter(r.earlier.store, r.point.Bank, r.shard.Shard, next)
	err = pageSource(r.fetchRows).read(ctx, next, end, func(raw []byte) error {
		if err := w.Write(ctx, raw); err != nil {
			return storeError(err)
		}
		if copied != nil {
			copied(next, raw)
		}
		last = raw[len(raw)-ledger.RowSize:]
		n := uint64(len(raw) / ledger.RowSize)
		next += n
		r.done.Add(n)
		return nil
	})
	if closeErr := closeWithGrace(ctx, w); closeErr != nil && err == nil {
		err = storeError(closeErr)
	}
	r.bytes += w.Bytes
	return last, err
}

// closeWithGrace closes w. It continues for saveGrace after ctx ends, so that the next backup can
// resume from the rows that were fetched.
func closeWithGrace(ctx context.Context, w *backup.Writer) error {
	saving, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(saveGrace, cancel) })
	defer stop()
	return w.Close(saving)
}

// advanceHead updates r.head, the store's record of where the latest backup ends, to this backup's
// last row. last is that row, or nil if this run has not copied it.
func (r *rowCopy) advanceHead(ctx context.Context, last []byte) (err error) {
	if r.head.Rows == r.shard.Rows {
		return nil
	}
	if last == nil {
		if last, err = r.fetchRows(ctx, r.shard.Rows-1, 1); err != nil {
			return err
		}
	}
	r.head.Rows, r.head.LastRow = r.shard.Rows, rowHash(last)
	return nil
}

// fetchRows returns up to n rows from any server that has them. It is a pageSource.
func (r *rowCopy) fetchRows(ctx context.Context, first, n uint64) ([]byte, error) {
	var last error
	for began := time.Now(); time.Since(began) < serverTimeout; {
		for i, s := range r.servers {
			q := query.Rows.With(query.RowsArgs{Cursor: strconv.FormatUint(first, 10), Limit: uint32(min(n, r.pageRows))})
			asked := time.Now()
			res, err := conn.Follow(r.c.View, func(v *conn.View) (*session.Result, error) { // a split changes no row
				return v.Ask(ctx, session.Call{Shard: shard.ID(r.shard.Shard), Server: s, Ticks: conn.SurveyTicks, Build: func(h wire.Header) wire.Message {
					return q.Message(h, false)
				}}, phaseBackup)
			})
			switch {
			case ctx.Err() != nil:
				return nil, ctx.Err()
			case errors.Is(err, conn.ErrClosed) || conn.AsSetupError(err) != nil:
				return nil, err
			case err != nil:
				last = err
				r.pageRows = minPageRows
			case len(res.Reply.Body) == 0 && s == r.leader && first >= r.shard.Rows:
				return nil, r.otherHistory(fmt.Sprintf("the backups in %s have %d rows of C%d, but the bank has only %d", r.earlier.store, first+1, r.shard.Shard, r.shard.Rows))
			case len(res.Reply.Body) == 0 || len(res.Reply.Body)%ledger.RowSize != 0:
				last = fmt.Errorf("server %s has not reached row %d", s, first)
			default:
				if i > 0 { // ask this server first next time
					r.servers = append(append([]shard.ServerID{s}, r.servers[:i]...), r.servers[i+1:]...)
				}
				if uint64(len(res.Reply.Body)) == r.pageRows*ledger.RowSize {
					r.pageRows = nextPageRows(r.pageRows, time.Since(asked))
				}
				return res.Reply.Body, nil
			}
		}
		if lost, ok := r.findLost(ctx, first, n); ok {
			return nil, r.lostHistory(lost)
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(backupPause):
		}
	}
	return nil, &api.Error{Code: api.CodeUnavailable, Phase: phaseBackup, Shard: r.shard.Shard, Retryable: true,
		Message: fmt.Sprintf("no server of C%d returned its history within %v: %v", r.shard.Shard, serverTimeout, last),
		Hint:    "run the command again; it resumes where it stopped"}
}

// findLost asks the leader whether any of the n rows from first on is damaged on every server.
func (r *rowCopy) findLost(ctx context.Context, first, n uint64) (opsapi.RowRange, bool) {
	call := session.Call{Shard: shard.ID(r.shard.Shard), Server: r.leader, Ticks: conn.SurveyTicks, Build: func(h wire.Header) wire.Message {
		return &wire.AdminRequest{Header: h, Kind: wire.AdminStatus}
	}}
	status, err := conn.AskFor[opsapi.ServerStatus](ctx, r.c.View, call, phaseBackup)
	if err != nil || status.Storage == nil {
		return opsapi.RowRange{}, false
	}
	for _, lost := range status.Storage.LostRows {
		if lost.First < first+n && first <= lost.Last {
			return lost, true
		}
	}
	return opsapi.RowRange{}, false
}

// lostHistory is the error of a backup that needs rows which all servers have lost.
func (r *rowCopy) lostHistory(lost opsapi.RowRange) error {
	return &api.Error{Code: api.CodeRefused, Phase: phaseBackup, Shard: r.shard.Shard,
		Message: fmt.Sprintf("a backup to %s needs rows %d to %d of C%d, of which no server has an intact copy", r.earlier.store, lost.First, lost.Last, r.shard.Shard),
		Hint:    "keep the servers running, and take those rows from an existing location of backups: raftbank repair DIR"}
}

package legacy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/storage/store"
)

// Wrote reports whether raftbank 0.1 wrote the data directory at path. It only reads.
func Wrote(path string) bool {
	data := raftlog.Peek(datadir.Disk(), path)
	return len(data) > 0 && data[0] == entryVersion
}

// errEmpty is returned for the directory of a server that never joined its cluster.
var errEmpty = errors.New("its server never joined the cluster")

// replica is an open copy of one server's data directory.
type replica struct {
	path    string // of the original
	scratch string // of the copy
	closers []io.Closer
	log     *raftlog.Log
	store   *store.Store

	last   ledger.EntryID // of the log
	commit uint64         // highest index that the server knew to be committed
	state  *state         // after the whole log, once replay has run

	mu sync.Mutex // guards reads of the store
}

// openReplica copies a data directory to scratch and opens the copy. Opening repairs a torn log and
// rewrites index files, which must not happen to the original.
func openReplica(path, scratch string, id datadir.Identity) (_ *replica, err error) {
	r := &replica{path: path, scratch: scratch}
	defer func() {
		if err != nil {
			err = errors.Join(err, r.close())
		}
	}()
	defer catchReadError(&err)
	if err := datadir.Copy(path, scratch); err != nil {
		return nil, err
	}
	dir, err := datadir.Open(datadir.Disk(), scratch, id)
	if err != nil {
		return nil, err
	}
	r.closers = append(r.closers, dir)
	founders, ok := dir.Members()
	if !ok {
		return nil, errEmpty
	}
	if r.store, err = store.Open(dir, store.Options{WithoutIndex: true}); err != nil {
		return nil, err
	}
	r.closers = append(r.closers, r.store)
	if r.log, err = raftlog.Open(dir, raftlog.Options{Voters: founders, Start: r.store.Last().Start}); err != nil {
		return nil, err
	}
	r.closers = append(r.closers, r.log)
	hard, _, err := r.log.InitialState()
	if err != nil {
		return nil, err
	}
	r.commit, r.state = hard.GetCommit(), newState(id.Shard)
	if r.last.Index, err = r.log.LastIndex(); err != nil {
		return nil, err
	}
	if r.last.Term, err = r.log.Term(r.last.Index); err != nil {
		return nil, err
	}
	return r, nil
}

// catchReadError stores in *err the error of a failed read, which is raised as a panic. It must be
// deferred.
func catchReadError(err *error) {
	v := recover()
	if failure, ok := v.(*datadir.ReadError); ok {
		*err = failure.Err
	} else if v != nil {
		panic(v)
	}
}

// ahead reports whether the replica's log is more up to date than another's, by Raft's election rule.
func (r *replica) ahead(other *replica) bool {
	return cmp.Or(cmp.Compare(r.last.Term, other.last.Term), cmp.Compare(r.last.Index, other.last.Index)) > 0
}

// replay computes the state after the whole log, including entries that the server did not yet know
// to be committed. They would have been committed if it had been elected.
func (r *replica) replay(ctx context.Context) error {
	s := r.state
	if head := r.store.Head(); head != nil {
		if err := s.loadCheckpoint(head); err != nil {
			return err
		}
	}
	s.known[Marker] = false
	err := r.entries(ctx, func(_ *raftpb.Entry, _ int64, items []item) error {
		for i := range items {
			s.known[items[i].record.ID()] = false
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := r.rows(ctx, 0, r.store.Last().Rows, s.add); err != nil {
		return err
	}
	return r.entries(ctx, func(e *raftpb.Entry, timeNs int64, items []item) error {
		return s.apply(e.GetIndex(), e.GetTerm(), timeNs, items)
	})
}

// entries passes every ledger entry after the checkpoint to a callback.
func (r *replica) entries(ctx context.Context, each func(e *raftpb.Entry, timeNs int64, items []item) error) (err error) {
	defer catchReadError(&err)
	for next := r.store.Last().Index + 1; next <= r.last.Index && ctx.Err() == nil; {
		entries, err := r.log.Entries(next, r.last.Index+1, 16<<20)
		if err != nil {
			return fmt.Errorf("read the log: %w", err)
		}
		next += uint64(len(entries))
		for _, e := range entries {
			if e.GetType() != raftpb.EntryNormal || len(e.GetData()) == 0 {
				continue
			}
			timeNs, items, err := decodeEntry(e.GetData())
			if err == nil {
				err = each(e, timeNs, items)
			}
			if err != nil {
				return fmt.Errorf("log entry %d: %w", e.GetIndex(), err)
			}
		}
	}
	return ctx.Err()
}

// rows passes the rows in [from, to) to a callback, as 0.1 wrote them. The row is reused between
// calls.
func (r *replica) rows(ctx context.Context, from, to uint64, each func(*ledger.Row) error) error {
	var row ledger.Row
	for from < to && ctx.Err() == nil {
		raw, err := r.rawRows(from)
		if err != nil {
			return err
		}
		for ; len(raw) > 0 && from < to; raw, from = raw[ledger.RowSize:], from+1 {
			if err := row.Decode(raw[:ledger.RowSize]); err != nil {
				return fmt.Errorf("row %d: %w", from, err)
			}
			if err := each(&row); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// rawRows returns at least one encoded row, starting at a position.
func (r *replica) rawRows(from uint64) (raw []byte, err error) {
	const most = 4096
	if saved := r.store.Last().Rows; from >= saved {
		raw = r.state.tail[(from-saved)*ledger.RowSize:]
		return raw[:min(len(raw), most*ledger.RowSize)], nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	defer catchReadError(&err)
	return r.store.RawRows(from, most), nil
}

// close closes the copy and deletes it.
func (r *replica) close() (err error) {
	for i := len(r.closers) - 1; i >= 0; i-- {
		err = errors.Join(err, r.closers[i].Close())
	}
	return errors.Join(err, os.RemoveAll(r.scratch))
}

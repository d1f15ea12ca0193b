package restore

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/storage/store"
)

// A member is an open data directory, with the state that results from applying its whole log.
type member struct {
	path  string
	copy  *workingCopy // nil unless path is read-only
	dir   *datadir.Dir
	store *store.Store
	log   *raftlog.Log
	state *ledger.State
	// committedRows is the length of the history at the last entry that the disk knows as committed.
	committedRows uint64
	// failure is the reason why the state could not be loaded. The store may still supply blocks
	// for repairing other members.
	failure  error
	repaired int   // blocks of the history that came from other members
	refusal  error // why the last unusable copy of a block was rejected

	reading sync.Mutex // held by rows, which the replays of several clusters may call at once
}

// moreUpToDate reports whether m's log is more up to date than other's, by Raft's election rule.
func (m *member) moreUpToDate(other *member) bool {
	i, t := m.state.Applied()
	j, u := other.state.Applied()
	return cmp.Or(cmp.Compare(t, u), cmp.Compare(i, j)) > 0
}

// committed returns the newest entry that the member's hard state records as committed, or the zero
// EntryID if its term is unknown.
func (m *member) committed() (e ledger.EntryID) {
	if hs, _, err := m.log.InitialState(); err == nil {
		if term, known := m.state.TermAt(hs.GetCommit()); known {
			e = ledger.EntryID{Index: hs.GetCommit(), Term: term}
		}
	}
	return e
}

// certainRows returns how many of the member's rows are certain to be the same in the old bank. If
// the directories of a majority are given, that is all rows, because their most up-to-date log has
// every committed entry. With fewer, it is only the rows known to be committed: a later leader may
// have replaced the end of the log, and readers may have seen that leader's rows instead.
//
// A server that has discarded the last block of its log (raftlog.Doubt) does not count toward the
// majority, unless the directories of all voters are given.
func (m *member) certainRows(in *inventory) uint64 {
	voters := m.members().Voters
	given, intact := 0, 0
	for _, id := range voters {
		server := shard.ServerID(id >> 32)
		if !in.given[server] {
			continue
		}
		given++
		if !slices.Contains(in.inDoubt, server) {
			intact++
		}
	}
	if given == len(voters) || 2*intact > len(voters) {
		return m.state.RowCount()
	}
	return m.committedRows
}

// members returns the cluster's membership as of the last applied entry.
func (m *member) members() ledger.Members {
	now, changed := m.state.Members()
	if !changed {
		founders, _ := m.dir.Members()
		now.Voters = slices.Clone(founders)
	}
	return now
}

func (m *member) rows(from uint64, n int) (raw []byte, err error) {
	m.reading.Lock()
	defer m.reading.Unlock()
	defer func() { err = readError(recover(), err) }()
	return m.state.RawRows(from, n), nil
}

// readError takes the result of recover. It returns the error of a failed read, which stores and
// logs raise as a panic, or err if there was no panic. Any other panic is a bug, and is raised
// again.
func readError(recovered any, err error) error {
	if e, ok := recovered.(*datadir.ReadError); ok {
		return e
	} else if recovered != nil {
		panic(recovered)
	}
	return err
}

var (
	errNeverJoined = errors.New("the directory has no data to restore")
	errLearner     = errors.New("the server was still copying the data for a split")
)

// load opens the store and the log, and applies the log.
func (m *member) load(table shard.Map) (err error) {
	id := m.dir.Identity().Shard
	defer func() {
		err = readError(recover(), err)
		if m.copy != nil {
			err = inTempDir(err)
		}
	}()
	founders, ok := m.dir.Members()
	if !ok {
		return errNeverJoined
	}
	if m.store, err = store.Open(m.dir, store.Options{Lineage: ledger.Lineage(table, id)}); err != nil {
		return err
	}
	m.committedRows = m.store.Last().Rows
	if err := m.findDamage(); err != nil {
		return err
	}
	if m.log, err = raftlog.Open(m.dir, raftlog.Options{Voters: founders, Start: m.store.Last().Start}); err != nil {
		return err
	}
	if m.state, err = m.store.State(id); err != nil {
		return err
	}
	if err := m.catchUp(); err != nil {
		return err
	}
	if m.state.Following() {
		return errLearner
	}
	return nil
}

// catchUp applies the log to its end, including entries that this server does not know to be
// committed. The exception is a SPLIT at the end of a learner's log, because only the parent's
// directories show whether it took effect.
func (m *member) catchUp() error {
	applied, _ := m.state.Applied()
	last, err := m.log.LastIndex()
	if err != nil {
		return err
	}
	hard, _, err := m.log.InitialState()
	if err != nil {
		return err
	}
	m.committedRows = m.state.RowCount()
	for applied < last {
		entries, err := m.log.Entries(applied+1, last+1, 64<<20)
		if err != nil {
			return fmt.Errorf("%s: read the log: %w", m.path, err)
		}
		for _, e := range entries {
			if applied = e.GetIndex(); applied == last && applied > hard.GetCommit() && m.state.Following() {
				return nil
			}
			if err := m.apply(e); err != nil {
				return fmt.Errorf("%s: entry %d: %w", m.path, applied, err)
			}
			if applied <= hard.GetCommit() {
				m.committedRows = m.state.RowCount()
			}
		}
	}
	return nil
}

func (m *member) apply(e *raftpb.Entry) error {
	switch {
	case e.GetType() == raftpb.EntryConfChange:
		return m.changeMembers(e)
	case e.GetType() != raftpb.EntryNormal || len(e.GetData()) == 0:
		m.state.Skip(e.GetIndex(), e.GetTerm())
		return nil
	}
	entry, err := ledger.DecodeEntry(e.GetData())
	if err == nil {
		m.state.ApplyEncoded(e.GetIndex(), e.GetTerm(), entry, e.GetData())
	}
	return err
}

// changeMembers applies a membership change. The replay needs these, because a SPLIT takes effect
// only if its servers are learners.
func (m *member) changeMembers(e *raftpb.Entry) error {
	var change raftpb.ConfChange
	if err := proto.Unmarshal(e.GetData(), &change); err != nil {
		return err
	}
	now, id := m.members(), change.GetNodeId()
	is := func(other uint64) bool { return other == id }
	now.Voters, now.Learners = slices.DeleteFunc(now.Voters, is), slices.DeleteFunc(now.Learners, is)
	switch change.GetType() {
	case raftpb.ConfChangeAddNode:
		now.Voters = append(now.Voters, id)
	case raftpb.ConfChangeAddLearnerNode:
		now.Learners = append(now.Learners, id)
	}
	m.state.ChangeMembers(e.GetIndex(), e.GetTerm(), now)
	return nil
}

func (m *member) close() error {
	err := errors.Join(m.unload(), m.dir.Close())
	if m.copy != nil {
		err = errors.Join(err, m.copy.remove())
	}
	return err
}

// unload undoes load.
func (m *member) unload() error {
	var errs []error
	if m.log != nil {
		errs = append(errs, m.log.Close())
	}
	if m.store != nil {
		errs = append(errs, m.store.Close())
	}
	m.log, m.store = nil, nil
	m.state = nil
	return errors.Join(errs...)
}

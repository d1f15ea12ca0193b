package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/storage/store"
)

// Left is what is left of a bank whose cluster has lost its majority for good: the data directories that are there. Of each cluster the one with the
// longest log counts, to its end.
type Left struct {
	Clusters []LeftCluster
	// OneSided are the transfers between clusters that one of them has committed, and the other has lost: it carries them out again.
	OneSided []OneSided
	// Undecided is how many were prepared somewhere, and are left out: whoever sends them again, under the same ids, is served.
	Undecided int
	// LeftOut says of each directory that is of no use why.
	LeftOut []error

	books   *books
	members []*member // by cluster
}

// LeftCluster says which directory counts for a cluster.
type LeftCluster struct {
	Shard   shard.ID
	Server  shard.ServerID
	Path    string
	Index   uint64    // of the log's last entry
	Time    time.Time // of the newest row of its history
	Without []string  // servers whose directories are not given
}

// OneSided is a transfer of which one cluster has lost its side.
type OneSided struct {
	By, Again shard.ID // which has committed it, and which carries it out again
	ledger.Lost
}

// member is an open data directory, with the state to which its whole log leads.
type member struct {
	path  string
	dir   *datadir.Dir
	store *store.Store
	log   *raftlog.Log
	state *ledger.State
}

// recordedDecimals returns the decimal places that any of the clusters has recorded, or nil if none
// has a table. The first cluster has them all, unless it has lost the end of its log.
func recordedDecimals(t *shard.Topology, found map[shard.ID]*member) (all map[string]int) {
	var table []shard.Decimals
	for _, c := range slices.Backward(t.Clusters) { // the first one takes precedence
		if m := found[c.Shard]; m != nil {
			if entries, confirmed := m.state.Decimals(); confirmed {
				table = append(table, entries...)
				all = shard.DigitsByCode(table)
			}
		}
	}
	return all
}

// OpenLeft reads the data directories that are left of a bank, whose servers have all stopped. It changes in them no more than a start would.
// Errors: a cluster has none; one is of another bank, in use or damaged; the configuration is another one.
func OpenLeft(paths []string, t *shard.Topology) (l *Left, err error) {
	found, given := map[shard.ID]*member{}, map[shard.ServerID]bool{}
	l = &Left{books: &books{topology: t, lost: map[shard.ID][]ledger.Lost{}, point: &backup.Point{}}}
	defer func() {
		if err = thrown(recover(), err); err != nil {
			for _, m := range found { // order does not show: all are closed
				_ = m.close() // they were only read
			}
		}
	}()
	var bank [16]byte
	type knowledge struct {
		path  string
		shard shard.ID
		entry ledger.EntryID
	}
	var known []knowledge
	for i, path := range paths {
		id, err := datadir.Whose(vfs.Default, path)
		if err != nil {
			return nil, err
		}
		if i == 0 {
			bank = id.Bank
		} else if bank != id.Bank {
			return nil, fmt.Errorf("%s belongs to bank %x, but %s belongs to bank %x: specify the directories of only one bank", paths[0], bank, path, id.Bank)
		}
		m, err := openMember(path, id)
		if errors.Is(err, datadir.ErrDamaged) || errors.Is(err, errNeverIn) {
			l.LeftOut = append(l.LeftOut, fmt.Errorf("%s: %s", path, datadir.What(err)))
			continue
		}
		if err != nil {
			return nil, err
		}
		given[id.Server] = true
		known = append(known, knowledge{path, id.Shard, m.committed()})
		other := found[id.Shard]
		if other != nil && !m.further(other) {
			m, other = other, m
		}
		if found[id.Shard] = m; other != nil {
			_ = other.close() // likewise
		}
	}
	l.books.point.Decimals = recordedDecimals(t, found)
	for _, k := range known { // else a majority that was put back, and has elected since, would win over what it had forgotten
		if best := found[k.shard]; !best.has(k.entry) {
			return nil, fmt.Errorf("%s records entry %d of %s as committed, but %s lacks it despite having a later term: one of them was restored from an "+
				"older copy. Specify only one of the two; anything that only the other one contains will be lost", k.path, k.entry.Index, k.shard, best.path)
		}
	}
	l.books.point.Bank = fmt.Sprintf("%x", bank)
	if ring, err := datadir.KeyFile(vfs.Default, vfs.Default.PathJoin(vfs.Default.PathDir(paths[0]), "bank.key"), paths[0]); err == nil {
		l.books.point.Open = ring.Open
	}
	for i := range t.Clusters {
		if err := l.add(&t.Clusters[i], found[t.Clusters[i].Shard], given); err != nil {
			return nil, err
		}
	}
	l.compare()
	return l, nil
}

// further reports whether a member's log goes further than another one's, by the rule of elections.
func (m *member) further(other *member) bool {
	i, t := m.state.Applied()
	j, u := other.state.Applied()
	return cmp.Or(cmp.Compare(t, u), cmp.Compare(i, j)) > 0
}

// committed returns the newest entry that a member's own disk knows as committed; the zero one: it is not known.
func (m *member) committed() (e ledger.EntryID) {
	if hs, _, err := m.log.InitialState(); err == nil {
		if term, known := m.state.TermAt(hs.GetCommit()); known {
			e = ledger.EntryID{Index: hs.GetCommit(), Term: term}
		}
	}
	return e
}

// add notes the member that counts for a cluster; nil: there is none.
func (l *Left) add(c *shard.Cluster, best *member, given map[shard.ServerID]bool) error {
	if best == nil {
		return fmt.Errorf("no usable data directory for %s: at least one of its servers (%s) must have survived. If none has, restore from a backup%s", c.Shard, serversOf(c), why(l.LeftOut))
	}
	at := LeftCluster{Shard: c.Shard, Server: best.dir.Identity().Server, Path: best.path}
	g, t := best.state.Genesis(), l.books.topology
	if g == nil || !g.Map.Equal(t.Map()) || g.OpeningBalance != t.OpeningBalance || g.Currency != t.Currency || g.BankAccounts != len(t.BankNames()) {
		return fmt.Errorf("%s was created with a different configuration: specify the bank's configuration with --config", best.path)
	}
	for _, s := range c.Servers {
		if !given[s.ID] {
			at.Without = append(at.Without, s.ID.String())
		}
	}
	at.Index, _ = best.state.Applied()
	rows := best.state.RowCount()
	if newest := best.state.Rows(rows-1, 1); len(newest) > 0 {
		at.Time = time.Unix(0, newest[0].TimeNs)
	}
	l.Clusters, l.members = append(l.Clusters, at), append(l.members, best)
	l.books.point.Shards = append(l.books.point.Shards, backup.Shard{Shard: int(c.Shard), Rows: rows, Accounts: uint64(best.state.Customers()), BookNs: best.state.BookNs()})
	l.books.point.Cut = max(l.books.point.Cut, best.state.Epoch()+1)
	return nil
}

// why lists what is wrong with directories.
func why(leftOut []error) (text string) {
	for _, err := range leftOut {
		text += "\n  " + err.Error()
	}
	return text
}

func serversOf(c *shard.Cluster) (text string) {
	for i, s := range c.Servers {
		if i > 0 {
			text += ", "
		}
		text += s.ID.String()
	}
	return text
}

// rows reads the histories. A history belongs to one goroutine at a time.
func (l *Left) rows() source {
	locks := make([]sync.Mutex, len(l.members))
	return func(id int, from, to uint64, each func(raw []byte) error) error {
		i := slices.IndexFunc(l.Clusters, func(c LeftCluster) bool { return int(c.Shard) == id })
		for from < to {
			locks[i].Lock()
			raw, err := l.members[i].rows(from, int(min(to-from, 8192)))
			locks[i].Unlock()
			if err != nil {
				return err
			}
			if err := each(raw); err != nil {
				return err
			}
			from += uint64(len(raw) / ledger.RowSize)
		}
		return nil
	}
}

func (m *member) rows(from uint64, n int) (raw []byte, err error) {
	defer func() { err = thrown(recover(), err) }()
	return m.state.RawRows(from, n), nil
}

// compare finds the operations that one cluster has committed and another has lost.
func (l *Left) compare() {
	type side struct {
		shard  shard.ID
		digest ledger.Digest
	}
	found, search := map[side]bool{}, l.entriesLost()
	for _, by := range l.members {
		l.Undecided += by.state.PreparedCount()
		for _, of := range l.members {
			if !search || of == by {
				continue
			}
			id := of.state.Shard()
			for _, lost := range ledger.LostBy(of.state, by.state) {
				if key := (side{id, lost.Operation.Digest()}); !found[key] {
					found[key] = true
					l.OneSided = append(l.OneSided, OneSided{By: by.state.Shard(), Again: id, Lost: lost})
					l.books.lost[id] = append(l.books.lost[id], lost)
				}
			}
		}
	}
}

// entriesLost reports whether a cluster lacks an entry on which another one has relied to finish an
// operation (ledger.Witness). If so, every pair of clusters must be compared: a cluster that
// committed on a second one's word has no record of the third one's vote.
func (l *Left) entriesLost() bool {
	for _, by := range l.members {
		for _, of := range l.members {
			if of != by && !of.has(by.state.Witness(of.state.Shard()).Newest) {
				return true
			}
		}
	}
	return false
}

// has reports whether a member's log has come as far as an entry, and has this one there.
func (m *member) has(e ledger.EntryID) bool {
	last, _ := m.state.Applied()
	term, known := m.state.TermAt(e.Index)
	return e.Index <= last && (!known || term == e.Term)
}

// Name returns the name of an account, if a cluster has one for it, else its number.
func (l *Left) Name(a shard.Account) string {
	for _, m := range l.members {
		if name := m.state.NameOf(a); name != "" {
			return name
		}
	}
	return cmp.Or(l.books.topology.NameOf(a), a.String())
}

// Bank returns the id of the bank.
func (l *Left) Bank() string { return l.books.point.Bank }

// Open reports whether nobody needed a token there.
func (l *Left) Open() bool { return l.books.point.Open }

// IsDataDir reports whether a directory is that of a server of a bank.
func IsDataDir(path string) bool {
	_, err := datadir.Whose(vfs.Default, path)
	return err == nil
}

// Restore writes the data directories of a new bank, as Restore does.
// Errors: as there.
func (l *Left) Restore(ctx context.Context, to string, progress Progress) (r Restored, err error) {
	err = into(to, func(to string) error {
		l.books.progress, l.books.rows = progress, until(ctx, l.rows())
		if err := l.books.work(); err != nil {
			return err
		}
		return l.books.write(to, &r)
	})
	return r, err
}

// Close closes the directories.
func (l *Left) Close() (err error) {
	for _, m := range l.members {
		err = errors.Join(err, m.close())
	}
	return err
}

func openMember(path string, id datadir.Identity) (*member, error) {
	d, err := datadir.Open(vfs.Default, path, id)
	if err != nil {
		return nil, err
	}
	m := &member{path: path, dir: d}
	if err := m.open(id.Shard); err != nil {
		_ = m.close() // it was only read
		return nil, err
	}
	return m, nil
}

// thrown returns what a read of a store or log has thrown, else err. All else that is thrown is a bug.
func thrown(recovered any, err error) error {
	if e, ok := recovered.(*datadir.ReadError); ok {
		return e
	} else if recovered != nil {
		panic(recovered)
	}
	return err
}

var errNeverIn = errors.New("the directory has no data to restore")

func (m *member) open(id shard.ID) (err error) {
	defer func() { err = thrown(recover(), err) }()
	founders, ok := m.dir.Members()
	if !ok {
		return errNeverIn
	}
	if m.store, err = store.Open(m.dir, store.Options{}); err != nil {
		return err
	}
	if m.log, err = raftlog.Open(m.dir, raftlog.Options{Voters: founders, Start: m.store.Last().Start}); err != nil {
		return err
	}
	if m.state, err = m.store.State(id); err != nil {
		return err
	}
	return m.catchUp()
}

// catchUp applies the log to its end, also what this server did not know as committed.
func (m *member) catchUp() error {
	applied, _ := m.state.Applied()
	last, err := m.log.LastIndex()
	if err != nil {
		return err
	}
	for applied < last {
		entries, err := m.log.Entries(applied+1, last+1, 64<<20)
		if err != nil {
			return fmt.Errorf("%s: read the log: %w", m.path, err)
		}
		for _, e := range entries {
			applied = e.GetIndex()
			if e.GetType() != raftpb.EntryNormal || len(e.GetData()) == 0 {
				m.state.Skip(applied, e.GetTerm())
				continue
			}
			entry, err := ledger.DecodeEntry(e.GetData())
			if err != nil {
				return fmt.Errorf("%s: entry %d: %w", m.path, applied, err)
			}
			m.state.ApplyEncoded(applied, e.GetTerm(), entry, e.GetData())
		}
	}
	return nil
}

func (m *member) close() error {
	var errs []error
	if m.log != nil {
		errs = append(errs, m.log.Close())
	}
	if m.store != nil {
		errs = append(errs, m.store.Close())
	}
	errs = append(errs, m.dir.Close())
	return errors.Join(errs...)
}

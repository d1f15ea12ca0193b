package restore

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/datadir"
)

// An inventory records what was found in the surviving data directories, and chooses each cluster's
// history.
type inventory struct {
	bank     [16]byte
	best     map[shard.ID]*member    // the one with the most up-to-date log
	given    map[shard.ServerID]bool // servers with a usable directory
	inDoubt  []shard.ServerID        // the given servers that have discarded the last block of their log
	unusable map[shard.ID]bool       // clusters with a directory that was left out because it lacks a split
	known    []committedEntry
	leftOut  []error
}

// A committedEntry is an entry of a cluster's log that some directory knows to be committed.
type committedEntry struct {
	path  string
	shard shard.ID
	entry ledger.EntryID
	split bool // the directory is a child's, and the entry is its SPLIT
}

// members returns the best member of each cluster that has one, by shard.
func (in *inventory) members() (all []*member) {
	for _, id := range slices.Sorted(maps.Keys(in.best)) {
		all = append(all, in.best[id])
	}
	return all
}

// read opens the directories. It opens parents before their children, because a parent's log may
// have a split that the configuration lacks, and that is needed to open the child.
func (in *inventory) read(paths []string, t *shard.Topology) error {
	ids := map[string]datadir.Identity{}
	for _, path := range paths {
		id, err := datadir.ReadIdentity(datadir.Disk(), path)
		if err != nil {
			return err
		}
		ids[path] = id
		if in.bank = ids[paths[0]].Bank; in.bank != id.Bank {
			return fmt.Errorf("%s belongs to bank %x, but %s belongs to bank %x: specify the directories of only one bank", paths[0], in.bank, path, id.Bank)
		}
	}
	byShard := map[shard.ID][]string{}
	for _, path := range paths {
		byShard[ids[path].Shard] = append(byShard[ids[path].Shard], path)
	}
	table := t.Map()
	for _, id := range slices.Sorted(maps.Keys(byShard)) {
		replicas, err := in.openReplicas(byShard[id], ids, table)
		if err != nil {
			return err
		}
		for _, m := range replicas {
			if m.failure != nil {
				in.unusable[id] = in.unusable[id] || errors.Is(m.failure, errLearner)
				in.leaveOut(m.path, m.failure)
				_ = m.close() // nothing in it is needed
				continue
			}
			if logged := m.state.Table(); logged.Version() > table.Version() {
				table = logged
			}
			in.keep(m, ids[m.path])
		}
	}
	for _, child := range in.members() {
		in.leaveOutForkedParent(child, table)
	}
	return repairAcrossSplits(in.members(), table)
}

// openReplicas opens the directories of one cluster, and repairs them from each other. The caller
// must leave out any member whose failure is set.
func (in *inventory) openReplicas(paths []string, ids map[string]datadir.Identity, table shard.Map) (_ []*member, err error) {
	var replicas []*member
	defer func() {
		if err != nil {
			for _, m := range replicas {
				_ = m.close() // repairs are durable already
			}
		}
	}()
	for _, path := range paths {
		m := &member{path: path}
		err := m.openDir(ids[path])
		if errors.Is(err, datadir.ErrDamaged) {
			in.leaveOut(path, err)
			continue
		}
		if err != nil {
			return nil, err
		}
		m.failure = m.load(table)
		replicas = append(replicas, m)
	}
	if err := repairReplicas(replicas, table); err != nil {
		return nil, err
	}
	for _, m := range replicas {
		if err := m.failure; err != nil && !errors.Is(err, datadir.ErrDamaged) && !errors.Is(err, errNeverJoined) && !errors.Is(err, errLearner) {
			return nil, err
		}
	}
	return replicas, nil
}

func (in *inventory) leaveOut(path string, why error) {
	in.leftOut = append(in.leftOut, fmt.Errorf("%s: %s", path, datadir.DamageText(why)))
}

// leaveOutForkedParent drops a parent's directory if it was rolled back to before its child's SPLIT
// and has continued from there. The parent's history then comes from the child's directory. If the
// directory also contradicts another directory of the parent, it is kept, so that the operator has
// to choose between the two.
func (in *inventory) leaveOutForkedParent(child *member, table shard.Map) {
	origin, _ := child.state.Origin()
	parent := in.best[origin.Parent]
	if parent == nil {
		return
	}
	own, shared := historyIn(parent, origin.Parent, table), historyIn(child, origin.Parent, table)
	ofParent := func(k committedEntry) bool { return k.shard == origin.Parent && !k.split }
	if own.has(origin.Entry) || shared.supersedes(own) && shared.has(parent.committed()) ||
		slices.ContainsFunc(in.known, func(k committedEntry) bool { return ofParent(k) && !own.has(k.entry) }) {
		return
	}
	in.leftOut = append(in.leftOut, fmt.Errorf("%s: %s was restored from a copy that lacks the split of %s, and has run since. What it accepted after that is lost",
		parent.path, origin.Parent, child.state.Shard()))
	in.known, in.unusable[origin.Parent] = slices.DeleteFunc(in.known, ofParent), true
	delete(in.best, origin.Parent)
	_ = parent.close() // it was only read
}

// keep records the committed entries that m knows. Of m and its cluster's best member so far, it
// keeps the more up-to-date one and closes the other.
func (in *inventory) keep(m *member, id datadir.Identity) {
	in.given[id.Server] = true
	if m.log.Doubt().Term != 0 {
		in.inDoubt = append(in.inDoubt, id.Server)
	}
	in.known = append(in.known, committedEntry{m.path, id.Shard, m.committed(), false})
	if origin, ok := m.state.Origin(); ok {
		in.known = append(in.known, committedEntry{m.path, origin.Parent, origin.Entry, true})
	}
	other := in.best[id.Shard]
	if other != nil && !m.moreUpToDate(other) {
		m, other = other, m
	}
	in.best[id.Shard] = m
	if other != nil {
		_ = other.close() // it was only read
	}
}

// topology returns the configured bank with exactly the splits that the directories have.
func (in *inventory) topology(configured *shard.Topology) (*shard.Topology, error) {
	version, t := shard.FirstVersion, configured
	for _, m := range in.members() {
		splits := slices.Clone(m.state.Table().Splits())
		for i, s := range t.Splits() { // the new bank may have other servers
			if i < len(splits) && s.Parent == splits[i].Parent && s.Child == splits[i].Child {
				splits[i] = s
			}
		}
		var err error
		if t, err = t.Extend(splits); err != nil {
			return nil, fmt.Errorf("%s does not fit the configuration: %w; specify the bank's configuration with --config", m.path, err)
		}
		version = max(version, m.state.Version())
	}
	return t.At(version), nil
}

// history returns the most up-to-date history of a cluster that any directory has.
func (in *inventory) history(t *shard.Topology, c *shard.Cluster) (best history, err error) {
	if in.best[c.Shard] == nil && !in.unusable[c.Shard] && !in.handingOver(c) {
		return best, fmt.Errorf("no usable data directory for %s: at least one of its servers (%s) must have survived. If none has, restore from a backup%s", c.Shard, serversOf(c), formatErrors(in.leftOut))
	}
	for _, m := range in.members() {
		if h := historyIn(m, c.Shard, t.Map()); h.member != nil && (best.member == nil || h.supersedes(best)) {
			best = h
		}
	}
	// The chosen history must have every entry that is known to be committed. Otherwise a majority
	// that was restored from old copies, and has held an election since, would win with its later
	// term although it lacks committed entries.
	for _, k := range in.known {
		if k.shard == c.Shard && !best.has(k.entry) {
			return best, fmt.Errorf("%s records entry %d of %s as committed, but %s lacks it despite having a later term: one of them was restored from an "+
				"older copy. Specify only one of the two; anything that only the other one contains will be lost", k.path, k.entry.Index, k.shard, best.member.path)
		}
	}
	return best, nil
}

// handingOver reports whether a new cluster's parent was still waiting for it to elect a leader.
func (in *inventory) handingOver(c *shard.Cluster) bool {
	parent := in.best[c.Parent]
	if parent == nil {
		return false
	}
	h, open := parent.state.Handover()
	return open && h.Plan.Split.Child == c.Shard
}

// history is the part of a member's history that is also that of a cluster.
type history struct {
	ledger.Survivor
	member *member
	end    ledger.EntryID // the last entry of that part
}

// historyIn returns the part of a member's history that also belongs to the cluster id: all its
// rows, or those up to the split that separated the two clusters. It returns the zero history if
// they never shared a row.
func historyIn(m *member, id shard.ID, table shard.Map) history {
	own, wanted := ledger.Lineage(table, m.state.Shard()), ledger.Lineage(table, id)
	if own[0] != wanted[0] {
		return history{}
	}
	h := history{Shard: id, State: m.state, Rows: m.state.RowCount(), member: m}
	h.end.Index, h.end.Term = m.state.Applied()
	for i, s := range m.state.Table().Splits() {
		if slices.Contains(own, s.Child) != slices.Contains(wanted, s.Child) {
			position, _ := m.state.SplitRow(shard.FirstVersion + 1 + shard.Version(i))
			row := m.state.Rows(position, 1)[0]
			h.Rows, h.end = position+1, ledger.EntryID{Index: row.Index, Term: row.Term}
			break
		}
	}
	return h
}

// own reports whether the history comes from a directory of the cluster itself.
func (h history) own() bool { return h.State.Shard() == h.Shard }

// supersedes reports whether h is more up to date than other, by Raft's election rule. If both end
// at the same entry, the cluster's own history wins.
func (h history) supersedes(other history) bool {
	order := cmp.Or(cmp.Compare(h.end.Term, other.end.Term), cmp.Compare(h.end.Index, other.end.Index))
	return order > 0 || order == 0 && h.own()
}

// has reports whether the history contains e. If the term at e's index is no longer known, only the
// index is compared.
func (h history) has(e ledger.EntryID) bool {
	term, known := h.State.TermAt(e.Index)
	return e.Index <= h.end.Index && (!known || term == e.Term)
}

package sim

import (
	"bytes"
	"maps"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// A split moves half of a parent's accounts, with their prepared transfers, to a child while
// transfers continue. The first shard opens a plan for it (a ledger.Plan, unrelated to the seed's
// plan), and the parent accepts or cancels the plan. In the handover that follows, the child's
// servers copy the parent's log as Raft learners. The parent then logs the entry SPLIT, at which
// each side keeps its own part of the state. Before SPLIT, the child is called a future shard. See
// docs/internals/protocol/splits.md.
//
// If both sides kept an account, its money could be spent twice. If neither kept a yes vote, a
// transfer could commit on only some of its shards. This file checks each step of a split, and that
// no account or vote is lost or duplicated.
//
// A child's shardTruth is built from its parent's log when any server first applies SPLIT. From
// then on, the checkers find accounts and participants through the newest placement table, even if
// some shards have not logged it yet. That works because a child inherits its ancestors' history.

// tableChange locates the RowSplit with which a shard logged a new version of the placement table.
type tableChange struct {
	index, row uint64
	timeNs     int64
}

// versionAt returns the version of the shard's placement table after the log entry at index.
func (t *shardTruth) versionAt(index uint64) shard.Version {
	v := shard.FirstVersion
	for _, c := range t.changes {
		if c.index <= index {
			v++
		}
	}
	return v
}

// skip applies an entry without commands, which may change the membership.
func (t *shardTruth) skip(e *raftpb.Entry) {
	var cc raftpb.ConfChange
	if e.GetType() != raftpb.EntryConfChange || proto.Unmarshal(e.GetData(), &cc) != nil {
		t.state.Skip(e.GetIndex(), e.GetTerm())
		return
	}
	m, id := &t.ref.members, cc.GetNodeId()
	without := func(ids []uint64) []uint64 {
		return slices.DeleteFunc(slices.Clone(ids), func(other uint64) bool { return other == id })
	}
	if m.Voters == nil {
		m.Voters = t.founders
	}
	m.Voters, m.Learners = without(m.Voters), without(m.Learners)
	switch cc.GetType() {
	case raftpb.ConfChangeAddNode:
		m.Voters = append(m.Voters, id)
	case raftpb.ConfChangeAddLearnerNode:
		m.Learners = append(m.Learners, id)
	default:
	}
	t.state.ChangeMembers(e.GetIndex(), e.GetTerm(), *m)
}

// followSteps checks the steps of a split (CmdPlacement) in an entry that t has just applied. The
// last argument is the model's placement state before the entry. If the entry split the shard,
// followSteps returns the child.
func (k *checker) followSteps(t *shardTruth, entry *ledger.Entry, before refPlacement) (child *shardTruth) {
	if !slices.ContainsFunc(entry.Commands, func(c ledger.Command) bool { return c.Kind == ledger.CmdPlacement }) {
		return nil
	}
	w, now := k.w, &t.ref.refPlacement
	if before.open != nil && now.open != before.open {
		k.planMayClose(t, *before.open)
	}
	switch {
	case now.handover == nil || now.handover == before.handover && now.stage == before.stage:
		// No handover has begun or advanced.
	case now.stage == ledger.HandoverSplit:
		child = k.split(t, now.handover.Split)
	case now.handover != before.handover: // the parent has accepted a plan
		k.planIsOpen(t, *now.handover)
		w.nemesis.aim(now.handover.Split, nil)
		w.after(0, func() { w.load.keepBusy(t, busyRounds) })
	}
	// A new placement table must end the shard's pause for an audit (see checkaudit.go).
	if n := t.state.Withholding(); n != 0 && t.ref.cutStatus(n) != ledger.ResultWithholding {
		w.fail(CheckSnapshot, "%s still withholds for audit %d, which began under an older table", t.id, n)
	}
	if !t.state.Table().Equal(t.ref.smap) || !t.ref.smap.Equal(w.table.At(t.version())) {
		w.violated(CheckPlacement, "%s has logged the splits %v, but the bank's splits are %v", t.id, t.state.Table().Splits(), w.table.Splits())
		w.stopped = true // no checker can follow a shard that does not exist
	}
	return child
}

// planIsOpen checks that splits happen one at a time: a parent accepts only the plan that is open
// on the first shard.
func (k *checker) planIsOpen(t *shardTruth, p ledger.Plan) {
	open := k.shards[0].ref.open
	if open == nil || open.Number != p.Number || open.Version != p.Version || !open.Split.Same(p.Split) {
		k.w.fail(CheckPlacement, "%s accepts the plan %+v, but the open plan is %+v", t.id, p, open)
	}
}

// planMayClose checks that the first shard closes a plan only after it was carried out or
// permanently cancelled. Otherwise two splits could create the same version of the table.
func (k *checker) planMayClose(first *shardTruth, p ledger.Plan) {
	switch {
	case first.ref.carriedOut(p):
	case k.truth(p.Split.Parent).ref.lastCancelledPlan >= p.Number:
		k.w.count("split", "plans cancelled", 1)
	default:
		k.w.fail(CheckPlacement, "%s closes the plan %+v, which its parent has neither carried out nor cancelled", first.id, p)
	}
}

// split creates the child's shardTruth and checks both sides. It runs after the parent has applied
// SPLIT, and before followRows has seen the rows of that entry.
func (k *checker) split(parent *shardTruth, s shard.Split) *shardTruth {
	w := k.w
	if i := slices.IndexFunc(k.shards, func(t *shardTruth) bool { return t.ref.level < ledger.LevelFacts }); i >= 0 {
		w.fail(CheckPlacement, "%s splits, but %s is at format level %d; a split needs LevelFacts on all shards", parent.id, k.shards[i].id, k.shards[i].ref.level)
	}
	if parent.version() != w.table.Version()+1 || w.applySplit(s) != nil {
		w.violated(CheckPlacement, "%s creates version %d with the split %s, which cannot follow the bank's splits %v", parent.id, parent.version(), s, w.table.Splits())
		w.stopped = true
		return nil
	}
	w.tracef(parent.id.String(), "splits: %s", s)
	child := k.inherit(parent, s.Child)
	k.shards = append(k.shards, child)
	// Route all transfers by the new table. The child inherits the parent's yes votes.
	for _, c := range w.load.order {
		c.placed = c.placedBy(w.table)
		if voters := k.refunds.votedYes[c]; slices.Contains(voters, parent.id) {
			k.refunds.votedYes[c] = append(voters, child.id)
		}
	}
	for _, server := range w.serversOf(child.id) {
		if server.suspect == string(faultWipe) && server.dir != nil && child.ref.members.Has(server.raftID()) {
			server.suspect = "" // it was wiped, but has been added as a learner again
		}
	}
	k.sidesAgree(parent, child)
	k.countSplit(parent, child)
	w.nemesis.aim(s, nil)
	w.after(0, func() { w.load.exploitSplit(parent.id, child.id) })
	for _, id := range child.state.Prepared() {
		if w.faultsStopped {
			k.expectFinishInTime(child, id)
		}
	}
	return child
}

// inherit builds a child's shardTruth by replaying the parent's log on a new ledger and a new
// reference model, which both take the child's side at SPLIT.
func (k *checker) inherit(parent *shardTruth, id shard.ID) *shardTruth {
	lineage := ledger.Lineage(k.w.table, id)
	t := &shardTruth{
		id: id, state: ledger.New(id), ref: newRefShard(lineage[0]), founders: parent.founders,
		model: map[shard.Account]*modelAccount{}, leaders: map[uint64]shard.ServerID{}, rows: parent.rows,
		entries: slices.Clone(parent.entries), chains: slices.Clone(parent.chains), appliedAt: slices.Clone(parent.appliedAt),
		ended: maps.Clone(parent.ended), voted: maps.Clone(parent.voted), changes: slices.Clone(parent.changes),
		times: parent.times, pauses: slices.Clone(parent.pauses),
	}
	t.times.voteNs, t.times.arrivedNs = maps.Clone(t.times.voteNs), maps.Clone(t.times.arrivedNs)
	t.times.inheritedNs = k.lastingTime(parent)
	t.state.SetLineage(lineage)
	t.ref.lineage = lineage[1:]
	for _, e := range t.entries {
		entry, err := ledger.DecodeEntry(e.GetData())
		if e.GetType() != raftpb.EntryNormal || err != nil {
			t.skip(e)
			continue
		}
		t.state.Apply(e.GetIndex(), e.GetTerm(), entry)
		t.ref.timeNs = max(t.ref.timeNs, entry.TimeNs)
		for i := range entry.Commands {
			t.ref.apply(entry.TimeNs, &entry.Commands[i])
		}
	}
	for a, m := range parent.model { // order does not matter
		if k.w.home(a) == id {
			t.model[a] = m
			delete(parent.model, a)
		}
	}
	return t
}

// sidesAgree checks that parent and child have the same chain and history up to SPLIT, and that
// each keeps the accounts and votes that the reference model gives it.
func (k *checker) sidesAgree(parent, child *shardTruth) {
	_, left := parent.state.Chain()
	_, right := child.state.Chain()
	shared := int(parent.rows) + 1 // the earlier rows and the first row of SPLIT
	if left != right || !bytes.Equal(parent.state.RawRows(0, shared), child.state.RawRows(0, shared)) {
		k.w.fail(CheckPlacement, "%s and %s differ in their chains or their first %d rows", parent.id, child.id, shared)
	}
	for _, t := range []*shardTruth{parent, child} {
		k.accountsAreModelled(t, CheckPlacement)
		var votes []ledger.TransferID
		for _, row := range slices.Sorted(maps.Keys(t.ref.votes)) {
			votes = append(votes, t.ref.votes[row].op.ID())
		}
		if got := t.state.Prepared(); !slices.Equal(got, votes) || t.state.RowCount() != t.ref.rows {
			k.w.fail(CheckPlacement, "after SPLIT, %s has the votes %v and %d rows; the model has %v and %d", t.id, got, t.state.RowCount(), votes, t.ref.rows)
		}
	}
	k.accountsHaveOneOwner()
}

// accountsHaveOneOwner checks that each customer account exists on the shard that the placement
// table names, and on no other.
func (k *checker) accountsHaveOneOwner() {
	accounts := slices.Clone(k.w.load.accounts)
	for _, a := range k.w.load.clerks.accounts {
		accounts = append(accounts, a.Number)
	}
	for _, t := range k.shards {
		for _, a := range accounts {
			if _, has := t.state.Account(a); has != (k.w.home(a) == t.id) && t.ref.opened {
				k.w.fail(CheckPlacement, "account %d belongs on %s only; present on %s: %t", a, k.w.home(a), t.id, has)
				return
			}
		}
	}
}

// countSplit adds a split to the report.
func (k *checker) countSplit(parent, child *shardTruth) {
	w := k.w
	w.count("split", "splits", 1)
	w.count("split", "votes that moved to the child", len(child.ref.votes))
	w.count("split", "holds that moved to the child", len(child.ref.holds))
	for row := range child.ref.votes { // order does not matter
		if parent.ref.votes[row] != nil {
			w.count("split", "votes that both sides kept", 1)
		}
	}
	if len(w.table.Splits()) > 1 {
		w.count("split", "second splits", 1)
	}
	if _, _, ok := w.table.Origin(parent.id); ok {
		w.count("split", "splits of a child", 1)
	}
	if w.load.clerks.upgrade.from != 0 {
		w.count("split", "splits of an upgraded bank", 1)
	}
}

// noteSplitReached gives the nemesis a chance to strike when a server of a child has just passed
// SPLIT, through an entry or a checkpoint. before is the server's previous applied index.
func (k *checker) noteSplitReached(s *server, before uint64) {
	if split, since, ok := k.w.table.Origin(s.shard); ok {
		if t := k.truth(s.shard); t.versionAt(before) < since && t.versionAt(s.checkedIndex) >= since {
			k.w.nemesis.aim(split, s)
		}
	}
}

// ownerAnswered checks that a balance comes from the shard that owned the account at the reply's
// log index.
func (k *checker) ownerAnswered(s *submission, by string, reply *wire.Reply) {
	table := k.w.table.At(k.truth(s.shard).versionAt(reply.Applied))
	for _, a := range s.account {
		if owner, _ := table.Shard(a); owner != s.shard {
			k.w.fail(CheckPlacement, "%s got account %d from %s at index %d, where it belongs to %s", by, a, s.shard, reply.Applied, owner)
		}
	}
}

// tableIsLogged checks that a server signs only a placement table that its shard has logged, and
// that a server of a future shard does not answer from its copy of the parent's state.
func (k *checker) tableIsLogged(s *server, r *wire.Reply) {
	t := k.truthFollowedBy(s)
	if v := r.Table.Version(); v > t.version() || !slices.EqualFunc(r.Table.Splits, t.ref.smap.At(v).Splits(), shard.Split.Same) {
		k.w.fail(CheckPlacement, "%s signs a table with the splits %v, but %s has logged %v", s.name(), r.Table.Splits, t.id, t.ref.smap.Splits())
	}
	if s.machine != nil && s.machine.State().Shard() != s.shard && len(r.Blocks)+len(r.Balances)+len(r.Results) > 0 {
		k.w.fail(CheckPlacement, "%s answers for %s before it has applied SPLIT", s.name(), s.shard)
	}
}

// voteHolder returns the shard whose log must support a certified fact. That is the signer, unless
// a split that is newer than the certificate has moved the vote away from it.
func (k *checker) voteHolder(signer *shardTruth, version shard.Version, v *txn.Vote) *shardTruth {
	o, _ := signer.state.Lookup(v.ID)
	if moved := signer.versionAt(o.Index); o.Moved() && moved > version {
		// The split at position 0 creates version 2 of the table.
		if split := k.w.table.Splits()[moved-2]; split.Parent == signer.id {
			return k.voteHolder(k.truth(split.Child), version, v)
		}
	}
	return signer
}

// growthIsComplete checks that an operator is told that a split is done only after the split has
// happened and every shard has logged it.
func (k *checker) growthIsComplete(by string, e *expansion) {
	_, since, ok := k.w.table.Origin(e.split.Child)
	if !ok || slices.ContainsFunc(k.shards, func(t *shardTruth) bool { return t.version() < since }) {
		k.w.fail(CheckPlacement, "%s was told that the split %s is done, but not every shard has logged it", by, e.split)
	}
}

// learnersAreRemoved checks that a split cleans up: once a parent has finished its plans, its Raft
// group contains only its own servers.
func (k *checker) learnersAreRemoved() {
	for _, t := range k.shards {
		for _, id := range t.ref.members.All() {
			// The upper 32 bits of a Raft id are the server's number.
			if s := k.w.server(shard.ServerID(id >> 32)); s.shard != t.id && t.ref.handover == nil {
				k.w.fail(CheckPlacement, "%s of %s is still a member of %s, which should have removed it when the handover ended", s.name(), s.shard, t.id)
			}
		}
	}
}

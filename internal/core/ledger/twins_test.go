package ledger

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// loggedShard is a shard that keeps its log, so that a test can replay the log on a new server.
type loggedShard struct {
	*State
	log []func(*State) []Result
}

func (l *loggedShard) append(entry func(*State) []Result) []Result {
	l.log = append(l.log, entry)
	return entry(l.State)
}

// at applies a command in an entry whose time is now, in Unix seconds. It returns the command's
// first result.
func (l *loggedShard) at(now int64, c Command) Result {
	index := uint64(len(l.log) + 1)
	e, err := DecodeEntry(EncodeEntry(&Entry{TimeNs: now * 1e9, Commands: []Command{c}}))
	if err != nil {
		panic(err)
	}
	return l.append(func(s *State) []Result { return s.Apply(index, 1, e) })[0]
}

func (l *loggedShard) addLearners(ids ...uint64) {
	index := uint64(len(l.log) + 1)
	l.append(func(s *State) []Result {
		s.ChangeMembers(index, 1, Members{Voters: []uint64{1 << 32}, Learners: ids})
		return nil
	})
}

func stepCommand(s Step) Command { return Command{Kind: CmdPlacement, Steps: []Step{s}} }

func changeCommand(c Change) Command { return Command{Kind: CmdChange, Changes: []Change{c}} }

// testPlan returns a plan for the next split of parent, and the Raft ids of the child's voters. The
// child has one server, whose id equals the child's shard id.
func testPlan(table shard.Map, number uint32, parent shard.ID) (p Plan, voters []uint64) {
	child := slices.Max(table.Shards()) + 1
	split := shard.Split{Parent: parent, Child: child, Servers: []shard.Server{{ID: shard.ServerID(child), Addr: "new:1"}}}
	return Plan{Number: number, Version: table.Version() + 1, Split: split}, []uint64{uint64(child)<<32 | 1}
}

// world is a bank that begins with two shards and can split. The type twins in split_test.go
// compares two worlds. A family is a founding shard together with all shards that descend from it,
// and is identified by the founding shard's id.
type world struct {
	t      *testing.T
	now    int64 // Unix seconds
	table  shard.Map
	shards map[shard.ID]*loggedShard
	open   map[TransferID]Operation // voted on by some family, and not finished by all
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, now: 1, table: mapOf(2), shards: map[shard.ID]*loggedShard{}, open: map[TransferID]Operation{}}
	for _, id := range w.table.Shards() {
		g := testGenesis(id, 100)
		g.Map, w.shards[id] = w.table, &loggedShard{State: New(id)}
		w.shards[id].at(w.now, Command{Kind: CmdGenesis, Genesis: g})
	}
	w.everywhere(RaiseLevel(LevelMarks))
	return w
}

// shard returns a shard, after making it log the newest placement table if necessary.
func (w *world) shard(id shard.ID) *loggedShard {
	l := w.shards[id]
	if l.Version() < w.table.Version() {
		l.at(w.now, stepCommand(Step{Kind: StepTable, Splits: w.table.Splits()}))
	}
	return l
}

func (w *world) home(a shard.Account) *loggedShard {
	id, _ := w.table.Shard(a)
	return w.shard(id)
}

// do applies a command under the current placement version. If the bank has split, it first checks
// that the same command is refused without effect under the previous version.
func (w *world) do(id shard.ID, c Command) Result {
	l := w.shard(id)
	if c.Version = w.table.Version() - 1; c.Version > 0 {
		rows, hash := l.RowCount(), l.Hash()
		got := l.at(w.now, c)
		require.Equal(w.t, ResultWrongShard, got.Code, "%s applied a %s of version %d", id, c.Kind, c.Version)
		require.Equal(w.t, rows, l.RowCount(), "%s applied a %s of version %d", id, c.Kind, c.Version)
		require.Equal(w.t, hash, l.Hash(), "%s applied a %s of version %d", id, c.Kind, c.Version)
	}
	c.Version++
	return l.at(w.now, c)
}

func (w *world) everywhere(c Change) {
	for _, id := range w.table.Shards() {
		w.do(id, changeCommand(c))
	}
}

// participants returns the participants of op that belong to a family, or all participants if
// family is 0.
func (w *world) participants(op Operation, family shard.ID) []shard.ID {
	route, _ := Route(w.table, op)
	return slices.DeleteFunc(slices.Clone(route.Shards()), func(id shard.ID) bool {
		return family != 0 && Lineage(w.table, id)[0] != family
	})
}

// ask sends an operation to one shard. If the shard defers it, ask resends it marked as settled,
// which forces a decision.
func (w *world) ask(id shard.ID, op Operation) Result {
	c := Command{Kind: CmdTransfer, Records: op}
	if len(w.participants(op, 0)) > 1 {
		c.Kind, c.Digests = CmdPrepare, []Digest{op.Digest()}
	}
	res := w.do(id, c)
	if res.Code == ResultDefer {
		c.Settled = res.Account
		if res.Reason.DefersRefund() {
			c.Settled = SettledFor(res.Reason)
		}
		res = w.do(id, c)
	}
	return res
}

// advance takes an operation's next step on one family. The family's participants vote if they have
// not yet, and commit once every participant has voted. If both families take part, voting and
// committing need separate calls. A refusal aborts the operation on all shards at once. Moving a
// whole family at a time makes the outcome independent of how the family has split.
func (w *world) advance(id TransferID, family shard.ID) {
	op, voted := w.open[id], false
	for _, p := range w.participants(op, family) {
		if _, known := w.shard(p).Lookup(id); !known {
			if res := w.ask(p, op); res.State != Prepared && res.State != Committed {
				w.abort(op, p)
				return
			}
			voted = true
		}
	}
	all := w.participants(op, 0)
	if voted && len(all) > len(w.participants(op, family)) {
		return
	}
	var facts []ShardFact
	for _, p := range all {
		o, known := w.shards[p].Lookup(id)
		if !known {
			return
		}
		fact := map[TransferState]Fact{Prepared: FactYes, Committed: FactCommitted}[o.State]
		facts = append(facts, ShardFact{Shard: p, Fact: fact, Epoch: max(o.VoteEpoch, o.CommitEpoch), TimeNs: o.CertifiedNs()})
	}
	for _, p := range w.participants(op, family) {
		f := Finish{ID: id, Digest: op.Digest(), Commit: true, Facts: facts}
		require.Equal(w.t, Committed, w.do(p, Command{Kind: CmdFinish, Finishes: []Finish{f}}).State, "%s does not commit %s", p, id)
	}
	if !slices.ContainsFunc(all, func(p shard.ID) bool { o, _ := w.shards[p].Lookup(id); return o.State != Committed }) {
		delete(w.open, id)
	}
}

func (w *world) abort(op Operation, by shard.ID) {
	for _, p := range w.participants(op, 0) {
		f := Finish{ID: op.ID(), Digest: op.Digest(), Reason: ReasonTimedOut, Facts: []ShardFact{{Shard: by, Fact: FactAborted}}}
		w.do(p, Command{Kind: CmdFinish, Finishes: []Finish{f}})
	}
	delete(w.open, op.ID())
}

// start sends an operation to the family of its first debit.
func (w *world) start(op Operation) {
	if Check(op) != ReasonNone {
		return
	}
	route, _ := Route(w.table, op)
	first := route.Side(0, true)
	if op.AwaitsAmount() {
		res := w.ask(first, op)
		if res.State != Prepared {
			return
		}
		op = op.WithAmount(res.Available)
	}
	w.open[op.ID()] = op
	w.advance(op.ID(), Lineage(w.table, first)[0])
}

func (w *world) openIDs() []TransferID {
	return slices.SortedFunc(maps.Keys(w.open), TransferID.Compare)
}

// split splits a shard. The child is made twice: from the log, and from a checkpoint that the
// parent began before SPLIT and completes after it.
func (w *world) split(id shard.ID) {
	parent := w.shard(id)
	plan, voters := testPlan(w.table, uint32(w.table.Version()), id)
	parent.at(w.now, stepCommand(Step{Kind: StepAccept, Plan: plan}))
	parent.addLearners(voters...)
	var ids []TransferID
	for _, r := range parent.Rows(0, int(parent.RowCount())) {
		if _, known := parent.Lookup(r.Record.ID()); known && !r.Continuation {
			ids = append(ids, r.Record.ID())
		}
	}
	dirtyPages(parent.State)
	frozen := parent.Freeze()
	res := parent.at(w.now, stepCommand(Step{Kind: StepSplit, Plan: plan, Voters: voters}))
	require.Equal(w.t, ResultChanged, res.Code, "SPLIT")
	frozen.Step(1 << 20)
	w.table = parent.Table()
	child := &loggedShard{State: New(plan.Split.Child)}
	child.SetLineage(Lineage(w.table, plan.Split.Child))
	for _, entry := range parent.log {
		child.append(entry)
	}
	w.shards[plan.Split.Child] = child
	saved := pagesOfCheckpoints{}.take(frozen)
	for _, side := range []*loggedShard{parent, child} {
		restored := restoreFrom(w.t, side.State, frozen.Rows, saved)
		require.Equal(w.t, side == child, restored.Following(), "%s", side.Shard())
		require.False(w.t, side.Following(), "%s", side.Shard())
		parent.log[len(parent.log)-1](restored)
		require.Equal(w.t, stateBytes(side.State), stateBytes(restored), "%s from a checkpoint", side.Shard())
		require.Equal(w.t, side.Hash(), restored.Hash(), "%s from a checkpoint", side.Shard())
		for _, id := range ids {
			_, known := side.Lookup(id)
			require.True(w.t, known, "%s forgot the id %s", side.Shard(), id)
		}
	}
	parent.at(w.now, stepCommand(Step{Kind: StepFinish, Plan: plan}))
}

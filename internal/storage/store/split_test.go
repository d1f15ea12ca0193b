package store

import (
	"bytes"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/storage/datadir"
)

// splitReplica is a replica of C1 or of its child C3.
type splitReplica struct {
	t      *testing.T
	dir    *datadir.Dir
	tables map[string]*MemoryTable
	store  *Store
	state  *ledger.State
}

func newSplitReplica(t *testing.T, id shard.ID) *splitReplica {
	identity := testIdentity()
	identity.Shard = id
	dir, err := datadir.Open(vfs.NewMem(), testDir, identity)
	require.NoError(t, err)
	r := &splitReplica{t: t, dir: dir, tables: map[string]*MemoryTable{}}
	r.restart()
	return r
}

func (r *splitReplica) restart() {
	if r.store != nil {
		require.NoError(r.t, r.store.Close())
	}
	var err error
	r.store, err = Open(r.dir, Options{Window: 8, Buckets: smallBuckets, HistoryBytes: 3 * historyBlock, Table: func(path string) (Table, error) {
		if r.tables[path] == nil {
			r.tables[path] = NewMemoryTable()
		}
		return r.tables[path], nil
	}})
	require.NoError(r.t, err)
	r.state, err = r.store.State(r.dir.Identity().Shard)
	require.NoError(r.t, err)
}

func (r *splitReplica) apply(c ledger.Command) ledger.Result {
	index, _ := r.state.Applied()
	c.Version = r.state.Version()
	return r.state.Apply(index+1, 1, &ledger.Entry{Commands: []ledger.Command{c}})[0]
}

func (r *splitReplica) change(c ledger.Change) {
	r.apply(ledger.Command{Kind: ledger.CmdChange, Changes: []ledger.Change{c}})
}

func (r *splitReplica) step(kind ledger.StepKind) {
	plan := ledger.Plan{Number: 1, Version: 2, Split: shard.Split{Parent: 1, Child: 3, Servers: []shard.Server{{ID: 7}}}}
	step := ledger.Step{Kind: kind, Plan: plan, Voters: []uint64{7 << 32}}
	res := r.apply(ledger.Command{Kind: ledger.CmdPlacement, Steps: []ledger.Step{step}})
	require.Equal(r.t, ledger.ResultChanged, res.Code, "step %d", kind)
}

func (r *splitReplica) checkpoint() {
	require.NoError(r.t, r.store.Begin(1))
	job := r.store.Step(1 << 20)
	require.NoError(r.t, job.Run())
	r.store.Done(job)
}

// fetch installs another replica's checkpoint. It returns false if a part is refused.
func (r *splitReplica) fetch(from *splitReplica) bool {
	m, _, err := from.store.Pin()
	require.NoError(r.t, err)
	in := r.store.NewIntake(IntakeOptions{ProgressRows: blockRows})
	defer func() { require.NoError(r.t, in.Close()); require.NoError(r.t, from.store.Unpin()) }()
	_, err = in.Aim(m)
	require.NoError(r.t, err)
	require.NoError(r.t, in.Work(1<<20))
	for !in.Complete() {
		kind, position := in.Wants()
		data, _, err := from.store.Part(kind, position, 1000)
		require.NoError(r.t, err)
		ok, err := in.Take(&wire.CheckpointPart{Manifest: m, Kind: kind, Position: position, Data: data, Sum: wire.PartChecksum(data)})
		require.NoError(r.t, err)
		if !ok {
			return false
		}
	}
	ok, err := in.Install(1)
	require.NoError(r.t, err)
	require.True(r.t, ok, "the checkpoint does not fit together")
	r.restart()
	return true
}

func (r *splitReplica) wantSame(other *splitReplica) {
	r.t.Helper()
	_, chain := r.state.Chain()
	_, want := other.state.Chain()
	require.Equal(r.t, want, chain)
	require.Equal(r.t, other.state.Hash(), r.state.Hash())
	require.Equal(r.t, other.state.RawRows(0, 1000), r.state.RawRows(0, 1000))
	for n := range byte(200) {
		_, known := r.state.Lookup(ledger.TransferID{1, n})
		require.True(r.t, known, "%s lacks the id of hold %d", r.state.Shard(), n)
	}
}

// parentBeforeSplit has a hold on each account, metadata on account 200, a learner and a checkpoint.
func parentBeforeSplit(t *testing.T) *splitReplica {
	p := newSplitReplica(t, 1)
	p.apply(ledger.Command{Kind: ledger.CmdGenesis, Genesis: &ledger.Genesis{Shard: 1, Map: storeMap(t), OpeningBalance: 40}})
	p.change(ledger.RaiseLevel(ledger.Level))
	p.change(ledger.Settings{Account: 200, SetsMetadata: true, Metadata: "a private note"}.Change())
	for n := range byte(200) {
		hold := ledger.Transfer{ID: ledger.TransferID{1, n}, Debit: shard.Account(n) + 1, Credit: 301, Amount: ledger.Units(1), UserData: 9, Kind: ledger.KindHold}
		p.apply(ledger.Command{Kind: ledger.CmdTransfer, Records: []ledger.Record{hold.Record()}})
	}
	p.step(ledger.StepAccept)
	index, _ := p.state.Applied()
	p.state.ChangeMembers(index+1, 1, ledger.Members{Voters: []uint64{2 << 32}, Learners: []uint64{7 << 32}})
	p.checkpoint()
	return p
}

func TestLearnerFetchesOnlyItsOwnPast(t *testing.T) {
	parent, early, late := parentBeforeSplit(t), newSplitReplica(t, 3), newSplitReplica(t, 3)
	parent.step(ledger.StepSplit) // it now has fewer pages than its checkpoint

	// A learner follows the parent from a checkpoint before SPLIT.
	require.True(t, early.fetch(parent))
	require.True(t, early.state.Following())
	early.step(ledger.StepSplit)
	early.restart() // as after a crash
	early.step(ledger.StepSplit)
	early.checkpoint()
	early.restart()

	// After SPLIT, a learner refuses the parent's checkpoint, but takes the child's.
	parent.checkpoint()
	require.False(t, late.fetch(parent), "a learner took the parent's rows after SPLIT")
	require.True(t, late.fetch(early))
	require.Equal(t, shard.ID(3), late.state.Shard())
	require.Equal(t, 100, late.state.Customers())
	late.wantSame(early)
}

// The index of settings is built in the background after a fetch, but Apply must not depend on that.
func TestInheritedMetadataIsErasedAfterAFetch(t *testing.T) {
	parent, fresh := parentBeforeSplit(t), newSplitReplica(t, 1)
	parent.step(ledger.StepSplit)
	parent.checkpoint()
	fresh.fetch(parent)
	for _, r := range []*splitReplica{parent, fresh} {
		has := func() bool { return bytes.Contains(r.state.RawRows(0, 1000), []byte("private")) }
		require.True(t, has())
		r.change(ledger.EraseMetadata(200, 1))
		require.False(t, has())
	}
	fresh.wantSame(parent)
}

package ledger

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func placementEntry() *Entry {
	plan, voters := testPlan(testMap(), 1, 1)
	return &Entry{Commands: []Command{
		{Kind: CmdPlacement, Steps: []Step{{Kind: StepTable, Splits: []shard.Split{plan.Split}}, {Kind: StepSplit, Plan: plan, Voters: voters}}},
		{Kind: CmdCancel, Version: 2, Cancels: []TransferID{testID(1)}},
	}}
}

func TestPlacementEntryRoundTrip(t *testing.T) {
	data := EncodeEntry(placementEntry())
	got, err := DecodeEntry(data)
	require.NoError(t, err)
	require.Equal(t, placementEntry(), got)
	for n := range data {
		_, err := DecodeEntry(data[:n])
		require.ErrorIs(t, err, ErrBadEntry, "cut to %d bytes", n)
	}
	first := sampleEntry()
	first.Commands[1].Version = shard.FirstVersion
	require.Equal(t, EncodeEntry(sampleEntry()), EncodeEntry(first), "the first version changes the encoding")
}

// splitOf splits C1, in which a vote and a hold are open, and returns both sides.
func splitOf(t *testing.T) (parent, child *loggedShard) {
	w := newWorld(t)
	w.everywhere(RaiseLevel(LevelFacts))
	w.start(Link(
		transfer{id: 1, from: 9, to: 11, amount: 3}.record(),
		transfer{id: 1, from: 9, to: shard.Fees, amount: 1}.record(),
	))
	w.start(Operation{edit(transfer{id: 2, from: 1, to: 2, amount: 3}.record(), func(t *Transfer) { t.Kind, t.UserData = KindHold, 100 })})
	w.split(1)
	return w.shards[1], w.shards[3]
}

// A new server finds SPLIT in its log by IsSplitEntry, so no other entry may split.
func TestSplitIsAloneInItsEntry(t *testing.T) {
	m := upgraded(1)
	plan, voters := testPlan(testMap(), 1, 1)
	m.do(stepCommand(Step{Kind: StepAccept, Plan: plan}))
	m.ChangeMembers(m.next, 1, Members{Voters: []uint64{1 << 32}, Learners: voters})
	m.next++
	split := stepCommand(Step{Kind: StepSplit, Plan: plan, Voters: voters})

	// Only the last of these entries splits the shard.
	for i, commands := range [][]Command{{{Kind: CmdCancel}, split}, {split, split}, {stepCommand(Step{Kind: StepTable})}, {split}} {
		m.do(commands...)
		holds, done := IsSplitEntry(EncodeEntry(&Entry{Commands: commands})), m.Version() == 2
		require.Equal(t, done, holds, "entry %d", i)
		require.Equal(t, i == 3, done, "entry %d", i)
	}
}

func savedOf(s *State) Saved {
	dirtyPages(s)
	f := s.Freeze()
	f.Step(100)
	return pagesOfCheckpoints{}.take(f)
}

func TestCheckpointOfTheOtherSideIsRefused(t *testing.T) {
	parent, child := splitOf(t)
	for id, other := range map[shard.ID]*loggedShard{1: child, 3: parent} {
		_, err := Restore(id, other.history, other.ids, savedOf(other.State))
		require.ErrorIs(t, err, ErrBadState, "%s restored the checkpoint of %s", id, other.Shard())
	}
}

// The rows before SPLIT and the table are enough to rebuild either side.
func TestReplayAppliesMissingSplits(t *testing.T) {
	parent, child := splitOf(t)
	row, _ := parent.SplitRow(2)
	for _, side := range []*loggedShard{parent, child} {
		p := replayed(t, side.State, row)
		votes := p.Votes()
		require.Len(t, votes, side.PreparedCount(), "%s", side.Shard())
		require.Equal(t, side.Shard(), p.state.Shard(), "%s", side.Shard())
		require.Equal(t, slotsOf(side.State), slotsOf(p.state), "%s", side.Shard())

		// The rebuilt shard can finish its votes, and survives a checkpoint.
		var endings []Ending
		for _, id := range side.Prepared() {
			endings = append(endings, Ending{ID: id, Commit: true})
		}
		require.NoError(t, p.End(1, endings))
		p.state.SetMarks(Marks{Level: Level})
		back := viaCheckpoint(t, p.state)
		require.Equal(t, stateBytes(p.state), stateBytes(back), "the restored %s differs after a restore from its checkpoint", side.Shard())
	}
}

func TestReplayRefusesTheOtherSidesRows(t *testing.T) {
	parent, child := splitOf(t)
	for id, other := range map[shard.ID]*loggedShard{1: child, 3: parent} {
		g := *other.genesis
		g.Shard, g.Map = id, other.Table()
		p := NewReplay(nil, g)

		// The replay takes one operation at a time, and fails at the first row after the split.
		var err error
		rows := other.Rows(0, 100)
		for err == nil && len(rows) > 0 {
			n := 1 + slices.IndexFunc(append(slices.Clone(rows[1:]), Row{}), func(r Row) bool { return !r.Continuation })
			if err = p.Add(rows[:n]); err == nil {
				rows = rows[n:]
			}
		}
		require.Error(t, err, "%s from the rows of %s", id, other.Shard())
		require.Equal(t, child.FirstOwnRow(), rows[0].Position, "%s from the rows of %s", id, other.Shard())
	}
}

// FuzzRestoreSplit is FuzzRestore for a shard that has a table and a plan.
func FuzzRestoreSplit(f *testing.F) {
	m := upgraded(1)
	other, _ := testPlan(testMap(), 1, 2)
	m.do(stepCommand(Step{Kind: StepTable, Splits: []shard.Split{other.Split}}))
	plan, _ := testPlan(m.Table(), 1, 1)
	m.do(stepCommand(Step{Kind: StepOpen, Plan: plan}), stepCommand(Step{Kind: StepAccept, Plan: plan}))
	saved := savedOf(m.State)
	f.Add(saved.Head)
	f.Fuzz(func(t *testing.T, head []byte) {
		pages := SavedPages(head)
		back, err := Restore(1, m.history, &memoryIndex{NewIDTable()}, Saved{Head: head, Page: saved.Page})
		if err != nil {
			return
		}
		got := back.Freeze().Head()
		require.Equal(t, head, got)
		require.Equal(t, back.Pages(), pages)
	})
}

// BenchmarkSplit measures the pause: SPLIT on a shard with 2,000,000 accounts, half of them named,
// and 100,000 holds.
func BenchmarkSplit(b *testing.B) {
	const n = 1_000_000
	table, _ := shard.NewMap([]shard.Assignment{{Shard: 1, Range: shard.Range{First: 1, Last: n}}})
	plan, voters := testPlan(table, 1, 1)
	for range b.N {
		b.StopTimer()
		m := openIn(table, 1, 10)
		m.raiseToFacts()
		for i := range uint64(n) {
			m.do(changeCommand(Opening{Name: fmt.Sprint("u", i)}.Change()))
			if i%10 == 0 {
				m.transfer(Transfer{ID: testID(i + 1), Debit: shard.Account(i + 1), Credit: 2, Amount: Units(1), UserData: 100, Kind: KindHold}.Record())
			}
		}
		m.do(stepCommand(Step{Kind: StepAccept, Plan: plan}))
		m.ChangeMembers(m.next, 1, Members{Voters: []uint64{1 << 32}, Learners: voters})
		m.next++
		b.StartTimer()
		m.do(stepCommand(Step{Kind: StepSplit, Plan: plan, Voters: voters}))
		if m.Version() != 2 {
			b.Fatal("no split")
		}
	}
}

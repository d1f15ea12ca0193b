package ledger

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

var feesNoRefund = ChartEntry{Kind: ChartNoRefund, Account: shard.Fees}

func withRefundSettings(t *testing.T, entries ...ChartEntry) *machine {
	m := withChart(t)
	m.do(changeCommand(RaiseLevel(LevelControls)))
	m.addEntries(t, entries...)
	return m
}

func TestInvalidRefundSettingsHaveNoEffect(t *testing.T) {
	for e, level := range map[ChartEntry]uint32{
		feesNoRefund:                                          LevelCorrections,
		{Kind: ChartNoRefund, Account: testVAT}:               LevelControls,
		{Kind: ChartNoRefund, Account: 1}:                     LevelControls,
		{Kind: ChartAllowRefund, Account: shard.Fees, Day: 1}: LevelControls,
	} {
		m := withChart(t)
		m.do(changeCommand(RaiseLevel(level)))
		require.Equal(t, ResultNoEffect, m.do(changeCommand(e.Change(0))).Code, "%+v at level %d", e, level)
	}
}

func TestRefundSettingsAreKeptOutsideTheReleasedLists(t *testing.T) {
	m := withRefundSettings(t, feesNoRefund)
	for whose, s := range map[string]*State{"a checkpoint": viaCheckpoint(t, m.State), "a replay": replayed(t, m.State, m.RowCount()).State()} {
		entries, timesNs := s.EncodedChart()
		require.False(t, s.Chart().Refundable(shard.Fees), whose)
		require.Empty(t, entries, whose)
		require.Empty(t, timesNs, whose)
		require.Empty(t, s.EncodedList(OffsetList), whose)
	}
}

func TestRestoreTakesTheLongestCopyOfEachList(t *testing.T) {
	for _, main := range [][]ChartEntry{nil, testEntries} {
		// One shard has only the main entries, and the other only a refund setting.
		var replays []*Replay
		for _, m := range []*machine{withRefundSettings(t, main...), withRefundSettings(t, feesNoRefund)} {
			replays = append(replays, replayed(t, m.State, m.RowCount()))
		}

		// After the restore, each has both.
		want := withRefundSettings(t, main...)
		want.addEntries(t, feesNoRefund)
		longest := LongestChart(replays)
		for _, p := range replays {
			p.CompleteChart(longest)
			err := p.End(1, nil)
			require.NoError(t, err)
			require.Equal(t, want.Chart(), p.State().Chart())
		}
	}
}

// groupsAtCloses returns, for each ChartConfirm, how many entries of the GroupList are older. Those
// are the groups of the period that it has closed.
func groupsAtCloses(s *State) (counts []int) {
	_, timesNs := s.EncodedChart()
	for i, e := range s.Chart().Entries {
		if e.Kind != ChartConfirm {
			continue
		}
		older := 0
		for g := range s.Chart().GroupEntries {
			if binary.LittleEndian.Uint64(s.GroupTimesNs()[8*g:]) < binary.LittleEndian.Uint64(timesNs[8*i:]) {
				older++
			}
		}
		counts = append(counts, older)
	}
	return counts
}

func TestRestoreKeepsTheGroupsOfClosedPeriods(t *testing.T) {
	history := []ChartEntry{
		{Kind: ChartGroup, Text: "*:principal", Type: TypeAsset},
		{Kind: ChartLock, Day: 100},
		{Kind: ChartConfirm},
		{Kind: ChartGroup, Text: "*:fees", Type: TypeAsset},
		{Kind: ChartLock, Day: 200},
		{Kind: ChartConfirm},
		{Kind: ChartNoGroup, Text: "*:principal"},
	}
	shardWith := func(entries []ChartEntry) *Replay {
		m := withChart(t)
		m.do(changeCommand(RaiseLevel(LevelConditions)))
		for _, e := range entries {
			m.bookNs++
			m.addEntries(t, e)
		}
		return replayed(t, m.State, m.RowCount())
	}
	for have := range len(history) {
		first, other := shardWith(history[:have]), shardWith(history)
		first.ResumeAfter(other.State().BookNs())
		first.CompleteChart(LongestChart([]*Replay{first, other}))
		require.NoError(t, first.End(1, nil))

		restored := first.State()
		require.Equal(t, []int{1, 2}, groupsAtCloses(restored), "with %d entries", have)
		again := replayed(t, restored, restored.RowCount()).State()
		require.Equal(t, []int{1, 2}, groupsAtCloses(again), "with %d entries, in a later restore", have)
	}
}

package ledger

import (
	"reflect"
	"testing"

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
		if r := m.do(changeCommand(e.Change(0))); r.Code != ResultNoEffect {
			t.Errorf("%+v at level %d: %+v", e, level, r)
		}
	}
}

func TestRefundSettingsAreKeptOutsideTheReleasedLists(t *testing.T) {
	m := withRefundSettings(t, feesNoRefund)
	for whose, s := range map[string]*State{"a checkpoint": viaCheckpoint(t, m.State), "a replay": replayed(t, m.State, m.RowCount()).State()} {
		entries, timesNs := s.EncodedChart()
		if s.Chart().Refundable(shard.Fees) || len(entries)+len(timesNs)+len(s.EncodedList(OffsetList)) > 0 {
			t.Errorf("%s has the chart %+v", whose, s.Chart())
		}
	}
}

func TestRestoreTakesTheLongestCopyOfEachList(t *testing.T) {
	for _, main := range [][]ChartEntry{nil, testEntries} {
		var replays []*Replay
		for _, m := range []*machine{withRefundSettings(t, main...), withRefundSettings(t, feesNoRefund)} {
			replays = append(replays, replayed(t, m.State, m.RowCount()))
		}
		want := withRefundSettings(t, main...)
		want.addEntries(t, feesNoRefund)
		longest := LongestChart(replays)
		for _, p := range replays {
			p.CompleteChart(longest)
			err := p.End(1, nil)
			if err != nil || !reflect.DeepEqual(p.State().Chart(), want.Chart()) {
				t.Errorf("got %+v, %v; want %+v", p.State().Chart(), err, want.Chart())
			}
		}
	}
}

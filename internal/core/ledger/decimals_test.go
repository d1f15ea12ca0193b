package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// shardAt returns a founded shard at a format level, and a function that applies changes to it.
func shardAt(t *testing.T, level uint32) (*State, func(...Change) Result) {
	s := New(1)
	m, err := shard.NewMap([]shard.Assignment{{Shard: 1, Range: shard.Range{First: 1, Last: 2}}})
	require.NoError(t, err)
	s.Apply(1, 1, &Entry{Commands: []Command{{Kind: CmdGenesis, Genesis: &Genesis{Shard: 1, Map: m, Members: []uint64{1}, BankAccounts: 3}}}})
	change := func(changes ...Change) Result {
		results := s.Apply(s.index+1, 1, &Entry{TimeNs: int64(s.index+1) * 10, Commands: []Command{{Kind: CmdChange, Changes: changes}}})
		return results[len(results)-1]
	}
	change(RaiseLevel(level))
	return s, change
}

func TestNameWithADigitNeedsTheLevel(t *testing.T) {
	_, change := shardAt(t, LevelMarks)
	open := Opening{Name: "42:eur"}.Change()
	r := change(open)
	require.Equal(t, ResultNoEffect, r.Code)
	require.Equal(t, ReasonBadName, r.Reason)
	require.Equal(t, ResultChanged, change(RaiseLevel(LevelFacts), open).Code, "after the upgrade")
}

func TestDecimalsNeverChange(t *testing.T) {
	s, change := shardAt(t, LevelMarks)
	a, b, otherA := shard.Decimals{Currency: 'A', Digits: 2}, shard.Decimals{Currency: 'B', Digits: 8}, shard.Decimals{Currency: 'A'}
	confirm := func(table ...shard.Decimals) Change { return ConfirmDecimals(table)[0] }
	for i, step := range []struct {
		change Change
		code   ResultCode
		want   []shard.Decimals
	}{
		{confirm(a), ResultNoEffect, nil},
		{RaiseLevel(LevelFacts), ResultChanged, nil},
		{AddDecimals(a), ResultNoEffect, nil},
		{confirm(a, shard.Decimals{Currency: 'C', Digits: 19}), ResultNoEffect, nil},
		{confirm(a)[:4], ResultNoEffect, nil},
		{confirm(a), ResultChanged, []shard.Decimals{a}},
		{confirm(b, otherA), ResultConflict, []shard.Decimals{a}},
		{AddDecimals(otherA), ResultConflict, []shard.Decimals{a}},
		{AddDecimals(a), ResultChanged, []shard.Decimals{a}},
		{AddDecimals(b), ResultChanged, []shard.Decimals{a, b}},
	} {
		r := change(step.change)
		got, confirmed := s.Decimals()
		require.Equal(t, step.code, r.Code, "step %d", i)
		wantList(t, step.want, got, "step %d", i)
		require.Equal(t, step.want != nil, confirmed, "step %d", i)
	}
}

func TestDecimalsLimitAndCheckpoint(t *testing.T) {
	s, change := shardAt(t, LevelFacts)
	var table []shard.Decimals
	for n := range shard.Currency(MaxCurrencies) {
		table = append(table, shard.Decimals{Currency: 'A' + n%26 | ('A'+n/26%26)<<8 | ('A'+n/26/26)<<16, Digits: uint8(n % 19)})
	}
	require.Equal(t, ResultChanged, change(ConfirmDecimals(table)...).Code, "a full table")
	require.Equal(t, ReasonFull, change(AddDecimals(shard.Decimals{Currency: 'Z'})).Reason, "one more")

	// A checkpoint has the full table.
	f := s.Freeze()
	f.Step(1 << 10)
	restored, err := Restore(1, s.history, s.ids, pagesOfCheckpoints{}.take(f))
	require.NoError(t, err)
	got, confirmed := restored.Decimals()
	require.True(t, confirmed)
	require.Equal(t, table, got)
}

func TestPastSettings(t *testing.T) {
	s, change := shardAt(t, LevelMarks)

	// Version n of the account has a credit line of 100 + n.
	a := change(Opening{Name: "ana", CreditLine: Units(100)}.Change()).Account
	times := []int64{s.timeNs}
	for version := range uint32(9) {
		change(Settings{Account: a, Version: version, CreditLine: Units(101 + uint64(version))}.Change())
		times = append(times, s.timeNs)
	}
	s.UseSettingsIndex(memorySettings{}) // as after an upgrade
	lines, _, _ := s.Statement(a, 0, nil, 1)
	require.False(t, lines[0].SettingsKnown, "settings are reported as known before the history is scanned")

	// After the scan, each version is found from its own time until the next one's.
	s.IndexSettings(0, int(s.RowCount()))
	for version, at := range times {
		for _, at := range []int64{at, at + 9} {
			timeline, _ := s.Timeline(a, 0)
			v, ok := s.settingsAt(&timeline, at)
			require.True(t, ok, "at %d", at)
			require.Equal(t, Units(100+uint64(version)), v.CreditLine, "at %d", at)
			require.Equal(t, uint32(version), v.Version, "at %d", at)
		}
	}

	// The statement's opening line uses the credit line of that time.
	lines, _, _ = s.Statement(a, 0, nil, 1)
	require.True(t, lines[0].SettingsKnown)
	require.Equal(t, Units(100), lines[0].After.Spendable())
}

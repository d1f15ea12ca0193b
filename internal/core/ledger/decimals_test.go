package ledger

import (
	"slices"
	"testing"

	"raftbank/internal/core/shard"
)

// shardAt returns a founded shard at a format level, and a function that applies changes to it.
func shardAt(t *testing.T, level uint32) (*State, func(...Change) Result) {
	s := New(1)
	m, err := shard.NewMap([]shard.Assignment{{Shard: 1, Range: shard.Range{First: 1, Last: 2}}})
	if err != nil {
		t.Fatal(err)
	}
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
	if r := change(open); r.Code != ResultNoEffect || r.Reason != ReasonBadName {
		t.Errorf("before the upgrade: %+v, want what 0.2.0 decides", r)
	}
	if r := change(RaiseLevel(LevelFacts), open); r.Code != ResultChanged {
		t.Errorf("after the upgrade: %+v", r)
	}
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
		if got, confirmed := s.Decimals(); r.Code != step.code || !slices.Equal(got, step.want) || confirmed != (step.want != nil) {
			t.Fatalf("step %d: %+v and %v (confirmed: %t), want %v and %v", i, r, got, confirmed, step.code, step.want)
		}
	}
}

func TestDecimalsLimitAndCheckpoint(t *testing.T) {
	s, change := shardAt(t, LevelFacts)
	var table []shard.Decimals
	for n := range shard.Currency(MaxCurrencies) {
		table = append(table, shard.Decimals{Currency: 'A' + n%26 | ('A'+n/26%26)<<8 | ('A'+n/26/26)<<16, Digits: uint8(n % 19)})
	}
	if r := change(ConfirmDecimals(table)...); r.Code != ResultChanged {
		t.Fatalf("a full table: %+v", r)
	}
	if r := change(AddDecimals(shard.Decimals{Currency: 'Z'})); r.Reason != ReasonFull {
		t.Errorf("one more: %+v", r)
	}
	f := s.Freeze()
	f.Step(1 << 10)
	restored, err := Restore(1, s.history, s.ids, pagesOfCheckpoints{}.take(f))
	if err != nil {
		t.Fatal(err)
	}
	if got, confirmed := restored.Decimals(); !confirmed || !slices.Equal(got, table) {
		t.Errorf("the checkpoint has %d entries (confirmed: %t), want the %d that were recorded", len(got), confirmed, len(table))
	}
}

func TestPastSettings(t *testing.T) {
	s, change := shardAt(t, LevelMarks)
	a := change(Opening{Name: "ana", CreditLine: Units(100)}.Change()).Account
	times := []int64{s.timeNs}
	for version := range uint32(9) {
		change(Settings{Account: a, Version: version, CreditLine: Units(101 + uint64(version))}.Change())
		times = append(times, s.timeNs)
	}
	s.UseSettingsIndex(memorySettings{}) // as after an upgrade
	if lines, _, _ := s.Statement(a, 0, nil, 1); lines[0].SettingsKnown {
		t.Error("settings are reported as known before the history is scanned")
	}
	s.IndexSettings(0, int(s.RowCount()))
	for version, at := range times {
		for _, at := range []int64{at, at + 9} {
			if v, ok := s.SettingsAt(a, at); !ok || v.CreditLine != Units(100+uint64(version)) || v.Version != uint32(version) {
				t.Errorf("at %d: %+v, %t; want version %d", at, v, ok, version)
			}
		}
	}
	if lines, _, _ := s.Statement(a, 0, nil, 1); !lines[0].SettingsKnown || lines[0].After.Spendable() != Units(100) {
		t.Errorf("the opening: %+v, want 100 available", lines[0].After)
	}
}

package ledger

import (
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"

	"raftbank/internal/core/shard"
)

// namedShard returns a shard at a format level that has room for two names.
func namedShard(t *testing.T, level uint32) (*State, func(...Change) Result) {
	s, change := shardAt(t, level)
	s.genesis.BankAccounts += 2
	return s, change
}

func TestBankNamesNeverChange(t *testing.T) {
	s, change := namedShard(t, LevelFacts)
	name := func(position int, name string) Change {
		return NameBankAccounts(slices.Repeat([]string{name}, position+1))[position]
	}
	world := append(binary.LittleEndian.AppendUint64([]byte{byte(ChangeName)}, uint64(shard.World)), "@earth"...)
	for i, step := range []struct {
		change Change
		code   ResultCode
		want   string
	}{
		{name(0, "@tax"), ResultNoEffect, ""},
		{RaiseLevel(LevelNames), ResultChanged, ""},
		{name(1, "@escrow"), ResultNoEffect, ""}, // out of order
		{name(0, "tax"), ResultNoEffect, ""},
		{name(0, "@fees"), ResultNoEffect, ""},
		{name(0, "@tax")[:5], ResultNoEffect, ""},
		{world, ResultNoEffect, ""},
		{name(0, "@tax"), ResultChanged, "@tax"},
		{name(0, "@tax"), ResultChanged, "@tax"},
		{name(0, "@escrow"), ResultConflict, "@tax"},
		{name(1, "@tax"), ResultNoEffect, "@tax"},
		{name(1, "@escrow"), ResultChanged, "@tax @escrow"},
		{name(2, "@vat"), ResultNoEffect, "@tax @escrow"}, // GENESIS has no such account
	} {
		r := change(step.change)
		if got := s.BankAccounts(); r.Code != step.code || strings.Join(got, " ") != step.want || s.RowCount() != uint64(1+2*len(got)) {
			t.Fatalf("step %d: %v, the names %q and %d rows; want %v and %q", i, r.Code, got, s.RowCount(), step.code, step.want)
		}
	}
}

func TestBankNamesSurviveCheckpointAndReplay(t *testing.T) {
	s, change := namedShard(t, LevelNames)
	want := []string{"@tax", "@revenue:" + strings.Repeat("x", shard.MaxName-8)}
	change(NameBankAccounts(want)...)

	f := s.Freeze()
	f.Step(1 << 10)
	saved := pagesOfCheckpoints{}.take(f)
	restored, err := Restore(1, s.history, s.ids, saved)
	if err != nil || !slices.Equal(restored.BankAccounts(), want) {
		t.Fatalf("the checkpoint does not have %q: %v", want, err)
	}
	for _, position := range []uint64{0, 1, 2, 99} { // genesis, the other name, its text, no row
		binary.LittleEndian.PutUint64(saved.Head[len(saved.Head)-20:], position)
		if _, err := Restore(1, s.history, s.ids, saved); !errors.Is(err, ErrBadState) {
			t.Errorf("a checkpoint whose second name is in row %d: %v", position, err)
		}
	}

	replay, rows := NewReplay(nil, *s.genesis), s.Rows(0, int(s.RowCount()))
	if err := errors.Join(replay.Add(rows[:1]), replay.Add(rows[1:3]), replay.Add(rows[3:])); err != nil {
		t.Fatal(err)
	}
	if got := replay.State().BankAccounts(); !slices.Equal(got, want) {
		t.Errorf("the replay has %q, want %q", got, want)
	}
	if replay.Add(rows[3:]) == nil {
		t.Error("a history may name an account twice")
	}
}

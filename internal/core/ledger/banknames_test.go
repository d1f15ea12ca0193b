package ledger

import (
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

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
		got := s.BankAccounts()
		require.Equal(t, step.code, r.Code, "step %d", i)
		require.Equal(t, step.want, strings.Join(got, " "), "step %d", i)
		require.Equal(t, uint64(1+2*len(got)), s.RowCount(), "step %d", i)
	}
}

func TestBankNamesSurviveCheckpointAndReplay(t *testing.T) {
	s, change := namedShard(t, LevelNames)
	want := []string{"@tax", "@revenue:" + strings.Repeat("x", shard.MaxName-8)}
	change(NameBankAccounts(want)...)

	// A checkpoint has the names, and is refused if it points at a wrong row for one.
	f := s.Freeze()
	f.Step(1 << 10)
	saved := pagesOfCheckpoints{}.take(f)
	restored, err := Restore(1, s.history, s.ids, saved)
	require.NoError(t, err)
	require.Equal(t, want, restored.BankAccounts())
	for _, position := range []uint64{0, 1, 2, 99} { // genesis, the other name, its text, no row
		binary.LittleEndian.PutUint64(saved.Head[len(saved.Head)-20:], position)
		_, err := Restore(1, s.history, s.ids, saved)
		require.ErrorIs(t, err, ErrBadState, "a checkpoint whose second name is in row %d", position)
	}

	// A replay has them too, and refuses a repeated one.
	replay, rows := NewReplay(nil, *s.genesis), s.Rows(0, int(s.RowCount()))
	require.NoError(t, errors.Join(replay.Add(rows[:1]), replay.Add(rows[1:3]), replay.Add(rows[3:])))
	require.Equal(t, want, replay.State().BankAccounts())
	require.Error(t, replay.Add(rows[3:]), "a history may name an account twice")
}

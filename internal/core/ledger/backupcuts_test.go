package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// takeCut runs an audit on the only shard of a bank, and returns its number.
func takeCut(s *State) uint32 {
	number := s.Epoch() + 1
	for _, kind := range []CommandKind{CmdAllocate, CmdBarrier, CmdRelease} {
		s.Apply(s.index+1, 1, &Entry{Commands: []Command{{Kind: kind, Numbers: []uint32{number}}}})
	}
	return number
}

func TestBackupsKeepAudits(t *testing.T) {
	for name, mark := range map[string]func(uint32) Change{
		"marked":                   MarkBackupCut,
		"noted by an older client": func(n uint32) Change { return Backup{Cut: n, TimeNs: 1}.Change() },
	} {
		s, change := shardAt(t, LevelNames)

		// Thirty audits are followed by more backups than a shard keeps cuts.
		for range 30 {
			takeCut(s)
		}
		for range 10 { // 40 backups, four at a time
			for _, n := range []uint32{takeCut(s), takeCut(s), takeCut(s), takeCut(s)} {
				_, ok := s.Cut(n)
				require.True(t, ok, "%s, backup %d", name, n)
				require.Equal(t, ResultChanged, change(mark(n)).Code, "%s, backup %d", name, n)
			}
		}

		// A checkpoint still has the last 16 audits, and the newest backup.
		loaded := viaCheckpoint(t, s)
		for n := uint32(15); n <= 30; n++ {
			list, _, ok := loaded.Closing(n, ClosingPlace{}, 10)
			require.True(t, ok, "%s, audit %d", name, n)
			require.Len(t, list, 3, "%s, audit %d", name, n)
		}
		c, _ := loaded.Cut(s.Epoch())
		require.True(t, c.Backup, name)
		require.Equal(t, StageReleased, c.Stage, name)
		require.Len(t, s.audit.cuts, maxCuts(LevelNames), name)
	}
}

func TestBackupCutsNeedTheirLevel(t *testing.T) {
	s, change := shardAt(t, LevelFacts)
	for range keptCuts + 1 {
		n := takeCut(s)
		change(Backup{Cut: n, TimeNs: 1}.Change())
		res := change(MarkBackupCut(n))
		c, _ := s.Cut(n)
		require.False(t, c.Backup)
		require.Equal(t, ResultNoEffect, res.Code)
	}
	require.Len(t, s.audit.cuts, keptCuts)
	require.Equal(t, LevelNames, MarkBackupCut(1).Level())
}

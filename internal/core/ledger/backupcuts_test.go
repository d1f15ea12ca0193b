package ledger

import "testing"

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
		for range 30 {
			takeCut(s)
		}
		for range 10 { // 40 backups, four at a time
			for _, n := range []uint32{takeCut(s), takeCut(s), takeCut(s), takeCut(s)} {
				if _, ok := s.Cut(n); !ok || change(mark(n)).Code != ResultChanged {
					t.Fatalf("%s: running backup %d has lost its cut, or cannot mark it", name, n)
				}
			}
		}
		loaded := viaCheckpoint(t, s)
		for n := uint32(15); n <= 30; n++ {
			if list, _, ok := loaded.Closing(n, ClosingPlace{}, 10); !ok || len(list) != 3 {
				t.Errorf("%s: audit %d has the closing balances %v", name, n, list)
			}
		}
		if c, _ := loaded.Cut(s.Epoch()); !c.Backup || c.Stage != StageReleased || len(s.audit.cuts) != maxCuts(LevelNames) {
			t.Errorf("%s: %d cuts, and the newest is loaded as %+v", name, len(s.audit.cuts), c)
		}
	}
}

func TestBackupCutsNeedTheirLevel(t *testing.T) {
	s, change := shardAt(t, LevelFacts)
	for range keptCuts + 1 {
		n := takeCut(s)
		change(Backup{Cut: n, TimeNs: 1}.Change())
		res := change(MarkBackupCut(n))
		if c, _ := s.Cut(n); c.Backup || res.Code != ResultNoEffect {
			t.Fatalf("cut %+v, result %s", c, res.Code)
		}
	}
	if len(s.audit.cuts) != keptCuts || MarkBackupCut(1).Level() != LevelNames {
		t.Errorf("%d cuts, and a mark has level %d", len(s.audit.cuts), MarkBackupCut(1).Level())
	}
}

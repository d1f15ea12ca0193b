package ledger

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/skip"
)

// wideMap returns a map in which C1's accounts fill several pages of a checkpoint.
func wideMap(t *testing.T) shard.Map {
	t.Helper()
	m, err := shard.NewMap([]shard.Assignment{
		{Shard: 1, Range: shard.Range{First: 1, Last: 300}},
		{Shard: 2, Range: shard.Range{First: 301, Last: 400}},
	})
	require.NoError(t, err)
	return m
}

// drawEntries returns n entries: C1's GENESIS, then random transfers, prepares, finishes, poisons
// and cancellations.
func drawEntries(t *testing.T, rng *rand.Rand, n int) []*Entry {
	entries := []*Entry{{Commands: []Command{{Kind: CmdGenesis, Genesis: &Genesis{Shard: 1, Map: wideMap(t), OpeningBalance: 50}}}}}
	var open []Record
	for len(entries) < n {
		t := Transfer{ID: TransferID{byte(rng.Uint32()), byte(len(entries) >> 8), byte(len(entries))},
			Debit: shard.Account(1 + rng.IntN(300)), Credit: shard.Account(1 + rng.IntN(300)), Amount: Units(1 + rng.Uint64N(30))}
		r := t.Record()
		var c Command
		switch k := rng.IntN(10); {
		case k < 4:
			c = Command{Kind: CmdTransfer, Records: []Record{r}}
		case k < 6:
			t.Credit += 100
			if rng.IntN(2) == 0 {
				t.Debit, t.Credit = t.Credit, t.Debit
			}
			r = t.Record()
			c = Command{Kind: CmdPrepare, Records: []Record{r}, Digests: []Digest{DigestOf(r)}}
			open = append(open, r)
		case k < 8 && len(open) > 0:
			i := rng.IntN(len(open))
			f := Finish{ID: open[i].ID(), Digest: DigestOf(open[i]), Commit: rng.IntN(2) == 0, Facts: []ShardFact{{Shard: 2, Fact: FactYes}}}
			if !f.Commit {
				f.Facts[0].Fact = FactAborted
			}
			c = Command{Kind: CmdFinish, Finishes: []Finish{f}}
			open = slices.Delete(open, i, i+1)
		case k < 9:
			c = Command{Kind: CmdPoison, Poisons: []Poison{{ID: r.ID(), Digest: DigestOf(r), Reason: ReasonTimedOut}}}
		default:
			c = Command{Kind: CmdCancel, Cancels: []TransferID{r.ID()}}
		}
		entries = append(entries, &Entry{TimeNs: int64(len(entries)), Commands: []Command{c}})
	}
	return entries
}

// pagesOfCheckpoints keeps the newest data of every page, as a database does.
type pagesOfCheckpoints map[uint32][]byte

func (p pagesOfCheckpoints) take(f *Frozen) Saved {
	for _, page := range f.Take() {
		p[page.Number] = page.Data
	}
	return Saved{Head: slices.Clone(f.Head()), Page: func(n uint32) ([]byte, error) { return p[n], nil }}
}

// restoreFrom restores a checkpoint with the first rows of s as its history, and with indexes of
// only those rows.
func restoreFrom(t failer, s *State, rows uint64, c Saved) *State {
	t.Helper()
	h := &memoryHistory{}
	x, refunds := &memoryIndex{NewIDTable()}, memoryRefunds{}
	for _, r := range s.Rows(0, int(rows)) {
		h.Append(&r)
		if r.RefundKey {
			refunds.Put(refundKey(&r.Record, r.Position))
		}
		if r.Outcome() {
			x.Put(r.Record.ID(), r.Position)
		}
	}
	restored, err := Restore(s.shard, h, x, c)
	require.NoError(t, err, "restore")
	restored.UseRefundIndex(refunds)
	restored.IndexSettings(0, int(rows)) // as a store does
	return restored
}

// The checkpoints are taken in steps while entries are applied. Restoring any of them and applying
// the later entries must give a byte-identical state, and the same statements.
func TestCheckpointAndLaterEntriesGiveTheSameState(t *testing.T) {
	skip.Slow(t)
	for seed := range uint64(30) {
		if testing.Short() && seed > 1 {
			break
		}
		rng := rand.New(rand.NewPCG(seed, 1))
		entries := drawEntries(t, rng, 600)
		s, pages := New(1), pagesOfCheckpoints{}
		var frozen *Frozen
		type kept struct {
			index, rows uint64
			saved       Saved
		}

		// Apply all entries, and keep a copy of each checkpoint.
		var points []kept
		for i, e := range entries {
			s.Apply(uint64(i)+1, 1, e)
			if frozen == nil && rng.IntN(40) == 0 {
				frozen = s.Freeze()
			}
			if frozen != nil && rng.IntN(3) == 0 && frozen.Step(1) {
				c := pages.take(frozen)
				now := pagesOfCheckpoints{}
				maps.Copy(now, pages)
				c.Page = func(n uint32) ([]byte, error) { return now[n], nil }
				points, frozen = append(points, kept{index: frozen.Index, rows: frozen.Rows, saved: c}), nil
			}
		}
		require.GreaterOrEqual(t, len(points), 3, "seed %d", seed)

		// Restore each checkpoint, and apply the entries after it.
		want := stateBytes(s)
		for _, p := range points {
			again := restoreFrom(t, s, p.rows, p.saved)
			i, _ := again.Applied()
			require.Equal(t, p.index, i, "seed %d", seed)
			for i := p.index; i < uint64(len(entries)); i++ {
				again.Apply(i+1, 1, entries[i])
			}
			require.Equal(t, want, stateBytes(again), "seed %d: the checkpoint at %d and the entries after it come to another state", seed, p.index)
			for a := shard.Account(1); a <= 300; a++ {
				was, _, err := s.Statement(a, 0, nil, 1000)
				require.NoError(t, err, "seed %d, account %d", seed, a)
				is, _, err := again.Statement(a, 0, nil, 1000)
				require.NoError(t, err, "seed %d, account %d", seed, a)
				require.Equal(t, was, is, "seed %d, account %d", seed, a)
			}
		}
	}
}

// TestRestoreRejectsDamagedCheckpoints damages each byte of a checkpoint in turn. It also tries a
// history that is too short, and the wrong shard.
func TestRestoreRejectsDamagedCheckpoints(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("exhaustive")
	}
	s := New(1)
	for i, e := range drawEntries(t, rand.New(rand.NewPCG(3, 3)), 80) {
		s.Apply(uint64(i)+1, 1, e)
	}
	f := s.Freeze()
	f.Step(100)
	pages := pagesOfCheckpoints{}
	c := pages.take(f)
	restoreFrom(t, s, f.Rows, c)
	for i := range c.Head {
		bad := Saved{Head: bytes.Clone(c.Head), Page: c.Page}
		bad.Head[i] ^= 0x40

		// Restore cannot detect damage to a hash or a time. The database's checksums cover those.
		want := ErrBadState
		if i == len(checkpointMagic) {
			want = ErrFormat
		}
		_, err := Restore(1, s.history, s.ids, bad)
		if err != nil {
			require.ErrorIs(t, err, want, "byte %d", i)
		}
	}

	// In the pages, it detects all damage to an account's fields.
	for n, data := range pages {
		for i := range data {
			data[i] ^= 1
			_, err := Restore(1, s.history, s.ids, c)
			if i%slotSize < accountSize {
				require.ErrorIs(t, err, ErrBadState, "page %d, byte %d", n, i)
			}
			data[i] ^= 1
		}
	}
	_, err := Restore(1, &memoryHistory{}, s.ids, c)
	require.ErrorIs(t, err, ErrBadState, "history too short")
	_, err = Restore(2, s.history, s.ids, c)
	require.ErrorIs(t, err, ErrBadState, "another shard's checkpoint")
}

// A leader whose log is damaged takes a checkpoint at once, even before GENESIS. A new server of a
// split must be able to start from it.
func TestChildRestoresParentsCheckpointBeforeGenesis(t *testing.T) {
	parent, child := New(1), New(4)
	parent.Skip(1, 1)
	child.Skip(1, 1)
	head := func(s *State) Saved {
		f := s.Freeze()
		f.Step(1 << 10)
		return pagesOfCheckpoints{}.take(f)
	}
	restored, err := Restore(4, parent.history, parent.ids, head(parent))
	require.NoError(t, err)
	require.Equal(t, head(child).Head, head(restored).Head, "the state differs from that of a server which has applied the entry itself")
}

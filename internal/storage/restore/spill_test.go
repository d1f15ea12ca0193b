package restore

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/lab/fixtures/skip"
)

// TestInspectWithTemporaryFiles inspects a backup with more transfers than a partition keeps in
// memory, so that they spill to temporary files.
func TestInspectWithTemporaryFiles(t *testing.T) {
	skip.OnWindows(t, "TMPDIR to select the directory")
	b := newGrownBank(t)
	for i := range 40 {
		var batch []ledger.Record
		for j := range 250 {
			x := ledger.TransferOf(&pay(testPayment{id: 0, from: 20, to: 21, amount: 1})[0])
			x.ID = ledger.TransferID{1, byte(i), byte(j)}
			if j%2 == 1 {
				x.Debit, x.Credit = x.Credit, x.Debit
			}
			batch = append(batch, x.Record())
		}
		b.transfer(1, batch)
	}
	b.transfer(2, pay(testPayment{id: 4, from: 1020, to: 1021, amount: 1})) // C1 has used this id
	store, p := b.forge(nil)

	// The inspection finds the reused id, and removes its files.
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	w, err := Inspect(t.Context(), store, p, nil)
	require.NoError(t, err)
	require.Equal(t, 1, w.Count)
	require.Equal(t, ReusedID, w.List[0].Kind)
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left)

	// If it cannot create them, the error says what to do.
	t.Setenv("TMPDIR", filepath.Join(dir, "missing"))
	_, err = Inspect(t.Context(), store, p, nil)
	require.ErrorIs(t, err, ErrTemporaryFiles)
	require.ErrorContains(t, err, "set TMPDIR")
}

func TestSpillHasNoText(t *testing.T) {
	s := newSpill(1)
	defer s.close()
	err := s.add(&commit{op: pay(testPayment{id: 1, from: 20, to: 21, amount: 1}).WithText("secret")})
	require.NoError(t, err)
	require.NotEmpty(t, s.record)
	require.NotContains(t, string(s.record), "secret")
}

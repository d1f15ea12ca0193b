package restore

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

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
			x := ledger.TransferOf(&pay(0, 20, 21, 1)[0])
			x.ID = ledger.TransferID{1, byte(i), byte(j)}
			if j%2 == 1 {
				x.Debit, x.Credit = x.Credit, x.Debit
			}
			batch = append(batch, x.Record())
		}
		b.transfer(1, batch)
	}
	b.transfer(2, pay(4, 1020, 1021, 1)) // C1 has used this id
	store, p := b.forge(nil)

	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	w, err := Inspect(t.Context(), store, p, nil)
	if err != nil || w.Count != 1 || w.List[0].Kind != ReusedID {
		t.Errorf("got %v, %+v; want one finding of the kind ReusedID", err, w)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}

	t.Setenv("TMPDIR", filepath.Join(dir, "missing"))
	_, err = Inspect(t.Context(), store, p, nil)
	if !errors.Is(err, ErrTemporaryFiles) || !strings.Contains(err.Error(), "set TMPDIR") {
		t.Errorf("without room for the files: %v", err)
	}
}

func TestSpillHasNoText(t *testing.T) {
	s := newSpill(1)
	defer s.close()
	err := s.add(&commit{op: pay(1, 20, 21, 1).WithText("secret")})
	if err != nil || len(s.record) == 0 || strings.Contains(string(s.record), "secret") {
		t.Errorf("%v, the record is %q", err, s.record)
	}
}

package sim

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/support/invariant"
)

// unreachableMarks lists the marks that no simulation reaches, even with a planted bug. Leaders
// commit a transfer with a FINISH that names the row of its vote. Only logs written by earlier
// versions contain a FINISH(commit) by id, which is needed to name an unknown transfer.
var unreachableMarks = []string{
	"ledger: finish(commit) of an unknown transfer",
}

// TestCommitOfUnknownTransferChangesNothing reaches unreachableMarks by applying entries directly.
func TestCommitOfUnknownTransferChangesNothing(t *testing.T) {
	bank := Options{Seed: 1, Shards: 2}
	p := drawPlan(bank, newRandom(1, "plan"))
	state := ledger.New(1)
	for i, c := range []ledger.Command{
		{Kind: ledger.CmdGenesis, Genesis: &ledger.Genesis{Shard: 1, Map: p.topology().Map(), Members: []uint64{1 << 32}, OpeningBalance: 10}},
		{Kind: ledger.CmdFinish, Finishes: []ledger.Finish{{ID: ledger.TransferID{9}, Commit: true}}},
	} {
		invariant.Forget()
		rows := state.RowCount()
		r := state.Apply(uint64(i)+1, 1, &ledger.Entry{Commands: []ledger.Command{c}})
		if c.Kind == ledger.CmdFinish && (r[0].Code != ledger.ResultUnknownHere || state.RowCount() != rows) {
			t.Errorf("committing an unknown transfer returned %+v and added %d rows, want ResultUnknownHere and no rows", r[0], state.RowCount()-rows)
		}
	}
	if reached := invariant.Reached(); !slices.Equal(reached, unreachableMarks) {
		t.Errorf("reached %q, want %q", reached, unreachableMarks)
	}
}

// TestMarksMatchTheSource keeps the list of marks equal to the calls of invariant.Sometimes.
func TestMarksMatchTheSource(t *testing.T) {
	call := regexp.MustCompile(`invariant\.Sometimes\("([^"]+)"\)`)
	var found []string
	collect := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		for _, m := range call.FindAllSubmatch(text, -1) {
			found = append(found, string(m[1]))
		}
		return err
	}
	if err := errors.Join(filepath.WalkDir("../../internal", collect), filepath.WalkDir(".", collect)); err != nil {
		t.Fatal(err)
	}
	slices.Sort(found)
	listed := slices.Sorted(slices.Values(append(Marks(), unreachableMarks...)))
	if !slices.Equal(found, listed) {
		t.Errorf("the source has the marks\n%s\nbut the lists have\n%s", strings.Join(found, "\n"), strings.Join(listed, "\n"))
	}
}

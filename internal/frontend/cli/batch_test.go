package cli

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
)

// A file that is run twice without --batch pays once. The second run explains this, and the
// commands that it suggests work.
func TestFileNameIsTheDefaultBatch(t *testing.T) {
	b := newMemBank(t)
	dir := t.TempDir()
	path := filepath.Join(dir, "payroll.csv")
	run := func(text string, code int, says string, paid uint64, args ...string) (errs string) {
		t.Helper()
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		got, _, errs := runFake(b, text, nil, append([]string{"file-transfer"}, args...)...)
		if got != code || !strings.Contains(errs, says) || b.credited(t, 9) != paid {
			t.Fatalf("%v: exit %d, account 9 got %d; want %d, %d and %q\n%s", args, got, b.credited(t, 9), code, paid, says, errs)
		}
		return errs
	}
	const june = "1,9,3\n2,9,3\n"
	run(june, exit.OK, "batch payroll.csv\n", 6, path)
	errs := run(june, exit.Usage, "payroll.csv was run before, on 2026-05-03 at 16:03 UTC: 2 committed; nothing was sent.\nTo pay it again, run: ", 6, path)
	_, again, _ := strings.Cut(errs, "again, run: raftbank file-transfer ")
	errs = run(june, exit.OK, "new batch payroll.csv@", 12, strings.Fields(again)...)
	run(june, exit.OK, "0 new, 2 already done", 12, path, "--batch", strings.Fields(errs)[2])

	// An added line is ambiguous: it may complete this month's payroll, or the file may be next
	// month's.
	run(june+"3,9,1\n", exit.Usage, "2 committed, 1 left; nothing was sent now.\nTo send the remaining lines, run: ", 12, path)
	run(june+"3,9,1\n", exit.OK, "1 new, 2 already done", 13, path, "--batch", "payroll.csv")
	run("1,9,4\n2,9,3\n", exit.Usage, path+":1: was 1 -> 9: 3, committed on ", 13, path, "--batch", "payroll.csv")

	link := filepath.Join(dir, "latest.csv")
	if err := os.Symlink(path, link); err == nil && exists(link) { // some systems restrict symbolic links
		run(june, exit.Usage, "payroll.csv was run before", 13, link)
	}
	run(june, exit.Usage, "standard input has no file name", 13, "-")
}

type failingLookUp struct{ backend }

func (failingLookUp) LookUp(context.Context, []client.Transfer) ([]client.Known, error) {
	return nil, noServer(1)
}

// With --unchanged, a file is sent even if its earlier runs cannot be looked up. It keeps its ids,
// so nothing is paid twice.
func TestUnchangedFileIsSentWithoutALookup(t *testing.T) {
	b := newMemBank(t)
	path := filepath.Join(t.TempDir(), "may.csv")
	if err := os.WriteFile(path, []byte("1,9,3\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	code, _, errs := runFake(failingLookUp{b}, "", nil, "file-transfer", path)
	if want := "you can send it anyway: raftbank file-transfer " + path + " --batch may.csv --unchanged\n"; code != exit.Unavailable ||
		!strings.HasSuffix(errs, want) || len(b.sent) != 0 {
		t.Fatalf("exit %d, %d sent; want %d, none and %q\n%s", code, len(b.sent), exit.Unavailable, want, errs)
	}
	for range 2 {
		if code, _, errs := runFake(failingLookUp{b}, "", nil, "file-transfer", path, "--unchanged"); code != exit.OK || b.credited(t, 9) != 3 {
			t.Fatalf("exit %d, account 9 got %d, want 3\n%s", code, b.credited(t, 9), errs)
		}
	}
}

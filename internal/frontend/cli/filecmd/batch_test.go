package filecmd_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// A file that is run twice without --batch pays once. The second run explains this, and the
// commands that it suggests work.
func TestFileNameIsTheDefaultBatch(t *testing.T) {
	b := clitest.NewMemBank(t)
	dir := t.TempDir()
	path := filepath.Join(dir, "payroll.csv")
	run := func(text string, code int, says string, paid uint64, args ...string) (errs string) {
		t.Helper()
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		got, _, errs := clitest.Run(b, text, nil, append([]string{"file-transfer"}, args...)...)
		require.Equal(t, code, got, "%v: %s", args, errs)
		require.Contains(t, errs, says, "%v", args)
		require.Equal(t, paid, b.Credited(t, 9), "%v", args)
		return errs
	}

	// The second run is refused, and the command that it suggests pays under a new batch.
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

	// A link has the batch of its target, and standard input has none.
	link := filepath.Join(dir, "latest.csv")
	if err := os.Symlink(path, link); err == nil && deploy.Exists(link) { // some systems restrict symbolic links
		run(june, exit.Usage, "payroll.csv was run before", 13, link)
	}
	run(june, exit.Usage, "standard input has no file name", 13, "-")
}

type failingLookUp struct{ app.Backend }

func (failingLookUp) LookUp(context.Context, []client.Transfer) ([]client.Known, error) {
	return nil, clitest.NoServer(1)
}

// With --unchanged, a file is sent even if its earlier runs cannot be looked up. It keeps its ids,
// so nothing is paid twice.
func TestUnchangedFileIsSentWithoutALookup(t *testing.T) {
	b := clitest.NewMemBank(t)
	path := filepath.Join(t.TempDir(), "may.csv")
	require.NoError(t, os.WriteFile(path, []byte("1,9,3\n"), 0o600))

	// Without the flag, nothing is sent.
	code, _, errs := clitest.Run(failingLookUp{b}, "", nil, "file-transfer", path, "--batch", "may.csv")
	want := "you can send it anyway: raftbank file-transfer " + path + " --batch may.csv --unchanged\n"
	require.Equal(t, exit.Unavailable, code, errs)
	require.True(t, strings.HasSuffix(errs, want), errs)
	require.Empty(t, b.Sent)

	// The flag is not suggested without --batch: the file may have been paid under another name.
	code, _, errs = clitest.Run(failingLookUp{b}, "", nil, "file-transfer", path)
	require.Equal(t, exit.Unavailable, code, errs)
	require.NotContains(t, errs, "--unchanged")
	require.Empty(t, b.Sent)

	// With the flag, two runs pay once.
	for range 2 {
		code, _, errs := clitest.Run(failingLookUp{b}, "", nil, "file-transfer", path, "--unchanged")
		require.Equal(t, exit.OK, code, errs)
		require.Equal(t, uint64(3), b.Credited(t, 9))
	}
}

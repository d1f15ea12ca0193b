package filecmd_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// TestRemovingALinePaysNothingTwice reruns a file without its first line, which moves a paid line
// to another position.
func TestRemovingALinePaysNothingTwice(t *testing.T) {
	c, path := clitest.NewBank(t), filepath.Join(t.TempDir(), "pay.csv")
	for i, text := range []string{"5,9999,4\n1,9,3\n", "1,9,3\n", "1,9,3\n"} {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		line := "file-transfer " + path
		if i == 2 {
			line += " --batch pay.csv"
		}
		want := []string{1: "has changed since it was run", 2: "lines have been removed"}[i]
		code, out := clitest.RunLine(t, c, line)
		if i > 0 {
			require.Equal(t, exit.Usage, code, out)
			require.Contains(t, out, want)
		}
	}

	// Account 9 was paid once.
	b, err := c.Balance(t.Context(), 9)
	require.NoError(t, err)
	require.Equal(t, "13", b.Balance)
}

// TestRemovingARefusedLineIsDetected moves a paid line to the position of a refused one. The paid
// line must not be reported as refused.
func TestRemovingARefusedLineIsDetected(t *testing.T) {
	c, dir := clitest.NewBank(t), t.TempDir()
	path := filepath.Join(dir, "pay.csv")
	for i, text := range []string{"5,9999,4\n1,9,3\n", "1,9,3\n"} {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		code, out := clitest.RunLine(t, c, fmt.Sprintf("file-transfer %s --batch may --rejected %s/rest%d.csv", path, dir, i))
		if i == 1 {
			require.Equal(t, exit.Usage, code, out)
			require.Contains(t, out, "lines have been removed")
		}
	}
}

// TestLineFixedInBothFilesIsPaidOnce corrects a refused line in the original file and in the
// --rejected file, and runs both.
func TestLineFixedInBothFilesIsPaidOnce(t *testing.T) {
	t.Chdir(t.TempDir())
	b := clitest.Teller{T: t, Bank: clitest.NewBank(t)}

	// The line is refused, because its payee does not exist.
	require.NoError(t, os.WriteFile("pay.csv", []byte("5,9999,4\n"), 0o600))
	b.Want(exit.Refused, "file-transfer pay.csv --batch may --rejected rest.csv", "1 refused")

	// The corrected rejected file pays it.
	rejected, err := os.ReadFile("rest.csv")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile("rest.csv", bytes.Replace(rejected, []byte("5,9999,4"), []byte("5,9,4"), 1), 0o600))
	b.Want(exit.OK, "file-transfer rest.csv --batch may-again", "1 committed")

	// The corrected original counts that line as paid.
	require.NoError(t, os.WriteFile("pay.csv", []byte("5,9,4\n"), 0o600))
	b.Want(exit.OK, "file-transfer pay.csv --batch may", "nothing new: 1 committed and 0 refused")

	// A line below it could be the refused one after an insertion, so nothing is sent.
	require.NoError(t, os.WriteFile("pay.csv", []byte("5,9,4\n1,2,1\n"), 0o600))
	b.Want(exit.Usage, "file-transfer pay.csv --batch may", "line 2 is new", "nothing was sent")
	b.Has(map[string]string{"9": "14", "2": "10"})
}

package filecmd_test

import (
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
	c, path := clitest.NewBank(t), filepath.Join(t.TempDir(), "pay.csv")
	for i, text := range []string{"5,9999,4\n1,9,3\n", "1,9,3\n"} {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		code, out := clitest.RunLine(t, c, "file-transfer "+path+" --batch may")
		if i == 1 {
			require.Equal(t, exit.Usage, code, out)
			require.Contains(t, out, "lines have been removed")
		}
	}
}

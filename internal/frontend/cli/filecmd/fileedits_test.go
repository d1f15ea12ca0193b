package filecmd_test

import (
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
	c, dir := clitest.NewBank(t), t.TempDir()
	pay, rest := filepath.Join(dir, "pay.csv"), filepath.Join(dir, "rest.csv")
	for _, x := range [][3]string{{pay, "5,9999,4\n", "--batch may --rejected " + rest}, {rest, "5,9,4\n", "--batch may-again"}, {pay, "5,9,4\n1,2,1\n", "--batch may"}} {
		if err := os.WriteFile(x[0], []byte(x[1]), 0o600); err != nil {
			t.Fatal(err)
		}
		clitest.RunLine(t, c, "file-transfer "+x[0]+" "+x[2])
	}
	if b, err := c.Balance(t.Context(), 9); err != nil || b.Balance != "14" {
		t.Errorf("balance %s, want 14: %v", b.Balance, err)
	}
}

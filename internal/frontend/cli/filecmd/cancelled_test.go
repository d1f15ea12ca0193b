package filecmd_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
)

// The file of --rejected is paid under new ids, so it must not pay a cancelled line.
func TestRejectedFileLeavesOutCancelledLines(t *testing.T) {
	run := companyBank(t, false)
	rejected := filepath.Join(t.TempDir(), "again.csv")
	run("cancel z", "", exit.OK, "cancelled")
	run("file-transfer FILE --global-ids --rejected "+rejected, "id,from,to,amount\nz,1,2,3\ny,1,2,99\n", exit.Refused, "cancelled")

	// Only the cancelled line is a comment.
	text, err := os.ReadFile(rejected)
	require.NoError(t, err)
	require.Contains(t, string(text), "\n# 1,2,3,")
	require.Contains(t, string(text), "\n1,2,99,")
}

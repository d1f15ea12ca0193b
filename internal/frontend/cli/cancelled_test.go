package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/frontend/cli/exit"
)

// The file of --rejected is paid under new ids, so it must not pay a cancelled line.
func TestRejectedFileLeavesOutCancelledLines(t *testing.T) {
	run := companyBank(t, false)
	rejected := filepath.Join(t.TempDir(), "again.csv")
	run("cancel z", "", exit.OK, "cancelled")
	run("file-transfer FILE --global-ids --rejected "+rejected, "id,from,to,amount\nz,1,2,3\ny,1,2,99\n", exit.OK, "cancelled")
	text, err := os.ReadFile(rejected)
	if err != nil || !strings.Contains(string(text), "\n# 1,2,3,") || !strings.Contains(string(text), "\n1,2,99,") {
		t.Errorf("want only the cancelled line as a comment: %v\n%s", err, text)
	}
}

package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/frontend/cli/exit"
)

func TestStartFoundsNoBankIfThatIsForbidden(t *testing.T) {
	var out strings.Builder
	a := NewApp(strings.NewReader(""), &out, &out)
	a.Getenv = func(name string) string { return map[string]string{"RAFTBANK_ALLOW_FOUNDING": "false"}[name] }
	dir := filepath.Join(t.TempDir(), "data")
	code := a.main(t.Context(), []string{"start", "--data-dir", dir})
	if code != exit.Usage || !strings.Contains(out.String(), "forbids a new bank") || exists(dir) {
		t.Errorf("exit %d; want a usage error that forbids a new bank, and no directory\n%s", code, out.String())
	}
}

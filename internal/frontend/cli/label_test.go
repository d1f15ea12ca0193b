package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/config"
	"raftbank/internal/frontend/cli/exit"
)

// init saves a valid label in the configuration. It refuses an invalid label, and any label if it
// writes no configuration.
func TestInitLabel(t *testing.T) {
	out := filepath.Join(t.TempDir(), "bank")
	for _, args := range [][]string{
		{"--label", "a\nb", "--hosts", "a.example", "--out", out},
		{"--label", strings.Repeat("a", 33), "--hosts", "a.example", "--out", out},
		{"--label", "staging", "--key-file", out},
	} {
		code, _, errs := runFake(nil, "", nil, append([]string{"init"}, args...)...)
		if code != exit.Usage || !strings.Contains(errs, "--label") || exists(out) {
			t.Errorf("%q: exit %d; want a usage error about --label, and no files: %s", args, code, errs)
		}
	}
	const label = `Zürich "2" \`
	_, _, errs := runFake(nil, "", nil, "init", "--label", label, "--hosts", "a.example", "--out", out)
	topology, _, err := config.Load(filepath.Join(out, "bank.toml"))
	if err != nil || topology.Label != label {
		t.Errorf("%+v, %v: %s\nwant a configuration with the label %q", topology, err, errs, label)
	}
}

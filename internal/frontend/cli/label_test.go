package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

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
		require.Equal(t, exit.Usage, code, "%q: %s", args, errs)
		require.Contains(t, errs, "--label", "%q", args)
		require.False(t, exists(out), "%q", args)
	}

	// A label keeps its quotes, its backslash and its accent.
	const label = `Zürich "2" \`
	_, _, errs := runFake(nil, "", nil, "init", "--label", label, "--hosts", "a.example", "--out", out)
	topology, _, err := config.Load(filepath.Join(out, "bank.toml"))
	require.NoError(t, err, errs)
	require.Equal(t, label, topology.Label)
}

// A directory that has only lost+found counts as empty. A second init there is refused, and leaves
// the key file in place.
func TestInitOnANewVolume(t *testing.T) {
	volume := t.TempDir()
	if err := os.Mkdir(filepath.Join(volume, "lost+found"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, want := range []int{exit.OK, exit.Usage} {
		if code, _, errs := runFake(nil, "", nil, "init", "--hosts", "a.example", "--out", volume); code != want || !exists(filepath.Join(volume, "bank.key")) {
			t.Errorf("exit %d, want %d and a key: %s", code, want, errs)
		}
	}
}

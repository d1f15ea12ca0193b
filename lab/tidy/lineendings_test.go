package tidy

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestCloneForWindowsHasTheSameBytes commits samples under this repository's attributes, and clones
// them with the setting that Git for Windows has by default.
func TestCloneForWindowsHasTheSameBytes(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("needs git: ", err)
	}
	dir := t.TempDir()
	git := func(args ...string) {
		settings := []string{"-C", dir, "-c", "core.autocrlf=true", "-c", "user.name=test", "-c", "user.email=test@example.com"}
		cmd := exec.CommandContext(t.Context(), "git", append(settings, args...)...)
		// In a hook, inherited variables would direct these commands to the real repository.
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1"}
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	files := map[string]string{".gitattributes": "", ".ci/run": "", "docs/reference/commands.md": "", "examples/transactions.txt": "",
		"internal/frontend/cli/filecmd/testdata/files/windows.txt": "", "internal/frontend/cli/filecmd/testdata/filerecords.txt": ""}

	// The samples are scripts, pages, and test data with LF and with CRLF.
	for name := range files {
		text, err := os.ReadFile(filepath.Join("../..", name))
		require.NoError(t, err)
		files[name] = string(text)
		copied := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(copied), 0o700))
		require.NoError(t, os.WriteFile(copied, text, 0o600))
	}
	git("init")
	git("add", ".")
	git("commit", "-m", "samples")

	// Neither the commit nor the clone has changed a byte.
	git("clone", ".", "clone")
	for name, want := range files {
		got, err := os.ReadFile(filepath.Join(dir, "clone", name))
		require.NoError(t, err)
		require.True(t, want == string(got), "%s differs in the clone", name)
	}
}

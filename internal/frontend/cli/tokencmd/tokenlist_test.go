package tokencmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/network/keys"
	"raftbank/internal/server/daemon"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/skip"
)

func TestTokensWithAKeyInAReadOnlyDirectory(t *testing.T) {
	skip.OnWindows(t, "symbolic links")
	key, list := filepath.Join(t.TempDir(), "bank.key"), filepath.Join(t.TempDir(), "tokens")
	_, err := daemon.Init(daemon.InitOptions{KeyFile: key})
	require.NoError(t, err)

	// Permissions would not stop root from creating the list.
	if err := os.Symlink("missing/list", key+".tokens"); err != nil {
		t.Skip(err)
	}
	token := func(args ...string) (int, string, string) {
		return clitest.Run(clitest.NewMemBank(t), "", nil, append([]string{"token", "--key-file=" + key, "-q"}, args...)...)
	}

	// If the default list cannot be written, the token is created with a warning.
	code, out, errs := token("create", "shop", "--rights=read")
	made, err := keys.ParseUnverified(strings.TrimSpace(out))
	require.NoError(t, err)
	require.Equal(t, exit.OK, code, errs)
	require.Contains(t, errs, "--token-list")
	require.Contains(t, errs, made.ID)

	// If a chosen list cannot be written, no token is created.
	code, out, _ = token("create", "shop", "--rights=read", "--token-list", key+".tokens")
	require.NotEqual(t, exit.OK, code)
	require.Empty(t, out)

	// A list in another directory works without a warning.
	for _, line := range []string{"create shop --rights=read", "revoke shop --no-wait", "list"} {
		code, out, errs = token(append(strings.Fields(line), "--token-list", list)...)
		require.Equal(t, exit.OK, code, "%s: %s", line, errs)
		require.NotContains(t, errs, "warning", line)
	}

	// It has the token once, as revoked.
	require.Equal(t, 1, strings.Count(out, "shop"))
	require.Contains(t, out, "revoked")

	// The key file is not accepted as a list.
	code, _, _ = token("create", "shop", "--rights=read", "--token-list", key)
	require.NotEqual(t, exit.OK, code)
}

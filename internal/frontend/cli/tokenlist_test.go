package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/network/keys"
	"raftbank/internal/server/daemon"
	"raftbank/lab/fixtures/skip"
)

func TestTokensWithAKeyInAReadOnlyDirectory(t *testing.T) {
	skip.OnWindows(t, "symbolic links")
	key, list := filepath.Join(t.TempDir(), "bank.key"), filepath.Join(t.TempDir(), "tokens")
	if _, err := daemon.Init(daemon.InitOptions{KeyFile: key}); err != nil {
		t.Fatal(err)
	}
	// Permissions would not stop root from creating the list.
	if err := os.Symlink("missing/list", key+".tokens"); err != nil {
		t.Skip(err)
	}
	token := func(args ...string) (int, string, string) {
		return runFake(newMemBank(t), "", nil, append([]string{"token", "--key-file=" + key, "-q"}, args...)...)
	}
	code, out, errs := token("create", "shop", "--rights=read")
	made, err := keys.ParseUnverified(strings.TrimSpace(out))
	if code != exit.OK || err != nil || !strings.Contains(errs, "--token-list") || !strings.Contains(errs, made.ID) {
		t.Errorf("without a list: exit %d, %v; want success, and a warning with --token-list and the token's id\n%s", code, err, errs)
	}
	if code, out, _ := token("create", "shop", "--rights=read", "--token-list", key+".tokens"); code == exit.OK || out != "" {
		t.Errorf("a token was created although the chosen list cannot be written: exit %d", code)
	}
	for _, line := range []string{"create shop --rights=read", "revoke shop", "list"} {
		code, out, errs = token(append(strings.Fields(line), "--token-list", list)...)
		if code != exit.OK || strings.Contains(errs, "warning") {
			t.Errorf("%s: exit %d; want success without a warning\n%s", line, code, errs)
		}
	}
	if strings.Count(out, "shop") != 1 || !strings.Contains(out, "revoked") {
		t.Errorf("want shop once, as revoked, in the list:\n%s", out)
	}
	if code, _, _ := token("create", "shop", "--rights=read", "--token-list", key); code == exit.OK {
		t.Error("the key file was taken for a list")
	}
}

package tokencmd_test

import (
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/network/keys"
	"raftbank/internal/server/daemon"
	"raftbank/lab/fixtures/clitest"
)

// A token created just after its name was revoked with --all must not be revoked too. It is dated
// at the revocation's cutoff, while tokens of other names are not affected.
func TestTokensCreatedAfterRevokingAName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		key := filepath.Join(t.TempDir(), "bank.key")
		if _, err := daemon.Init(daemon.InitOptions{KeyFile: key}); err != nil {
			t.Fatal(err)
		}

		// Advance the bubble's clock to that of the bank, 16:03:07.
		<-time.After(time.Until(clitest.BankTime))
		b := clitest.NewMemBank(t)
		run := func(line, says string, more ...string) string {
			t.Helper()
			args := append(strings.Fields("token -q "+line), "--key-file", key)
			code, out, errs := clitest.Run(b, "", nil, append(args, more...)...)
			if code != exit.OK || !strings.Contains(out+errs, says) {
				t.Fatalf("%s: exit %d, want %q in\n%s%s", line, code, says, out, errs)
			}
			return out
		}
		begins := func(text, want string) {
			t.Helper()
			made, err := keys.ParseUnverified(keys.Clean(text))
			if err != nil || made.From.UTC().Format(time.TimeOnly) != want {
				t.Errorf("got %+v, %v; want a token from %s", made, err, want)
			}
		}
		run("revoke bob --all --no-wait", "after 2026-05-03T16:04:09Z")
		begins(run("create bob --rights=read", "works from 2026-05-03T16:03:09Z"), "16:04:09")
		begins(run("create ann --rights=read", ""), "16:03:07")
		if list := run("list", "good"); strings.Count(list, "bob") != 1 {
			t.Errorf("want bob exactly once in the list:\n%s", list)
		}

		run("revoke bob --all -o json", `"2026-05-03T16:04:09Z"`)
		begins(run("create bob --rights=read", "", "--token-list", key+".elsewhere"), "16:04:09")
	})
}

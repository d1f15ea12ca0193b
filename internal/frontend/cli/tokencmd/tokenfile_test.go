package tokencmd_test

import (
	"context"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/service"
	"raftbank/internal/server/daemon"
	"raftbank/lab/fixtures/clitest"
)

func TestRenewedTokenOutlivesTheFirst(t *testing.T) {
	key := clitest.NewTestKey(t)
	authority, err := daemon.Authority(key)
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 5*service.Day+time.Hour)
		defer cancel()
		file := key + ".token"
		a := app.New(strings.NewReader(""), io.Discard, io.Discard)
		a.Getenv = func(string) string { return "" }
		args := strings.Fields("token create backup --rights operate --days 2 --renew-every 24h")
		require.Zero(t, cli.Run(ctx, a, append(args, "--key-file", key, "--save-to", file)))
		text, _ := app.ReadTokenFile(file)
		if _, err := authority.Check(text, time.Now()); err != nil || ctx.Err() == nil {
			t.Errorf("after five days: token %v, context %v; want a valid token and an ended context", err, ctx.Err())
		}
	})
}

func TestSavedTokenIsNotPrintedAndReplacesOnlyAToken(t *testing.T) {
	key := clitest.NewTestKey(t)
	file := key + ".token"
	for _, x := range []struct {
		flags []string
		code  int
		says  string
	}{
		{[]string{"--save-to", key}, exit.Usage, "does not contain a token"},
		{[]string{"--save-to", filepath.Dir(key)}, exit.Usage, "not a regular file"},
		{[]string{"--renew-every=1h"}, exit.Usage, "needs --save-to"},
		{[]string{"--save-to", file, "--renew-every=24h", "--days=1"}, exit.Usage, "half of the token's lifetime"},
		{[]string{"--save-to", file, "--renew-every=-1h"}, exit.Usage, "invalid --renew-every"},
		{[]string{"--save-to", file}, exit.OK, "token shop"},
		{[]string{"--save-to", file}, exit.OK, "token shop"},
	} {
		before, _ := app.ReadTokenFile(file)
		code, out, errs := clitest.Run(clitest.NewMemBank(t), "", nil, append([]string{"token", "create", "shop", "--rights=read", "--key-file", key}, x.flags...)...)

		// The token, which begins with eyJ, is on neither stream.
		require.Equal(t, x.code, code, "%v: %s", x.flags, errs)
		require.Empty(t, out, "%v", x.flags)
		require.Contains(t, errs, x.says, "%v", x.flags)
		require.NotContains(t, errs, "eyJ", "%v", x.flags)
		after, _ := app.ReadTokenFile(file)
		require.Equal(t, code == exit.OK, after != before, "%v: the file must change exactly if the command succeeds", x.flags)
	}
}

package tokencmd_test

import (
	"context"
	"encoding/json"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/network/keys"
	"raftbank/internal/server/daemon"
	"raftbank/lab/fixtures/clitest"
)

// create creates a token that this machine lists, and returns its file.
func (b *protectedBank) create(name string, flags ...string) string {
	file := filepath.Join(b.t.TempDir(), "new.token")
	b.want(exit.OK, "", append([]string{"create", name, "--rights=read", "--save-to", file}, flags...)...)
	return file
}

// check returns the error with which the servers refuse the token in a file, or nil.
func (b *protectedBank) check(file string) error {
	own, err := daemon.ShortToken(b.key, "verifier", keys.Read)
	require.NoError(b.t, err)
	c, err := clitest.Open(b.t.Context(), clienthook.Hook{Topology: b.topology}, client.Options{Token: own})
	require.NoError(b.t, err)
	defer c.Close()
	require.NoError(b.t, c.Ready(b.t.Context()))
	_, err = c.Verify(b.read(file))
	return err
}

func TestRevokingByNameAlone(t *testing.T) {
	b := newProtectedBank(t)

	// A listed name without an owner loses the tokens of other machines too.
	here := b.create("shop")
	elsewhere := b.save(aged("shop", 1))
	other := b.create("other")
	require.NoError(t, b.check(elsewhere))
	b.want(exit.OK, "all tokens named shop", "revoke", "shop", "--no-wait")
	require.ErrorIs(t, b.check(here), client.ErrUnauthorised)
	require.ErrorIs(t, b.check(elsewhere), client.ErrUnauthorised)
	require.NoError(t, b.check(other))

	// So does a name whose listed token has expired, and lives on through renewals.
	line, err := json.Marshal(daemon.TokenNote{Token: aged("http", 91)})
	require.NoError(t, err)
	list := clitest.NewFile(t, "tokens", string(line)+"\n")
	renewed := b.save(aged("http", 1))
	code, out := b.run(t.Context(), "revoke", "http", "--no-wait", "--token-list", list)
	require.Equal(t, exit.OK, code, out)
	require.NotContains(t, out, "mistyped")
	require.ErrorIs(t, b.check(renewed), client.ErrUnauthorised)

	// An owner's name loses the listed tokens, and the command fails because others may remain.
	here = b.create("emma-app", "--owner=emma")
	owned := aged("emma-app", 1)
	owned.Owner = "emma"
	elsewhere = b.save(owned)
	b.want(exit.Usage, "the command with --all", "revoke", "emma-app")
	require.ErrorIs(t, b.check(here), client.ErrUnauthorised)
	require.NoError(t, b.check(elsewhere))

	// The advice ends the others.
	b.want(exit.OK, "all tokens named emma-app", "revoke", "emma-app", "--all", "--no-wait")
	require.ErrorIs(t, b.check(elsewhere), client.ErrUnauthorised)

	// An unknown name may be mistyped, so it is refused.
	unlisted := b.save(aged("unlisted", 1))
	b.want(exit.Usage, "--all", "revoke", "unlisted")
	require.NoError(t, b.check(unlisted))
}

// refusesNames answers like a bank whose format level is too old for revoked names.
type refusesNames struct{ app.Backend }

func (refusesNames) RevokeTokensNamed(context.Context, string, bool) (time.Time, error) {
	return time.Time{}, &client.Error{Code: client.CodeRefused, Message: "cannot revoke all tokens of a name yet"}
}

func TestListedTokensAreRevokedEvenIfTheBankRefusesTheName(t *testing.T) {
	key := clitest.NewTestKey(t)
	b := clitest.NewMemBank(t)
	clitest.MustRun(t, b, "token", "create", "shop", "--rights=read", "--key-file", key)

	code, out, _ := clitest.Run(refusesNames{b}, "", nil, "token", "revoke", "shop", "--key-file", key)
	require.Equal(t, exit.Refused, code)
	require.Contains(t, out, "revoked: token shop")
}

// A script that revokes a name and then creates its next token must get one that works, on any machine.
func TestRevokingAListedNameWaitsUntilNewTokensWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		key := clitest.NewTestKey(t)
		<-time.After(time.Until(clitest.BankTime))
		b := clitest.NewMemBank(t)
		clitest.MustRun(t, b, "token", "create", "shop", "--rights=read", "--key-file", key)

		var revoked struct{ Cutoff time.Time }
		out := clitest.MustRun(t, b, "token", "revoke", "shop", "--key-file", key, "-o", "json")
		require.NoError(t, json.Unmarshal([]byte(out), &revoked))
		require.True(t, revoked.Cutoff.After(clitest.BankTime))

		// Another machine has no record of the cutoff.
		out = clitest.MustRun(t, b, "token", "create", "shop", "--rights=read", "--key-file", key, "--token-list", key+".elsewhere")
		next, err := keys.ParseUnverified(keys.Clean(out))
		require.NoError(t, err)
		require.False(t, next.From.Before(revoked.Cutoff))
	})
}

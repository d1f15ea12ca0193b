package tokencmd_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/frontend/service"
	"raftbank/internal/network/keys"
	"raftbank/internal/server/daemon"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/skip"
)

// protectedBank has two clusters, each of one real server.
type protectedBank struct {
	t        *testing.T
	dir, key string
	topology *shard.Topology
	stops    map[shard.ServerID]func()
}

func newProtectedBank(t *testing.T) *protectedBank {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	ports, err := freeport.Take(2)
	require.NoError(t, err)
	b := &protectedBank{t: t, key: clitest.NewTestKey(t), topology: loadtest.Topology(2, 20, ports), stops: map[shard.ServerID]func(){}}
	b.dir = filepath.Dir(b.key)
	t.Cleanup(func() {
		for id := range b.stops {
			b.stop(id)
		}
	})
	b.start(1)
	b.start(2)
	b.awaitLeaders()
	return b
}

func (b *protectedBank) start(id shard.ServerID) {
	b.stops[id] = clitest.RunServers(b.t, b.topology, b.dir, id)
}

func (b *protectedBank) stop(id shard.ServerID) {
	b.stops[id]()
	delete(b.stops, id)
}

func (b *protectedBank) awaitLeaders() { b.renewer() }

func (b *protectedBank) renewer() *daemon.Renewer {
	ctx, cancel := context.WithTimeout(b.t.Context(), time.Minute)
	defer cancel()
	r, err := daemon.NewRenewer(ctx, b.key, "", b.topology)
	require.NoError(b.t, err)
	return r
}

// run runs a subcommand of token, and returns its exit code and all its output.
func (b *protectedBank) run(ctx context.Context, args ...string) (int, string) {
	var out bytes.Buffer
	a := app.New(strings.NewReader(""), &out, &out)
	a.Getenv = func(string) string { return "" }
	a.Topology = b.topology
	return cli.Run(ctx, a, append([]string{"token", "--key-file", b.key}, args...)), out.String()
}

// want runs a subcommand of token, and checks its exit code and a part of its output.
func (b *protectedBank) want(code int, says string, args ...string) {
	b.t.Helper()
	got, out := b.run(b.t.Context(), args...)
	require.Equal(b.t, code, got, out)
	require.Contains(b.t, out, says)
}

// aged returns a token that is valid for 90 days, and began some days ago.
func aged(name string, days time.Duration) keys.Token {
	from := time.Now().Add(-days * service.Day)
	return keys.Token{Name: name, ID: rand.Text(), Rights: keys.Read, From: from, Until: from.Add(90 * service.Day)}
}

// save signs a token, and returns its file.
func (b *protectedBank) save(token keys.Token) string {
	authority, err := daemon.Authority(b.key)
	require.NoError(b.t, err)
	text, err := authority.Sign(token)
	require.NoError(b.t, err)
	return clitest.NewFile(b.t, "service.token", text+"\n")
}

func (b *protectedBank) read(file string) string {
	text, err := app.ReadTokenFile(file)
	require.NoError(b.t, err)
	return text
}

func (b *protectedBank) parse(file string) keys.Token {
	token, err := keys.ParseUnverified(b.read(file))
	require.NoError(b.t, err)
	return *token
}

func TestRenewalChangesOnlyTheIDAndTheStart(t *testing.T) {
	b := newProtectedBank(t)
	limited := aged("goodwill", 46)
	limited.Rights = keys.Refund
	limited.PaysFrom = "budget:eur"
	limited.UpTo = "20.00 EUR"
	owned := aged("emma", 46)
	owned.Owner = "emma"
	for _, old := range []keys.Token{limited, owned} {
		file := b.save(old)
		b.want(exit.OK, "renewed token "+old.Name, "renew", file)

		got := b.parse(file)
		require.NotEqual(t, old.ID, got.ID)
		require.WithinDuration(t, time.Now(), got.From, time.Minute)
		want := old
		want.ID = got.ID
		want.From = got.From
		want.Until = got.From.Add(90 * service.Day)
		require.Equal(t, want, got)
		b.want(exit.OK, got.ID, "list")

		// The bank accepts the new token, which stays for the first half of its lifetime.
		b.want(exit.OK, "is not due", "renew", file)
		require.Equal(t, got, b.parse(file))
	}
}

func TestRenewalLeavesWhatItMustNotRenew(t *testing.T) {
	b := newProtectedBank(t)
	byID := aged("by-id", 46)
	b.want(exit.OK, "revoked", "revoke", byID.ID)
	b.want(exit.OK, "revoked", "revoke", "by-name", "--all", "--no-wait")
	brief := aged("by-name", 0)
	brief.Until = brief.From.Add(keys.CommandAge)
	b.want(exit.Usage, "valid for only 1m0s", "renew", b.save(brief))

	// Revocations are in the logs, so the servers' restart changes nothing.
	for _, id := range []shard.ServerID{1, 2} {
		b.stop(id)
		b.start(id)
	}
	otherBank := &protectedBank{t: t, key: clitest.NewTestKey(t)}
	for name, x := range map[string]struct{ file, says string }{
		"revoked id":   {b.save(byID), "was revoked"},
		"revoked name": {b.save(aged("by-name", 46)), "was revoked"},
		"expired":      {b.save(aged("late", 91)), "has expired"},
		"another bank": {otherBank.save(aged("http", 46)), "another bank"},
		"no token":     {clitest.NewFile(t, "notes", "text"), "not a valid raftbank token"},
	} {
		before := b.read(x.file)
		good := b.save(aged("good", 46))
		b.want(exit.Unauthorised, x.says, "renew", x.file, good)
		require.Equal(t, before, b.read(x.file), name)
		require.WithinDuration(t, time.Now(), b.parse(good).From, time.Minute, "%s: the next file must be renewed", name)
	}
	b.want(exit.Usage, "not a regular file", "renew", b.dir)

	// A token that the list cannot record is not handed out.
	file := b.save(aged("unlisted", 46))
	before := b.read(file)
	b.want(exit.Usage, "cannot write the list", "renew", file, "--token-list", filepath.Join(b.dir, "missing", "list"))
	require.Equal(t, before, b.read(file))
}

func TestRevocationsAfterARenewal(t *testing.T) {
	b := newProtectedBank(t)
	old := aged("http", 46)
	file := b.save(old)
	b.want(exit.OK, "renewed", "renew", file)

	// An id ends one token, so the old one can be ended early. The name ends them all.
	b.want(exit.OK, "revoked", "revoke", old.ID)
	b.want(exit.OK, "is not due", "renew", file)
	b.want(exit.OK, "revoked", "revoke", "http", "--all", "--no-wait")
	b.want(exit.Unauthorised, "like all tokens named http", "renew", file)
}

// token create dates a token at the cutoff that the list has for its name. A renewal must not.
func TestNameRevokedDuringARenewalCoversTheNewToken(t *testing.T) {
	b := newProtectedBank(t)
	asked := b.renewer()
	b.want(exit.OK, "revoked", "revoke", "http", "--all", "--no-wait")
	text, _, err := asked.Renew(b.read(b.save(aged("http", 46))))
	require.NoError(t, err)
	b.want(exit.Unauthorised, "like all tokens named http", "renew", clitest.NewFile(t, "new.token", text))
}

func TestRenewalNeedsTheRevocationsOfEveryCluster(t *testing.T) {
	skip.Slow(t)
	b := newProtectedBank(t)
	old := aged("http", 46)
	file := b.save(old)

	// The revocation reaches only C2.
	b.stop(1)
	admin, err := daemon.ShortToken(b.key, "admin", keys.Operate)
	require.NoError(t, err)
	c, err := clitest.Open(t.Context(), clienthook.Hook{Topology: b.topology}, client.Options{Token: admin})
	require.NoError(t, err)
	require.ErrorContains(t, c.RevokeToken(t.Context(), old.ID, old.Until), "has not reached C1 and must")
	require.NoError(t, c.Close())

	// While C2 is down, C1 would accept the token.
	b.stop(2)
	b.start(1)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
	defer cancel()
	code, out := b.run(ctx, "renew", file)
	require.Equal(t, exit.Unavailable, code, out)
	require.Contains(t, out, "nothing was renewed")

	b.start(2)
	b.want(exit.Unauthorised, "was revoked", "renew", file)
	require.Equal(t, old.ID, b.parse(file).ID)
}

func TestRenewalDuringAKeyChange(t *testing.T) {
	skip.Slow(t)
	b := newProtectedBank(t)
	step := func() {
		_, err := daemon.ChangeKey(t.Context(), b.key, b.topology)
		require.NoError(t, err)
		for _, id := range []shard.ServerID{1, 2} {
			b.stop(id)
			b.start(id)
		}
		b.awaitLeaders()
	}
	keep := func() string {
		text, err := os.ReadFile(b.key)
		require.NoError(t, err)
		name := filepath.Join(t.TempDir(), "bank.key")
		require.NoError(t, os.WriteFile(name, text, 0o600))
		return name
	}
	renewed := b.save(aged("http", 46))
	forgotten := b.save(aged("backup", 46))
	step()
	oldKeySigns := keep()
	step()
	hasBothKeys := keep()

	// A token moves to the new key, and never back.
	b.want(exit.OK, "renewed", "renew", renewed)
	b.want(exit.Usage, "newer key", "renew", b.save(aged("webhook", 46)), "--key-file", oldKeySigns)

	// The servers' keys decide, and not those of an outdated file.
	step()
	b.want(exit.OK, "is not due", "renew", renewed)
	b.want(exit.Unauthorised, "no longer has", "renew", forgotten, "--key-file", hasBothKeys)
}

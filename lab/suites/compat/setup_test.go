//go:build compat

package compat

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/network/keys"
	"raftbank/internal/storage/datadir"
)

// configurations are the files in setup.tar.zst that a release has generated, and what each must mean.
var configurations = []struct {
	since         release
	command, file string
	want          configured
}{
	{first, "config > default.toml", "default.toml", configured{servers: 9, opening: 10, firstAddr: "127.0.0.1:9001", lastAccount: 3000}},
	{release02, "init --hosts a.example,b.example,c.example --clusters 2 --out hosts", "hosts/bank.toml",
		configured{servers: 6, opening: 10, firstAddr: "a.example:9001", lastAccount: 2000}},
	{release03, "config --empty --config default.toml > empty.toml", "empty.toml", configured{servers: 9, firstAddr: "127.0.0.1:9001", lastAccount: placeholders + 3}},
	{release05, "init --hosts a.example,b.example,c.example --clusters 1 --empty --label staging --out staging", "staging/bank.toml",
		configured{servers: 3, firstAddr: "a.example:9001", lastAccount: placeholders + 1, label: "staging"}},
}

// placeholders precedes the accounts of an empty bank, which has one for each cluster.
const placeholders = 999_999_990_000

type configured struct {
	servers     int
	opening     uint64
	firstAddr   string
	lastAccount shard.Account
	label       string
}

// tokens are the files NAME.token in setup.tar.zst, which a release has signed with its bank.key.
var tokens = []struct {
	since release
	flags string
	want  keys.Token
}{
	{release02, "--rights accounts,operate", keys.Token{Name: "admin", Rights: keys.Accounts | keys.Operate}},
	{release02, "--rights transfer --owner ana", keys.Token{Name: "app", Rights: keys.Transfer, Owner: "ana"}},
	{release07, "--rights read --pays-from shop:eur --up-to '20.00 EUR'", keys.Token{Name: "till", Rights: keys.Read, PaysFrom: "shop:eur", UpTo: "20.00 EUR"}},
}

const tokenAge = 30 * 24 * time.Hour

func (r release) recordSetup(t *testing.T, p programs) {
	b := newBank(t, p)
	b.config = ""
	for _, c := range configurations {
		if !r.before(t, c.since) {
			b.expect(0, "", c.command)
		}
	}
	if r != first {
		b.expect(0, "", "init --key-file bank.key")
	}
	for _, token := range tokens {
		name := token.want.Name
		if !r.before(t, token.since) {
			b.expect(0, "", "token create -q --days 30 --key-file bank.key "+name+" "+token.flags+" > "+name+".token")
		}
	}
	b.pack(r.file("setup.tar.zst"))
}

func TestGeneratedConfigurationsOpen(t *testing.T) {
	for _, r := range releases(t) {
		b := storedBank(t, r.file("setup.tar.zst"))
		for _, c := range configurations {
			if r.before(t, c.since) {
				continue
			}
			topology, _, err := config.Load(filepath.Join(b.dir, c.file))
			require.NoError(t, err, "%s of %s", c.file, r)
			got := configured{
				servers:     len(topology.Servers()),
				opening:     topology.OpeningBalance,
				firstAddr:   topology.Servers()[0].Addr,
				lastAccount: topology.Clusters[len(topology.Clusters)-1].Range.Last,
				label:       topology.Label,
			}
			require.Equal(t, c.want, got, "%s of %s", c.file, r)
		}
	}
}

// TestTokensAreAccepted verifies each token on the day of its recording, because tokens expire.
func TestTokensAreAccepted(t *testing.T) {
	for _, r := range releases(t)[1:] { // 0.1.0 has no tokens
		b := storedBank(t, r.file("setup.tar.zst"))
		ring, err := datadir.KeyFile(datadir.Disk(), filepath.Join(b.dir, "bank.key"), "")
		require.NoError(t, err, r)
		for _, token := range tokens {
			if r.before(t, token.since) {
				continue
			}
			text := keys.Clean(b.read(token.want.Name + ".token"))
			claimed, err := keys.ParseUnverified(text)
			require.NoError(t, err, r)
			got, err := keys.New(ring).Check(text, claimed.From)
			require.NoError(t, err, r)

			want := token.want
			want.ID = claimed.ID
			want.From = claimed.From
			want.Until = claimed.From.Add(tokenAge)
			want.SignedBy = ring.Keys[0].ID
			require.Equal(t, want, *got, r)
		}
	}
}

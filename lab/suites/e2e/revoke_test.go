//go:build e2e && linux

package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/network/keys"
	"raftbank/internal/opsclient"
	"raftbank/internal/server/daemon"
)

// TestRevokeFromAnotherMachine revokes tokens whose list was lost with the machine that created them.
func TestRevokeFromAnotherMachine(t *testing.T) {
	b := newProtectedBank(t)
	created := b.want(0, "token create shop --rights read --key-file "+b.keyFile)
	id := regexp.MustCompile(`id (\w+)`).FindStringSubmatch(created.Err)[1]
	byID, byKey, byOperator, kept := strings.TrimSpace(created.Out), b.token("by-key"), b.token("by-operator"), b.token("kept")
	reader := b.write("reader.token", b.want(0, "token create reader --rights read -q --key-file "+b.keyFile).Out)
	b.must(os.Remove(b.keyFile + ".tokens"))

	otherKey := filepath.Join(t.TempDir(), "bank.key")
	b.want(0, "init --key-file "+otherKey)
	foreign := strings.TrimSpace(b.want(0, "token create foreign --rights read -q --key-file "+otherKey).Out)

	withKey := " --key-file " + b.keyFile
	// The key is beside the bank's configuration, so a machine without it needs a copy of that.
	config, err := os.ReadFile(b.Config)
	b.must(err)
	elsewhere := filepath.Join(t.TempDir(), "bank.toml")
	b.must(os.WriteFile(elsewhere, config, 0o600))
	withoutKey := " --config " + elsewhere
	for _, x := range []struct {
		line string
		code int
		says string
	}{
		{"token revoke shop" + withKey, 2, "its id or the token itself"},
		{"token revoke " + id + withKey, 0, "revoked: id " + id},
		{"token revoke " + byKey + withKey, 0, "revoked: token by-key"},
		{"token revoke " + byOperator + withoutKey + " --token-file " + b.tokenFile, 0, "revoked: token by-operator"},
		{"token revoke " + kept + withoutKey + " --token-file " + reader, 6, "operate"},
		{"token revoke " + kept + withoutKey, 2, "--key-file FILE or --token-file FILE"},
		{"token revoke " + foreign + withKey, 2, "another bank"},
		{"token revoke " + kept[:100] + withKey, 2, "incomplete"},
		{"token revoke Bearer " + kept + withKey, 2, "[token]"},
		{"balance 1 --token-file " + kept, 2, "[token]"},
		{"balance " + kept + " --token-file " + reader, 2, "[token]"},
	} {
		o := command(t, "", append([]string{"--config", b.Config}, strings.Fields(x.line)...)...)
		want(t, o, x.code)
		if !strings.Contains(o.Out+o.Err, x.says) || strings.Contains(o.Out+o.Err, "eyJ") {
			t.Errorf("%.40s printed %q, want %q and no token", x.line, o.Out+o.Err, x.says)
		}
	}
	for token, code := range map[string]int{byID: 6, byKey: 6, byOperator: 6, kept: 0} {
		b.want(code, "balance 1 --token-file "+b.write("tried.token", token))
	}
}

// TestRevokeName revokes tokens that this machine's list does not have.
func TestRevokeName(t *testing.T) {
	b := newProtectedBank(t)
	withKey := " --key-file " + b.keyFile
	authority, err := daemon.Authority(b.keyFile)
	b.must(err)
	from := time.Now().Add(keys.Skew) // the fastest clock that servers accept
	remote, err := authority.Sign(keys.Token{Name: "bob", ID: "remote", Rights: keys.Operate, From: from, Until: from.Add(time.Hour)})
	b.must(err)
	asRemote := " --token-file " + b.write("remote.token", remote)
	open := func(token string) *opsclient.Client {
		c, err := opsclient.Open(t.Context(), b.Topology.Servers()[0].Addr, client.Options{Token: token})
		b.must(err)
		t.Cleanup(func() { _ = c.Close() })
		return c
	}

	b.token("bob")
	connected := open(remote)
	_, err = connected.Balance(t.Context(), 1)
	b.must(err)

	config, err := os.ReadFile(b.Config)
	b.must(err)
	withoutKey := filepath.Join(t.TempDir(), "bank.toml")
	b.must(os.WriteFile(withoutKey, config, 0o600))
	want(t, command(t, "", strings.Fields("token revoke bob --all --config "+withoutKey+asRemote)...), 2, "own token")
	reader := b.want(0, "token create reader --rights accounts -q"+withKey).Out
	if _, err := open(keys.Clean(reader)).RevokeTokensNamed(t.Context(), "bob", false); err == nil || !strings.Contains(err.Error(), "requires operate") {
		t.Errorf("without the right operate: %v", err)
	}
	b.want(2, "token revoke --all "+remote+withKey, "needs a name")
	b.want(2, "token revoke --all b*b"+withKey, "invalid token name")
	b.want(0, "token revoke token-revoke --all --no-wait"+withKey, "mistyped")
	b.want(0, "token revoke bob --no-wait"+withKey, "all tokens named bob")

	b.want(6, "balance 1"+asRemote, "like all tokens named bob")
	if _, err := connected.Balance(t.Context(), 1); !errors.Is(err, client.ErrUnauthorised) {
		t.Errorf("on an open connection: %v", err)
	}
	renewed := b.token("bob")
	verifier := open(b.token("verifier"))
	b.until("only the new token is accepted", func() (bool, string) {
		_, errOld := verifier.Verify(remote)
		_, errNew := verifier.Verify(renewed)
		return errors.Is(errOld, client.ErrUnauthorised) && errNew == nil, fmt.Sprint(errOld, errNew)
	})
	b.want(0, "balance 1 --token-file "+b.write("renewed.token", renewed))
}

package client

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
)

// TestVerify checks tokens while servers are down, a token is revoked, and the bank's keys change.
// These servers do not answer wire.AdminHello, so every list comes from a handshake.
func TestVerify(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		old := keys.New(&txn.KeyRing{Bank: n.bank.Keys.Bank, Keys: []txn.Key{{ID: 1, Secret: [32]byte{1}}}})
		next := keys.New(&txn.KeyRing{Bank: n.bank.Keys.Bank, Keys: []txn.Key{{ID: 2, Secret: [32]byte{2}}}})
		id := "here"
		sign := func(a *keys.Authority, owner string) string {
			text, err := a.Sign(keys.Token{Name: "shop", ID: id, Rights: keys.Transfer, From: time.Now(), Until: time.Now().Add(time.Minute), Owner: owner})
			require.NoError(t, err)
			return text
		}
		// These are guarded by n.mu, because the client also dials in the background.
		has, up, revoked := old.Keys, false, []string(nil)
		c := n.open(t, Options{})
		defer func() { _ = c.Close() }()
		c.view.Options.Dial = func(ctx context.Context, addr string) (conn.Link, wire.HelloReply, error) {
			nc, hello, err := n.dial(ctx, addr)
			n.mu.Lock()
			defer n.mu.Unlock()
			if !up {
				return nil, wire.HelloReply{}, errors.New("connection refused")
			}
			hello.Keys, hello.Revoked = has, revoked
			return nc, hello, err
		}
		first, second := sign(old, ""), sign(next, "")
		id = "lost"
		lost := sign(old, "")

		// want verifies a token. text is part of the wanted error, or else the token's rights.
		want := func(token string, wanted error, text string) {
			t.Helper()
			h, err := c.Verify(token)
			require.ErrorIs(t, err, wanted, "%q", text)
			if err != nil {
				require.ErrorContains(t, err, text, "%q", text)
			} else {
				require.Equal(t, "shop", h.Name, "%q", text)
				require.Equal(t, text, strings.Join(h.Rights, ","), "%q", text)
			}
		}

		// Tokens are accepted once a server has sent the key that signed them.
		want(first, ErrUnavailable, "no server has sent its keys")
		n.set(func() { up = true })
		<-time.After(conn.DialTimeout)
		for range 2 { // the second call is answered from the cache
			want(first, nil, "read,transfer")
		}
		want(second, ErrUnauthorised, "no longer has")

		// The holder has the token's owner.
		h, err := c.Verify(sign(old, "ann"))
		require.NoError(t, err)
		require.Equal(t, "ann", h.Owner)

		// A revocation takes effect with the next refresh.
		synctest.Wait() // lets any refresh of the keys finish
		n.set(func() { revoked = []string{"lost"} })
		want(lost, nil, "read,transfer")
		<-time.After(keysRefreshEvery)
		want(first, nil, "read,transfer") // also starts a refresh in the background
		synctest.Wait()
		want(lost, ErrUnauthorised, "was revoked")
		synctest.Wait()
		n.set(func() { revoked = nil }) // a lagging server must not undo the revocation
		<-time.After(keysRefreshEvery)
		want(lost, ErrUnauthorised, "was revoked")
		synctest.Wait()

		// In an outage, the cached keys serve until they are too old.
		n.set(func() { up = false })
		<-time.After(keysMaxAge / 2)
		want(first, nil, "read,transfer")
		<-time.After(keysMaxAge)
		want(first, ErrUnavailable, "cannot tell whether the token is revoked")
		want(second, ErrUnavailable, "no server has sent its keys")
		synctest.Wait()

		// After a change of keys, only the new key's token works, until it expires.
		n.set(func() { up, has = true, next.Keys })
		<-time.After(keysMaxAge)
		want(first, ErrUnauthorised, "no longer has")
		want(second, nil, "read,transfer")
		<-time.After(time.Minute)
		want(second, ErrUnauthorised, "has expired")
	})
}

package tokens

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/transport"
	"raftbank/lab/fixtures/sessiontest"
)

var errUnauthorised = &api.Error{Code: api.CodeUnauthorised}

// link is a connection to server 1 of a bank in memory.
type link struct {
	mu      *sync.Mutex // guards bank
	bank    *sessiontest.Bank
	replies chan wire.Message
	once    sync.Once
	closed  chan struct{}
}

func (l *link) Send(ms ...wire.Message) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range ms {
		l.replies <- l.bank.Handle(1, m)
	}
	return nil
}

func (l *link) Receive() (wire.Message, error) {
	select {
	case m := <-l.replies:
		return m, nil
	case <-l.closed:
		return nil, io.EOF
	}
}

func (l *link) Guard(transport.Redial, func(bool)) bool { return false }

func (l *link) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

// TestVerify checks tokens while servers are down, a token is revoked, and the bank's keys change.
// These servers do not answer wire.AdminHello, so every list comes from a handshake.
func TestVerify(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		servers := []shard.Server{{ID: 1, Addr: "127.0.0.1:9001"}}
		bank := sessiontest.New(&shard.Topology{Clusters: []shard.Cluster{{Shard: 1, Range: shard.Range{First: 1, Last: 10}, Servers: servers}}})
		old := keys.New(&txn.KeyRing{Bank: bank.Keys.Bank, Keys: []txn.Key{{ID: 1, Secret: [32]byte{1}}}})
		next := keys.New(&txn.KeyRing{Bank: bank.Keys.Bank, Keys: []txn.Key{{ID: 2, Secret: [32]byte{2}}}})
		id := "here"
		sign := func(a *keys.Authority, owner string) string {
			text, err := a.Sign(keys.Token{Name: "shop", ID: id, Rights: keys.Transfer, From: time.Now(), Until: time.Now().Add(time.Minute), Owner: owner})
			require.NoError(t, err)
			return text
		}
		// mu guards the bank and these variables, because the client also dials in the background.
		var mu sync.Mutex
		has, up, revoked := old.Keys, false, []string(nil)
		set := func(change func()) {
			mu.Lock()
			defer mu.Unlock()
			change()
		}
		dial := func(context.Context, string) (conn.Link, wire.HelloReply, error) {
			mu.Lock()
			defer mu.Unlock()
			if !up {
				return nil, wire.HelloReply{}, errors.New("connection refused")
			}
			hello := bank.Hello(1)
			hello.Keys, hello.Revoked = has, revoked
			return &link{mu: &mu, bank: bank, replies: make(chan wire.Message, 1024), closed: make(chan struct{})}, hello, nil
		}
		view, err := conn.Open(t.Context(), "", conn.Options{
			Deadline: 3 * time.Second, Logger: slog.New(slog.DiscardHandler), Dial: dial, Hook: clienthook.Hook{Topology: bank.Topology},
		})
		require.NoError(t, err)
		defer view.Close()
		v := NewVerifier(view)
		defer v.Stop()
		first, second := sign(old, ""), sign(next, "")
		id = "lost"
		lost := sign(old, "")

		// want verifies a token. text is part of the wanted error, or else the token's rights.
		want := func(token string, wanted error, text string) {
			t.Helper()
			h, err := v.Verify(token)
			require.ErrorIs(t, err, wanted, "%q", text)
			if err != nil {
				require.ErrorContains(t, err, text, "%q", text)
			} else {
				require.Equal(t, "shop", h.Name, "%q", text)
				require.Equal(t, text, strings.Join(h.Rights, ","), "%q", text)
			}
		}

		// Tokens are accepted once a server has sent the key that signed them.
		want(first, conn.ErrUnavailable, "no server has sent its keys")
		set(func() { up = true })
		<-time.After(conn.DialTimeout)
		for range 2 { // the second call is answered from the cache
			want(first, nil, "read,transfer")
		}
		want(second, errUnauthorised, "no longer has")

		// The holder has the token's owner.
		h, err := v.Verify(sign(old, "ann"))
		require.NoError(t, err)
		require.Equal(t, "ann", h.Owner)

		// A revocation takes effect with the next refresh.
		synctest.Wait() // lets any refresh of the keys finish
		set(func() { revoked = []string{"lost"} })
		want(lost, nil, "read,transfer")
		<-time.After(keysRefreshEvery)
		want(first, nil, "read,transfer") // also starts a refresh in the background
		synctest.Wait()
		want(lost, errUnauthorised, "was revoked")
		synctest.Wait()
		set(func() { revoked = nil }) // a lagging server must not undo the revocation
		<-time.After(keysRefreshEvery)
		want(lost, errUnauthorised, "was revoked")
		synctest.Wait()

		// In an outage, the cached keys serve until they are too old.
		set(func() { up = false })
		<-time.After(keysMaxAge / 2)
		want(first, nil, "read,transfer")
		<-time.After(keysMaxAge)
		want(first, conn.ErrUnavailable, "cannot tell whether the token is revoked")
		want(second, conn.ErrUnavailable, "no server has sent its keys")
		synctest.Wait()

		// After a change of keys, only the new key's token works, until it expires.
		set(func() { up, has = true, next.Keys })
		<-time.After(keysMaxAge)
		want(first, errUnauthorised, "no longer has")
		want(second, nil, "read,transfer")
		<-time.After(time.Minute)
		want(second, errUnauthorised, "has expired")
	})
}

package client

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/transport"
)

func signedToken(t *testing.T, rights keys.Rights) string {
	t.Helper()
	text, err := keys.New(&txn.KeyRing{Keys: []txn.Key{{ID: 1}}}).Sign(keys.Token{Name: "app", Rights: rights, From: time.Now(), Until: time.Now().Add(time.Hour)})
	require.NoError(t, err)
	return text
}

func TestCredentialRefused(t *testing.T) {
	c, err := NewCredential(signedToken(t, keys.Read))
	require.NoError(t, err)
	revoked := &transport.RefusedError{Reason: "revoked"}
	for i, step := range []struct {
		addr    string
		err     error
		refused bool
	}{
		{"a", io.EOF, false}, // an outage is not a refusal
		{"a", nil, false},
		{"b", revoked, false}, // one server's refusal is not enough
		{"a", io.EOF, true},
		{"b", io.EOF, true},
		{"b", nil, false},
		{"b, moved", nil, false},
		{"b, moved", revoked, true}, // an earlier success at the old address does not count
	} {
		c.current.Load().record(step.addr, shard.ServerID(step.addr[0]), step.err)
		require.Equal(t, step.refused, errors.Is(c.Refused(), ErrUnauthorised), "step %d", i)
	}
}

type closeRecorder struct {
	conn.Link
	closed bool
}

func (c *closeRecorder) Close() error { c.closed = true; return nil }

// TestCredentialReplace: the new token's rights apply at once, and old connections end.
func TestCredentialReplace(t *testing.T) {
	cred, err := NewCredential(signedToken(t, keys.Read))
	require.NoError(t, err)
	c, nc := newNetwork().open(t, Options{}.WithCredential(cred)), &closeRecorder{}
	defer c.Close()
	pay := func() error {
		_, err := c.Transfer(t.Context(), Transfer{From: 1, To: 2, Amount: Units(1)})
		return err
	}
	_, _, err = cred.current.Load().dial(t.Context(), "a", func(context.Context, string) (conn.Link, wire.HelloReply, error) {
		return nc, wire.HelloReply{}, nil
	})
	require.NoError(t, err)

	// A malformed token changes nothing, so the client can still only read.
	require.ErrorIs(t, cred.Replace("nonsense"), ErrUnauthorised)
	require.False(t, nc.closed)
	require.ErrorIs(t, pay(), ErrUnauthorised)

	// A valid token closes the old connection, and allows the payment.
	require.NoError(t, cred.Replace(signedToken(t, keys.Accounts)))
	require.True(t, nc.closed)
	require.NoError(t, pay())
}

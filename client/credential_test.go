package client

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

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
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func TestCredentialRefused(t *testing.T) {
	c, err := NewCredential(signedToken(t, keys.Read))
	if err != nil {
		t.Fatal(err)
	}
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
		if err := c.Refused(); errors.Is(err, ErrUnauthorised) != step.refused {
			t.Errorf("step %d: %v, want refused=%t", i, err, step.refused)
		}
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
	if err != nil {
		t.Fatal(err)
	}
	c, nc := newNetwork().open(t, Options{}.WithCredential(cred)), &closeRecorder{}
	defer c.Close()
	pay := func() error {
		_, err := c.Transfer(t.Context(), Transfer{From: 1, To: 2, Amount: Units(1)})
		return err
	}
	if _, _, err := cred.current.Load().dial(t.Context(), "a", func(context.Context, string) (conn.Link, wire.HelloReply, error) {
		return nc, wire.HelloReply{}, nil
	}); err != nil {
		t.Fatal(err)
	}
	if err := cred.Replace("nonsense"); !errors.Is(err, ErrUnauthorised) || nc.closed || !errors.Is(pay(), ErrUnauthorised) {
		t.Errorf("a malformed token: %v, closed %t", err, nc.closed)
	}
	if err := cred.Replace(signedToken(t, keys.Accounts)); err != nil || !nc.closed || pay() != nil {
		t.Errorf("a new token: %v, closed %t, %v", err, nc.closed, pay())
	}
}

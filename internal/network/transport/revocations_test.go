package transport

import (
	"errors"
	"slices"
	"testing"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
)

func revokedName(name string, cutoff int64) []string {
	return []string{ledger.Revocation{Name: name, Until: cutoff + ledger.MaxTokenAgeSeconds}.Text()}
}

func TestRevokedNames(t *testing.T) {
	if ledger.MaxTokenAgeSeconds*time.Second < keys.MaxAge || ledger.CutoffAheadSeconds*time.Second <= keys.Skew {
		t.Error("the revocation of a name does not cover every token that servers accept")
	}
	var r Revocations
	r.Add(revokedName("bob", 1000))
	r.Add(revokedName("bob", 500)) // from a server that is behind
	r.Add([]string{"ann"})         // a token id
	for _, x := range []struct {
		name string
		from int64
		age  time.Duration
		want error
	}{
		{"bob", 999, time.Hour, keys.ErrRevoked},
		{"bob", 1000, time.Hour, nil},
		{"bob", 999, keys.CommandAge, nil},
		{"bobby", 999, time.Hour, nil},
		{"ann", 999, time.Hour, nil},
	} {
		from := time.Unix(x.from, 0)
		if err := r.Check(&keys.Token{Name: x.name, From: from, Until: from.Add(x.age)}); !errors.Is(err, x.want) {
			t.Errorf("%+v: got %v", x, err)
		}
	}
}

func TestRevokedNamesFitTheHandshake(t *testing.T) {
	reply := &wire.HelloReply{Revoked: slices.Repeat(revokedName("bob", 2e9), ledger.MaxRevoked)}
	if n := len(wire.Append(nil, reply)); n > handshakeBytes*2/3 {
		t.Errorf("%d bytes leave too little for the topology", n)
	}
}

// TestRetiredKeys: a server with an old key file refuses the tokens of a retired key, and does not
// announce that key.
func TestRetiredKeys(t *testing.T) {
	oldKey, newKey := txn.Key{ID: 1, Secret: [32]byte{1}}, txn.Key{ID: 500, Secret: [32]byte{2}}
	signedBy := func(k txn.Key) wire.Hello {
		signer := keys.New(&txn.KeyRing{Bank: testKeys.Bank, Keys: []txn.Key{k}})
		return wire.Hello{Token: token(t, signer, keys.Read, time.Hour)}
	}
	s := start(t, 1, func(o *Options) {
		o.Keys = &txn.KeyRing{Bank: testKeys.Bank, Keys: []txn.Key{oldKey, newKey}}
		o.Authority = keys.New(o.Keys)
	})
	s.Revoke([]string{ledger.FirstKeyText(101)})
	if _, _, err := Dial(t.Context(), s.Addr(), signedBy(oldKey)); !errors.Is(err, ErrRefused) {
		t.Errorf("a token of the old key: %v", err)
	}
	c, reply, err := Dial(t.Context(), s.Addr(), signedBy(newKey))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if len(reply.Keys) != 1 || reply.Keys[0].ID != newKey.ID {
		t.Errorf("the server announces %v", reply.Keys)
	}

	var r Revocations // as a client server keeps them
	r.Add(reply.Revoked)
	r.Add([]string{ledger.FirstKeyText(1)}) // from a server that is behind
	if err := r.Check(&keys.Token{SignedBy: oldKey.ID}); !errors.Is(err, keys.ErrRevoked) {
		t.Errorf("a client server: %v", err)
	}
}

package transport

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
)

func revokedName(name string, cutoff int64) []string {
	return []string{ledger.Revocation{Name: name, Until: cutoff + ledger.MaxTokenAgeSeconds}.Text()}
}

func TestRevokedNames(t *testing.T) {
	// The revocation of a name must cover every token that servers accept.
	require.GreaterOrEqual(t, ledger.MaxTokenAgeSeconds*time.Second, keys.MaxAge)
	require.Greater(t, ledger.CutoffAheadSeconds*time.Second, keys.Skew)

	// The tokens named bob from before second 1000 are revoked.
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
		require.ErrorIs(t, r.Check(&keys.Token{Name: x.name, From: from, Until: from.Add(x.age)}), x.want, "%+v", x)
	}
}

func TestRevokedNamesFitTheHandshake(t *testing.T) {
	reply := &wire.HelloReply{Revoked: slices.Repeat(revokedName("bob", 2e9), ledger.MaxRevoked)}

	// A third of the handshake must remain for the topology.
	require.LessOrEqual(t, len(wire.Append(nil, reply)), handshakeBytes*2/3)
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

	// Retire all keys below 101.
	s.Revoke([]string{ledger.FirstKeyText(101)})
	_, _, err := Dial(t.Context(), s.Addr(), signedBy(oldKey))
	require.ErrorIs(t, err, ErrRefused, "a token of the old key")

	// A token of the new key works, and the handshake has only that key.
	c, reply, err := Dial(t.Context(), s.Addr(), signedBy(newKey))
	require.NoError(t, err)
	defer c.Close()
	require.Len(t, reply.Keys, 1)
	require.Equal(t, newKey.ID, reply.Keys[0].ID)

	var r Revocations // as a client server keeps them
	r.Add(reply.Revoked)
	r.Add([]string{ledger.FirstKeyText(1)}) // from a server that is behind
	require.ErrorIs(t, r.Check(&keys.Token{SignedBy: oldKey.ID}), keys.ErrRevoked, "a client server")
}

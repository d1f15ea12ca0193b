package transport

import (
	"errors"
	"slices"
	"testing"
	"time"

	"raftbank/internal/core/ledger"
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
	r.Add([]string{"ann"})         // an id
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

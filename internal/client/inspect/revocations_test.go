package inspect

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/opsapi"
)

func TestWhichRevocationsCountAsMissing(t *testing.T) {
	type revocation = serverapi.Revocation
	const now = 10_000
	list := func(firstKey int64, entries ...revocation) *serverapi.RevocationList {
		return &serverapi.RevocationList{Now: now, FirstKey: firstKey, Entries: entries}
	}
	id := revocation{Subject: 1, Until: 20_000, MadeAt: 5000, LastKey: 5000}
	name := revocation{Subject: 2, Request: 7, Until: 20_000, MadeAt: 5000, LastKey: 5062}

	for _, x := range []struct {
		name    string
		c1, c2  *serverapi.RevocationList
		missing int // on C2
	}{
		{"an id and a name", list(1, id, name), list(1), 2},
		{"an earlier revocation of the name", list(1, name), list(1, revocation{Subject: 2, Request: 6, Until: 19_000}), 1},
		{"an id of unknown age", list(1, revocation{Subject: 1, Until: 20_000}), list(1), 1},
		{"equal lists", list(1, id, name), list(1, id, name), 0},
		{"one request with two cutoffs", list(1, name), list(1, revocation{Subject: 2, Request: 7, Until: 19_999}), 0},
		{"an id with two expiry times", list(1, id), list(1, revocation{Subject: 1, Until: 19_000}), 0},
		{"a revocation in progress", list(1, revocation{Subject: 1, Until: 20_000, MadeAt: now - 1}), list(1), 0},
		{"an expired token", list(1, revocation{Subject: 1, Until: now - 1, MadeAt: 5000}), list(1), 0},
		{"a key that C2 no longer accepts", list(1, id, name), list(6000), 0},
		{"a leader that sends no list", list(1, id), nil, 0},
	} {
		t.Run(x.name, func(t *testing.T) {
			// Server 3 is a follower of C2 that lags behind.
			clusters := []opsapi.ShardStatus{{Leader: new(1)}, {Leader: new(2)}}
			compareRevocations(clusters, map[int]*serverapi.RevocationList{1: x.c1, 2: x.c2, 3: list(1)})
			require.Equal(t, x.missing, clusters[1].MissingRevocations)
			require.Zero(t, clusters[0].MissingRevocations)
		})
	}
}

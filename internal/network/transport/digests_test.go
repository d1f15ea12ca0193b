package transport

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// The server ignores the client's own claim that the digests match.
func TestDigestsAreCheckedBeforeTheEventLoop(t *testing.T) {
	s := start(t, 1, nil)
	c := dialClient(t, s)
	records := []ledger.Record{{1}, {2}}
	for _, match := range []bool{true, false} {
		digests := []ledger.Digest{ledger.DigestOf(records[0]), {}}
		if match {
			digests[1] = ledger.DigestOf(records[1])
		}
		require.NoError(t, c.Send(&wire.PrepareRequest{Records: records, Digests: digests, DigestsMatch: !match}))
		require.Equal(t, match, s.in.next(t).m.(*wire.PrepareRequest).DigestsMatch)
	}
}

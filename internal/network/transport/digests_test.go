package transport

import (
	"testing"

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
		if err := c.Send(&wire.PrepareRequest{Records: records, Digests: digests, DigestsMatch: !match}); err != nil {
			t.Fatal(err)
		}
		if got := s.in.next(t).m.(*wire.PrepareRequest).DigestsMatch; got != match {
			t.Errorf("DigestsMatch is %t, want %t", got, match)
		}
	}
}

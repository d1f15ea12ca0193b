package txn

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// testActors is indexed by ledger.ActorLink.
var testActors = []ledger.Actor{{}, {Via: "web"}, {Via: "web", By: "ann"}, {Via: "we", By: "bann"}}

type attributedLedger struct{ preparedLedger }

func (attributedLedger) ActorAt(_ uint64, link ledger.ActorLink) ledger.Actor {
	return testActors[link]
}

func TestCommitIsFlaggedUnlessTheActorsAgree(t *testing.T) {
	var hasher ActorHasher
	for link, own := range testActors {
		p := NewParticipant(ParticipantOptions{Shard: 2, Term: 1, Keys: ring(), State: attributedLedger{}, Timing: DefaultTiming})
		op, digest := paymentTo(1, 1001)
		p.Voted(op, digest, 1, ledger.ActorLink(link))
		for _, other := range testActors {
			vote := Vote{TimeNs: 1, TextHash: hasher.Hash(ring(), other)}
			require.Equal(t, own == other, p.pending.get(op.ID()).confirmsText(&vote), "a vote with the actor %q confirms %q", other, own)
		}
	}
}

package txn

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// timedVotes returns 100 votes in three runs: without details, with a time, and with a text too.
func timedVotes() []Vote {
	votes := make([]Vote, 100)
	for i := range votes {
		votes[i] = Vote{ID: ledger.TransferID{byte(i + 1)}, Fact: ledger.FactYes, TimeNs: 1e18}
	}
	votes[0].TimeNs, votes[99].TextHash = 0, 7
	return votes
}

func TestSignatureCoversTheDetailSlots(t *testing.T) {
	ring := &KeyRing{Keys: []Key{{ID: 1}}}
	signed := ring.Sign(1, Stamp{}, timedVotes())

	// The 100 votes take two more slots.
	relayed := appendVoteSlots(nil, signed.Votes)
	n := len(relayed) / VoteSize
	require.Equal(t, 102, n)
	require.Equal(t, voteSlots(signed.Votes), n)

	// The relayed block is intact.
	got := signed
	got.Votes, _ = decodeVoteSlots(relayed)
	err := ring.Verify(&got)
	require.NoError(t, err)
	require.Equal(t, signed.Votes, got.Votes)

	// The signature covers the extra slots.
	got.Votes, _ = decodeVoteSlots(relayed[:100*VoteSize])
	require.Error(t, ring.Verify(&got), "a block verifies without its times")
	for name, change := range map[string]func(*Vote){"time": func(v *Vote) { v.TimeNs++ }, "text": func(v *Vote) { v.TextHash++ }} {
		got.Votes = timedVotes()
		change(&got.Votes[99])
		require.Error(t, ring.Verify(&got), "a block verifies with another %s", name)
	}
}

// FuzzDecodeSlots: any input decodes to votes that encode to the same bytes, or is refused.
func FuzzDecodeSlots(f *testing.F) {
	slots := appendVoteSlots(nil, timedVotes()[97:])
	f.Add(slots)
	f.Add(slots[VoteSize:])
	f.Add(slots[3*VoteSize:])
	f.Add(slices.Concat(slots, slots[3*VoteSize:]))
	f.Fuzz(func(t *testing.T, in []byte) {
		votes, ok := decodeVoteSlots(in)
		if ok {
			require.Equal(t, string(in), string(appendVoteSlots(nil, votes)))
		}
	})
}

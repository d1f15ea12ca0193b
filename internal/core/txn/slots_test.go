package txn

import (
	"bytes"
	"slices"
	"testing"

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

// TestOldClientsRelayTimes passes a block through the codec of 0.2.0, which knows only votes.
func TestOldClientsRelayTimes(t *testing.T) {
	ring := &KeyRing{Keys: []Key{{ID: 1}}}
	signed := ring.Sign(1, Stamp{}, timedVotes())
	var relayed []byte
	for rest := appendVoteSlots(nil, signed.Votes); len(rest) > 0; {
		var v Vote
		v, rest, _ = DecodeVote(rest)
		relayed = AppendVote(relayed, &v)
	}
	if n := len(relayed) / VoteSize; n != 102 || n != voteSlots(signed.Votes) {
		t.Fatalf("%d slots were written and %d announced, want 102", n, voteSlots(signed.Votes))
	}
	got := signed
	got.Votes, _ = decodeVoteSlots(relayed)
	if err := ring.Verify(&got); err != nil || !slices.Equal(got.Votes, signed.Votes) {
		t.Errorf("the relayed block has other votes, or: %v", err)
	}
	got.Votes, _ = decodeVoteSlots(relayed[:100*VoteSize])
	if ring.Verify(&got) == nil {
		t.Error("a block verifies without its times")
	}
	for name, change := range map[string]func(*Vote){"time": func(v *Vote) { v.TimeNs++ }, "text": func(v *Vote) { v.TextHash++ }} {
		got.Votes = timedVotes()
		change(&got.Votes[99])
		if ring.Verify(&got) == nil {
			t.Errorf("a block verifies with another %s", name)
		}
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
		if votes, ok := decodeVoteSlots(in); ok && !bytes.Equal(appendVoteSlots(nil, votes), in) {
			t.Errorf("%x decodes to %+v, which encodes differently", in, votes)
		}
	})
}

package txn

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

func TestVerdict(t *testing.T) {
	const none, yes, aborted, committed = ledger.FactNone, ledger.FactYes, ledger.FactAborted, ledger.FactCommitted
	type facts = []ledger.Fact
	for _, c := range []struct {
		name         string
		participants int
		facts        facts
		want         Decision
	}{
		{"no participants", 0, nil, Undecided},
		{"no answers", 2, nil, Undecided},
		{"no votes", 2, facts{none, none}, Undecided},
		{"the only participant votes yes", 1, facts{yes}, DecidedCommitted},
		{"all vote yes", 3, facts{yes, yes, yes}, DecidedCommitted},
		{"a majority is not enough", 3, facts{yes, yes, none}, Undecided},
		{"a missing answer is not a vote", 3, facts{yes, yes}, Undecided},
		{"one abort outweighs the votes", 3, facts{yes, yes, aborted}, DecidedAborted},
		{"one abort needs no other answer", 3, facts{aborted}, DecidedAborted},
		{"one commit needs no other answer", 3, facts{committed}, DecidedCommitted},
		{"an answer from before the commit", 2, facts{none, committed}, DecidedCommitted},
		{"a commit outweighs another shard's abort under the same id", 2, facts{aborted, committed}, DecidedCommitted},
	} {
		// The order of the facts does not matter.
		for range 2 {
			require.Equal(t, c.want, Verdict(c.participants, c.facts), c.name)
			slices.Reverse(c.facts)
		}
	}
}

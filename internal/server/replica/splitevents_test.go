package replica

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// TestTransferAcrossASplitHasOneEvent commits a transfer on C2 before a split, and on C4 after it.
// C2 has left the event to C1, so C1's child must report it although its id is higher than C2's.
func TestTransferAcrossASplitHasOneEvent(t *testing.T) {
	b := newBankWithoutRecoveryTimers(t)
	rec := transfer{id: 1, from: 600, to: 1001, amount: 4}.record()
	votes := b.prepare(1, rec).Blocks
	votes = append(votes, b.prepare(2, rec).Blocks...)
	b.finish(2, votes...)
	b.split(1)

	// A strong read makes the child finish the transfer.
	read := &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{600}}
	wantRead(t, b.ask(b.leader(4), read), sums{credits: 10, debits: 4})

	for s, want := range map[shard.ID]int{1: 0, 2: 0, 4: 1} {
		r := b.ask(b.leader(s), query.Events.With(query.EventsArgs{Cursor: "0"}).Message(wire.Header{}, true))
		var page serverapi.Events
		require.NoError(t, json.Unmarshal(r.Body, &page), "%s", s)
		require.Len(t, page.Entries, want, "events of %s", s)
	}
}

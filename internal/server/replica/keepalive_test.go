package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/wire"
)

// A client that waits for a proposal gets keepalives only while the leader keeps applying entries.
func TestKeepalivesAreSentOnlyWhileTheLogAdvances(t *testing.T) {
	b := newBank(t).boot()
	s := b.leader(1)

	// No client waits, so no keepalive is sent. Keepalives are replies to request 0.
	b.tick(4)
	require.Empty(t, b.replies[0])

	// A client waits, but the log cannot advance without the followers.
	for _, other := range b.topology.Cluster(1).Servers {
		b.cut[other.ID] = other.ID != s
	}
	n := b.call(s, transferOf(transfer{id: 1, from: 1, to: 2, amount: 1}.record()))
	b.settle()
	b.tick(4)
	require.Empty(t, b.replies[0])

	// As soon as the log advances, the leader sends one.
	b.replicas[s].keepaliveIndex-- // as if an entry had been applied since the last check
	b.tick(keepaliveTicks)
	rs := b.replies[0]
	require.Len(t, rs, 1)
	require.Equal(t, s, rs[0].Leader)
	require.Equal(t, wire.StatusOK, rs[0].Status)

	// The transfer commits when the followers are back.
	clear(b.cut)
	b.tick(4)
	wantResult(t, b.onlyReply(n), "committed")
}

// A client whose transfer waits for a slow shard gets keepalives, because its own leader is
// healthy.
func TestKeepalivesAreSentDuringASettlement(t *testing.T) {
	b := newBank(t).boot()
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 10}.record())
	b.dropInquiries()
	n := b.call(b.leader(1), transferOf(transfer{id: 2, from: 3, to: 4, amount: 1}.record()))
	b.settle()
	b.tick(3 * keepaliveTicks)
	require.GreaterOrEqual(t, len(b.replies[0]), 2)
	require.Empty(t, b.replies[n], "answered too early")
}

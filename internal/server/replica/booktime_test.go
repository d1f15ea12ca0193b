package replica

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// awaitFinal makes a leader wait until the time atNs is final. The returned string is "waiting" at
// first, and becomes "final" or "open" when the wait ends.
func awaitFinal(r *Replica, atNs int64) *string {
	end := new("waiting")
	r.whenFinal(call{conn: 1, request: 1 << 20}, atNs, func() {
		*end = map[bool]string{true: "final", false: "open"}[r.state.Final(atNs)]
	})
	return end
}

func TestIdleLeaderAdvancesBookTimeWhenAsked(t *testing.T) {
	b := newBank(t).boot()
	r := b.replicas[b.leader(1)]
	b.tick(10)
	before, _ := r.state.Applied()
	b.tick(10)

	// A moment far in the future stays open.
	require.Equal(t, "open", *awaitFinal(r, r.timeNs+2*finalAheadNs))

	// Two requests for the present share one entry, which makes it final.
	first, second := awaitFinal(r, r.timeNs), awaitFinal(r, r.timeNs)
	b.tick(finalTicks - 1)
	after, _ := r.state.Applied()
	require.Equal(t, "final", *first)
	require.Equal(t, "final", *second)
	require.Equal(t, before+1, after)
}

func TestPreparedVoteKeepsAMomentOpen(t *testing.T) {
	b := newBank(t)
	b.timing.InquireTicks, b.timing.PoisonTicks = 100, 200
	b.boot()
	r, rec := b.replicas[b.leader(1)], transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	b.prepare(1, rec)

	// The moment stays open while the transfer is prepared.
	atNs := r.state.BookNs()
	end := awaitFinal(r, atNs)
	b.tick(finalTicks)
	require.Equal(t, "open", *end)

	// It is final after the commit.
	end = awaitFinal(r, atNs)
	b.finish(1, b.prepare(2, rec).Blocks...)
	require.Equal(t, "final", *end)

	// A leader that steps down answers a waiting request with NOT_LEADER.
	end = awaitFinal(r, r.timeNs+finalAheadNs/2)
	b.take(r.options.Server, r.Retire())
	reply := b.onlyReply(1 << 20)
	require.Equal(t, wire.StatusNotLeader, reply.Status)
	require.Equal(t, "waiting", *end)
}

func TestDatedPageWaitsForItsMoment(t *testing.T) {
	b := newBank(t)
	b.timing.InquireTicks, b.timing.PoisonTicks = 100, 200
	b.boot()
	rec := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	b.prepare(1, rec)
	vote := b.prepare(2, rec)
	atNs := max(b.replicas[b.leader(1)].state.BookNs(), b.replicas[b.leader(2)].state.BookNs())
	span := ledger.Span{To: math.MaxUint16 - 1, KnownNs: atNs}
	args := query.DatedArgs{Query: query.Encode(serverapi.ReportQuery{Span: span}), Account: 3, AtNs: atNs}

	// The page waits while the transfer is prepared.
	n := b.call(b.leader(1), query.Dated.With(args).Message(wire.Header{}, true))
	b.tick(2)
	require.Empty(t, b.replies[n])

	// It has the transfer once that is posted.
	b.finish(1, vote.Blocks...)
	b.tick(2)
	runPools(b.replicas[b.leader(1)], scanPool)
	b.tick(1)
	var page serverapi.DatedPage
	require.NoError(t, page.UnmarshalBinary(b.onlyReply(n).Body))
	require.Equal(t, "4", page.Debits.String())
}

func TestRetriedBatchGetsEachCommitTime(t *testing.T) {
	b := newBank(t).boot()
	records := []ledger.Record{
		transfer{id: 1, from: 1, to: 2, amount: 1}.record(),
		transfer{id: 2, from: 1, to: 2, amount: 1}.record(),
		transfer{id: 3, from: 1, to: 2, amount: 1}.record(),
	}
	for _, rec := range records[:2] {
		b.transfer(rec)
		b.tick(3)
	}

	// The batch repeats two transfers and adds a third. Each commit time gets its own reply.
	n := b.call(b.leader(1), &wire.TransferRequest{Again: true, Records: append([]ledger.Record(nil), records...)})
	b.settle()
	require.Len(t, b.replies[n], len(records))
	for i, reply := range b.replies[n] {
		o, _ := b.replicas[b.leader(1)].state.Lookup(records[i].ID())
		require.Len(t, reply.Committed, 1, "reply %d", i)
		require.Equal(t, wire.Run{First: uint32(i), Count: 1}, reply.Committed[0], "reply %d", i)
		require.Equal(t, o.DateNs, reply.CommitNs, "reply %d", i)
	}
}

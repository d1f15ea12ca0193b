package replica

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

func queried[T any](b *bank, s shard.ServerID, m *wire.QueryRequest) (v T) {
	b.t.Helper()
	m.Header = wire.Header{} // so that call fills in this server's shard
	r := b.ask(s, m)
	require.Equal(b.t, wire.StatusOK, r.Status, "%+v", m)
	require.NoError(b.t, json.Unmarshal(r.Body, &v))
	return v
}

// pagesOf reads a whole statement in pages of n lines, rotating through the given servers.
func (b *bank) pagesOf(a shard.Account, strong bool, n uint32, servers ...shard.ServerID) []serverapi.HistoryLine {
	b.t.Helper()
	args := query.StatementArgs{Account: a, Limit: n}
	var all []serverapi.HistoryLine
	for i := 0; ; i++ {
		h := queried[serverapi.History](b, servers[i%len(servers)], query.Statement.With(args).Message(wire.Header{}, strong))
		all = append(all, h.Lines...)
		args.Cursor = h.Next
		if h.Next == "" {
			return all
		}
		require.Len(b.t, h.Lines, int(n))
	}
}

func linesText(lines []serverapi.HistoryLine) string {
	var s []string
	for _, l := range lines {
		s = append(s, fmt.Sprintf("%s %s %s = %s/%s", l.Result, l.Amount, l.Counterparty, l.Balance, l.Available))
	}
	return strings.Join(s, ", ")
}

// TestStatementIsTheSameOnAllReplicas compares stale reads from each replica, pages read from the
// replicas in rotation, and a strong read.
func TestStatementIsTheSameOnAllReplicas(t *testing.T) {
	b := newBank(t).boot()
	b.transfer(transfer{id: 1, from: 3, to: 4, amount: 2}.record())
	b.transfer(transfer{id: 2, from: 4, to: 3, amount: 5}.record())
	b.transfer(transfer{id: 3, from: 3, to: 4, amount: 100}.record()) // refused, so it is not in the statement

	// Of three transfers with other shards, one commits, one is aborted, and one stays prepared.
	kept := transfer{id: 4, from: 3, to: 1003, amount: 6}.record()
	given := transfer{id: 5, from: 3, to: 2003, amount: 1}.record()
	for _, s := range []shard.ID{1, 2} {
		b.prepare(s, kept)
	}
	b.ask(b.leader(3), &wire.CancelRequest{IDs: []ledger.TransferID{given.ID()}})
	b.prepare(1, given)
	b.tick(60) // the participants finish both
	in := transfer{id: 6, from: 1003, to: 3, amount: 9}.record()
	b.prepare(1, in)
	b.tick(6)
	const want = "announced 9 1003 = 7/7, released -1 2003 = 7/7, posted -6 1003 = 7/6, reserved -1 2003 = 13/6, " +
		"reserved -6 1003 = 13/7, posted 5 4 = 13/13, posted -2 4 = 8/8, opening 10  = 10/10"
	servers := []shard.ServerID{1, 2, 3}
	for _, s := range servers {
		got := b.pagesOf(3, false, 100, s)

		// The two transfers may be finished in either order.
		swapped := strings.Replace(want, "released -1 2003 = 7/7, posted -6 1003 = 7/6", "posted -6 1003 = 7/7, released -1 2003 = 13/7", 1)
		require.Contains(t, []string{want, swapped}, linesText(got), "server %s", s)

		// Pages of any size have the same lines, as does a strong read.
		for n := uint32(1); n < 9; n++ {
			require.Equal(t, got, b.pagesOf(3, false, n, servers...), "in pages of %d", n)
		}
		require.Equal(t, got[1:], b.pagesOf(3, true, 3, b.leader(1))[1:], "strong")
	}

	// A page also has the account's balance, and says where it was read.
	h := queried[serverapi.History](b, 2, query.Statement.With(query.StatementArgs{Account: 3, Limit: 1}).Message(wire.Header{}, false))
	applied, _ := b.replicas[2].state.Applied()
	require.Equal(t, "7", h.Balance)
	require.Equal(t, "9", h.PendingIn)
	require.Equal(t, applied, h.Applied)
	require.Equal(t, 2, h.Server)
	require.False(t, h.Strong)
	require.Equal(t, "C1", h.Cluster)
	require.Equal(t, "3", h.Account)
}

// A strong statement shows a transfer as posted once all participants have voted yes, even if none
// had finished it when the read began.
func TestStrongStatementSettles(t *testing.T) {
	b := newBank(t).boot()
	rec := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	b.prepare(1, rec)
	b.prepare(2, rec)

	// A stale read shows the debit as reserved.
	stale := queried[serverapi.History](b, b.leader(1), query.Statement.With(query.StatementArgs{Account: 3}).Message(wire.Header{}, false))
	got := linesText(stale.Lines)
	require.Equal(t, "reserved -4 1003 = 10/6, opening 10  = 10/10", got)
	require.Equal(t, "4", stale.PendingOut)

	// A strong read shows it as posted.
	n := b.call(b.leader(1), query.Statement.With(query.StatementArgs{Account: 3}).Message(wire.Header{}, true))
	b.tick(6)
	var strong serverapi.History
	require.NoError(t, json.Unmarshal(b.onlyReply(n).Body, &strong))
	got = linesText(strong.Lines)
	require.Equal(t, "posted -4 1003 = 6/6, reserved -4 1003 = 10/6, opening 10  = 10/10", got)
	require.True(t, strong.Strong)

	// The leader keeps nothing of the read.
	lead := b.replicas[b.leader(1)]
	require.Empty(t, lead.settling.waits)
	require.Zero(t, lead.reads.waiting)
}

// TestTransferQueryShowsEachShardsState looks up an id before it is used, and on every replica
// after it has committed.
func TestTransferQueryShowsEachShardsState(t *testing.T) {
	b := newBank(t).boot()
	plain := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	t4 := ledger.TransferOf(&plain)
	t4.UserData, t4.Code = 1<<63, 7
	rec := t4.Record()
	ask := query.Transfer.With(query.ByID{ID: rec.ID()}).Message(wire.Header{}, false)

	// The id is unknown at first.
	got := queried[serverapi.ShardTransfer](b, 2, ask)
	require.Equal(t, "none", got.State)
	require.Empty(t, got.Entries)
	require.True(t, got.Up)
	require.NotZero(t, got.Applied)

	// After the commit, every server of C1 and C2 has both rows. C3 has none.
	b.prepare(1, rec)
	b.prepare(2, rec)
	b.tick(60)
	for _, s := range b.servers() {
		got := queried[serverapi.ShardTransfer](b, s, ask)
		if got.Shard == 3 {
			require.Equal(t, "none", got.State, "server %s, no participant", s)
			continue
		}
		require.Equal(t, "committed", got.State, "server %s", s)
		require.Equal(t, uint64(1<<63), got.UserData, "server %s", s)
		require.Equal(t, uint16(7), got.Code, "server %s", s)
		require.Len(t, got.Digest, 64, "server %s", s)
		require.Len(t, got.Entries, 2, "server %s", s)
		require.Equal(t, "prepare", got.Entries[0].Kind, "server %s", s)
		require.Equal(t, "commit", got.Entries[1].Kind, "server %s", s)
		require.Equal(t, "4", got.Entries[1].Amount, "server %s", s)
	}

	// A strong query is answered by the leader.
	strong := query.Transfer.With(query.ByID{ID: rec.ID()}).Message(wire.Header{}, true)
	got = queried[serverapi.ShardTransfer](b, b.leader(2), strong)
	require.Equal(t, "committed", got.State)
	require.True(t, got.Strong)
	require.Equal(t, "leader", got.Role)
}

func TestInvalidQueriesAreRefused(t *testing.T) {
	b := newBank(t).boot()
	b.transfer(transfer{id: 1, from: 3, to: 4, amount: 2}.record())
	lead := b.leader(1)
	follower := lead%3 + 1
	page := queried[serverapi.History](b, lead, query.Statement.With(query.StatementArgs{Account: 3, Limit: 1}).Message(wire.Header{}, false))
	for _, c := range []struct {
		name   string
		server shard.ServerID
		m      wire.QueryRequest
		want   wire.Status
	}{
		{"an unknown kind", lead, wire.QueryRequest{Kind: 9}, wire.StatusBadRequest},
		{"an unknown argument", lead, wire.QueryRequest{Kind: query.Chart.Number, Args: []byte{0xff, 1, 0, 0, 0, 1}}, wire.StatusBadRequest},
		{"another shard's account", lead, *query.Statement.With(query.StatementArgs{Account: 1003}).Message(wire.Header{}, false), wire.StatusBadRequest},
		{"an invalid cursor", lead, *query.Statement.With(query.StatementArgs{Account: 3, Cursor: "x"}).Message(wire.Header{}, false), wire.StatusBadRequest},
		{"another account's cursor", lead, *query.Statement.With(query.StatementArgs{Account: 4, Cursor: page.Next}).Message(wire.Header{}, false), wire.StatusBadRequest},
		{"a strong statement at a follower", follower, *query.Statement.With(query.StatementArgs{Account: 3}).Message(wire.Header{}, true), wire.StatusNotLeader},
		{"a strong transfer query at a follower", follower, wire.QueryRequest{Kind: query.Transfer.Number, Strong: true}, wire.StatusNotLeader},
		{"another shard", lead, wire.QueryRequest{Shard: 2, Kind: query.Transfer.Number}, wire.StatusWrongShard},
	} {
		r := b.ask(c.server, &c.m)
		require.Equal(t, c.want, r.Status, c.name)
		require.Empty(t, r.Body, c.name)
	}
}

func TestStatementPageSizeIsLimited(t *testing.T) {
	b := newBank(t).boot()
	m := &wire.TransferRequest{}
	for i := range uint64(2 * view.MaxLines) {
		r := transfer{id: 0, from: 1 + shard.Account(i%2), to: 2 - shard.Account(i%2), amount: 1}.record()
		binary.BigEndian.PutUint64(r[:], i+1)
		m.Records = append(m.Records, r)
	}
	b.ask(b.leader(1), m)
	b.tick(6) // followers learn of the commit from a later message
	page := queried[serverapi.History](b, 2, query.Statement.With(query.StatementArgs{Account: 1, Limit: 1 << 30}).Message(wire.Header{}, false))
	require.Len(t, page.Lines, view.MaxLines)
	require.NotEmpty(t, page.Next)
	all := b.pagesOf(1, true, 100, b.leader(1))
	require.Len(t, all, 2*view.MaxLines+1)
	require.Equal(t, "10", all[0].Balance)
}

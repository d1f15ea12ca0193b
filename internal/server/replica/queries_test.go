package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// asker sends queries to one replica over several connections, and counts the replies.
type asker struct {
	b       *bank
	r       *Replica
	ok      map[uint64]int // OK replies by connection
	refused map[uint64]int // BUSY replies by connection
}

func newAsker(b *bank, s shard.ServerID) *asker {
	return &asker{b: b, r: b.replicas[s], ok: map[uint64]int{}, refused: map[uint64]int{}}
}

func (a *asker) ask(conn uint64, n int, m wire.Message) {
	for i := range n {
		q := a.b.copied(m)
		h := wire.HeaderOf(q)
		h.Request, h.Shard, h.Placement = uint64(i+1), a.r.options.Shard, 1
		a.r.StepClient(conn, q)
	}
}

// turn runs one turn, and returns the size of the messages that it sent.
func (a *asker) turn() (bytes int) {
	a.b.t.Helper()
	first := a.r.Turn(0)
	if len(first.Entries) > 0 || first.HardState != nil {
		require.NoError(a.b.t, a.b.logs[a.r.options.Server].Append(first.HardState, first.Entries, first.Sync))
	}
	runPages(a.r)
	for _, s := range append(first.Sends, a.r.Persisted().Sends...) {
		reply, ok := s.Message.(*wire.Reply)
		switch {
		case !ok || s.Server != 0 || reply.Request == 0:
		case reply.Status == wire.StatusOK:
			a.ok[s.Conn]++
		case reply.Status == wire.StatusBusy:
			a.refused[s.Conn]++
		default:
			a.b.t.Errorf("connection %d: status %d: %s", s.Conn, reply.Status, reply.Text)
		}
		bytes += len(wire.Append(nil, s.Message))
	}
	return bytes
}

// addRows adds n transfers to the history of the first shard.
func (b *bank) addRows(n int) {
	b.t.Helper()
	m := &wire.TransferRequest{}
	for i := range n {
		r := transfer{id: 0, from: 1 + shard.Account(i%2), to: 2 - shard.Account(i%2), amount: 1}.record()
		r[0], r[1], r[2] = 1, byte(i>>8), byte(i)
		m.Records = append(m.Records, r)
	}
	b.ask(b.leader(1), m)
	b.tick(6)
}

// One connection sends 2,000 queries for thousands of rows each. The output of a turn must stay
// bounded. Another connection's cheap query is answered in the next turn, and a third connection's
// single expensive query within five ticks.
func TestExpensiveQueriesAreRateLimited(t *testing.T) {
	b := newBank(t).boot()
	b.addRows(8000)
	for name, s := range map[string]shard.ServerID{"the leader": b.leader(1), "a follower": b.leader(1)%3 + 1} {
		a := newAsker(b, s)
		expensive := &wire.AdminRequest{Kind: wire.AdminDatastore, Body: []byte("{}")}

		// Connection 1 floods the server, but the output of a turn stays under 4 MiB.
		a.ask(1, 2000, expensive)
		require.LessOrEqual(t, a.turn(), 4<<20, name)

		// Connections 2 and 3 are still served.
		a.ask(2, 1, &wire.BalanceRequest{Accounts: []shard.Account{1}})
		a.turn()
		require.Equal(t, 1, a.ok[2], "%s: a cheap query waits behind another connection's expensive ones", name)
		a.ask(3, 1, expensive)
		for range 5 {
			a.r.Tick()
			a.turn()
		}
		require.Equal(t, 1, a.ok[3], "%s: a single query waits behind another connection's 2,000", name)

		// A few queries of the flood are answered, and most are refused.
		require.LessOrEqual(t, a.ok[1], 20, name)
		require.NotZero(t, a.ok[1], name)
		require.GreaterOrEqual(t, a.refused[1], 1900, name)

		// The queued queries of a closed connection are dropped.
		answered := a.ok[1]
		a.r.CloseConn(1)
		for range 50 {
			a.r.Tick()
			a.turn()
		}
		require.Equal(t, answered, a.ok[1], name)
		require.False(t, a.r.HasWork(), name)
	}
}

// Thousands of cheap queries arrive at once. Each turn answers a bounded number, and all are
// answered eventually.
func TestCheapQueriesAreSpreadOverTurns(t *testing.T) {
	b := newBank(t).boot()
	a := newAsker(b, b.leader(1))
	const each = 3000
	kinds := []wire.Message{
		&wire.BalanceRequest{Accounts: []shard.Account{1}},
		query.Transfer.With(query.ByID{ID: id(1)}).Message(wire.Header{}, false),
		&wire.AdminRequest{Kind: wire.AdminExplain, Body: []byte(`{"id":"00000000000000000000000001"}`)},
		query.Statement.With(query.StatementArgs{Account: 1, Limit: 1}).Message(wire.Header{}, false),
	}
	for i, m := range kinds {
		a.ask(uint64(i+1), each, m)
	}
	turns := 0
	for ; a.r.HasWork() && turns < 10_000; turns++ {
		before := a.ok[1] + a.ok[2] + a.ok[3] + a.ok[4]
		a.turn()
		n := a.ok[1] + a.ok[2] + a.ok[3] + a.ok[4] - before
		require.LessOrEqual(t, n, 1000)
	}
	for i := range kinds {
		require.Equal(t, each, a.ok[uint64(i+1)], "query kind %d", i)
	}
}

// Each item of a query may cost a disk read, so queries have a lower limit on items than batches of
// transfers.
func TestLongListsAreRefused(t *testing.T) {
	b := newBank(t).boot()
	long := make([]ledger.TransferID, 1100)
	for i := range long {
		long[i] = id(byte(i%200 + 1))
	}
	for _, m := range []wire.Message{
		&wire.StatusRequest{IDs: long}, &wire.CancelRequest{IDs: long}, &wire.BalanceRequest{Accounts: make([]shard.Account, 1100)},
		&wire.InquireRequest{Items: make([]wire.Inquiry, 1100)},
	} {
		require.Equal(t, wire.StatusBadRequest, b.ask(b.leader(1), m).Status, "%T", m)
	}
}

// Cancelling an unknown id writes a permanent row, so it is rate limited. Known ids write no row
// and are exempt, and one connection cannot use up the whole rate.
func TestCancelsOfUnknownIDsAreRateLimited(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	rows := func() uint64 { return b.replicas[lead].state.RowCount() }
	before, n := rows(), 0
	cancel := func(conn uint64, count int) wire.Status {
		m := &wire.CancelRequest{Shard: 1, Placement: 1}
		for range count {
			n++
			m.IDs = append(m.IDs, ledger.TransferID{9, byte(n >> 16), byte(n >> 8), byte(n)})
		}
		b.nextCall++
		m.Request = b.nextCall
		b.replicas[lead].StepClient(conn, m)
		b.settle()
		reply := b.onlyReply(m.Request)
		require.Equal(t, reply.Status == wire.StatusBusy, reply.Code == wire.CodeCancelQuota, reply.Text)
		return reply.Status
	}

	// Of 5,000 cancels in one tick, only some are accepted, and only those write rows.
	b.tick(40)
	taken := 0
	for range 100 {
		if cancel(1, 50) == wire.StatusOK {
			taken += 50
		}
	}
	got := rows() - before
	require.Equal(t, uint64(taken), got)
	require.LessOrEqual(t, got, uint64(1000))
	require.GreaterOrEqual(t, got, uint64(100))

	// Another connection can still cancel, and a known id is still answered.
	require.Equal(t, wire.StatusOK, cancel(2, 1), "another connection cannot cancel a single id")
	known := &wire.CancelRequest{IDs: []ledger.TransferID{{9, 0, 0, 1}}}
	r := b.ask(lead, known)
	require.Equal(t, wire.StatusOK, r.Status)
	require.Equal(t, ledger.Aborted, r.Results[0].State)

	// A second later, the first connection can cancel again.
	b.tick(20)
	require.Equal(t, wire.StatusOK, cancel(1, 50), "refused a second later")
}

// An account has 6,000 prepared credits that are not finished. Each strong read has to settle all
// of them, so the leader admits only some reads and answers the rest with BUSY.
func TestReadsOfABusyAccountAreBounded(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	m := &wire.PrepareRequest{}
	for i := range 6000 {
		r := transfer{id: 0, from: 1001, to: 1, amount: 1}.record()
		r[0], r[1], r[2] = 2, byte(i>>8), byte(i)
		m.Records, m.Digests = append(m.Records, r), append(m.Digests, ledger.DigestOf(r))
	}
	b.ask(lead, m)

	// While C2 does not answer, most of 100 reads are refused, but not all.
	b.dropInquiries()
	var reads []uint64
	for range 100 {
		reads = append(reads, b.call(lead, &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{1}}))
	}
	b.settle()
	busy := 0
	for _, n := range reads {
		if r := b.replies[n]; len(r) == 1 && r[0].Status == wire.StatusBusy {
			busy++
		}
	}
	require.GreaterOrEqual(t, busy, 70)
	require.NotEqual(t, len(reads), busy)

	// Afterwards, reads succeed, and nothing is left to settle.
	b.drop = nil
	b.tick(2 * settleReadTicks) // recovery ends the transfers
	r := b.ask(lead, &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{1}})
	require.Equal(t, wire.StatusOK, r.Status)
	require.Zero(t, b.replicas[lead].settling.transfers)
}

// TestConnectionsOfATokenShareItsTurns: a token gains no time by opening more connections.
func TestConnectionsOfATokenShareItsTurns(t *testing.T) {
	b := newBank(t).boot()
	a := newAsker(b, b.leader(1))
	status := &wire.AdminRequest{Kind: wire.AdminStatus}
	const other, each = 1000, 5
	a.r.Identify(other, "other")
	a.ask(other, each, status)
	for conn := uint64(1); conn <= 100; conn++ {
		a.r.Identify(conn, "greedy")
		a.ask(conn, each, status)
	}

	// By the time that the other token has its answers, the greedy one has had about as many.
	for i := 0; a.ok[other] < each && i < 1000; i++ {
		a.r.Tick()
		a.turn()
	}
	greedy := len(a.ok) - 1
	require.Equal(t, each, a.ok[other])
	require.LessOrEqual(t, greedy, each+1)

	// Closed connections leave nothing behind.
	for conn := uint64(1); conn <= other; conn++ {
		a.r.CloseConn(conn)
	}
	q := &a.r.queries
	require.Equal(t, queuedBytes, q.classes[expensiveQuery].memory.Free())
	require.Empty(t, q.tokens)
}

// TestConnectionsOfATokenShareItsCancellations: a token gets half of the rate on any number of
// connections, and the rest is available to others.
func TestConnectionsOfATokenShareItsCancellations(t *testing.T) {
	b := newBank(t).boot()
	b.tick(40)
	r, conn := b.replicas[b.leader(1)], uint64(0)
	for _, x := range []struct {
		token string
		want  int
	}{{"greedy", 500}, {"other", 250}} {
		accepted := 0
		for range 20 {
			conn++
			r.Identify(conn, x.token)
			ids := make([]ledger.TransferID, 50)
			for i := range ids {
				ids[i] = ledger.TransferID{9, byte(conn), byte(i)}
			}
			if r.mayCancel(call{conn: conn, request: 1}, ids) {
				accepted += len(ids)
			}
		}
		require.Equal(t, x.want, accepted, x.token)
	}
}

package replica

import (
	"testing"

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
		if err := a.b.logs[a.r.options.Server].Append(first.HardState, first.Entries, first.Sync); err != nil {
			a.b.t.Fatal(err)
		}
	}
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
		r := record(0, 1+shard.Account(i%2), 2-shard.Account(i%2), 1)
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
		a.ask(1, 2000, expensive)
		if n := a.turn(); n > 4<<20 {
			t.Errorf("%s makes %d bytes of answers in one turn", name, n)
		}
		a.ask(2, 1, &wire.BalanceRequest{Accounts: []shard.Account{1}})
		a.turn()
		if a.ok[2] != 1 {
			t.Errorf("%s: a cheap query waits behind another connection's expensive ones", name)
		}
		a.ask(3, 1, expensive)
		for range 5 {
			a.r.Tick()
			a.turn()
		}
		if a.ok[3] != 1 {
			t.Errorf("%s: a single query waits behind another connection's 2,000", name)
		}
		if a.ok[1] > 20 || a.ok[1] == 0 || a.refused[1] < 1900 {
			t.Errorf("%s: %d expensive queries of one connection answered within 5 ticks, %d refused", name, a.ok[1], a.refused[1])
		}
		// The queued queries of a closed connection are dropped.
		answered := a.ok[1]
		a.r.CloseConn(1)
		for range 50 {
			a.r.Tick()
			a.turn()
		}
		if a.ok[1] != answered || a.r.HasWork() {
			t.Errorf("%s answers a connection that is closed", name)
		}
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
		&wire.QueryRequest{Kind: query.Transfer.Number, ID: id(1)},
		&wire.AdminRequest{Kind: wire.AdminExplain, Body: []byte(`{"id":"00000000000000000000000001"}`)},
		&wire.QueryRequest{Kind: query.Statement.Number, Account: 1, Limit: 1},
	}
	for i, m := range kinds {
		a.ask(uint64(i+1), each, m)
	}
	turns := 0
	for ; a.r.HasWork() && turns < 10_000; turns++ {
		before := a.ok[1] + a.ok[2] + a.ok[3] + a.ok[4]
		a.turn()
		if n := a.ok[1] + a.ok[2] + a.ok[3] + a.ok[4] - before; n > 1000 {
			t.Fatalf("%d queries answered in one turn", n)
		}
	}
	for i := range kinds {
		if n := a.ok[uint64(i+1)]; n != each {
			t.Errorf("query kind %d: %d of %d answered, %d refused", i, n, each, a.refused[uint64(i+1)])
		}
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
		if r := b.ask(b.leader(1), m); r.Status != wire.StatusBadRequest {
			t.Errorf("%T: status %d, want BAD_REQUEST", m, r.Status)
		}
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
		m := &wire.CancelRequest{Header: wire.Header{Shard: 1, Placement: 1}}
		for range count {
			n++
			m.IDs = append(m.IDs, ledger.TransferID{9, byte(n >> 16), byte(n >> 8), byte(n)})
		}
		b.nextCall++
		m.Request = b.nextCall
		b.replicas[lead].StepClient(conn, m)
		b.settle()
		return b.onlyReply(m.Request).Status
	}
	b.tick(40)
	taken := 0
	for range 100 {
		if cancel(1, 50) == wire.StatusOK {
			taken += 50
		}
	}
	if got := rows() - before; got != uint64(taken) || got > 1000 || got < 100 {
		t.Errorf("%d rows of 5,000 cancels in no time, %d were answered", got, taken)
	}
	if cancel(2, 1) != wire.StatusOK {
		t.Error("another connection cannot cancel a single id")
	}
	known := &wire.CancelRequest{IDs: []ledger.TransferID{{9, 0, 0, 1}}}
	if r := b.ask(lead, known); r.Status != wire.StatusOK || r.Results[0].State != ledger.Aborted {
		t.Errorf("a known id: %+v", r)
	}
	b.tick(20)
	if cancel(1, 50) != wire.StatusOK {
		t.Error("refused a second later")
	}
}

// An account has 6,000 prepared credits that are not finished. Each strong read has to settle all
// of them, so the leader admits only some reads and answers the rest with BUSY.
func TestReadsOfABusyAccountAreBounded(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	m := &wire.PrepareRequest{}
	for i := range 6000 {
		r := record(0, 1001, 1, 1)
		r[0], r[1], r[2] = 2, byte(i>>8), byte(i)
		m.Records, m.Digests = append(m.Records, r), append(m.Digests, ledger.DigestOf(r))
	}
	b.ask(lead, m)
	b.drop = func(l envelope) bool { _, is := l.m.(*wire.InquireRequest); return is }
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
	if busy < 70 || busy == len(reads) {
		t.Errorf("%d of %d reads were refused", busy, len(reads))
	}
	b.drop = nil
	b.tick(2 * settleReadTicks) // recovery ends the transfers
	if r := b.ask(lead, &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{1}}); r.Status != wire.StatusOK || b.replicas[lead].settling.transfers != [settleKinds]int{} {
		t.Errorf("afterwards: %+v, %d transfers are settled", r, b.replicas[lead].settling.transfers)
	}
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
	for i := 0; a.ok[other] < each && i < 1000; i++ {
		a.r.Tick()
		a.turn()
	}
	if greedy := len(a.ok) - 1; a.ok[other] != each || greedy > each+1 {
		t.Errorf("%d connections of one token were served before another token got %d of %d replies", greedy, a.ok[other], each)
	}
	for conn := uint64(1); conn <= other; conn++ {
		a.r.CloseConn(conn)
	}
	if q := &a.r.queries; q.memory.Free() != queuedBytes || len(q.tokens) != 0 {
		t.Errorf("closed connections left %d bytes and %d names behind", queuedBytes-q.memory.Free(), len(q.tokens))
	}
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
		if accepted != x.want {
			t.Errorf("token %s cancelled %d unknown ids, want %d", x.token, accepted, x.want)
		}
	}
}

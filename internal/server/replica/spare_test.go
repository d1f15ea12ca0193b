package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

const tickNs = tickMs * 1e6

// fullStatement asks for a page that is full after addRows.
func fullStatement() *wire.QueryRequest {
	return query.Statement.With(query.StatementArgs{Account: 1}).Message(wire.Header{}, false)
}

// busyBank returns a bank whose first leader guarantees lists only busyWork in each tick.
func busyBank(t *testing.T) (*bank, *Replica) {
	b := newBank(t).boot()
	b.addRows(300)
	b.makeBusy()
	return b, b.replicas[b.leader(1)]
}

// answeredWithoutATick sends copies of a query, and returns how many are answered before the next
// tick.
func (b *bank) answeredWithoutATick(s shard.ServerID, copies int, m wire.Message) int {
	var requests []uint64
	for range copies {
		requests = append(requests, b.call(s, b.copied(m)))
	}
	b.settle()
	answered := 0
	for _, n := range requests {
		if replies := b.replies[n]; len(replies) == 1 && replies[0].Status == wire.StatusOK {
			answered++
		}
	}
	return answered
}

func TestListsPayOnlyForWhatTheyFind(t *testing.T) {
	for name, m := range map[string]*wire.QueryRequest{
		"accounts":             query.Accounts.With(query.AccountsArgs{Prefix: "ana:"}).Message(wire.Header{}, true),
		"accounts in currency": query.Accounts.With(query.AccountsArgs{Prefix: "ana:", Currency: shard.CurrencyOf("EUR")}).Message(wire.Header{}, true),
		"holds":                query.Holds.With(query.HoldsArgs{Account: 3}).Message(wire.Header{}, true),
		"incoming holds":       query.HoldsFor.With(query.AccountPage{Account: 3}).Message(wire.Header{}, true),
		"changes":              query.AccountChanges.With(query.AccountPage{Account: 3}).Message(wire.Header{}, true),
	} {
		t.Run(name, func(t *testing.T) {
			b, _ := busyBank(t)
			// The allowance is enough for five full pages.
			require.Equal(t, 100, b.answeredWithoutATick(b.leader(1), 100, m))
		})
	}
}

func TestListsBorrowOnlyTheTimeThatWritesLeave(t *testing.T) {
	for name, c := range map[string]struct {
		workedNs int64
		want     int
	}{
		"writes take a fifth of the time": {workedNs: tickNs / 5, want: 200},
		"writes take two fifths":          {workedNs: tickNs * 2 / 5, want: 5},
	} {
		t.Run(name, func(t *testing.T) {
			b, r := busyBank(t)
			r.AddLoopTime(c.workedNs, tickNs-c.workedNs)
			require.Equal(t, c.want, b.answeredWithoutATick(b.leader(1), 200, fullStatement()))
		})
	}
}

func TestWaitingListsContinueAsSoonAsThereIsTime(t *testing.T) {
	b, r := busyBank(t)
	b.answeredWithoutATick(b.leader(1), 20, fullStatement())
	require.False(t, r.HasWork())

	r.AddLoopTime(0, tickNs)
	require.True(t, r.HasWork())
}

func TestTimeOfQueriesDoesNotCountAsThatOfWrites(t *testing.T) {
	b, r := busyBank(t)
	r.AddLoopTime(0, 1e6)

	// The loop never waits, but has written nothing.
	r.AddLoopTime(tickNs, 0)
	require.True(t, r.mayLend())

	// It makes a payment, but the queries account for all of its work.
	b.transfer(transfer{id: 9, from: 3, to: 4, amount: 1}.record())
	b.answeredWithoutATick(b.leader(1), 400, fullStatement())
	r.AddLoopTime(2*tickNs, 0)
	require.True(t, r.mayLend())
}

func TestEventsPauseOnlyBeyondTheirAllowance(t *testing.T) {
	b, r := busyBank(t)
	b.holdPages = true
	r.AddLoopTime(0, tickNs)
	const pages = 30
	b.answeredWithoutATick(b.leader(1), pages, eventPage("0"))
	queued := r.jobs.pools[eventPool].queued
	require.Len(t, queued, pages)
	require.False(t, queued[0].pauses)
	require.True(t, queued[pages-1].pauses)
}

func TestTokenWithManyJobsStopsBorrowing(t *testing.T) {
	b, r := busyBank(t)
	r.AddLoopTime(0, tickNs)
	a := newAsker(b, b.leader(1))
	a.ask(1, 500, fullStatement())
	for r.queries.ready() { // no worker runs meanwhile
		r.Turn(0)
		r.Persisted()
	}
	require.Less(t, len(r.jobs.pools[longPagePool].queued), 70)
	require.True(t, r.mayLend(), "other tokens cannot borrow")

	// The token borrows again as its jobs end.
	runPages(r)
	for r.HasWork() {
		a.turn()
	}
	require.Equal(t, 500, a.ok[1])
}

func TestFollowersAndAdminRequestsDoNotBorrow(t *testing.T) {
	b, r := busyBank(t)
	follower := b.leader(1)%3 + 1
	r.AddLoopTime(0, tickNs)
	b.replicas[follower].AddLoopTime(0, tickNs)
	require.Less(t, b.answeredWithoutATick(follower, 60, fullStatement()), 30)
	require.Less(t, b.answeredWithoutATick(b.leader(1), 60, &wire.AdminRequest{Kind: wire.AdminStatus}), 30)
}

func TestBorrowingLeavesTheAllowanceToAdminRequests(t *testing.T) {
	b, r := busyBank(t)
	r.AddLoopTime(0, tickNs)
	b.answeredWithoutATick(b.leader(1), 200, fullStatement())
	require.Equal(t, 1, b.answeredWithoutATick(b.leader(1), 1, &wire.AdminRequest{Kind: wire.AdminStatus}))
}

// Thousands of strong lists share one read index, but not one turn.
func TestStrongListsAreSpreadOverTurns(t *testing.T) {
	b, r := busyBank(t)
	r.AddLoopTime(0, tickNs)
	const lists = 5000
	for range lists {
		b.call(b.leader(1), query.Holds.With(query.HoldsArgs{Account: 3}).Message(wire.Header{}, true))
	}
	answered, mostInATurn := 0, 0
	b.afterTurn = func(out Output) {
		replies := 0
		for _, s := range out.Sends {
			if s.Server == 0 {
				replies++
			}
		}
		answered += replies
		mostInATurn = max(mostInATurn, replies)
	}
	b.settle()
	require.Equal(t, lists, answered)
	require.LessOrEqual(t, mostInATurn, turnWork/jsonWork+1)
}

func TestListsStopBorrowingWhileManyReadsWaitForOtherShards(t *testing.T) {
	b, r := busyBank(t)
	b.dropInquiries()
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 1}.record())
	r.AddLoopTime(0, tickNs)
	b.answeredWithoutATick(b.leader(1), 1000, query.Statement.With(query.StatementArgs{Account: 3}).Message(wire.Header{}, true))
	require.GreaterOrEqual(t, r.settling.count[settleRead], maxWaitsToLend)
	require.LessOrEqual(t, r.settling.count[settleRead], maxWaitsToLend+5)
}

func TestQueuedStrongQueriesEndWithTheLeadership(t *testing.T) {
	b, r := busyBank(t)
	old, m := b.leader(1), fullStatement()
	m.Strong = true

	// Most of these have their read index, and wait for time. The last one waits for its read index.
	b.answeredWithoutATick(old, 20, m)
	queued := b.nextCall
	unconfirmed := b.call(old, b.copied(m))
	r.stepDown()
	b.settle()
	require.Equal(t, wire.StatusNotLeader, b.onlyReply(queued).Status)
	require.Equal(t, wire.StatusNotLeader, b.onlyReply(unconfirmed).Status)
	require.Equal(t, queuedBytes, r.queries.classes[expensiveQuery].memory.Free())
}

// A client server sends the lists of all its readers on the connection that also has its payments.
func TestManyListsWaitAndDoNotPauseTheirConnection(t *testing.T) {
	b, r := busyBank(t)
	a := newAsker(b, b.leader(1))
	a.ask(1, 1000, query.Holds.With(query.HoldsArgs{Account: 3}).Message(wire.Header{}, false))
	a.ask(1, 1, &wire.AdminRequest{Kind: wire.AdminStatus})
	require.Empty(t, r.out.Pause)
	for range 20 {
		r.Tick()
		for r.queries.ready() {
			a.turn()
		}
	}
	require.Equal(t, 1001, a.ok[1])
}

func TestFollowerSlowsDownAFloodOfStrongLists(t *testing.T) {
	b, _ := busyBank(t)
	a := newAsker(b, b.leader(1)%3+1)
	m := query.Holds.With(query.HoldsArgs{Account: 3}).Message(wire.Header{}, true)

	// A client that has not heard of the new leader yet gets its answers at once.
	a.ask(1, maxExpensive, m)
	require.Len(t, a.r.answers.order, maxExpensive)
	require.Empty(t, a.r.out.Pause)

	a.ask(1, 1, m)
	require.Equal(t, []uint64{1}, a.r.out.Pause)
}

func TestListsCannotTakeTheMemoryOfIDChecks(t *testing.T) {
	b, r := busyBank(t)
	a := newAsker(b, b.leader(1))
	m := query.Statement.With(query.StatementArgs{Account: 1, Cursor: string(make([]byte, 32<<10))}).Message(wire.Header{}, false)
	a.ask(1, 400, m)
	require.NotEmpty(t, r.out.Pause, "the lists have not filled their quota")

	r.out.Pause = nil
	a.ask(1, 1, &wire.StatusRequest{IDs: make([]ledger.TransferID, wire.MaxQueryItems), Lookup: true})
	require.Empty(t, r.out.Pause)
}

// Clients do not report that they have given up, so a backlog must not outlast its callers for long.
func TestQueuedListsExpire(t *testing.T) {
	b, r := busyBank(t)
	r.options.Unsent = func(uint64) int { return maxUnsentBytes + 1 }
	n := b.call(b.leader(1), fullStatement())
	b.tick(jobTimeoutTicks)
	require.Empty(t, b.replies[n])

	b.tick(1)
	require.Equal(t, wire.StatusBusy, b.onlyReply(n).Status)
}

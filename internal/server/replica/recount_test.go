package replica

import (
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// runAuditScans runs jobs until no audit waits for one. Other tests run their jobs themselves.
func runAuditScans(r *Replica) {
	forAudit := func(j *job) bool { return j.kind == auditScan }
	for slices.ContainsFunc(r.jobs.pools[scanPool].queued, forAudit) {
		j := r.startWorker(scanPool)
		j.Run()
		r.WorkerDone(j)
	}
}

// waitingAudit returns a bank whose first leader has admitted a COLLECT. The count does not
// begin until the test clears pauseUntil.
func waitingAudit(t *testing.T) (b *bank, r *Replica, request uint64) {
	b = newBank(t)
	b.limits.CutRows = 10
	b.boot()
	number := b.barrier(1)
	b.auditStep(1, wire.AuditRelease, number)
	r = b.replicas[b.leader(1)]
	r.recounts.pauseUntil = 1 << 30
	return b, r, b.send(b.leader(1), &wire.AuditRequest{Step: wire.AuditCollect, Number: number})
}

func decodeBody[T any](t *testing.T, reply *wire.Reply) T {
	t.Helper()
	v, err := view.Decode[T](reply.Body)
	require.NoError(t, err)
	return v
}

// Every request that needs the sum of all accounts waits for one shared count, a slice per turn.
func TestAccountsAreCountedInSlices(t *testing.T) {
	b, r, _ := waitingAudit(t)
	b.call(b.leader(1), &wire.AdminRequest{Kind: wire.AdminCheck})
	b.call(b.leader(1), query.PastTotals.With(query.PastTotalsArgs{}).Message(wire.Header{}, false))
	b.call(b.leader(1), query.Decimals.With(query.DecimalsArgs{InUse: true}).Message(wire.Header{}, false))
	b.tick(1)

	// The audit and these three requests wait while the count takes 100 accounts a turn.
	r.options.Limits.CountSlice = 100
	r.recounts.pauseUntil = 0
	a := newAsker(b, b.leader(1))
	for turn := range 11 { // for 1,000 customers and @world
		n := len(r.recounts.calls())
		require.Equal(t, 4, n, "after %d turns", turn)
		require.True(t, r.HasWork(), "after %d turns", turn)
		a.turn()
	}

	// Two are then answered, and two continue as scans.
	require.Equal(t, 2, a.ok[1])
	require.Len(t, r.jobs.pools[scanPool].queued, 2)
}

// Payments before and during the count neither void an admitted audit nor change its result.
func TestAuditOutlastsPayments(t *testing.T) {
	b, r, n := waitingAudit(t)

	// Deposits of 50 arrive while the audit waits. A first check follows them.
	batch := transfers{firstID: 1 << 20, count: 50, from: shard.World, to: 1, amount: 1}
	b.ask(b.leader(1), transferOf(batch.records()...))
	b.replies[0] = nil
	b.tick(keepaliveTicks)
	require.NotEmpty(t, b.replies[0], "the auditor gets no keepalive, so it would repeat its request")
	check := b.send(b.leader(1), &wire.AdminRequest{Kind: wire.AdminCheck})
	applied, _ := r.state.Applied()

	// Another 50 arrive after the count's first slice. A second check follows them.
	r.options.Limits.CountSlice = 100
	r.recounts.pauseUntil = 0
	newAsker(b, b.leader(1)).turn()
	more := transfers{firstID: 1 << 21, count: 50, from: shard.World, to: 2, amount: 1}
	deposit := ledger.Command{Kind: ledger.CmdTransfer, Records: more.records()}
	r.state.Apply(applied+1, r.Group.Term(), &ledger.Entry{Commands: []ledger.Command{deposit}})
	later := b.send(b.leader(1), &wire.AdminRequest{Kind: wire.AdminCheck})

	// Each answer has the totals of its own moment.
	audit := decodeBody[serverapi.ShardAudit](t, b.onlyReply(n))
	first := decodeBody[serverapi.ServerCheck](t, b.onlyReply(check))
	second := decodeBody[serverapi.ServerCheck](t, b.onlyReply(later))
	var got []string
	for _, total := range slices.Concat(audit.Totals, first.Totals, second.Totals) {
		got = append(got, total.Customers+total.Bank)
	}
	require.Equal(t, []string{"10000-10000", "10050-10050", "10100-10100"}, got)
	require.Equal(t, applied, first.Applied)
	require.Equal(t, applied, first.Hash.Index)
	require.NotEqual(t, second.Hash.State, first.Hash.State)
}

func TestAuditEndsWithItsState(t *testing.T) {
	t.Run("split", func(t *testing.T) {
		b, r, n := waitingAudit(t)
		b.split(1)
		r.recounts.pauseUntil = 0
		b.settle()
		b.wantWrongShard("the audit", b.onlyReply(n), 2)
	})
	t.Run("installed checkpoint", func(t *testing.T) {
		b, r, n := waitingAudit(t)
		b.take(b.leader(1), r.Retire())
		require.Equal(t, wire.StatusBusy, b.onlyReply(n).Status)
	})
}

// One caller cannot fill the queue, and cannot keep a large shard counting.
func TestAccountCountsAreRateLimited(t *testing.T) {
	b, r, _ := waitingAudit(t)
	a := newAsker(b, b.leader(1))
	r.CloseConn(1)

	// One caller gets half of the queue.
	for range maxCountWaiters {
		r.recount(call{conn: 2, request: 1}, func(*ledger.Count) {})
	}
	a.turn()
	n := len(r.recounts.waiting)
	require.Equal(t, maxCountWaiters/2, n)
	require.NotZero(t, a.refused[2])

	// After the count of a large shard has begun, the next one waits for two ticks.
	g := r.genesis()
	g.Map, _ = shard.NewMap([]shard.Assignment{{Shard: 1, Range: shard.Range{First: 1, Last: 2 * accountsPerPauseTick}}})
	large := ledger.New(1)
	large.Apply(1, 1, &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdGenesis, Genesis: g}}})
	now := r.recounts.pauseUntil
	r.recounts.step(large, now, countSlice)
	r.recount(call{conn: 2, request: 2}, func(*ledger.Count) {})
	require.False(t, r.recounts.ready(now+1))
	require.True(t, r.recounts.ready(now+2))
}

// A balance that changes in memory, without an entry, shows in the audit and in the check.
func TestCorruptedBalanceIsCounted(t *testing.T) {
	b, r, n := waitingAudit(t)

	// Add one unit to an account, through the ledger's private fields.
	slot := reflect.ValueOf(r.state).Elem().FieldByName("accounts").FieldByName("chunks").Index(0).FieldByName("slots").Index(700)
	(*ledger.Account)(slot.FieldByName("Account").Addr().UnsafePointer()).CreditsPosted.Lo++
	r.options.Limits.CountSlice = 64
	r.recounts.pauseUntil = 0

	// The check and the audit both find one unit too many.
	check := decodeBody[serverapi.ServerCheck](t, b.ask(b.leader(1), &wire.AdminRequest{Kind: wire.AdminCheck}))
	audit := decodeBody[serverapi.ShardAudit](t, b.onlyReply(n))
	for _, total := range []serverapi.Total{check.Totals[0], audit.Totals[0]} {
		require.Equal(t, "10001", total.Customers)
		require.Equal(t, "-10000", total.Bank)
	}
}

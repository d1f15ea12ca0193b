package replica

import (
	"reflect"
	"slices"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// runAuditScans runs jobs until no audit waits for one. Other tests run their jobs themselves.
func runAuditScans(r *Replica) {
	forAudit := func(j *Job) bool { return len(j.calls) > 0 && j.lane.kind == auditScan }
	for slices.ContainsFunc(r.jobs.queued, forAudit) {
		j := r.NextJob()
		j.Run()
		r.JobDone(j)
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
	if err != nil {
		t.Fatalf("%v: %+v", err, reply)
	}
	return v
}

// Every request that needs the sum of all accounts waits for one shared count, a slice per turn.
func TestAccountsAreCountedInSlices(t *testing.T) {
	b, r, _ := waitingAudit(t)
	b.call(b.leader(1), &wire.AdminRequest{Kind: wire.AdminCheck})
	b.call(b.leader(1), &wire.QueryRequest{Kind: query.PastTotals.Number, Text: "0"})
	b.call(b.leader(1), &wire.QueryRequest{Kind: query.Decimals.Number, Limit: 1})
	b.tick(1)
	r.options.Limits.CountSlice = 100
	r.recounts.pauseUntil = 0
	a := newAsker(b, b.leader(1))
	for turn := range 11 { // for 1,000 customers and @world
		if n := len(r.recounts.calls()); n != 4 || !r.HasWork() {
			t.Fatalf("%d requests wait after %d turns, want 4", n, turn)
		}
		a.turn()
	}
	if a.ok[1] != 2 || len(r.jobs.queued) != 2 {
		t.Errorf("%d answers and %d scans, want 2 of each", a.ok[1], len(r.jobs.queued))
	}
}

// Payments before and during the count neither void an admitted audit nor change its result.
func TestAuditOutlastsPayments(t *testing.T) {
	b, r, n := waitingAudit(t)
	b.ask(b.leader(1), &wire.TransferRequest{Records: manyTransfers(1<<20, 50, shard.World, 1, 1)})
	b.replies[0] = nil
	b.tick(keepaliveTicks)
	if len(b.replies[0]) == 0 {
		t.Error("the auditor gets no keepalive, so it would repeat its request")
	}
	check := b.send(b.leader(1), &wire.AdminRequest{Kind: wire.AdminCheck})
	applied, _ := r.state.Applied()
	r.options.Limits.CountSlice = 100
	r.recounts.pauseUntil = 0
	newAsker(b, b.leader(1)).turn()
	deposit := ledger.Command{Kind: ledger.CmdTransfer, Records: manyTransfers(1<<21, 50, shard.World, 2, 1)}
	r.state.Apply(applied+1, r.Group.Term(), &ledger.Entry{Commands: []ledger.Command{deposit}})
	later := b.send(b.leader(1), &wire.AdminRequest{Kind: wire.AdminCheck})

	audit := decodeBody[serverapi.ShardAudit](t, b.onlyReply(n))
	first := decodeBody[serverapi.ServerCheck](t, b.onlyReply(check))
	second := decodeBody[serverapi.ServerCheck](t, b.onlyReply(later))
	var got []string
	for _, total := range slices.Concat(audit.Totals, first.Totals, second.Totals) {
		got = append(got, total.Customers+total.Bank)
	}
	if want := []string{"10000-10000", "10050-10050", "10100-10100"}; !slices.Equal(got, want) {
		t.Errorf("totals %v, want %v", got, want)
	}
	if first.Applied != applied || first.Hash.Index != applied || first.Hash.State == second.Hash.State {
		t.Errorf("the check is not as of entry %d: %+v", applied, first)
	}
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
		if reply := b.onlyReply(n); reply.Status != wire.StatusBusy {
			t.Errorf("got %+v, want BUSY", reply)
		}
	})
}

// One caller cannot fill the queue, and cannot keep a large shard counting.
func TestAccountCountsAreRateLimited(t *testing.T) {
	b, r, _ := waitingAudit(t)
	a := newAsker(b, b.leader(1))
	r.CloseConn(1)
	for range maxCountWaiters {
		r.recount(call{conn: 2, request: 1}, func(*ledger.Count) {})
	}
	a.turn()
	if n := len(r.recounts.waiting); n != maxCountWaiters/2 || a.refused[2] == 0 {
		t.Fatalf("%d requests wait, refused %v", n, a.refused)
	}
	g := r.genesis()
	g.Map, _ = shard.NewMap([]shard.Assignment{{Shard: 1, Range: shard.Range{First: 1, Last: 2 * accountsPerPauseTick}}})
	large := ledger.New(1)
	large.Apply(1, 1, &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdGenesis, Genesis: g}}})
	now := r.recounts.pauseUntil
	r.recounts.step(large, now, countSlice)
	r.recount(call{conn: 2, request: 2}, func(*ledger.Count) {})
	if r.recounts.ready(now+1) || !r.recounts.ready(now+2) {
		t.Errorf("the next count waits %d ticks, want 2", r.recounts.pauseUntil-now)
	}
}

// A balance that changes in memory, without an entry, shows in the audit and in the check.
func TestCorruptedBalanceIsCounted(t *testing.T) {
	b, r, n := waitingAudit(t)
	slot := reflect.ValueOf(r.state).Elem().FieldByName("accounts").FieldByName("chunks").Index(0).FieldByName("slots").Index(700)
	(*ledger.Account)(slot.FieldByName("Account").Addr().UnsafePointer()).CreditsPosted.Lo++
	r.options.Limits.CountSlice = 64
	r.recounts.pauseUntil = 0
	check := decodeBody[serverapi.ServerCheck](t, b.ask(b.leader(1), &wire.AdminRequest{Kind: wire.AdminCheck}))
	audit := decodeBody[serverapi.ShardAudit](t, b.onlyReply(n))
	for _, total := range []serverapi.Total{check.Totals[0], audit.Totals[0]} {
		if total.Customers != "10001" || total.Bank != "-10000" {
			t.Errorf("got %+v, want one unit too many", total)
		}
	}
}

package eventloop

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

func transfers(ops ...ledger.Operation) *wire.TransferRequest {
	return &wire.TransferRequest{Records: slices.Concat(ops...)}
}

func oldIDs() (ids []ledger.TransferID) {
	for n := range coldItems {
		ids = append(ids, coldID(coldPayment, n))
	}
	return ids
}

// paymentBetween returns a payment with an id that is certainly new.
func paymentBetween(from, to shard.Account, amount uint64) ledger.Operation {
	return ledger.Operation{ledger.Transfer{ID: coldID(newPayment, int(from)), Debit: from, Credit: to, Amount: ledger.Units(amount)}.Record()}
}

func (s *coldSite) wantNoReadsInLoops() {
	s.t.Helper()
	for id, n := range s.nodes {
		require.Zero(s.t, n.reads.inLoop, "server %s", id)
	}
}

func TestOldPaymentsGetTheAnswersOfApplyWithoutAnEntry(t *testing.T) {
	s := newColdSite(t)
	paid, refused := paymentBetween(100, 101, 1), paymentBetween(102, 103, 2*siteOpening)
	cancelled := paymentBetween(104, 105, 1)
	hold := ledger.Operation{ledger.Transfer{ID: coldID(newPayment, 0), Kind: ledger.KindHold, Debit: 7, Credit: 8, Amount: ledger.Units(5), UserData: 1000}.Record()}
	s.propose(slices.Concat(paid.WithText("first"), refused, hold))
	s.commit(ledger.Command{Kind: ledger.CmdCancel, Cancels: []ledger.TransferID{cancelled.ID()}})
	batch := []ledger.Operation{paid.WithText("first"), paid.WithText("other"), paymentBetween(100, 101, 2), refused, cancelled, hold}

	// While the rows are in memory, apply answers.
	entries := s.lead.lastIndex()
	s.request(transfers(batch...))
	want := s.results()
	require.Len(t, want, len(batch))
	require.NotZero(t, want[0].TimeNs, "the mark of a duplicate")
	require.Equal(t, entries+1, s.lead.lastIndex())

	// Once they are on disk, jobs do.
	s.fill(3000)
	s.tick(20)
	entries = s.lead.lastIndex()
	s.request(transfers(batch...))
	require.Equal(t, want, s.results())
	require.Equal(t, entries, s.lead.lastIndex())
	s.wantNoReadsInLoops()
}

func TestRequestsWithOldIDsReadNothingInTheLoop(t *testing.T) {
	s := newColdSite(t)
	var payments []ledger.Operation
	var inquiries []wire.Inquiry
	var outcomes []txn.Vote
	for n, id := range oldIDs() {
		payments = append(payments, coldOperation(coldPayment, n))
		inquiries = append(inquiries, wire.Inquiry{ID: id, Digest: payments[n].Digest(), Participants: []shard.ID{1}})
		outcomes = append(outcomes, txn.Vote{ID: id, Digest: payments[n].Digest(), Fact: ledger.FactCommitted})
	}
	again := transfers(payments...)
	again.Again = true
	for name, c := range map[string]struct {
		request wire.Message
		results int
	}{
		"payments":           {transfers(payments...), coldItems},
		"a copy of payments": {again, 0}, // they are reported as runs
		"id check":           {&wire.StatusRequest{IDs: oldIDs(), Lookup: true}, coldItems},
		"status":             {&wire.StatusRequest{IDs: oldIDs()}, coldItems},
		"inquiry":            {&wire.InquireRequest{Poison: true, Items: inquiries}, coldItems},
		"finish":             {&wire.FinishRequest{Blocks: []txn.Block{s.keys.SignAt(1, shard.FirstVersion, txn.Stamp{}, outcomes)}}, 0},
	} {
		t.Log(name)
		s.wantReply(s.request(c.request), wire.StatusOK, "")
		require.Len(t, s.results(), c.results)
		require.GreaterOrEqual(t, s.lead.reads.inJobs, coldItems)
		s.wantNoReadsInLoops()
	}
}

func TestOnlyDependentItemsWaitForALookup(t *testing.T) {
	s := newColdSite(t)
	payer, _ := s.lead.state().Account(3)
	spendsRefund := paymentBetween(3, 100, payer.Balance().Uint64()+1)
	unrelated := paymentBetween(200, 201, 1)
	s.holdJobs = true
	s.request(transfers(refundNumber(coldItems), spendsRefund, unrelated))
	require.Equal(t, ledger.Committed, s.stateOf(unrelated.ID()))
	require.Equal(t, ledger.None, s.stateOf(spendsRefund.ID()))

	// The caller gets keepalives meanwhile.
	s.replies = 0
	s.tick(10)
	require.GreaterOrEqual(t, s.replies, 4)

	s.runHeld()
	s.finishHeld()
	require.Equal(t, ledger.Committed, s.stateOf(spendsRefund.ID()))
}

func TestWaitingItemIsAdmittedAgain(t *testing.T) {
	refund := refundNumber(coldItems)
	fillDisksDuring := func(t *testing.T, m wire.Message) *coldSite {
		s := newColdSite(t)
		s.holdJobs = true
		s.request(m)
		for _, n := range s.nodes {
			n.group().SetDisk(1, 1<<40)
		}
		s.tick(5)
		s.runHeld()
		s.finishHeld()
		require.Equal(t, ledger.None, s.stateOf(refund.ID()))
		return s
	}
	t.Run("alone, it gets a status", func(t *testing.T) {
		s := fillDisksDuring(t, transfers(refund))
		require.Equal(t, wire.StatusBusy, s.reply.Status)
	})
	t.Run("beside an item in the log, it gets a result", func(t *testing.T) {
		s := fillDisksDuring(t, transfers(refund, paymentBetween(200, 201, 1)))
		require.Equal(t, []wire.Result{{Code: ledger.ResultDefer, Reason: ledger.ReasonTimedOut}}, s.results())
	})
}

func TestWaitingCaptureIsAdmittedOnFullDisks(t *testing.T) {
	s := newColdSite(t)
	for _, n := range s.nodes {
		n.group().SetDisk(3<<29, 1<<40)
	}
	s.tick(5)

	// The capture waits behind an old payment of its payer. The refund before it is in another group,
	// and the last payment does not wait.
	hold, _ := s.lead.state().Hold(coldID(coldHold, 1))
	capture := ledger.Transfer{ID: coldID(newPayment, 5), Kind: ledger.KindCapture, Debit: 5, Credit: 6, Amount: ledger.Units(1), UserData: hold.Row + 1}
	old := ledger.Transfer{ID: coldID(coldCapture, 0), Debit: 5, Credit: 6, Amount: ledger.Units(1)}
	refund, payment := refundNumber(coldItems), paymentBetween(200, 201, 1)
	batch := []ledger.Operation{refund}
	for n := range coldItems {
		batch = append(batch, coldOperation(coldPayment, n))
	}
	s.request(transfers(append(batch, ledger.Operation{old.Record()}, ledger.Operation{capture.Record()}, payment)...))
	s.tick(5)

	require.Equal(t, ledger.Committed, s.stateOf(capture.ID))
	require.Equal(t, ledger.None, s.stateOf(refund.ID()))
	require.Equal(t, ledger.None, s.stateOf(payment.ID()))
	require.Equal(t, wire.StatusOK, s.reply.Status)
}

func TestWaitingItemEndsWithTheLeadership(t *testing.T) {
	s := newColdSite(t)
	refund := refundNumber(coldItems)
	s.holdJobs = true
	s.request(transfers(refund))
	s.isolate(s.lead.id)
	s.tick(60)
	require.Equal(t, wire.StatusNotLeader, s.reply.Status)

	// That status promises that the item is never applied.
	s.drop = nil
	s.runHeld()
	s.finishHeld()
	s.tick(60)
	require.Equal(t, ledger.None, s.stateOf(refund.ID()))
}

func TestOldRefundsArePaced(t *testing.T) {
	s := newColdSite(t)
	var refunds []ledger.Operation
	for n := range coldItems {
		refund, _ := ledger.NewRefund(coldID(newPayment, n), coldOperation(coldPayment, n), []ledger.Amount{ledger.Units(1)})
		refunds = append(refunds, refund)
	}
	s.request(transfers(refunds...))
	s.tick(1)

	// Each is answered, and no entry has more than 16 and the rest of a group.
	perEntry := map[uint64]int{}
	for _, refund := range refunds {
		o, _ := s.lead.state().Lookup(refund.ID())
		require.Equal(t, ledger.Committed, o.State)
		perEntry[o.Index]++
		require.Less(t, perEntry[o.Index], 20)
	}
}

func TestIDCheckDoesNotQueueBehindOtherReads(t *testing.T) {
	s := newColdSite(t)
	s.holdJobs = true
	for n := range 20 {
		s.request(strong(query.Statement, query.StatementArgs{Account: 1, Limit: 20}))
		s.request(transfers(coldOperation(coldPayment, n)))
	}
	s.holdJobs = false // the jobs that were held stay so
	s.request(&wire.StatusRequest{IDs: oldIDs(), Lookup: true})
	require.Len(t, s.results(), coldItems)
}

// A client looks up a hold before it captures it, and a payment before it refunds it.
func TestLookupsDoNotQueueBehindPages(t *testing.T) {
	s := newColdSite(t)
	s.holdJobs = true
	for range 20 {
		s.request(strong(query.Statement, query.StatementArgs{Account: 1, Limit: 20}))
	}
	s.holdJobs = false
	s.wantReply(s.request(strong(query.Holds, query.HoldsArgs{ID: coldID(coldHold, 1)})), wire.StatusOK, "")
	s.wantReply(s.request(strong(query.Refunds, query.ByID{ID: coldID(coldPayment, 1)})), wire.StatusOK, "")
}

func TestIDCheckGetsKeepalivesAndOneReply(t *testing.T) {
	s := newColdSite(t)
	s.holdJobs = true
	s.request(&wire.StatusRequest{IDs: oldIDs(), Lookup: true})
	s.replies = 0
	s.tick(10)
	require.GreaterOrEqual(t, s.replies, 4)
	require.Empty(t, s.answers)

	// A client would take the ids that a partial reply lacks for unused.
	s.runHeld()
	s.finishHeld()
	require.Len(t, s.answers, 1)
	require.Len(t, s.results(), coldItems)
}

func TestPrefetchDoesNotHideAnIDThatWasUsedSince(t *testing.T) {
	s := newColdSite(t)
	numbered := func(n byte) ledger.Record {
		return ledger.Transfer{ID: ledger.TransferID{0: 3, 15: n}, Debit: 100, Credit: 101, Amount: ledger.Units(1)}.Record()
	}

	// Only the table can show that an id between those of a counter is unused.
	unused := numbered(100)
	for n := range byte(255) {
		if numbered(n) != unused {
			s.propose([]ledger.Record{numbered(n)})
		}
	}
	s.holdJobs = true
	s.request(strong(query.Transfer, query.ByID{ID: unused.ID()}))
	s.runHeld()

	// The id is used, and then leaves the memory of the index.
	s.propose([]ledger.Record{unused})
	s.fill(200)
	s.finishHeld()
	require.Contains(t, string(s.reply.Body), `"committed"`)
}

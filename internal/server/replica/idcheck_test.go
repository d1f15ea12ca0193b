package replica

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// payOnC1 is the payment that the tests of the id check send.
var payOnC1 = transfer{id: 1, from: 3, to: 4, amount: 1}

// ticketOfC1 returns the present ticket of C1's leader.
func (b *bank) ticketOfC1() wire.Ticket {
	b.t.Helper()
	return b.ask(b.leader(1), &wire.StatusRequest{IDs: []ledger.TransferID{id(99)}}).Ticket
}

func withTicket(t wire.Ticket, x transfer) *wire.TransferRequest {
	m := transferOf(x.record())
	m.Tickets.Set(0, t)
	return m
}

func lookupOf(ids ...ledger.TransferID) *wire.StatusRequest {
	return &wire.StatusRequest{IDs: ids, Lookup: true}
}

func wantStale(t *testing.T, r *wire.Reply) {
	t.Helper()
	require.Len(t, r.Results, 1, resultText(r))
	require.True(t, r.Results[0].Code == ledger.ResultStale, resultText(r))
}

// numberedIDs returns count ids that no other helper makes.
func numberedIDs(first, count int) []ledger.TransferID {
	ids := make([]ledger.TransferID, count)
	for i := range ids {
		ids[i][0] = 1
		binary.BigEndian.PutUint64(ids[i][8:], uint64(first+i))
	}
	return ids
}

func TestLookupMakesAnEarlierTicketStale(t *testing.T) {
	b := newBank(t).boot()
	ticket := b.ticketOfC1()
	b.ask(b.leader(1), lookupOf(id(1)))

	refusal := b.ask(b.leader(1), withTicket(ticket, payOnC1))
	wantStale(t, refusal)

	// The refusal has not used up the id, and its own ticket is valid.
	wantResult(t, b.ask(b.leader(1), withTicket(refusal.Ticket, payOnC1)), "committed")
}

func TestEachItemIsJudgedByItsOwnTicket(t *testing.T) {
	b := newBank(t).boot()
	before := b.ticketOfC1()
	after := b.ask(b.leader(1), lookupOf(id(1), id(2), id(3))).Ticket
	m := transferOf()
	for i, ticket := range []wire.Ticket{after, before, {}, before} {
		m.Records = append(m.Records, transfer{id: byte(1 + i), from: 3, to: 4, amount: 1}.record())
		m.Tickets.Set(i, ticket)
	}

	n := b.call(b.leader(1), m)
	b.settle()

	// The third item has no ticket, and the id of the fourth was not looked up.
	require.Len(t, b.replies[n], 2)
	wantStale(t, b.replies[n][0])
	require.Equal(t, []wire.Run{{First: 0, Count: 1}, {First: 2, Count: 2}}, b.replies[n][1].Committed)
}

func TestTicketThatTheLeaderHasNotIssuedIsStale(t *testing.T) {
	b := newBank(t).boot()
	earlier := b.ticketOfC1()
	b.kill(b.leader(1))
	b.waitLeaders(1)
	future := b.ticketOfC1()
	future.Count++

	for _, ticket := range []wire.Ticket{earlier, future, wire.InvalidTicket()} {
		wantStale(t, b.ask(b.leader(1), withTicket(ticket, payOnC1)))
	}
}

// A token that cannot pay must not be able to delay the payments of others.
func TestReadOnlyLookupLeavesNoMark(t *testing.T) {
	b := newBank(t).boot()
	ticket := b.ticketOfC1()
	m := &wire.StatusRequest{Request: 1000, Shard: 1, Placement: b.version, IDs: []ledger.TransferID{id(1)}, Lookup: true}
	m.ReadOnly = true
	b.replicas[b.leader(1)].StepClient(1, m)
	b.settle()
	b.onlyReply(1000)

	wantResult(t, b.ask(b.leader(1), withTicket(ticket, payOnC1)), "committed")
}

// proposeBehindLookups lets the leader of C1 confirm the read index of some lookups while a payment is
// not committed yet. It returns the requests of the lookups.
func (b *bank) proposeBehindLookups(lookups ...*wire.StatusRequest) (calls []uint64) {
	lead := b.leader(1)
	ticket := b.ticketOfC1()
	for _, m := range lookups {
		calls = append(calls, b.call(lead, m))
	}
	b.call(lead, withTicket(ticket, payOnC1))
	record := payOnC1.record()
	b.drop = func(l envelope) bool { return bytes.Contains(wire.Append(nil, l.m), record[:]) }
	b.settle()
	b.tick(2) // these heartbeats travel without the entry
	return calls
}

func TestLookupWaitsOnlyForAProposalWithItsID(t *testing.T) {
	b := newBank(t).boot()
	calls := b.proposeBehindLookups(lookupOf(id(7), id(1)), lookupOf(id(7)))

	b.wantNoReply("the lookup of the proposed id", calls[0])
	require.Empty(t, b.onlyReply(calls[1]).Results)

	// Once the payment is applied, the lookup finds it.
	b.drop = nil
	b.tick(3)
	found := b.onlyReply(calls[0]).Results
	require.Len(t, found, 1)
	require.Equal(t, ledger.Committed, found[0].State)
}

// The next leader may still commit the payment, so the lookup must not report its id as unused.
func TestWaitingLookupFailsWithItsLeader(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	calls := b.proposeBehindLookups(lookupOf(id(1)))

	b.cut[lead] = true
	b.tick(60)

	require.Equal(t, wire.StatusNotLeader, b.onlyReply(calls[0]).Status)
}

func TestLookupStopsADeferredPayment(t *testing.T) {
	b := newBank(t).boot()
	b.prepare(1, transfer{id: 2, from: 3, to: 1003, amount: 10}.record())
	b.ask(b.leader(2), &wire.CancelRequest{IDs: []ledger.TransferID{id(2)}}) // frees the money of account 3
	b.dropInquiries()
	deferred := b.call(b.leader(1), withTicket(b.ticketOfC1(), payOnC1))
	b.settle()
	b.wantNoReply("a deferred payment", deferred)

	require.Empty(t, b.ask(b.leader(1), lookupOf(id(1))).Results)
	b.drop = nil
	b.tick(20)

	wantStale(t, b.onlyReply(deferred))
}

func TestTicketIsStaleOnceLaterMarksAreDiscarded(t *testing.T) {
	b := newBank(t).boot()
	ticket := b.ticketOfC1()
	b.ask(b.leader(1), lookupOf(id(1)))
	b.tick(markTicks + 1)

	require.Empty(t, b.replicas[b.leader(1)].lead.marks.tables)
	wantStale(t, b.ask(b.leader(1), withTicket(ticket, payOnC1)))
}

// A token sends lookups as fast as its allowance lets it, while another caller's check takes 3 s.
func TestFloodOfLookupsKeepsOtherTicketsValid(t *testing.T) {
	if testing.Short() {
		t.Skip("looks up two million ids")
	}
	b := newBank(t).boot()
	lead := b.replicas[b.leader(1)]
	ticket := b.ticketOfC1()
	const ticks = 60
	for sent := 0; lead.lead.marks.count < ticks*idWork*unknownIDsWork*9/10; b.tick(1) {
		for len(lead.queries.conns()) == 0 { // until the allowance is used up
			b.call(b.leader(1), lookupOf(numberedIDs(sent, wire.MaxLookedUp)...))
			sent += wire.MaxLookedUp
			b.settle()
		}
	}

	require.Less(t, len(lead.lead.marks.tables), 64, "each payment searches the tables")
	wantResult(t, b.ask(b.leader(1), withTicket(ticket, payOnC1)), "committed")
}

// TestMarksAgainstAList compares the marks with a list of all lookups and their ticks.
func TestMarksAgainstAList(t *testing.T) {
	ids := numberedIDs(0, 3*minMarks)
	rapid.Check(t, func(t *rapid.T) {
		m := newMarks()
		var marked []ledger.TransferID
		var ticks []uint64
		now := uint64(0)
		t.Repeat(map[string]func(*rapid.T){
			"look up": func(t *rapid.T) {
				first := rapid.IntRange(0, 2*minMarks).Draw(t, "first")
				for _, id := range ids[first:][:rapid.SampledFrom([]int{1, 100, minMarks}).Draw(t, "count")] {
					m.add(m.hash.Of(&id), now)
					marked = append(marked, id)
					ticks = append(ticks, now)
				}
			},
			"wait": func(t *rapid.T) {
				now += rapid.Uint64Range(1, markTicks).Draw(t, "ticks")
				m.expire(now)
			},
			"": func(t *rapid.T) {
				count := rapid.IntRange(0, len(marked)).Draw(t, "count")
				id := rapid.SampledFrom(ids).Draw(t, "id")
				want := slices.Contains(marked[count:], id)
				// A ticket may also be stale if a later mark is old enough to be discarded.
				if want || count == len(marked) || now <= ticks[count]+markTicks {
					require.Equal(t, want, m.since(uint64(count), id))
				}
			},
		})
	})
}

package replica

import "testing"

// A lookup waits only for the proposals that it has found. It would miss a payment that was
// proposed during that wait, so its marks must already refuse one.
func TestWaitingLookupHasMarkedItsIDs(t *testing.T) {
	b := newBank(t).boot()
	ticket := b.ticketOfC1()
	calls := b.proposeBehindLookups(lookupOf(id(1), id(2)))
	b.wantNoReply("the lookup of the proposed id", calls[0])

	payment := b.call(b.leader(1), withTicket(ticket, transfer{id: 2, from: 5, to: 6, amount: 1}))
	b.settle()

	wantStale(t, b.onlyReply(payment))
}

// A client with the table from before a split would not ask the child, which may have paid the id.
func TestLookupUnderAnOlderTableIsRefused(t *testing.T) {
	b := newBank(t).boot()
	b.proposeSplit()
	b.tick(2)

	reply := b.ask(b.leader(1), lookupOf(id(1)))

	b.wantWrongShard("a lookup after SPLIT", reply, 2)
}

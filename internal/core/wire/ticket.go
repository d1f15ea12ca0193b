package wire

import (
	"sort"

	"raftbank/internal/core/ledger"
)

// A frame of version 10 is a frame of version 9 followed by the Tickets of a TRANSFER or a PREPARE,
// or a frame of version 8 followed by the Ticket of a Reply. Only a message with a ticket has that
// version, and only a program of protocolTickets gets it.

// TicketsVersion is the frame version of a message with tickets.
const TicketsVersion = 10

// A Ticket names a moment at a shard's leader: its full Raft term, and how many ids it had looked
// up in that term. The leader proposes a payment only if its id has not been looked up since its
// ticket (docs/internals/protocol/ids.md, "The id check").
//
// The zero Ticket means that there is none. A payment without a ticket is proposed unchecked.
type Ticket struct{ Term, Count uint64 }

// InvalidTicket returns a ticket that every leader finds stale.
func InvalidTicket() Ticket { return Ticket{Count: 1} }

// Tickets has a ticket for each item of a request, as runs of items in ascending order.
type Tickets []TicketRun

// TicketRun is the ticket of the items from First to the start of the next run.
type TicketRun struct {
	First  uint32
	Ticket Ticket
}

// Set gives a ticket to an item and all later ones. Call it in the order of the items.
func (ts *Tickets) Set(item int, t Ticket) {
	var last Ticket
	if n := len(*ts); n > 0 {
		last = (*ts)[n-1].Ticket
	}
	if t != last {
		*ts = append(*ts, TicketRun{uint32(item), t})
	}
}

// At returns the ticket of an item.
func (ts Tickets) At(item uint32) Ticket {
	n := len(ts)
	if n > 0 && ts[n-1].First > item {
		n = sort.Search(n, func(i int) bool { return ts[i].First > item })
	}
	if n == 0 {
		return Ticket{}
	}
	return ts[n-1].Ticket
}

// StaleResult returns the result for an item whose ticket is stale. It promises that this copy is
// never applied.
func StaleResult() *ledger.Result {
	return &ledger.Result{Code: ledger.ResultDefer, Reason: ledger.ReasonIDConflict}
}

// IsStale reports whether the result is a StaleResult.
func (r *Result) IsStale() bool {
	return r.Code == ledger.ResultDefer && r.Reason == ledger.ReasonIDConflict
}

// ticketsOf returns the tickets of a request, or nil for a message that cannot have any.
func ticketsOf(m Message) *Tickets {
	switch m := m.(type) {
	case *TransferRequest:
		return &m.Tickets
	case *PrepareRequest:
		return &m.Tickets
	}
	return nil
}

// hasTicket reports whether a message needs TicketsVersion.
func hasTicket(m Message) bool {
	if reply, ok := m.(*Reply); ok {
		return reply.Ticket != Ticket{}
	}
	ts := ticketsOf(m)
	return ts != nil && len(*ts) > 0
}

func appendTicket(b []byte, t Ticket) []byte { return appendU64(appendU64(b, t.Term), t.Count) }

func (r *reader) ticket() Ticket { return Ticket{Term: r.Uint64(), Count: r.Uint64()} }

// appendTickets appends what TicketsVersion adds to a message.
func appendTickets(b []byte, m Message) []byte {
	if reply, ok := m.(*Reply); ok {
		return appendTicket(b, reply.Ticket)
	}
	ts := *ticketsOf(m)
	b = appendU32(b, uint32(len(ts)))
	for _, run := range ts {
		b = appendTicket(appendU32(b, run.First), run.Ticket)
	}
	return b
}

// ticketRunBytes is the size of an encoded TicketRun.
const ticketRunBytes = 4 + 2*8

// tickets reads what appendTickets wrote.
func (r *reader) tickets(m Message) {
	if reply, ok := m.(*Reply); ok {
		reply.Ticket = r.ticket()
	}
	ts := ticketsOf(m)
	if ts == nil {
		return
	}
	for i := range r.count(ticketRunBytes, MaxBatch) {
		*ts = append(*ts, TicketRun{First: r.Uint32(), Ticket: r.ticket()})
		if i > 0 && (*ts)[i].First <= (*ts)[i-1].First {
			r.Invalid("the tickets are out of order")
		}
	}
}

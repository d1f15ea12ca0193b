package wire

import "sort"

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

package bank

import "raftbank/client"

// Details is what a sender gives a payment besides its id and its parts. The shapes of a payment
// embed it or one of its halves, so that a field that is added here reaches all of them.
type Details struct {
	SenderText
	Terms
	Actor client.Actor `json:"actor,omitzero"` // only of a stored payment, and not in the answer to a request
}

// SenderText is the text of a payment or a hold. It can be erased.
type SenderText struct {
	Reference string            `json:"reference,omitempty"`
	Date      string            `json:"date,omitempty"`
	Metadata  map[string]string `json:"metadata,omitempty"`
}

// Terms are the choices for a whole payment that need the right accounts. See client.Transfer.
type Terms struct {
	EffectiveDate string `json:"effective_date,omitempty" doc:"The day in whose books the transfer counts, if its sender gave one."`
	Overdraw      bool   `json:"overdraw,omitempty" doc:"True if the transfer was sent without a check of the payer's funds."`
	Forced        bool   `json:"forced,omitempty"`
}

func senderText(n *client.Note) SenderText { return SenderText{n.Reference, n.Date, n.Metadata} }

func requestDetails(t *client.Transfer) Details {
	return Details{SenderText: senderText(&t.Note), Terms: Terms{t.EffectiveDate, t.Overdraw, t.Force}}
}

func storedDetails(note client.Note, t client.Terms) Details {
	return Details{senderText(&note), Terms{t.EffectiveDate, t.Overdraw, t.Forced}, t.Actor}
}

// EventDetails returns the details of an event's payment.
func EventDetails(e *client.Event) Details {
	return Details{senderText(&e.Note), Terms{e.EffectiveDate, e.Overdraw, e.Forced}, e.Actor}
}

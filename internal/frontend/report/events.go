package report

import (
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
)

// AccountChanges are the versions of an account, newest first.
type AccountChanges struct {
	Account string                 `json:"account"`
	Changes []client.AccountChange `json:"changes"`
	Next    string                 `json:"next,omitempty"` // the cursor of the next page
	Error   *client.Error          `json:"error,omitempty"`
}

// Events are the events after a position.
type Events struct {
	Events  []Event            `json:"events"`
	Next    string             `json:"next"`              // the position to continue from
	Silent  []string           `json:"silent,omitempty"`  // clusters whose events are missing so far
	Waiting []client.EventWait `json:"waiting,omitempty"` // clusters whose next event needs a silent one
	Resume  string             `json:"resume,omitempty"`  // beside an error: where to continue after a restore
	Error   *client.Error      `json:"error,omitempty"`
}

// Event is one event. Which of Transfer, Hold, Account and Erased is set depends on its type.
type Event struct {
	ID       string                 `json:"id"`
	Type     client.EventType       `json:"type"`
	Time     time.Time              `json:"time"`
	After    string                 `json:"after"`
	Transfer *EventTransfer         `json:"transfer,omitempty"`
	Hold     *ListedHold            `json:"hold,omitempty"`
	EndedBy  string                 `json:"ended_by,omitempty"`
	Account  *client.ChangedAccount `json:"account,omitempty"`
	Erased   *client.ErasedText     `json:"erased,omitempty"`

	Adjustment *EventAdjustment `json:"adjustment,omitempty"`
	Actor      client.Actor     `json:"actor,omitzero"`
}

// EventTransfer is the transfer of an event.
type EventTransfer struct {
	Key   client.ID      `json:"key"`
	UUID  string         `json:"uuid,omitempty"` // the key as a UUID, unless a text id is stored
	Parts []client.Part  `json:"parts"`
	Total []client.Money `json:"total"`
	Hold  client.ID      `json:"hold,omitzero"`
	// RefundOf is the key of the payment that a refund pays back.
	RefundOf client.ID `json:"refund_of,omitzero"`
	client.Note
	bank.Terms
	Actor client.Actor `json:"actor,omitzero"`
}

// EventAdjustment is the adjustment of an event.
type EventAdjustment struct {
	client.AdjustmentInfo
	UUID string `json:"uuid,omitempty"` // the key as a UUID, unless a text id is stored
}

// EventOf converts an event of the client.
func EventOf(e *client.Event) Event {
	out := Event{ID: e.EventID, Type: e.Type, Time: e.Time, After: e.After, EndedBy: e.EndedBy, Account: e.Account, Erased: e.Erased}
	out.Actor = e.Actor
	if a := e.Adjustment; a != nil {
		note := client.ParseNote(a.Text)
		out.Adjustment = &EventAdjustment{AdjustmentInfo: *a, UUID: note.UUID(a.ID.String())}
	}
	if h := e.HoldInfo; h != nil {
		note := client.ParseNote(h.Text)
		out.Hold = &ListedHold{HoldInfo: *h, UUID: note.UUID(h.ID)}
	}
	if e.Type == client.EventCommitted {
		out.Transfer = &EventTransfer{Key: e.ID, UUID: e.Note.UUID(e.ID.String()), Parts: e.Parts, Total: client.TotalOf(e.Parts), Hold: e.Hold, RefundOf: e.RefundOf, Note: e.Note,
			Terms: bank.EventDetails(e).Terms, Actor: e.Actor}
	}
	return out
}

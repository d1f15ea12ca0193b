package report

import (
	"cmp"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
)

// Found is what find prints.
type Found struct {
	Results []FoundItem `json:"results"`
	Next    string      `json:"next,omitempty"` // the cursor of the next page
	client.Coverage
	Error *client.Error `json:"error,omitempty"`
}

// FoundItem is a payment or a hold.
type FoundItem struct {
	ID     string         `json:"id"` // as other commands accept it
	Key    string         `json:"key"`
	UUID   string         `json:"uuid,omitempty"`    // the key as a UUID, unless a text id is stored
	SentID string         `json:"sent_id,omitempty"` // the sender's own id, even if it has an owner
	Status string         `json:"status"`            // committed, in-doubt or aborted; of a hold, held, ended or declined
	Time   time.Time      `json:"time,omitzero"`     // when it committed, or was placed or declined
	Parts  []Part         `json:"parts"`
	Total  []client.Money `json:"total,omitempty"` // of a payment: what its accounts pay in net, per currency
	bank.Details
	Hold      string       `json:"hold,omitempty"`
	RefundOf  string       `json:"refund_of,omitempty"`
	EndedBy   string       `json:"ended_by,omitempty"`  // of a hold that has ended
	ExpiresAt time.Time    `json:"expires_at,omitzero"` // of a hold
	EndActor  client.Actor `json:"end_actor,omitzero"`  // of a hold that was released

	// These are set by --declined.
	Reason        client.Reason `json:"reason,omitempty"`
	ReasonAccount string        `json:"reason_account,omitempty"` // with --declined, of a transfer
	Requested     string        `json:"requested,omitempty"`      // with --declined, of a hold
	Available     string        `json:"available,omitempty"`      // with --declined, what the payer had if it lacked funds

	// These are set by --related.
	Refunds      []FoundItem `json:"refunds,omitempty"`       // with --related
	Captures     []FoundItem `json:"captures,omitempty"`      // with --related
	MoreCaptures string      `json:"more_captures,omitempty"` // the cursor of the older ones
}

// FoundPayment converts a payment that a search has found.
func FoundPayment(p *bank.Payment) FoundItem {
	out := FoundItem{ID: p.ID, Key: p.Key.String(), UUID: p.UUID, SentID: p.SentID, Status: string(p.Status), Time: cmp.Or(p.CommittedAt, p.RefusedAt), Total: p.Total,
		Details: p.Details, Hold: p.Hold, RefundOf: p.RefundOf, Reason: p.Reason, ReasonAccount: p.ReasonAccount, Available: p.Available}
	for _, x := range p.Parts {
		out.Parts = append(out.Parts, Part{From: x.From, To: x.To, Amount: x.Amount.String(), Currency: string(x.Currency)})
	}
	for _, r := range p.Refunds.Refunds {
		refund := FoundPayment(&bank.Payment{ID: r.ID, Key: r.Key, UUID: r.UUID, SentID: r.SentID, Status: r.Status, CommittedAt: r.CommittedAt, Parts: r.Parts, RefundOf: out.Key, Details: r.Details})
		out.Refunds = append(out.Refunds, refund)
	}
	return out
}

// FoundHold converts a hold that a search has found.
func FoundHold(h *bank.Hold) FoundItem {
	out := FoundItem{ID: h.ID, Key: h.Key, UUID: h.UUID, SentID: client.ParseNote(h.Info.Text).ID, Status: h.Status, EndedBy: h.EndedBy, Time: h.PlacedAt,
		Parts:      []Part{{From: h.From, To: h.To, Amount: h.Amount, Currency: h.Currency}},
		SenderText: h.SenderText, Forced: h.Forced, Actor: h.Actor,
		EndActor: h.EndActor, ExpiresAt: h.ExpiresAt, MoreCaptures: h.MoreCaptures}
	if !h.Info.Placed() {
		out.Time = h.RefusedAt
		out.Available = h.Available
		out.Reason, out.Requested = h.Reason, h.Requested
	}
	for i := range h.Captures {
		out.Captures = append(out.Captures, FoundPayment(&h.Captures[i]))
	}
	return out
}

// Totals is what totals prints.
type Totals struct {
	Totals []client.PeriodTotal `json:"totals"`
	client.Coverage
	Error *client.Error `json:"error,omitempty"`
}

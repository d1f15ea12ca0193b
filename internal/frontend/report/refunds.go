package report

import (
	"cmp"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
)

// Refunds is what has been refunded of a payment. The amounts are by part of the payment.
type Refunds struct {
	Refunded         []client.Amount `json:"refunded,omitempty"`                      // by part
	Refundable       []client.Amount `json:"refundable,omitempty"`                    // by part
	Refunds          []Refund        `json:"refunds,omitempty"`                       // oldest first
	WithCompanyParts []client.Amount `json:"refundable_with_company_parts,omitempty"` // if it differs
	// RefundsUnknown means that a cluster did not answer, so the other fields are absent.
	RefundsUnknown bool `json:"refunds_unknown,omitempty"`
}

// Refund is one refund of a payment.
type Refund struct {
	ID          string          `json:"id"`
	SentID      string          `json:"sent_id,omitempty"` // as in Transfer
	UUID        string          `json:"uuid,omitempty"`    // the key as a UUID, unless a text id is stored
	Outcome     client.Outcome  `json:"outcome"`           // committed or in-doubt
	CommittedAt time.Time       `json:"committed_at,omitzero"`
	Amounts     []client.Amount `json:"amounts"` // by part
	Parts       []bank.Part     `json:"parts"`
	bank.Details
}

// Name returns the id as the user knows it.
func (r *Refund) Name() string { return cmp.Or(r.SentID, r.ID) }

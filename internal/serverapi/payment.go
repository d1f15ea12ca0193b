package serverapi

import (
	"math/big"

	"raftbank/api"
	"raftbank/internal/core/ledger"
)

// Payment is a stored transfer, capture or refund, as one shard knows it. Searches, events, the
// journal and lists of refunds embed it. Statements and lookups keep the JSON forms of earlier
// releases, which the methods HistoryLine and ShardTransfer produce.
//
// Servers read it from the ledger in internal/server/view/payment.go, and the client converts it in
// client/payment.go. Package lab/suites/fields names each output that lacks a field.
type Payment struct {
	ID    api.ID `json:"id,omitzero"`
	Parts []Part `json:"parts,omitempty"`
	// CommitNs is the commit time. It is 0 while the payment is prepared on this shard.
	CommitNs int64 `json:"commit_ns,omitempty"`
	// Hold is the id of a capture's hold. Only the payer's shard knows it.
	Hold     api.ID `json:"hold_id,omitzero"`
	RefundOf api.ID `json:"refund_of,omitzero"`

	Text string `json:"text,omitempty"` // client.ParseNote reads it
	// TextAt is set if Text and Actor may differ from the authoritative copy, and names the shard
	// that has that copy.
	TextAt int `json:"text_at,omitempty"`

	api.Terms
}

// HistoryLine returns the payment's fields of a statement line.
func (p *Payment) HistoryLine() HistoryLine {
	return HistoryLine{
		ID:       IDText(p.ID),
		Parts:    p.severalParts(),
		CommitNs: p.CommitNs,
		Hold:     IDText(p.Hold),
		RefundOf: IDText(p.RefundOf),
		Text:     p.Text,
		TextAt:   p.TextAt,
		Terms:    p.Terms,
	}
}

// ShardTransfer returns the payment's fields of the answer to a lookup.
func (p *Payment) ShardTransfer() ShardTransfer {
	return ShardTransfer{
		Parts:    p.Parts,
		Hold:     IDText(p.Hold),
		RefundOf: IDText(p.RefundOf),
		Text:     p.Text,
		TextAt:   p.TextAt,
		Terms:    p.Terms,
	}
}

// severalParts returns nil for a single part, which statements and events have in other fields.
func (p *Payment) severalParts() []Part {
	if len(p.Parts) < 2 {
		return nil
	}
	return p.Parts
}

// IDText returns an id as text, and "" for the zero id.
func IDText(id api.ID) string {
	if id.IsZero() {
		return ""
	}
	return id.String()
}

// ConditionsOf returns the conditions of an operation, or nil if it has none. Only the answer to a
// lookup has them, because they reveal balances.
func ConditionsOf(op ledger.Operation) (conditions []api.Condition) {
	text := func(bound *big.Int) string {
		if bound == nil {
			return ""
		}
		return bound.String()
	}
	for _, c := range op.Conditions() {
		conditions = append(conditions, api.Condition{Account: api.Account(c.Account), Min: text(c.Min), Max: text(c.Max)})
	}
	return conditions
}

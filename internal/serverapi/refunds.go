package serverapi

import "raftbank/api"

// Refunds is what one shard knows about the refunds of a payment.
type Refunds struct {
	Shard int `json:"shard"`
	Freshness
	Level        uint32 `json:"level"` // the shard's format level
	State        string `json:"state"` // of the payment on this shard: none, prepared, committed or aborted
	Participants []int  `json:"participants,omitempty"`
	// Refusal is "not_refundable" if the id names something that cannot be refunded.
	Refusal  string `json:"refusal,omitempty"`
	RefundOf api.ID `json:"refund_of,omitzero"` // set if the id names a refund
	Exchange bool   `json:"exchange,omitempty"` // the payment can only be reversed whole
	// EffectiveDate and CommitNs are the payment's.
	EffectiveDate string `json:"effective_date,omitempty"`
	CommitNs      int64  `json:"commit_ns,omitempty"`
	// Legs are all parts of the payment, in order. It is empty if the shard does not have them.
	Legs []RefundLeg `json:"legs"`
	// Refunds are the refunds that include a leg whose keeper is this shard: first the committed
	// refunds, oldest first, then the prepared ones.
	Refunds []Refund `json:"refunds"`
}

// RefundLeg is one part of a payment. Its keeper is the shard that tracks its refunds, and only the
// keeper's answer has the refunded amounts.
type RefundLeg struct {
	Part
	Keeper   int        `json:"keeper"`            // the shard that knows its refunds; 0 if it is not refundable
	Kept     bool       `json:"kept,omitempty"`    // the answering shard is the keeper, so the sums are set
	Refunded api.Amount `json:"refunded,omitzero"` // by committed refunds
	Pending  api.Amount `json:"pending,omitzero"`  // in prepared refunds
	Left     api.Amount `json:"left,omitzero"`     // Amount less Refunded
}

// Refund is one refund of a payment. Read its commit time from State and TimeNs.
type Refund struct {
	Payment
	State  string `json:"state"`   // committed or prepared
	TimeNs int64  `json:"time_ns"` // of its commit, or of its vote while it is prepared
	Legs   []int  `json:"legs"`    // for each of Parts, the number of the leg that it mirrors, from 1
}

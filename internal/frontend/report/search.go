package report

import (
	"time"

	"raftbank/client"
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
	ID        string            `json:"id"` // as other commands accept it
	Key       string            `json:"key"`
	SentID    string            `json:"sent_id,omitempty"` // the sender's own id, even if it has an owner
	Status    string            `json:"status"`            // committed or in-doubt; of a hold, held or ended
	Time      time.Time         `json:"time,omitzero"`     // when it committed or was placed
	Parts     []FoundPart       `json:"parts"`
	Total     []client.Money    `json:"total,omitempty"` // of a payment: what its accounts pay in net, per currency
	Reference string            `json:"reference,omitempty"`
	Date      string            `json:"date,omitempty"`
	Metadata  map[string]string `json:"metadata,omitempty"`
	Hold      client.ID         `json:"hold,omitzero"`
	RefundOf  client.ID         `json:"refund_of,omitzero"`
}

// FoundPart is a movement of money between accounts that are given by name.
type FoundPart struct {
	From     string          `json:"from"`
	To       string          `json:"to"`
	Amount   string          `json:"amount"`
	Currency client.Currency `json:"currency,omitempty"`
}

// Totals is what totals prints.
type Totals struct {
	Totals []client.PeriodTotal `json:"totals"`
	client.Coverage
	Error *client.Error `json:"error,omitempty"`
}

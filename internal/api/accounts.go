package api

// Types of events.
const (
	EventCommitted      = "committed"
	EventHoldPlaced     = "hold_placed"
	EventHoldExtended   = "hold_extended"
	EventHoldEnded      = "hold_ended"
	EventAccountOpened  = "account_opened"
	EventAccountChanged = "account_changed"
	EventTextErased     = "text_erased"
)

// AccountChange is one version of an account's settings. Version 0 is the opening.
type AccountChange struct {
	Version    uint32   `json:"version"`
	TimeNs     int64    `json:"time_ns"`
	CreditLine string   `json:"credit_line"`
	State      string   `json:"state"`
	Changed    []string `json:"changed"` // any of credit_line, state and metadata
}

// AccountChanges is a page of an account's versions, newest first. It is empty if there is no such
// account.
type AccountChanges struct {
	Changes []AccountChange `json:"changes"`
	// Indexing is set instead while the server is still indexing the changes in its history.
	Indexing bool `json:"indexing,omitempty"`
}

// ChangedAccount is an account with the version that an event created.
type ChangedAccount struct {
	Account  string        `json:"account"`
	Name     string        `json:"name,omitempty"`
	Currency string        `json:"currency,omitempty"`
	Change   AccountChange `json:"change"`
	// Moved says that a split gave the account to another shard, which has Name and all of Change but its version.
	Moved bool `json:"moved,omitempty"`
}

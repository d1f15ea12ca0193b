package serverapi

import (
	"encoding/json"

	"raftbank/api"
)

// ParseMetadata parses the JSON object that clients store as metadata, and returns nil if there is
// none. The ledger accepts any text, so other text is returned under the key "text". An error would
// make a whole list of accounts unreadable because of one account.
func ParseMetadata(text string) *api.Metadata {
	if text == "" {
		return nil
	}
	var metadata *api.Metadata
	if json.Unmarshal([]byte(text), &metadata) != nil {
		return &api.Metadata{"text": string([]rune(text))} // like JSON, it replaces invalid UTF-8
	}
	return metadata
}

// AccountChange is one version of an account's settings. Version 0 is the opening.
type AccountChange struct {
	Version    uint32           `json:"version"`
	TimeNs     int64            `json:"time_ns"`
	CreditLine api.Amount       `json:"credit_line"`
	State      api.AccountState `json:"state"`
	Changed    []string         `json:"changed"` // any of credit_line, max_balance, state and metadata
	MaxBalance string           `json:"max_balance,omitempty"`
	Actor      api.Actor        `json:"actor,omitzero"`
}

// AccountChanges is a page of an account's versions, newest first. It is empty if there is no such
// account.
type AccountChanges struct {
	Changes []AccountChange `json:"changes"`
	// Indexing is set, and Changes is empty, while the server is still indexing the changes in its
	// history.
	Indexing bool `json:"indexing,omitempty"`
}

// ChangedAccount is an account with the version that an event created.
type ChangedAccount struct {
	Account  api.Account   `json:"account"`
	Name     string        `json:"name,omitempty"`
	Currency api.Currency  `json:"currency,omitempty"`
	Change   AccountChange `json:"change"`
	// Moved says that a split gave the account to another shard. Name and Change are then empty
	// except for Change.Version, and the client fetches them from that shard.
	Moved bool `json:"moved,omitempty"`
}

// RankingQuery says which named accounts a query.Ranking sorts by balance, and in which direction.
type RankingQuery struct {
	Prefix     string `json:"prefix,omitempty"`
	Descending bool   `json:"descending,omitempty"` // the highest balances first
}

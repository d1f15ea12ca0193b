package report

import (
	"raftbank/client"
	"raftbank/internal/serverapi/opsapi"
)

// Clusters is the result of grow without arguments.
type Clusters struct {
	opsapi.Capacity
	Forecast client.Forecast `json:"forecast"`
}

// Grow is the result of grow for a split that it has prepared, carried out or cancelled.
type Grow struct {
	client.Growth
	// First and Last are the founding accounts of the new cluster, if it has any.
	First string `json:"first_account,omitempty"`
	Last  string `json:"last_account,omitempty"`
	// The numbers of accounts after the split, if both clusters report them.
	ParentAccounts *uint64          `json:"parent_accounts,omitempty"` // how many it has now
	ChildAccounts  *uint64          `json:"child_accounts,omitempty"`
	ElapsedMs      int64            `json:"elapsed_ms"`         // how long the command waited
	Config         string           `json:"config,omitempty"`   // the file that was changed
	Commands       []string         `json:"commands,omitempty"` // they deploy and start the new servers
	Forecast       *client.Forecast `json:"forecast,omitempty"` // from before the split was planned
	Error          *client.Error    `json:"error,omitempty"`
}

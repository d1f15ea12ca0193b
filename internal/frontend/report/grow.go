package report

import "raftbank/client"

// Grow is the result of grow for a split that it has prepared, carried out or cancelled.
type Grow struct {
	client.Growth
	// First and Last are the founding accounts of the new cluster, if it has any.
	First string `json:"first_account,omitempty"`
	Last  string `json:"last_account,omitempty"`
	// The numbers of accounts after the split, if both clusters report them.
	ParentAccounts *uint64 `json:"parent_accounts,omitempty"`
	ChildAccounts  *uint64 `json:"child_accounts,omitempty"`
	// ElapsedMs is how long this command waited for the split.
	ElapsedMs int64 `json:"elapsed_ms"`
	// Config is the configuration file that has the split, or from which it was removed.
	Config string `json:"config,omitempty"`
	// Commands deploy and start the new servers.
	Commands []string      `json:"commands,omitempty"`
	Error    *client.Error `json:"error,omitempty"`
}

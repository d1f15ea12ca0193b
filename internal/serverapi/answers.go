package serverapi

import "raftbank/api"

// History is a page of an account's statement, newest line first, with the account's current
// balances.
type History struct {
	Account string `json:"account"`
	Shard   int    `json:"shard"`
	Cluster string `json:"cluster"`
	Freshness
	Name       string        `json:"name,omitempty"`
	Currency   string        `json:"currency,omitempty"`
	Balance    string        `json:"balance"`
	Available  string        `json:"available"`
	Held       string        `json:"held"`
	PendingIn  string        `json:"pending_in"`
	PendingOut string        `json:"pending_out"`
	Lines      []HistoryLine `json:"lines"`
	Next       string        `json:"next,omitempty"` // the cursor of the next page; empty on the last page
}

// Lookup is what one shard has recorded under an id.
type Lookup struct {
	ShardTransfer
	// Refunds is what a query for the payment's refunds would answer. It is set only on request,
	// and only if the payment has committed on this shard and has no refunds here, not even prepared
	// ones. That query then has nothing to settle.
	Refunds *Refunds `json:"refunds,omitempty"`
}

// StateMoved is the state of an id, and the outcome of a row, whose vote or hold a split gave to
// another shard.
const StateMoved = "moved"

// ExplainQuery asks a server for its rows of a transfer.
type ExplainQuery struct {
	ID string `json:"id"`
}

// ServerInDoubt lists the transfers that one server has prepared and not finished.
type ServerInDoubt struct {
	Server    int               `json:"server"`
	Shard     int               `json:"shard"`
	Leader    bool              `json:"leader"`
	Transfers []InDoubtTransfer `json:"transfers"`
	Total     int               `json:"total"`
}

// Accounts is the answer to a query for accounts, or one page of a list of them.
type Accounts struct {
	Accounts []Account `json:"accounts"`
	Next     string    `json:"next,omitempty"` // the cursor of the next page, in a list by name the last name; empty on the last page
	// NextRank is set together with Next in the list of balances at an audit (query.Closing). It is
	// the same position expressed as a ledger.ClosingRank, which stays valid after a split.
	NextRank uint64 `json:"next_rank,omitempty"`
	// NoBareOwner, in a list with the prefix "owner:", confirms that no account has the name "owner".
	NoBareOwner bool `json:"no_bare_owner,omitempty"`
}

// Identity has the fields of an Account that never change.
type Identity struct {
	Account  string `json:"account"`
	Name     string `json:"name,omitempty"`
	Currency string `json:"currency,omitempty"`
}

// Identities answer a query for accounts with query.AccountOptions.Identity.
type Identities struct {
	Accounts []Identity `json:"accounts"`
}

// Holds is the answer to a query for holds, newest first.
type Holds struct {
	Holds []Hold `json:"holds"`
	Next  uint64 `json:"next,omitempty"` // the next page has the holds below this row; 0 on the last page
	// TimeNs is the time of the cluster's newest entry.
	TimeNs int64 `json:"time_ns,omitempty"`

	// The following fields are set only for a query with both an id and a limit. Released clients
	// send no limit with an id.
	Unplaced        *Hold                `json:"unplaced,omitempty"`    // a hold that was declined or cancelled
	Adjustments     []api.AdjustmentInfo `json:"adjustments,omitempty"` // newest first, up to the limit
	MoreAdjustments bool                 `json:"more_adjustments,omitempty"`
}

// MaxAdjustments is the most adjustments of a hold that a server returns.
const MaxAdjustments = 100

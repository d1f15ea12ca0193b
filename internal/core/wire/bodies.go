package wire

import (
	"slices"

	"raftbank/api"
	"raftbank/internal/core/ledger"
)

// The JSON bodies of QueryRequest, AdminRequest and their replies. Bodies that the client passes on
// to its callers unchanged are in package api.

// AccountPage answers QueryAccounts and QueryClosing.
type AccountPage struct {
	Accounts []api.AccountInfo `json:"accounts"`
	Next     string            `json:"next,omitempty"` // the Cursor of the next page; empty on the last
}

// HoldPage answers QueryHolds and QueryHoldsFor.
type HoldPage struct {
	Holds []api.HoldInfo `json:"holds"`          // newest first
	Next  uint64         `json:"next,omitempty"` // the Cursor of the next page; 0 on the last
	// TimeNs is the time of the cluster's newest entry. Servers of 0.2.0 do not send it.
	TimeNs int64 `json:"time_ns,omitempty"`
}

// StatementPage answers QueryStatement with the account's current balances and a page of its lines.
// client.History has the same fields, and the client's error.
type StatementPage struct {
	Account string `json:"account"`
	Shard   int    `json:"shard"`
	Cluster string `json:"cluster"`
	api.Freshness
	Name       string            `json:"name,omitempty"`
	Currency   string            `json:"currency,omitempty"`
	Balance    string            `json:"balance"`
	Available  string            `json:"available"`
	Held       string            `json:"held"`
	PendingIn  string            `json:"pending_in"`
	PendingOut string            `json:"pending_out"`
	Lines      []api.HistoryLine `json:"lines"`          // newest first
	Next       string            `json:"next,omitempty"` // the Cursor of the next page; empty on the last
}

// EventPage answers QueryEvents. A cross-shard transfer is reported only by its first participant.
type EventPage struct {
	Bank    string  `json:"bank"`    // the bank's id, in hex
	Next    uint64  `json:"next"`    // the Cursor of the next page
	Entries []Event `json:"entries"` // oldest first
}

// Event is a row that committed a transfer.
type Event struct {
	api.Entry
	Capture bool   `json:"capture,omitempty"`
	Hold    string `json:"hold,omitempty"` // the id of a capture's hold, if this is the payer's shard
}

// Decimals answers QueryDecimals with the decimal places that one server knows, by currency code.
type Decimals struct {
	Confirmed  bool           `json:"confirmed"`        // the shard's log has a table
	Recorded   map[string]int `json:"recorded"`         // in the shard's log
	Configured map[string]int `json:"configured"`       // in the server's configuration
	InUse      []string       `json:"in_use,omitempty"` // the currencies of the shard's accounts, if requested
}

// ExplainQuery is the body of an AdminExplain request. The answer is that of a QueryTransfer that is
// not strong, but a server gives it even while it replays its log or has raised an alarm.
type ExplainQuery struct {
	ID string `json:"id"`
}

// ServerInDoubt answers AdminInDoubt with the transfers that one server has prepared but not finished.
type ServerInDoubt struct {
	Server    int                   `json:"server"`
	Shard     int                   `json:"shard"`
	Leader    bool                  `json:"leader"`
	Transfers []api.InDoubtTransfer `json:"transfers"`
	Total     int                   `json:"total"` // Transfers may list fewer
}

// ServerCheck answers AdminCheck. client.ServerCheck has the same fields, and two deprecated ones
// that the client computes.
type ServerCheck struct {
	Server   int          `json:"server"`
	Shard    int          `json:"shard"`
	Up       bool         `json:"up"`
	Leader   bool         `json:"leader"`
	Term     uint64       `json:"term"`
	Applied  uint64       `json:"applied"`
	Commit   uint64       `json:"commit"`
	Prepared int          `json:"prepared"`
	Totals   []api.Total  `json:"totals"`   // by currency
	Negative int          `json:"negative"` // the number of accounts below their floor
	Hash     api.HashAt   `json:"hash"`     // at Applied
	Hashes   []api.HashAt `json:"hashes"`   // at the newest multiples of 64
}

var accountStates = [...]api.AccountState{
	ledger.AccountOpen:      api.AccountOpen,
	ledger.AccountNoDebits:  api.AccountNoDebits,
	ledger.AccountNoCredits: api.AccountNoCredits,
	ledger.AccountFrozen:    api.AccountFrozen,
	ledger.AccountClosed:    api.AccountClosed,
}

// StateName returns the public name of an account's state, or "" if the state is unknown.
func StateName(s ledger.AccountState) api.AccountState {
	if int(s) >= len(accountStates) {
		return ""
	}
	return accountStates[s]
}

// ParseState is the inverse of StateName.
func ParseState(name api.AccountState) (s ledger.AccountState, ok bool) {
	i := slices.Index(accountStates[:], name)
	return ledger.AccountState(i), i >= 0 && name != ""
}

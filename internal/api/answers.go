package api

// Part is one movement of money of a transfer.
type Part struct {
	From     string `json:"from"`
	To       string `json:"to"`
	Amount   string `json:"amount"`
	Currency string `json:"currency,omitempty"`
}

// History is a page of an account's statement, newest first, and the account as it is.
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
	Next       string        `json:"next,omitempty"` // cursor of the next page; absent: the opening was reached
}

// Events are the transfers that one shard tells, from a row of its history on. A transfer between shards is told by the first
// of them alone.
type Events struct {
	Bank    string  `json:"bank"`    // the bank's id, in hex
	Next    uint64  `json:"next"`    // the row from which to ask on
	Entries []Event `json:"entries"` // oldest first
	// Typed is absent from servers of 0.2.0, which ignore the requested types.
	Typed bool `json:"typed,omitempty"`
	More  bool `json:"more,omitempty"` // the history has rows from Next on, and they can be read now
	// Erasures is absent from servers that ignore the type EventTextErased.
	Erasures bool `json:"erasures,omitempty"`
	// First is the first row that a child wrote itself, and 0 on a founding shard. Its parent reports the
	// earlier ones, so a request for one of those starts here.
	First uint64 `json:"first,omitempty"`
	// Ancestors are the banks from which this one was restored. Only a request without a row gets them.
	Ancestors []Ancestor `json:"ancestors,omitempty"`
}

// Ancestor is a bank from which another one was restored.
type Ancestor struct {
	Bank string   `json:"bank"` // its id, in hex
	Rows []uint64 `json:"rows"` // that both banks have, for each cluster of that time in the order of their ids
}

// Event is a row that committed a transfer, changed a hold or an account, or erased text.
type Event struct {
	Entry
	Capture bool   `json:"capture,omitempty"`
	Hold    string `json:"hold,omitempty"` // the id of a capture's hold, if this is the payer's shard

	Type     string          `json:"type,omitempty"` // absent: EventCommitted
	HoldInfo *Hold           `json:"hold_info,omitempty"`
	EndedBy  string          `json:"ended_by,omitempty"` // captured, released or expired
	Account  *ChangedAccount `json:"account,omitempty"`
	Erased   *ErasedText     `json:"erased,omitempty"`
	// TextAt is the shard whose text counts, if Text may differ from it.
	TextAt int `json:"text_at,omitempty"`
}

// StateMoved is the state of an id, and the outcome of a row, whose vote or hold a split gave to
// another shard.
const StateMoved = "moved"

// ExplainQuery asks a server for what it knows of a transfer.
type ExplainQuery struct {
	ID string `json:"id"`
}

// ServerInDoubt is what one leader has prepared and not finished.
type ServerInDoubt struct {
	Server    int               `json:"server"`
	Shard     int               `json:"shard"`
	Leader    bool              `json:"leader"`
	Transfers []InDoubtTransfer `json:"transfers"`
	Total     int               `json:"total"`
}

// ServerCheck is what a server says for the conservation check.
type ServerCheck struct {
	Server   int      `json:"server"`
	Shard    int      `json:"shard"`
	Up       bool     `json:"up"`
	Leader   bool     `json:"leader"`
	Term     uint64   `json:"term"`
	Applied  uint64   `json:"applied"`
	Commit   uint64   `json:"commit"`
	Prepared int      `json:"prepared"`
	Totals   []Total  `json:"totals"`   // by currency: over all clusters, customers and bank add up to zero
	Negative int      `json:"negative"` // accounts below their floor
	Hash     HashAt   `json:"hash"`     // at Applied
	Hashes   []HashAt `json:"hashes"`   // at the newest multiples of 64
}

// ShardAudit is one cluster's part of an audit.
type ShardAudit struct {
	Shard      int     `json:"shard"`
	Cluster    string  `json:"cluster"`
	Server     int     `json:"server"` // that answered
	Accounts   uint64  `json:"accounts"`
	Totals     []Total `json:"totals"`     // at the cut
	Unfinished int     `json:"unfinished"` // transfers that were under way between clusters at the cut, and are contained
	CutIndex   uint64  `json:"cut_index"`  // raft index of the cut
	CutRows    uint64  `json:"cut_rows"`   // rows of history before it
	// InheritedRows is how many of them the cluster has in common with the one that it was split from.
	InheritedRows uint64 `json:"inherited_rows,omitempty"`
	// BookNs is the cluster's book time, at the cut or later. Servers of 0.2.0 do not report it.
	BookNs int64 `json:"book_time_ns,omitempty"`

	AccountsByCurrency map[string]uint64 `json:"accounts_by_currency,omitempty"`
}

// Account is an account as a cluster has it.
type Account struct {
	Account    string `json:"account"` // its number
	Name       string `json:"name,omitempty"`
	Currency   string `json:"currency,omitempty"`
	State      string `json:"state"` // open, no_debits, no_credits, frozen, closed
	Version    uint32 `json:"version"`
	Balance    string `json:"balance"`
	Available  string `json:"available"`
	Held       string `json:"held"`
	PendingIn  string `json:"pending_in"`
	PendingOut string `json:"pending_out"`
	CreditLine string `json:"credit_line"`

	Metadata *map[string]string `json:"metadata,omitempty"` // if wire.AccountOptions ask for it
}

// Accounts are those that were asked for.
type Accounts struct {
	Accounts []Account `json:"accounts"`
	Next     string    `json:"next,omitempty"` // the name behind which the next page begins; absent: there is none
	// NextRank is set in a closing with a Next. It is the same place as a rank, which a split does not change.
	NextRank uint64 `json:"next_rank,omitempty"`
}

// Identity has the fields of an Account that never change.
type Identity struct {
	Account  string `json:"account"`
	Name     string `json:"name,omitempty"`
	Currency string `json:"currency,omitempty"`
}

// Identities answer a query for accounts with wire.AccountOptions.Identity.
type Identities struct {
	Accounts []Identity `json:"accounts"`
}

// Holds are those that were asked for, the newest first.
type Holds struct {
	Holds []Hold `json:"holds"`
	Next  uint64 `json:"next,omitempty"` // ask for holds before this row next; 0: there are none
	// TimeNs is the time of the cluster's newest entry. Servers of 0.2.0 do not send it.
	TimeNs int64 `json:"time_ns,omitempty"`
}

package api

// Audit is the total of the bank at one cut through all clusters' logs. Total, Expected, Posted and InFlight are in the currency of the founding
// accounts; Totals has all.
type Audit struct {
	OK         *bool        `json:"ok"` // null: no cut could be had
	Epoch      uint32       `json:"epoch"`
	Total      string       `json:"total,omitempty"`    // what customers hold
	Expected   string       `json:"expected,omitempty"` // what the company accounts say that they hold
	Posted     string       `json:"posted,omitempty"`
	InFlight   string       `json:"in_flight,omitempty"` // total - posted: money between clusters at the cut
	Totals     []Total      `json:"totals"`              // by currency
	Accounts   uint64       `json:"accounts"`
	Unfinished int          `json:"unfinished"`
	Retries    int          `json:"retries"` // numbers that proved nothing
	DurationUs int64        `json:"duration_us"`
	Shards     []ShardAudit `json:"shards"`
	Error      *Error       `json:"error,omitempty"`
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

	// AccountsByCurrency splits Accounts by currency; "" is the bank's unnamed one. Servers of
	// release 0.2.0 do not report it.
	AccountsByCurrency map[string]uint64 `json:"accounts_by_currency,omitempty"`

	// Sums in the currency of the founding accounts. Total is Posted + In - Out, and Opened is the
	// sum of the opening balances.
	//
	// Deprecated: Use Totals.
	Posted string `json:"posted" deprecated:"true"`
	In     string `json:"in" deprecated:"true"`     // Deprecated: Use Totals.
	Out    string `json:"out" deprecated:"true"`    // Deprecated: Use Totals.
	Total  string `json:"total" deprecated:"true"`  // Deprecated: Use Totals.
	Opened string `json:"opened" deprecated:"true"` // Deprecated: Use Totals.
}

// Total is what accounts in one currency hold together, at one cluster or at all.
type Total struct {
	Currency  string `json:"currency,omitempty"`
	Customers string `json:"customers"`
	Bank      string `json:"bank"`          // the company accounts: @world, @fees, @fx, ...
	In        string `json:"in,omitempty"`  // of Customers: credits that were under way between clusters at the cut
	Out       string `json:"out,omitempty"` // and debits
}

// Check is the answer of check conservation. OK is null if transfers ran meanwhile.
type Check struct {
	OK       *bool        `json:"ok"`
	Total    string       `json:"total"`    // what customers hold in the currency of the founding accounts
	Expected string       `json:"expected"` // what the company accounts say that they hold
	Totals   []Total      `json:"totals"`   // by currency
	InFlight int          `json:"in_flight"`
	Note     string       `json:"note,omitempty"`
	Shards   []ShardCheck `json:"shards"`
	Error    *Error       `json:"error,omitempty"`
}

// IDCheck is the answer of check ids.
type IDCheck struct {
	Payments uint64     `json:"payments"` // committed payments that were looked at
	Reused   []ReusedID `json:"reused"`   // in the order of the ids
	// More is set if the check stopped early because it had found MaxReusedIDs ids.
	More  bool   `json:"more,omitempty"`
	Error *Error `json:"error,omitempty"`
}

// MaxReusedIDs is how many ids an IDCheck lists at most.
const MaxReusedIDs = 100_000

// ReusedID is an id under which more than one payment has committed.
type ReusedID struct {
	ID       ID       `json:"id"`
	SentID   string   `json:"sent_id,omitempty"` // the sender's text for the id, unless it is erased
	Payments int      `json:"payments"`
	Clusters []string `json:"clusters"` // that store one of them
}

// ShardCheck is one cluster's part of the check.
type ShardCheck struct {
	Shard    int           `json:"shard"`
	Cluster  string        `json:"cluster"`
	Totals   []Total       `json:"totals"`
	InFlight int           `json:"in_flight"`
	HashesOK *bool         `json:"hashes_ok"` // null: not comparable
	Note     string        `json:"note,omitempty"`
	Servers  []ServerCheck `json:"servers"`

	// Total is what customers hold in the currency of the founding accounts.
	//
	// Deprecated: Use Totals.
	Total string `json:"total"`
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
	// Pending is as in ServerStatus.
	Pending []int `json:"pending_servers,omitempty"`

	// Total is what customers hold in the currency of the founding accounts.
	//
	// Deprecated: Use Totals.
	Total string `json:"total"`
	// Expected is the sum of the cluster's opening balances.
	//
	// Deprecated: Use Totals.
	Expected string `json:"expected"`
}

// HashAt is a state hash at an index.
type HashAt struct {
	Index uint64 `json:"index"`
	State string `json:"state"`
	Chain string `json:"chain"`
}

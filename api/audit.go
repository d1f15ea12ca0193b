package api

// Audit is the total of the whole bank at one consistent cut, which is a snapshot position in every
// cluster's log. Total, Expected, Posted and InFlight are in the currency of the founding accounts,
// those that were created with the bank. Totals covers every currency.
type Audit struct {
	OK         *bool        `json:"ok"`                 // the books balance; nil if no cut could be taken
	Epoch      uint32       `json:"epoch"`              // the audit's number
	Total      string       `json:"total,omitempty"`    // the sum of the customers' balances
	Expected   string       `json:"expected,omitempty"` // what the company accounts show as owed to customers
	Posted     string       `json:"posted,omitempty"`
	InFlight   string       `json:"in_flight,omitempty"` // Total minus Posted: money between clusters at the cut
	Totals     []Total      `json:"totals"`              // by currency
	Accounts   uint64       `json:"accounts"`
	Unfinished int          `json:"unfinished"`
	Retries    int          `json:"retries"` // attempts that gave no consistent cut and were repeated
	DurationUs int64        `json:"duration_us"`
	Shards     []ShardAudit `json:"shards"`
	Error      *Error       `json:"error,omitempty"`
}

// ShardAudit is one cluster's part of an audit.
type ShardAudit struct {
	Shard      int     `json:"shard"`
	Cluster    string  `json:"cluster"`
	Server     int     `json:"server"` // the server that answered
	Accounts   uint64  `json:"accounts"`
	Totals     []Total `json:"totals"`     // at the cut
	Unfinished int     `json:"unfinished"` // cross-cluster transfers in progress at the cut; Totals includes them
	CutIndex   uint64  `json:"cut_index"`  // the Raft log index of the cut
	CutRows    uint64  `json:"cut_rows"`   // the number of history rows before the cut
	// InheritedRows is how many of those rows the cluster shares with its parent, if a split
	// created it.
	InheritedRows uint64 `json:"inherited_rows,omitempty"`
	// BookNs is the cluster's book time: the time that it gives to new rows. It is read at the cut
	// or later.
	BookNs int64 `json:"book_time_ns,omitempty"`

	// AccountsByCurrency splits Accounts by currency; "" is the bank's unnamed currency.
	AccountsByCurrency map[string]uint64 `json:"accounts_by_currency,omitempty"`

	// Sums in the currency of the founding accounts. Total is Posted + In - Out, and Opened is the
	// sum of the opening balances. They are still sent because HTTP clients generated from the OpenAPI
	// document of 0.10.0 require them.
	//
	// Deprecated: Use Totals.
	Posted string `json:"posted,omitempty" deprecated:"true"`
	In     string `json:"in,omitempty" deprecated:"true"`     // Deprecated: Use Totals.
	Out    string `json:"out,omitempty" deprecated:"true"`    // Deprecated: Use Totals.
	Total  string `json:"total,omitempty" deprecated:"true"`  // Deprecated: Use Totals.
	Opened string `json:"opened,omitempty" deprecated:"true"` // Deprecated: Use Totals.
}

// Total is the sum of the balances in one currency, on one cluster or on all of them.
type Total struct {
	Currency  string `json:"currency,omitempty"`
	Customers string `json:"customers"`
	Bank      string `json:"bank"`          // the company accounts; over the whole bank, Customers and Bank add up to zero
	In        string `json:"in,omitempty"`  // credits to customers that were in progress between clusters at the cut
	Out       string `json:"out,omitempty"` // the same for debits; Customers includes both
}

// Check is the result of Client.CheckConservation. OK is nil if the totals could not be compared,
// for example because transfers were running.
type Check struct {
	OK       *bool        `json:"ok"`        // null if the bank was too busy to compare
	Total    string       `json:"total"`     // the sum of the customers' balances, in the founding accounts' currency
	Expected string       `json:"expected"`  // what the company accounts show as owed to customers
	Totals   []Total      `json:"totals"`    // by currency
	InFlight int          `json:"in_flight"` // a number of transfers
	Note     string       `json:"note,omitempty"`
	Shards   []ShardCheck `json:"shards"`
	Error    *Error       `json:"error,omitempty"`
}

// IDCheck is the result of Client.CheckIDs.
type IDCheck struct {
	Payments uint64     `json:"payments"` // the number of committed payments that were checked
	Reused   []ReusedID `json:"reused"`   // in the order of the ids
	// More is set if the check stopped early because it had found MaxReusedIDs ids.
	More  bool   `json:"more,omitempty"` // the list is incomplete
	Error *Error `json:"error,omitempty"`
}

// MaxReusedIDs is how many ids an IDCheck lists at most.
const MaxReusedIDs = 100_000

// ReusedID is an id under which more than one payment has committed.
type ReusedID struct {
	ID       ID       `json:"id"`
	SentID   string   `json:"sent_id,omitempty"` // the sender's text for the id, unless it is erased
	Payments int      `json:"payments"`
	Clusters []string `json:"clusters"` // the clusters that store one of the payments
}

// ShardCheck is one cluster's part of the check.
type ShardCheck struct {
	Shard    int           `json:"shard"`
	Cluster  string        `json:"cluster"`
	Totals   []Total       `json:"totals"`
	InFlight int           `json:"in_flight"`
	HashesOK *bool         `json:"hashes_ok"` // the replicas' hashes agree; nil if they could not be compared
	Note     string        `json:"note,omitempty"`
	Servers  []ServerCheck `json:"servers"`
}

// ServerCheck is one server's part of the conservation check.
type ServerCheck struct {
	Server   int      `json:"server"`
	Shard    int      `json:"shard"`
	Up       bool     `json:"up"`
	Leader   bool     `json:"leader"`
	Term     uint64   `json:"term"`
	Applied  uint64   `json:"applied"`
	Commit   uint64   `json:"commit"`
	Prepared int      `json:"prepared"`
	Totals   []Total  `json:"totals"`   // by currency; over all clusters, they add up to zero
	Negative int      `json:"negative"` // accounts below their credit line without a recorded cause; must be 0
	Hash     HashAt   `json:"hash"`     // at Applied
	Hashes   []HashAt `json:"hashes"`   // at the latest log indexes that are multiples of 64
	// Pending is as in ServerStatus.
	Pending []int `json:"pending_servers,omitempty"`
}

// HashAt has two hashes of a replica at a log index: State covers its accounts, and Chain all
// entries that it has applied, with their results. Replicas at the same index must agree on both.
type HashAt struct {
	Index uint64 `json:"index"`
	State string `json:"state"`
	Chain string `json:"chain"`
}

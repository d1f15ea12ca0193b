package api

import "time"

// PastAudit is the whole bank as it was at a past time. It never changes.
type PastAudit struct {
	// OK says that in each currency, customers, bank and money in transit add up to zero.
	OK        bool        `json:"ok"`
	At        time.Time   `json:"at"`       // in UTC
	Accounts  int64       `json:"accounts"` // of customers
	Totals    []PastTotal `json:"totals"`   // by currency
	InTransit []InTransit `json:"in_transit"`
	Shards    []PastShard `json:"shards"`
	Error     *Error      `json:"error,omitempty"` // says which currency is wrong if OK is false
}

// PastTotal is the sum of the balances in one currency, in minor units.
type PastTotal struct {
	Currency  string `json:"currency,omitempty"`
	Accounts  int64  `json:"accounts"` // of customers
	Customers string `json:"customers"`
	Bank      string `json:"bank"` // the company accounts
	// InTransit is money that had left one account and not yet arrived in the other. It is negative
	// if the money had arrived before it left. The totals of a single cluster do not have it.
	InTransit string `json:"in_transit,omitempty"`
}

// PastShard is one cluster's part of a PastAudit. A cluster that a later split added counts as a part
// of its parent.
type PastShard struct {
	Shard   int         `json:"shard"`
	Cluster string      `json:"cluster"`
	Totals  []PastTotal `json:"totals"`
}

// InTransit is a transfer between clusters that only some of them had posted at the time of a
// PastAudit. This happens only to transfers that were begun before `raftbank upgrade finish`, which
// have no commit time: each cluster dates them by its own clock.
type InTransit struct {
	ID        string   `json:"id"`
	Parts     []Part   `json:"parts"`
	Posted    []string `json:"posted"`     // the clusters that had posted it
	NotPosted []string `json:"not_posted"` // those that posted it later
}

// DefaultAuditWait is how long AuditAt waits by default.
const DefaultAuditWait = 30 * time.Second

// AuditAtOptions control how AuditAt waits.
type AuditAtOptions struct {
	// Wait is how long the audit waits without progress, for the time to become final or for a
	// cluster to answer. It does not limit the duration of the audit. 0 means DefaultAuditWait.
	Wait time.Duration
	// Waiting, if not nil, is called with a cluster's name and a sentence that says why the audit is
	// waiting for it. It is called again only when they change.
	Waiting func(cluster, why string)
}

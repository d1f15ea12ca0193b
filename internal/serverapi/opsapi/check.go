package opsapi

import "raftbank/api"

// Check is the result of CheckConservation. OK is nil if the totals could not be compared,
// for example because transfers were running.
type Check struct {
	OK       *bool        `json:"ok"`        // null if the bank was too busy to compare
	Total    string       `json:"total"`     // the sum of the customers' balances, in the founding accounts' currency
	Expected string       `json:"expected"`  // what the company accounts show as owed to customers
	Totals   []api.Total  `json:"totals"`    // by currency
	InFlight int          `json:"in_flight"` // a number of transfers
	Note     string       `json:"note,omitempty"`
	Shards   []ShardCheck `json:"shards"`
	Error    *api.Error   `json:"error,omitempty"`
}

// IDCheck is the result of CheckIDs.
type IDCheck struct {
	Payments uint64     `json:"payments"` // the number of committed payments that were checked
	Reused   []ReusedID `json:"reused"`   // in the order of the ids
	// More is set if the check stopped early because it had found MaxReusedIDs ids.
	More  bool       `json:"more,omitempty"` // the list is incomplete
	Error *api.Error `json:"error,omitempty"`
}

// MaxReusedIDs is how many ids an IDCheck lists at most.
const MaxReusedIDs = 100_000

// ReusedID is an id under which more than one payment has committed.
type ReusedID struct {
	ID       api.ID   `json:"id"`
	SentID   string   `json:"sent_id,omitempty"` // the sender's text for the id, unless it is erased
	Payments int      `json:"payments"`
	Clusters []string `json:"clusters"` // the clusters that store one of the payments
}

// ShardCheck is one cluster's part of the check.
type ShardCheck struct {
	Shard    int           `json:"shard"`
	Cluster  string        `json:"cluster"`
	Totals   []api.Total   `json:"totals"`
	InFlight int           `json:"in_flight"`
	HashesOK *bool         `json:"hashes_ok"` // the replicas' hashes agree; nil if they could not be compared
	Note     string        `json:"note,omitempty"`
	Servers  []ServerCheck `json:"servers"`
}

// ServerCheck is one server's part of the conservation check.
type ServerCheck struct {
	Server   int         `json:"server"`
	Shard    int         `json:"shard"`
	Up       bool        `json:"up"`
	Leader   bool        `json:"leader"`
	Term     uint64      `json:"term"`
	Applied  uint64      `json:"applied"`
	Commit   uint64      `json:"commit"`
	Prepared int         `json:"prepared"`
	Totals   []api.Total `json:"totals"`   // by currency; over all clusters, they add up to zero
	Negative int         `json:"negative"` // accounts below their credit line without a recorded cause; must be 0
	Hash     HashAt      `json:"hash"`     // at Applied
	Hashes   []HashAt    `json:"hashes"`   // at the latest log indexes that are multiples of 64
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

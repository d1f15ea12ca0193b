package client

// Outcome is how a transfer ended.
type Outcome string

// Values of Outcome.
const (
	Committed   Outcome = "committed"
	Aborted     Outcome = "aborted"     // this request never commits; only Cancel blocks the whole id
	Unavailable Outcome = "unavailable" // this call was not applied; an earlier one with the same id may have been
	Unknown     Outcome = "unknown"     // it may or may not commit; retry with the same id, or call Resolve

	// These outcomes occur only in lookups, such as GetTransfer.
	Undecided Outcome = "in-doubt"  // the answers so far lack the vote of some participant
	NotFound  Outcome = "not-found" // no cluster that was asked has a record of the id
)

// Kind says whether a transfer involves one shard or several.
type Kind string

// Values of Kind.
const (
	Intra Kind = "intra" // all accounts are on one shard
	Cross Kind = "cross" // the accounts are on several shards, so it takes a two-phase commit
)

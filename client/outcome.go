package client

// Outcome is how a transfer ended.
type Outcome string

// Outcomes.
const (
	Committed   Outcome = "committed"
	Aborted     Outcome = "aborted"     // this request never commits; only Cancel blocks the whole id
	Unavailable Outcome = "unavailable" // surely not applied by this call; of an id that was sent before, Resolve knows
	Unknown     Outcome = "unknown"     // ask again with the id

	// Outcomes of a TransferRecord and an Explain alone.
	Undecided Outcome = "in-doubt"  // some participant has not voted, as far as was asked
	NotFound  Outcome = "not-found" // nobody that was asked knows the id
)

// Kind is how a transfer is carried out.
type Kind string

// Kinds.
const (
	Intra Kind = "intra" // both accounts on one shard
	Cross Kind = "cross" // several shards, two-phase commit
)

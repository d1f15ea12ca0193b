package api

// Results of a HistoryLine.
const (
	LineOpening   = "opening"    // the account's first line
	LinePosted    = "posted"     // the money moved
	LineReserved  = "reserved"   // a cross-shard transfer reserves the amount until it is decided
	LineAnnounced = "announced"  // a cross-shard transfer may bring the amount
	LineReleased  = "released"   // an abort undid what was reserved or announced
	LineHeld      = "held"       // a hold sets the amount aside
	LineHoldEnded = "hold_ended" // the rest of a hold is available again
)

// HistoryLine is one change of an account, as its statement shows it.
type HistoryLine struct {
	TimeNs       int64  `json:"time_ns"`                // the leader's wall clock, for display
	ID           string `json:"id,omitempty"`           // empty for the opening
	Counterparty string `json:"counterparty,omitempty"` // the other account
	Amount       string `json:"amount"`                 // the net change; negative if the account pays
	Parts        []Part `json:"parts,omitempty"`        // set if the transfer has several
	Text         string `json:"text,omitempty"`         // reference and metadata; see client.ParseNote
	Result       string `json:"result"`                 // one of the Line constants
	Reason       string `json:"reason,omitempty"`       // with LineReleased
	Balance      string `json:"balance"`                // after this line; only posted lines change it
	Available    string `json:"available"`              // after this line, less what was reserved then
	Index        uint64 `json:"index"`
	Term         uint64 `json:"term"`
	Row          uint64 `json:"row"` // the number of the row in the cluster's history, from 0
	// CreditLine and State are those that the account had then. They are absent for the bank's own
	// accounts, and if the server does not know them yet: Available then counts the current credit line.
	CreditLine string `json:"credit_line,omitempty"`
	State      string `json:"state,omitempty"`
}

// Freshness says how up to date an answer is.
type Freshness struct {
	Server int    `json:"server"` // the server that answered
	Role   string `json:"role"`
	Strong bool   `json:"strong"` // the answer includes everything acknowledged before the request
	Term   uint64 `json:"term"`
	// Applied is the last log index that the answer includes. It is Behind entries behind the most
	// advanced of the Heard replicas that answered, which include Server. In a strong answer, Behind
	// and Heard are 0.
	Applied uint64 `json:"applied"`
	Behind  uint64 `json:"behind"`
	Heard   int    `json:"heard"`
}

// ShardTransfer is what one shard has recorded under a transfer's id.
type ShardTransfer struct {
	Shard   int    `json:"shard"`
	Cluster string `json:"cluster"`
	Up      bool   `json:"up"` // if false, the shard did not answer and the fields below are not set
	Freshness
	State    string `json:"state"` // none, prepared, committed, aborted
	Reason   string `json:"reason,omitempty"`
	UserData uint64 `json:"user_data,omitempty,string"`
	Code     uint16 `json:"code,omitempty"`
	Text     string `json:"text,omitempty"`
	Digest   string `json:"digest,omitempty"` // in hex; only for a cross-shard transfer or its tombstone
	Parts    []Part `json:"parts,omitempty"`  // empty if the shard knows only the id
	// Participants are the shards that take part in the transfer.
	Participants []int   `json:"participants,omitempty"`
	Hold         string  `json:"hold,omitempty"` // the hold of a capture; only the payer's shard knows it
	Entries      []Entry `json:"entries"`        // oldest first
}

// InDoubtTransfer is a transfer that a shard has prepared but not finished.
type InDoubtTransfer struct {
	ID           string `json:"id"`
	Shard        int    `json:"shard"`
	Cluster      string `json:"cluster"`
	From         string `json:"from"`
	To           string `json:"to"`
	Amount       string `json:"amount"`
	Currency     string `json:"currency,omitempty"`
	Index        uint64 `json:"index"`
	AgeMs        int64  `json:"age_ms"` // how long the current leader has known it
	Participants []int  `json:"participants"`
}

// Entry is one row of a server's history.
type Entry struct {
	Row      uint64 `json:"row"` // the number of the row, from 0
	Index    uint64 `json:"index"`
	Position uint32 `json:"position"` // of the row within its log entry
	Term     uint64 `json:"term"`
	Kind     string `json:"kind"`            // genesis, intra, prepare, commit, abort, tombstone, hold, hold-extend, hold-end, open, set
	Later    bool   `json:"later,omitempty"` // the row continues the transfer of the previous row
	ID       string `json:"id"`
	From     string `json:"from"`
	To       string `json:"to"`
	Amount   string `json:"amount"`
	Currency string `json:"currency,omitempty"`
	Text     string `json:"text,omitempty"`
	Parts    []Part `json:"parts,omitempty"` // only in events, for a transfer with several
	Outcome  string `json:"outcome"`         // committed, yes, no, aborted
	Reason   string `json:"reason,omitempty"`
	TimeNs   int64  `json:"time_ns"`         // the leader's wall clock, for display
	Epoch    uint32 `json:"epoch,omitempty"` // the number of the last audit before the row, or 0
}

// DatastoreQuery selects rows of a server's history.
type DatastoreQuery struct {
	Limit   int    `json:"limit"`             // return the newest Limit matches; 0 returns all
	From    uint64 `json:"from,omitempty"`    // the lowest log index
	Before  uint64 `json:"before,omitempty"`  // if not 0, only rows with a lower number, for paging
	ID      string `json:"id,omitempty"`      // only the rows of this transfer
	Account string `json:"account,omitempty"` // only transfers that involve this account
}

// ServerDatastore is the rows of one server that match a DatastoreQuery. For a query by account,
// FirstIndex and Total count only the rows that have been found so far.
type ServerDatastore struct {
	Server     int     `json:"server"`
	Shard      int     `json:"shard"`
	Cluster    string  `json:"cluster"`
	Up         bool    `json:"up"`
	Note       string  `json:"note,omitempty"` // why rows are missing
	FirstIndex uint64  `json:"first_index"`    // the log index of the oldest matching row
	Total      uint64  `json:"total"`          // the number of matching rows
	Truncated  uint64  `json:"truncated"`      // the number of known matches that Entries omits
	Next       uint64  `json:"next,omitempty"` // the Before of the next page; 0 if all rows were examined
	Entries    []Entry `json:"entries"`        // oldest first
}

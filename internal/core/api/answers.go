package api

// ReplaceRequest asks a cluster's leader for the next step of replacing a server whose directory is lost.
type ReplaceRequest struct {
	Server int `json:"server"`
	// Attempt is a number that whoever asks draws once, and repeats with every step: done is then said only of a member
	// that has been alive since the first of them.
	Attempt uint64 `json:"attempt"`
	// Force replaces a server that is alive.
	Force bool `json:"force"`
}

// ReplaceReply says how far a replacement is. Every step is asked for anew, of whoever leads.
type ReplaceReply struct {
	Server int `json:"server"`
	// Leader is the server that leads, 0 if it is not known. The others take no step, and name no phase.
	Leader int    `json:"leader"`
	Phase  string `json:"phase,omitempty"` // of raftgroup.Replacement
	// Percent of the checkpoint, or of the log, that the new incarnation has.
	Percent int `json:"percent"`
}

// Results of a HistoryLine.
const (
	LineOpening   = "opening"    // the account's first line
	LinePosted    = "posted"     // the money moved
	LineReserved  = "reserved"   // a cross-shard transfer reserves the amount until its outcome is known
	LineAnnounced = "announced"  // a cross-shard transfer may bring the amount
	LineReleased  = "released"   // a cross-shard transfer was aborted: what it reserved or announced is undone
	LineHeld      = "held"       // a hold sets the amount aside
	LineHoldEnded = "hold_ended" // what is left of a hold is free again
)

// Part is one movement of money of a transfer.
type Part struct {
	From     string `json:"from"`
	To       string `json:"to"`
	Amount   string `json:"amount"`
	Currency string `json:"currency,omitempty"`
}

// HistoryLine is one change of an account.
type HistoryLine struct {
	TimeNs       int64  `json:"time_ns"`                // leader's wall clock, for display
	ID           string `json:"id,omitempty"`           // absent: the opening
	Counterparty string `json:"counterparty,omitempty"` // who was paid, or who paid
	Amount       string `json:"amount"`                 // below zero: the account pays. Balance follows it on posted lines alone
	Parts        []Part `json:"parts,omitempty"`        // of a transfer with several; Amount is what they come to for the account
	Text         string `json:"text,omitempty"`         // that travelled with the transfer
	Result       string `json:"result"`                 // posted, reserved, announced, released, opening
	Reason       string `json:"reason,omitempty"`       // of released
	Balance      string `json:"balance"`                // after this line
	Available    string `json:"available"`              // after this line, less what was reserved then
	Index        uint64 `json:"index"`
	Term         uint64 `json:"term"`
	Row          uint64 `json:"row"` // number of the row in the cluster's history, from 0
	// CreditLine and State are those that the account had then. They are absent for the bank's own
	// accounts, and if the server does not know them yet: Available then counts the current credit line.
	CreditLine string `json:"credit_line,omitempty"`
	State      string `json:"state,omitempty"`
	RefundOf   string `json:"refund_of,omitempty"` // of a refund: the id of its payment
	// CommitNs is the commit time of a posted line's transfer. TimeNs can be later: it is when this
	// account's cluster wrote the line. Servers of 0.2.0 do not send it.
	CommitNs int64  `json:"commit_ns,omitempty"`
	Hold     string `json:"hold,omitempty"` // of a capture, in its payer's statement: the id of the hold
	// TextAt is the shard whose text counts, if Text may differ from it.
	TextAt int `json:"text_at,omitempty"`
}

// Freshness says how new an answer is.
type Freshness struct {
	Server int    `json:"server"` // that answered
	Role   string `json:"role"`
	Strong bool   `json:"strong"` // it contains all that had been answered when it was asked for
	Term   uint64 `json:"term"`
	// Applied is the index up to which the answer goes; Behind, how many entries that is behind the furthest of the
	// Heard replicas of its cluster that answered, itself included. Of a strong answer 0 and 0.
	Applied uint64 `json:"applied"`
	Behind  uint64 `json:"behind"`
	Heard   int    `json:"heard"`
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

// ShardTransfer is what one shard knows under a transfer's id.
type ShardTransfer struct {
	Shard   int    `json:"shard"`
	Cluster string `json:"cluster"`
	Up      bool   `json:"up"` // false: no answer, and nothing below counts
	Freshness
	State    string `json:"state"` // none, prepared, committed, aborted
	Reason   string `json:"reason,omitempty"`
	UserData uint64 `json:"user_data,omitempty,string"`
	Code     uint16 `json:"code,omitempty"`
	Text     string `json:"text,omitempty"`
	Digest   string `json:"digest,omitempty"` // SHA-256 of the record, in hex: of a transfer between shards, or of a tombstone for one
	Parts    []Part `json:"parts,omitempty"`  // what it moves; absent: the shard knows no more than the id
	// Participants are the shards that take part in it.
	Participants []int   `json:"participants,omitempty"`
	Hold         string  `json:"hold,omitempty"` // of a capture: the id of the hold. The payer's shard alone knows it
	Entries      []Entry `json:"entries"`        // oldest first
	// RefundOf is the id of the payment that a refund returns. RefundLegs has, for each of Parts,
	// the number of the payment's part that it mirrors, from 1.
	RefundOf   string `json:"refund_of,omitempty"`
	RefundLegs []int  `json:"refund_legs,omitempty"`
	// TextAt is the shard whose text counts, if Text may differ from it.
	TextAt int `json:"text_at,omitempty"`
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
	// First is the first row that a child wrote itself, and 0 on a founding shard. Its parent reports the
	// earlier ones, so a request for one of those starts here.
	First uint64 `json:"first,omitempty"`
}

// Event is a row that committed a transfer, or changed a hold or an account.
type Event struct {
	Entry
	Capture bool   `json:"capture,omitempty"`
	Hold    string `json:"hold,omitempty"` // the id of a capture's hold, if this is the payer's shard

	Type     string          `json:"type,omitempty"` // absent: EventCommitted
	HoldInfo *Hold           `json:"hold_info,omitempty"`
	EndedBy  string          `json:"ended_by,omitempty"` // captured, released or expired
	Account  *ChangedAccount `json:"account,omitempty"`
	// TextAt is the shard whose text counts, if Text may differ from it.
	TextAt int `json:"text_at,omitempty"`
}

// Entry is one row of a server's datastore.
type Entry struct {
	Row      uint64 `json:"row"` // number of the row in the server's history, from 0
	Index    uint64 `json:"index"`
	Position uint32 `json:"position"` // of the row in its entry
	Term     uint64 `json:"term"`
	Kind     string `json:"kind"`            // genesis, intra, prepare, commit, abort, tombstone, hold, hold-extend, hold-end, open, set
	Later    bool   `json:"later,omitempty"` // the row goes on with the transfer of the row before
	ID       string `json:"id"`
	From     string `json:"from"`
	To       string `json:"to"`
	Amount   string `json:"amount"`
	Currency string `json:"currency,omitempty"`
	Text     string `json:"text,omitempty"`
	Parts    []Part `json:"parts,omitempty"` // of a transfer with several, among events
	Outcome  string `json:"outcome"`         // committed, yes, no, aborted
	Reason   string `json:"reason,omitempty"`
	TimeNs   int64  `json:"time_ns"`         // leader's wall clock, for display
	Epoch    uint32 `json:"epoch,omitempty"` // number of the newest audit's cut before the row; 0: none
	// CommitNs is the commit time of a transfer between clusters, in the rows that commit it. It is
	// absent if a cluster voted before `raftbank upgrade finish`.
	CommitNs int64 `json:"commit_ns,omitempty"`
	// RefundOf is the id of a refund's payment. It is set in an event, and in the row of the link.
	RefundOf string `json:"refund_of,omitempty"`
	// WrittenBy is set in a row that the shard inherited in a split: the cluster that wrote it.
	WrittenBy string `json:"written_by,omitempty"`
}

// StateMoved is the state of an id, and the outcome of a row, whose vote or hold a split gave to
// another shard.
const StateMoved = "moved"

// DatastoreQuery selects rows; the newest Limit of those that match are returned. A server returns at most
// 2048 rows for one request, and looks for an account in at most 16,384.
type DatastoreQuery struct {
	Limit   int    `json:"limit"`             // 0: no limit
	From    uint64 `json:"from,omitempty"`    // lowest index
	Before  uint64 `json:"before,omitempty"`  // rows below this row number only, for paging; 0: all
	ID      string `json:"id,omitempty"`      // one transfer
	Account string `json:"account,omitempty"` // transfers that touch it
}

// ServerDatastore is what one server has committed and applied.
type ServerDatastore struct {
	Server     int     `json:"server"`
	Shard      int     `json:"shard"`
	Cluster    string  `json:"cluster"`
	Up         bool    `json:"up"`
	Note       string  `json:"note,omitempty"` // why rows are missing
	FirstIndex uint64  `json:"first_index"`    // of the oldest matching row; with an account: of the oldest one found
	Total      uint64  `json:"total"`          // rows that match; with an account: those found
	Truncated  uint64  `json:"truncated"`      // rows known to match and left out
	Next       uint64  `json:"next,omitempty"` // rows below this one were not looked at: ask for Before of it; absent: all were
	Entries    []Entry `json:"entries"`        // oldest first
}

// ServerStatus is one server's view of itself.
type ServerStatus struct {
	Server   int    `json:"server"`
	Addr     string `json:"addr"`
	Shard    int    `json:"shard"`
	Role     string `json:"role"`
	Leader   *int   `json:"leader"`
	Term     uint64 `json:"term"`
	Commit   uint64 `json:"commit"`
	Applied  uint64 `json:"applied"`
	Prepared int    `json:"prepared"`
	Hash     string `json:"hash"` // state hash at Applied
	Up       bool   `json:"up"`
	Note     string `json:"note,omitempty"` // why it is not serving
	Version  string `json:"version,omitempty"`
	BackupNs int64  `json:"backup_ns,omitempty"` // when the bank's last backup was taken, by the clock of whoever took it
	Level    uint32 `json:"level,omitempty"`     // what the shard's log and checkpoints may hold
	MaxLevel uint32 `json:"max_level,omitempty"` // the newest that the program knows; 0: version 0.1
	// TimeAheadNs is how far the cluster's time is ahead of its servers' clocks, which happens after
	// a wrong clock was followed. Only leaders report it, and only above 5 s.
	TimeAheadNs int64 `json:"time_ahead_ns,omitempty"`
	// ClockJumpNs is how far the server's wall clock has jumped without being followed yet.
	ClockJumpNs int64 `json:"clock_jump_ns,omitempty"`
	// DecimalsRecorded says that the shard's log has a table of decimal places.
	DecimalsRecorded bool `json:"decimals_recorded,omitempty"`
	// Counters since the process started.
	Counters map[string]uint64 `json:"counters,omitempty"`

	// Placement is the version of the server's placement table. Servers of 0.2.0 report neither it
	// nor the fields below.
	Placement uint32 `json:"placement_version,omitempty"`
	Accounts  uint64 `json:"accounts,omitempty"`   // customer accounts in the cluster
	Transfers uint64 `json:"transfers,omitempty"`  // committed transfers that the server has applied since its start
	DiskBytes uint64 `json:"disk_bytes,omitempty"` // size of the data directory, up to 5 s ago
	// OldClients counts the connected clients that cannot follow a split.
	OldClients int `json:"old_clients,omitempty"`
	// Split is the unfinished split in which the server's cluster has a part.
	Split *SplitStatus `json:"split,omitempty"`
}

// ExplainQuery asks a server for what it knows of a transfer.
type ExplainQuery struct {
	ID string `json:"id"`
}

// InDoubtTransfer is a prepared transfer that is not finished at a shard.
type InDoubtTransfer struct {
	ID           string `json:"id"`
	Shard        int    `json:"shard"`
	Cluster      string `json:"cluster"`
	From         string `json:"from"`
	To           string `json:"to"`
	Amount       string `json:"amount"`
	Currency     string `json:"currency,omitempty"`
	Index        uint64 `json:"index"`
	AgeMs        int64  `json:"age_ms"` // since this leader knows it
	Participants []int  `json:"participants"`
}

// ServerInDoubt is what one leader has prepared and not finished.
type ServerInDoubt struct {
	Server    int               `json:"server"`
	Shard     int               `json:"shard"`
	Leader    bool              `json:"leader"`
	Transfers []InDoubtTransfer `json:"transfers"`
	Total     int               `json:"total"`
}

// HashAt is a state hash at an index.
type HashAt struct {
	Index uint64 `json:"index"`
	State string `json:"state"`
	Chain string `json:"chain"`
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

// Total is what accounts in one currency hold together, at one cluster or at all.
type Total struct {
	Currency  string `json:"currency,omitempty"`
	Customers string `json:"customers"`
	Bank      string `json:"bank"`          // the bank's own accounts: @world, @fees, @fx, ...
	In        string `json:"in,omitempty"`  // of Customers: credits that were under way between clusters at the cut
	Out       string `json:"out,omitempty"` // and debits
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

// Hold is money of an account that is set aside.
type Hold struct {
	ID       string `json:"id"`
	From     string `json:"from"`
	To       string `json:"to"`
	Amount   string `json:"amount"`
	Currency string `json:"currency,omitempty"`
	Status   string `json:"status"`              // held or ended
	Rest     string `json:"rest"`                // what is left of it
	Captured string `json:"captured"`            // what was taken out of it
	Reserved string `json:"reserved"`            // of the rest: for captures that are under way
	End      int64  `json:"end"`                 // Unix seconds
	Row      uint64 `json:"row"`                 // that placed it: captures name it
	Text     string `json:"text,omitempty"`      // that came with it
	PlacedNs int64  `json:"placed_ns,omitempty"` // when it was placed, by its cluster's time
}

// Holds are those that were asked for, the newest first.
type Holds struct {
	Holds []Hold `json:"holds"`
	Next  uint64 `json:"next,omitempty"` // ask for holds before this row next; 0: there are none
	// TimeNs is the time of the cluster's newest entry. Servers of 0.2.0 do not send it.
	TimeNs int64 `json:"time_ns,omitempty"`
}

package trace

// Kind says what a server did.
type Kind string

// Kinds of event.
const (
	Started   Kind = "started" // it has opened its log, which ends with Entries
	Sent      Kind = "sent"
	Received  Kind = "received"
	Wrote     Kind = "wrote"     // Entries are on its disk, and replace any from Index on
	Committed Kind = "committed" // it has applied the entries after Index, with the results in Transfers
	Changed   Kind = "changed"   // its role or its leader has changed
	Closed    Kind = "closed"    // a client that had sent a recorded request has disconnected
)

// Message names a request as the Raft paper or docs/internals/protocol/messages.md does.
type Message string

// The recorded messages. Heartbeats are only counted, and reads and greetings are left out.
const (
	PreVote         Message = "PreVote"
	RequestVote     Message = "RequestVote"
	AppendEntries   Message = "AppendEntries"
	InstallSnapshot Message = "InstallSnapshot"
	TimeoutNow      Message = "TimeoutNow"

	TransferRequest Message = "TRANSFER"
	Prepare         Message = "PREPARE"
	Finish          Message = "FINISH"
	Inquire         Message = "INQUIRE"
	Poison          Message = "INQUIRE with poison"
	Cancel          Message = "CANCEL"
)

// Event is one thing that a server did. Terms are those that users see (raftgroup.Elections).
type Event struct {
	TimeNs int64
	Server int
	Kind   Kind
	State  State // after the event
	// TermRose is set in a Changed event if the term has risen, even if users see the same number.
	TermRose bool `json:",omitzero"`
	Envelope `json:",omitzero"`
	// Entries has only the last TailEntries of a longer list.
	Entries []Entry `json:",omitzero"`
	// Transfers has the first few of Count transfers.
	Transfers []Transfer `json:",omitzero"`
	Count     int        `json:",omitzero"`
	// Accounts has the first few accounts that a received request names, before the server acts on
	// it, or that the entries of a Committed event concern, after it has applied them.
	Accounts []Account `json:",omitzero"`
	// Partial is set in a Committed event whose entries may have changed other accounts too.
	Partial bool `json:",omitzero"`
}

// Envelope describes a message. Apart from Peer, its sender and its receiver record the same values.
type Envelope struct {
	Message Message `json:",omitzero"`
	Reply   bool    `json:",omitzero"` // it answers a request of that name
	Peer    int     `json:",omitzero"` // the other server, or 0 for a client
	Conn    uint64  `json:",omitzero"` // the client's connection
	Term    uint64  `json:",omitzero"`
	// Index is the entry that precedes those of an AppendEntries, or the one that a reply is about.
	Index uint64 `json:",omitzero"`
	// IndexTerm is the term of that entry in the sender's log.
	IndexTerm uint64 `json:",omitzero"`
	// LeaderCommit is the commit index that an AppendEntries carries.
	LeaderCommit uint64 `json:",omitzero"`
	// Refusal is set in a negative reply. It is "rejected" in Raft, and otherwise a status.
	Refusal string `json:",omitzero"`
}

// State is a server's view of its cluster.
type State struct {
	Role       string
	Term       uint64
	WholeTerm  uint64 // includes the part that users do not see
	Leader     int    // 0 if unknown
	Commit     uint64 // the last entry that it has on disk and knows to be committed
	Heartbeats uint64 // sent by this process so far
}

// EntryKind says what a log entry is for. An entry with several commands is named after the first
// one that concerns a transfer.
type EntryKind string

// Kinds of entry.
const (
	EmptyEntry     EntryKind = "empty"
	TransferEntry  EntryKind = "transfer"
	PrepareEntry   EntryKind = "prepare"
	FinishEntry    EntryKind = "finish"
	TombstoneEntry EntryKind = "tombstone"
	OtherEntry     EntryKind = "bookkeeping"
)

// Entry describes a log entry.
type Entry struct {
	Index uint64    `json:"index"`
	Term  uint64    `json:"term"`
	Kind  EntryKind `json:"kind"`
	IDs   []string  `json:"ids,omitzero"` // of its first few transfers
}

// Transfer is what an event says about a transfer.
type Transfer struct {
	ID string
	// Movement is its first part, such as "2 → 1002: 5".
	Movement string `json:",omitzero"`
	// Payer and Payee are the accounts of that part. A company account is 0.
	Payer uint64 `json:",omitzero"`
	Payee uint64 `json:",omitzero"`
	// Repeated is set in a received request, and in its reply, if the shard already had the id.
	Repeated bool `json:",omitzero"`
	// State is none, deferred, conflict, prepared, committed or aborted.
	State  string `json:",omitzero"`
	Reason string `json:",omitzero"`
	// Votes has the signed votes that a FINISH carries, such as "C1 YES, C2 YES".
	Votes string `json:",omitzero"`
	// Row is the kind of history row that a Committed event has added, such as "prepare".
	Row string `json:",omitzero"`
	// Participants is the number of clusters that must vote. It is set with a yes vote.
	Participants int `json:",omitzero"`
}

// Account is a customer's account as a server has it. Amounts have the currency's decimal places.
type Account struct {
	Number    uint64
	Cluster   string
	Applied   uint64 // the last entry that the amounts include
	Currency  string `json:",omitzero"`
	Balance   string
	Reserved  string // by the yes votes on transfers that it pays
	PendingIn string // from the yes votes on transfers that it receives
	Available string
}

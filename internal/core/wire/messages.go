package wire

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// Versions of the wire format. This build reads and writes both (version8.go), as well as
// ActorsVersion and TicketsVersion.
const (
	Version     = 8
	BaseVersion = 7 // of every message that needs nothing of a later version
)

// MaxFrameBytes is the largest frame. A receiver closes the connection if it gets a longer one.
const MaxFrameBytes = 8 << 20

// MaxBatch is the most records, ids or inquiries in one request.
const MaxBatch = 8190

// MaxQueryItems is the most ids, accounts or inquiries in one query from a client. It is lower than
// MaxBatch because each of them may need a disk read.
const MaxQueryItems = 1024

// MaxCancels is the most ids in one CancelRequest. It is low because a shard limits the rate at
// which it writes tombstones for unknown ids.
const MaxCancels = 100

// DeferMs is how long a leader lets a transfer without sufficient funds wait for other shards. It
// then answers ResultDefer with ReasonTimedOut, which promises that this copy is never applied.
const DeferMs = 2000

// Role says what the dialling side of a connection is.
type Role uint8

// Roles.
const (
	RoleClient Role = 1
	RolePeer   Role = 2
)

// Hello is the first message on a connection. The side that dials sends it.
type Hello struct {
	Role   Role
	Bank   txn.BankID // zero from a client
	KeyID  txn.KeyID  // of a peer; for clients see StateProtocol
	Server shard.ServerID
	Nonce  [16]byte // the dialler's challenge, and its Protocol
	Token  string   // a client's token, which an open bank does not need; for peers see SetAddr
	// Legacy says that the frame has BaseVersion. Such a dialler is refused, in a frame that it can
	// read. Both versions have the same layout.
	Legacy bool
}

// SetAddr adds the dialler's address to the Hello of a server whose cluster comes from a split. The
// other side may not know of that split yet, and needs the address to answer. It takes the place of
// the token, which peers do not have, because the layout of a Hello never changes.
func (h *Hello) SetAddr(addr string) { h.Token = addr }

// Addr returns what SetAddr has added to a peer's Hello, or "".
func (h *Hello) Addr() string { return h.Token }

// SetLogsCallers declares in a client's Hello that the client records every payment in its own
// request log. The flag is stored in Server, which clients do not otherwise set.
func (h *Hello) SetLogsCallers() { h.Server = 1 }

// LogsCallers reports whether a client has called SetLogsCallers.
func (h *Hello) LogsCallers() bool { return h.Role == RoleClient && h.Server == 1 }

// HelloReply answers Hello. Two servers also prove to each other that they have the bank's key:
// Proof is the HMAC of the dialler's nonce, and the dialler replies with a Proof message for Nonce.
type HelloReply struct {
	Bank   txn.BankID
	Server shard.ServerID
	Shard  shard.ID
	// Placement is the version of the server's table.
	Placement shard.Version
	Nonce     [16]byte
	Proof     [32]byte
	Refuse    string          // why the connection is refused, or empty; if set, the other fields are not
	Keys      []txn.PublicKey // the public parts of the server's keys, in the key file's order
	// Revoked has the server's revocations, as ledger.State.RevokedTexts returns them.
	Revoked []string
	// Topology is the server's configuration without splits. The dialler compares it with its own,
	// or adopts it if it has none.
	Topology shard.Topology
	// Table has the splits that the server has applied. It is not sent with Legacy.
	Table txn.Table
	// Legacy says that the frame has BaseVersion. This build sends only refusals in that version.
	Legacy bool
}

// Proof is the dialling peer's answer to HelloReply.Nonce.
type Proof struct {
	MAC [32]byte
}

// Raft carries Raft messages between two replicas of a shard. From and To are Raft ids (server <<
// 32 | incarnation). A replica rejects messages for another incarnation of its server.
type Raft struct {
	Shard    shard.ID
	From, To uint64
	TimeNs   int64 // the sender's wall clock
	// Messages are the encoded Raft messages. This package treats them as opaque bytes.
	Messages [][]byte
	// Data, if not nil, is parallel to Messages. The byte slices in Data[i] are sent directly after
	// Messages[i], so that messages to several peers can share their log entries without a copy. In
	// a decoded frame, everything is in Messages.
	Data [][][]byte
}

// Size returns the size in bytes of the i-th message, including its Data.
func (m *Raft) Size(i int) int {
	n := len(m.Messages[i])
	if m.Data != nil {
		for _, part := range m.Data[i] {
			n += len(part)
		}
	}
	return n
}

// Slice returns a Raft message that carries only the messages in [i, j).
func (m *Raft) Slice(i, j int) *Raft {
	p := &Raft{Shard: m.Shard, From: m.From, To: m.To, TimeNs: m.TimeNs, Messages: m.Messages[i:j]}
	if m.Data != nil {
		p.Data = m.Data[i:j]
	}
	return p
}

// ReplicaState says whether a replica's data directory belongs to a Raft group yet.
type ReplicaState uint8

// Replica states.
const (
	ReplicaEmpty       ReplicaState = 1 // has never been part of a group
	ReplicaInitialised ReplicaState = 2 // has a membership and perhaps a log
	ReplicaJoining     ReplicaState = 3 // is empty, and is to replace its server's earlier incarnation
)

// Probe asks another replica of the shard for its state, and for its Verdict on the sender. A
// starting server sends probes before it casts any Raft vote, to find out whether it may take part.
type Probe struct {
	Shard       shard.ID
	Server      shard.ServerID
	Incarnation uint32
	State       ReplicaState
	Term        uint64 // from the sender's HardState
	LastIndex   uint64 // last index of the sender's log
	// Known is the newest entry that the sender has recorded on disk as committed, or zero.
	Known ledger.EntryID
	// Founding are the Raft ids of the initial voters of the sender's group, if the sender is
	// initialised. They identify the group.
	Founding []uint64
}

// Checkpoint announces to the other replicas of a shard that the sender has a checkpoint at Index.
// It will never need that entry or an earlier one from them. There is no reply.
type Checkpoint struct {
	Shard shard.ID
	From  uint64 // the sender's Raft id
	Index uint64
	Term  uint64 // term of the entry at Index
	// Point is the sender's newest hash point, or zero. The receivers compare it with their own.
	Point ledger.HashPoint
}

// Verdict is a replica's answer to whether the sender of a Probe may take part in its group.
type Verdict uint8

// Verdicts.
const (
	VerdictOK         Verdict = 1
	VerdictNotMember  Verdict = 2 // the group exists, and the prober's incarnation is not in it
	VerdictRolledBack Verdict = 3 // the prober's term or last index is below what it once acknowledged
	VerdictForeign    Verdict = 4 // the prober belongs to another shard or configuration
	VerdictReplaced   Verdict = 5 // the prober's incarnation was permanently removed from the group
)

// ProbeReply answers Probe. The fields up to Founding describe the replica that replies.
type ProbeReply struct {
	Shard       shard.ID
	Server      shard.ServerID
	Incarnation uint32
	State       ReplicaState
	Term        uint64
	LastIndex   uint64
	Lead        uint64   // Raft id of the current leader, or 0 if unknown
	Members     []uint64 // Raft ids of the applied membership, if initialised
	Founding    []uint64 // Raft ids of the group's initial voters
	About       uint64   // the prober's Raft id, since a late reply may reach another incarnation
	Verdict     Verdict
	// RememberedTerm and RememberedIndex are what the prober once acknowledged. They explain
	// VerdictRolledBack to the operator.
	RememberedTerm, RememberedIndex uint64
	// Lacks repeats Probe.Known if the replying replica's log lacks that entry. It is zero if the
	// log has the entry, or if the replica cannot determine that.
	Lacks ledger.EntryID
	// Lost are the Raft ids of the voters that have lost their data. It is set only if the
	// remaining voters are no majority.
	Lost []uint64
}

// Greet asks a server of another shard what that shard has recorded about the sender's log, so that
// the sender can detect lost data (docs/internals/protocol/lost-data.md).
type Greet struct {
	Shard shard.ID // the sender's shard
	Term  uint64   // the sending leader's term; 0 from a server whose cluster has no log yet
	// Known is the newest entry of the receiver's log that the sender's shard has recorded, or
	// zero.
	Known ledger.EntryID
	Table txn.Table // the sender's placement table
}

// GreetState is the status of a GreetReply.
type GreetState uint8

// Greet states.
const (
	// GreetAnswered means that Witness is set from the shard's log.
	GreetAnswered GreetState = 1
	// GreetNotLeader means that the greeting must go to the leader, which Leader names if it is
	// known.
	GreetNotLeader GreetState = 2
	// GreetEmpty means that the replying server's directory is empty, so it has recorded nothing
	// about other shards.
	GreetEmpty GreetState = 3
)

// GreetReply answers Greet.
type GreetReply struct {
	Shard   shard.ID // the replying shard
	Term    uint64   // repeats Greet.Term
	State   GreetState
	Leader  shard.ServerID // with GreetNotLeader; 0: unknown
	Witness ledger.Witness // with GreetAnswered
	Table   txn.Table      // with GreetAnswered: the replying shard's table
}

// Header is common to all requests.
type Header struct {
	Request uint64 // chosen by the caller, and repeated in the reply
	Shard   shard.ID
	// Placement is the version of the table by which the caller routed the request.
	Placement shard.Version
	// Actors has the callers for whom the items are sent (version9.go). The server that receives the
	// request completes them with Attribute.
	Actors ledger.Actors
}

func (h *Header) header() *Header { return h }

// HeaderOf returns the header of a request, or nil if m is not a request.
func HeaderOf(m Message) *Header {
	if r, ok := m.(interface{ header() *Header }); ok {
		return r.header()
	}
	return nil
}

// TransferRequest submits single-shard transfers.
type TransferRequest struct {
	Header
	// Again says that a copy may have been received before, so the leader looks up the ids before
	// it proposes them. It is only an optimization: without it, a known id gets the same answer
	// when its entry is applied.
	Again   bool
	Records []ledger.Record
	Tickets Tickets
	// Restricted is not sent. The receiving server sets it if the sender's token may debit a
	// company account only in a refund, and only if the chart marks the account as refundable.
	Restricted bool
}

// PrepareRequest asks one participant for its votes. Digests has one digest for each operation in
// Records. Again is as in TransferRequest.
type PrepareRequest struct {
	Header
	Again   bool
	Records []ledger.Record
	Digests []ledger.Digest
	Tickets Tickets
	// Restricted is as in TransferRequest.
	Restricted bool
	// DigestsMatch is not sent. CheckDigests sets it on the server that receives the request.
	DigestsMatch bool
}

// ChangeRequest asks a shard's leader for changes that move no money. The reply has a result for each.
type ChangeRequest struct {
	Header
	Changes []ledger.Change
}

// FinishRequest delivers certificates to a participant, which finishes every transfer that they
// decide. The only reply is its status. StatusOK means that the leader has received the
// certificates, not that it has applied them.
type FinishRequest struct {
	Header
	Blocks []txn.Block
}

// Inquiry names one transfer of an InquireRequest.
type Inquiry = txn.Inquiry

// InquireRequest asks a participant for the state of transfers. Any replica can answer Prepared,
// Committed or Aborted, with a certificate. Only the leader can answer None, after a linearizable
// read. With Poison, the leader first changes None to Aborted by logging a tombstone.
type InquireRequest struct {
	Header
	Poison bool
	Reason ledger.Reason // for the tombstone: ReasonCancelled or ReasonTimedOut
	Items  []Inquiry
}

// StatusRequest asks a shard, linearizably, for the states and records that it has under many ids.
// Clients compare the records with their own. query.Transfer describes one id for display instead.
type StatusRequest struct {
	Header
	IDs []ledger.TransferID
	// ReadOnly is not sent. The receiving server sets it if the sender's token cannot pay. Its lookups
	// then leave no marks, with which it could delay the payments of others.
	ReadOnly bool
}

// CancelRequest writes wildcard tombstones for ids that no shard knows.
type CancelRequest struct {
	Header
	IDs []ledger.TransferID
}

// BalanceRequest reads accounts. A strong (linearizable) read goes to the leader
// (docs/internals/protocol/reads.md). Any other read returns what the receiving replica has
// applied. Unlike query.Accounts, a strong read first asks the other participants about the
// transfers that are prepared on the accounts, so it needs those shards to be reachable.
type BalanceRequest struct {
	Header
	Strong   bool
	Accounts []shard.Account
}

// AuditStep is what an AuditRequest asks for (docs/internals/protocol/audits.md).
type AuditStep uint8

// Steps of an audit, in order. If a shard does not confirm, AuditVoid is sent instead of
// AuditRelease and AuditCollect.
const (
	AuditAllocate AuditStep = 1 // get a certified audit number from the first shard
	AuditBarrier  AuditStep = 2 // make the cut for that number, and begin to withhold replies
	AuditConfirm  AuditStep = 3 // check linearizably that the shard still withholds for the number
	AuditRelease  AuditStep = 4 // stop withholding, because all shards have confirmed
	AuditCollect  AuditStep = 5 // get the subtotal at the cut: Reply.Body is an api.ShardAudit
	AuditVoid     AuditStep = 6 // stop withholding, because the attempt has failed
)

// AuditRequest asks a shard's leader for one step of an audit. The reply has one result.
type AuditRequest struct {
	Header
	Step   AuditStep
	Number uint32
	Blocks []txn.Block // AuditBarrier: the first shard's certificate of the number
}

// QueryKind says what a QueryRequest asks for. Package internal/serverapi/query declares the kinds.
type QueryKind uint8

// QueryRequest reads from a shard: linearizably from the leader if Strong is set, and otherwise
// from the receiving replica's applied state. The declaration of Kind defines what the other fields
// mean.
type QueryRequest struct {
	Header
	Kind     QueryKind
	Strong   bool
	Account  shard.Account
	Limit    uint32
	Cursor   string
	ID       ledger.TransferID
	Currency shard.Currency
	Names    []string
	Accounts []shard.Account
	Text     string
}

// TableRequest delivers a placement table to a shard that has an older one. The leader verifies it
// and logs it.
type TableRequest struct {
	Header
	Table txn.Table
}

// AdminRequest is an administrative request to one server. Body and the reply's Body are JSON, and
// Kind determines their types (see the Admin constants).
type AdminRequest struct {
	Header
	Kind string
	Body []byte
}

// Kinds of AdminRequest: request body -> reply body.
const (
	AdminStatus    = "status"    // none -> opsapi.ServerStatus
	AdminDatastore = "datastore" // opsapi.DatastoreQuery -> opsapi.ServerDatastore
	AdminExplain   = "explain"   // serverapi.ExplainQuery -> api.ShardTransfer; unlike query.Transfer, also during a replay or an alarm
	AdminInDoubt   = "in-doubt"  // none -> serverapi.ServerInDoubt
	AdminCheck     = "check"     // none -> opsapi.ServerCheck
	AdminFault     = "fault"     // transport.Faults -> the same; only with --allow-faults
	AdminTrace     = "trace"     // trace.Cursor -> trace.Page; only in the demo
	AdminAbandon   = "abandon"   // serverapi.AbandonRequest -> serverapi.AbandonReply
	AdminReplace   = "replace"   // opsapi.ReplaceRequest -> opsapi.ReplaceReply
	AdminGrow      = "grow"      // the steps of a split: see grow.go in package serverapi
)

// Status is a server's response to a request as a whole.
type Status uint8

// Statuses. NotLeader, Busy, WrongShard, NotReady and BadRequest guarantee that none of the
// unanswered items was appended to the log. Only StatusLost, or the lack of a reply, leaves their
// outcome unknown.
const (
	StatusOK         Status = 1
	StatusNotLeader  Status = 2 // Reply.Leader names the leader, if it is known
	StatusBusy       Status = 3 // a limit was reached; retry later
	StatusWrongShard Status = 4 // the server's placement table differs; this is not a vote
	StatusNotReady   Status = 5 // forming its group, replaying or refusing to serve; Text says why
	StatusBadRequest Status = 6 // Text says what is wrong
	StatusLost       Status = 7 // leadership was lost after appending; retry with the same ids
)

// Result is the answer to one item of a request.
type Result struct {
	Item      uint32 // the item's position in the request
	Code      ledger.ResultCode
	State     ledger.TransferState
	Reason    ledger.Reason
	Account   shard.Account
	Available ledger.Amount
	Epoch     uint32
	Index     uint64
	Row       uint64 // for a hold that was placed: its position in the history
	// TimeNs is when State was entered, by the clock of the leader at that time. It is 0 if this
	// request caused the id to enter State.
	TimeNs int64
	// Content is what the shard has under the id, or nil. Only a StatusRequest gets it.
	Content *Content
}

// Content is the content that a shard has stored under an id. It is a separate struct to keep
// Result small, because a reply can have thousands of results without content.
type Content struct {
	Records []ledger.Record // empty for a tombstone, which has only the digest
	Digest  ledger.Digest
}

// ContentOf returns the content in an outcome, or nil for an unknown id or a wildcard tombstone.
func ContentOf(o *ledger.Outcome) *Content {
	if !o.HasRecord && o.Digest == (ledger.Digest{}) {
		return nil
	}
	c := &Content{Digest: o.Digest}
	if o.HasRecord {
		c.Records = o.Operation()
	}
	return c
}

// Balance is the answer for one account of a BalanceRequest.
type Balance struct {
	Account  shard.Account
	Exists   bool
	Currency shard.Currency
	State    ledger.AccountState
	Version  uint32
	ledger.Sums
	CreditLine ledger.Amount
}

// Run is a range of consecutive items of a request.
type Run struct {
	First, Count uint32
}

// Reply answers any request. A request can get several replies, for example because a deferred
// transfer is answered later. It is complete when every item has been answered, or when a reply has
// a Status other than StatusOK, which applies to all items that are still unanswered.
//
// A reply to request 0 is a keepalive. A slow leader sends it to show that it is still working on
// the connection's requests. Other reserved numbers are in reserved.go.
//
// The reply to a TransferRequest lists the committed transfers as runs, and has a Result only for
// each of the others. A transfer that had committed before the request may appear in either form.
type Reply struct {
	Request   uint64
	Status    Status
	Leader    shard.ServerID // with StatusNotLeader: the leader, or 0 if unknown
	Text      string         // with StatusOK: why items got DEFER, if that is a full disk or damage
	Committed []Run          // for a TransferRequest: ascending, disjoint and not empty
	Voted     []Run          // for a PrepareRequest, in the same form: the items that are prepared
	Results   []Result
	Blocks    []txn.Block // certificates for PREPARE and INQUIRE, in the order of the items
	Balances  []Balance
	// Term, Applied and Role describe the replica that returned Balances. The balances are as of
	// the log index Applied. A strong read also includes the transfers that were pending at that
	// index and have been finished since. SetCommitNs uses Applied for another purpose.
	Term, Applied uint64
	Role          uint8  // raft.StateType
	Body          []byte // JSON for an AdminRequest; see also caps.go and status.go
	// Table is the shard's placement table, for a caller that has a different version. The founding
	// table has no splits, and is not sent.
	Table txn.Table
	// Ticket is the present ticket of a leader that replies to a client, if the bank has several shards.
	Ticket Ticket
}

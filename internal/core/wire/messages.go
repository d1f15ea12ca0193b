package wire

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// A Protocol numbers what a program does on a connection. Both sides state theirs in the handshake,
// and each refuses a lower one than MinProtocol. A release raises CurrentProtocol if a later one may
// need to tell it from its predecessors.
type Protocol uint8

// Protocols.
const (
	CurrentProtocol Protocol = 3
	MinProtocol     Protocol = 2 // 0.11.0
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

// CancelQuota is how many unknown ids a shard cancels per second, for all its clients together. The
// limit is needed because each id becomes a permanent row at no cost to its sender.
const CancelQuota = 1000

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
	Protocol Protocol `wire:"1"`
	Role     Role     `wire:"2"`
	Nonce    [16]byte `wire:"3"` // the dialler's challenge

	// Of a client:
	Token       string `wire:"4"`           // an open bank needs none
	LogsCallers bool   `wire:"5,skippable"` // the client records every payment in its own request log

	// Of a peer:
	Bank   txn.BankID     `wire:"6"`
	KeyID  txn.KeyID      `wire:"7"`
	Server shard.ServerID `wire:"8"`
	// Addr is the address of a server whose cluster comes from a split. The other side may not know
	// of that split yet, and needs the address to answer.
	Addr string `wire:"9"`
}

// HelloReply answers Hello. Two servers also prove to each other that they have the bank's key:
// Proof is the HMAC of the dialler's nonce, and the dialler replies with a Proof message for Nonce.
type HelloReply struct {
	Protocol Protocol       `wire:"1"`
	Bank     txn.BankID     `wire:"2"`
	Server   shard.ServerID `wire:"3"`
	Shard    shard.ID       `wire:"4"`
	// Placement is the version of the server's table.
	Placement shard.Version   `wire:"5"`
	Nonce     [16]byte        `wire:"6"`
	Proof     [32]byte        `wire:"7"`
	Refuse    string          `wire:"8"` // why the connection is refused, or empty; if set, the other fields are not
	Keys      []txn.PublicKey `wire:"9"` // the public parts of the server's keys, in the key file's order
	// Revoked has the server's revocations, as ledger.State.RevokedTexts returns them.
	Revoked []string `wire:"10"`
	// Topology is the server's configuration without splits. The dialler compares it with its own,
	// or adopts it if it has none.
	Topology shard.Topology `wire:"11"`
	// Table has the splits that the server has applied.
	Table txn.Table `wire:"12"`
	// PartialList tells a client that Revoked may lack committed revocations. Leader then names the
	// server that has them all, or is 0.
	PartialList bool           `wire:"13"`
	Leader      shard.ServerID `wire:"14"`
}

// Proof is the dialling peer's answer to HelloReply.Nonce.
type Proof struct {
	MAC [32]byte `wire:"1"`
}

// Ping asks the accepting side of a connection for a Pong.
type Ping struct{}

// Pong says that the accepting side of a connection still receives what the other side sends. It is
// sent only on a connection that has carried a Ping.
type Pong struct{}

// Raft carries Raft messages between two replicas of a shard. From and To are Raft ids (server <<
// 32 | incarnation). A replica rejects messages for another incarnation of its server.
type Raft struct {
	Shard  shard.ID `wire:"1"`
	From   uint64   `wire:"2"`
	To     uint64   `wire:"3"`
	TimeNs int64    `wire:"4"` // the sender's wall clock
	// Messages are the encoded Raft messages. This package treats them as opaque bytes.
	Messages [][]byte `wire:"5"`
	// Data, if not nil, is parallel to Messages. The byte slices in Data[i] are sent directly after
	// Messages[i], so that messages to several peers can share their log entries without a copy. In
	// a decoded frame, everything is in Messages.
	Data [][][]byte `wire:"-"`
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
	Shard       shard.ID       `wire:"1"`
	Server      shard.ServerID `wire:"2"`
	Incarnation uint32         `wire:"3"`
	State       ReplicaState   `wire:"4"`
	Term        uint64         `wire:"5"` // from the sender's HardState
	LastIndex   uint64         `wire:"6"` // last index of the sender's log
	// Known is the newest entry that the sender has recorded on disk as committed, or zero.
	Known ledger.EntryID `wire:"7"`
	// Founding are the Raft ids of the initial voters of the sender's group, if the sender is
	// initialised. They identify the group.
	Founding []uint64 `wire:"8"`
}

// Checkpoint announces to the other replicas of a shard that the sender has a checkpoint at Index.
// It will never need that entry or an earlier one from them. There is no reply.
type Checkpoint struct {
	Shard shard.ID `wire:"1"`
	From  uint64   `wire:"2"` // the sender's Raft id
	Index uint64   `wire:"3"`
	Term  uint64   `wire:"4"` // term of the entry at Index
	// Point is the sender's newest hash point, or zero. The receivers compare it with their own.
	Point ledger.HashPoint `wire:"5"`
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
	Shard       shard.ID       `wire:"1"`
	Server      shard.ServerID `wire:"2"`
	Incarnation uint32         `wire:"3"`
	State       ReplicaState   `wire:"4"`
	Term        uint64         `wire:"5"`
	LastIndex   uint64         `wire:"6"`
	Lead        uint64         `wire:"7"`  // Raft id of the current leader, or 0 if unknown
	Members     []uint64       `wire:"8"`  // Raft ids of the applied membership, if initialised
	Founding    []uint64       `wire:"9"`  // Raft ids of the group's initial voters
	About       uint64         `wire:"10"` // the prober's Raft id, since a late reply may reach another incarnation
	Verdict     Verdict        `wire:"11"`
	// RememberedTerm and RememberedIndex are what the prober once acknowledged. They explain
	// VerdictRolledBack to the operator.
	RememberedTerm  uint64 `wire:"12"`
	RememberedIndex uint64 `wire:"13"`
	// Lacks repeats Probe.Known if the replying replica's log lacks that entry. It is zero if the
	// log has the entry, or if the replica cannot determine that.
	Lacks ledger.EntryID `wire:"14"`
	// Lost are the Raft ids of the voters that have lost their data. It is set only if the
	// remaining voters are no majority.
	Lost []uint64 `wire:"15"`
}

// Greet asks a server of another shard what that shard has recorded about the sender's log, so that
// the sender can detect lost data (docs/internals/protocol/lost-data.md).
type Greet struct {
	Shard shard.ID `wire:"1"` // the sender's shard
	Term  uint64   `wire:"2"` // the sending leader's term; 0 from a server whose cluster has no log yet
	// Known is the newest entry of the receiver's log that the sender's shard has recorded, or
	// zero.
	Known ledger.EntryID `wire:"3"`
	Table txn.Table      `wire:"4"` // the sender's placement table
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
	Shard   shard.ID       `wire:"1"` // the replying shard
	Term    uint64         `wire:"2"` // repeats Greet.Term
	State   GreetState     `wire:"3"`
	Leader  shard.ServerID `wire:"4"` // with GreetNotLeader; 0: unknown
	Witness ledger.Witness `wire:"5"` // with GreetAnswered
	Table   txn.Table      `wire:"6"` // with GreetAnswered: the replying shard's table
}

// Alarm tells the other replicas of a shard that committed entries are lost, so that they stop too
// (docs/internals/protocol/lost-data.md).
type Alarm struct {
	Text string `wire:"1"` // begins with LostData
}

// DiskWarning tells a server's peers that its disk is nearly full. It expires unless it is repeated.
type DiskWarning struct {
	Text       string `wire:"1"`
	HasReserve bool   `wire:"2"` // the server still has space for captures and releases
}

// Repair asks another replica for rows of the history, or returns them. Package repair encodes Body.
type Repair struct {
	Body []byte `wire:"1"`
}

// RestorePoint names the backup from which the sender was restored. Package restorepoint encodes Body.
type RestorePoint struct {
	Body []byte `wire:"1"`
}

// Header is common to all requests. It owns the numbers below 10.
type Header struct {
	Request uint64   `wire:"1"` // chosen by the caller, and repeated in the reply
	Shard   shard.ID `wire:"2"`
	// Placement is the version of the table by which the caller routed the request.
	Placement shard.Version `wire:"3"`
	// Actors has the callers for whom the items are sent. The server that receives the
	// request completes them with Attribute.
	Actors ledger.Actors `wire:"4"`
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
	Again   bool            `wire:"10,skippable"`
	Records []ledger.Record `wire:"11"`
	Tickets Tickets         `wire:"12"`
	// Restricted is not sent. The receiving server sets it if the sender's token may debit a
	// company account only in a refund, and only if the chart marks the account as refundable.
	Restricted bool `wire:"-"`
}

// PrepareRequest asks one participant for its votes. Digests has one digest for each operation in
// Records. Again is as in TransferRequest.
type PrepareRequest struct {
	Header
	Again   bool            `wire:"10,skippable"`
	Records []ledger.Record `wire:"11"`
	Digests []ledger.Digest `wire:"12"`
	Tickets Tickets         `wire:"13"`
	// Restricted is as in TransferRequest.
	Restricted bool `wire:"-"`
	// DigestsMatch is not sent. CheckDigests sets it on the server that receives the request.
	DigestsMatch bool `wire:"-"`
}

// ChangeRequest asks a shard's leader for changes that move no money. The reply has a result for each.
type ChangeRequest struct {
	Header
	Changes []ledger.Change `wire:"10"`
}

// FinishRequest delivers certificates to a participant, which finishes every transfer that they
// decide. The only reply is its status. StatusOK means that the leader has received the
// certificates, not that it has applied them.
type FinishRequest struct {
	Header
	Blocks []txn.Block `wire:"10"`
}

// Inquiry names one transfer of an InquireRequest.
type Inquiry = txn.Inquiry

// InquireRequest asks a participant for the state of transfers. Any replica can answer Prepared,
// Committed or Aborted, with a certificate. Only the leader can answer None, after a linearizable
// read. With Poison, the leader first changes None to Aborted by logging a tombstone.
type InquireRequest struct {
	Header
	Poison bool          `wire:"10"`
	Reason ledger.Reason `wire:"11"` // for the tombstone: ReasonCancelled or ReasonTimedOut
	Items  []Inquiry     `wire:"12"`
}

// StatusRequest asks a shard, linearizably, for the states and records that it has under many ids.
// Clients compare the records with their own. query.Transfer describes one id for display instead.
type StatusRequest struct {
	Header
	IDs []ledger.TransferID `wire:"10"`
	// Lookup makes the request an id check (docs/internals/protocol/ids.md). The leader marks the ids,
	// and leaves those that it does not know out of the reply.
	Lookup bool `wire:"11"`
	// ReadOnly is not sent. The receiving server sets it if the sender's token cannot pay. Its lookups
	// then leave no marks, with which it could delay the payments of others.
	ReadOnly bool `wire:"-"`
}

// CancelRequest writes wildcard tombstones for ids that no shard knows.
type CancelRequest struct {
	Header
	IDs []ledger.TransferID `wire:"10"`
}

// BalanceRequest reads accounts. A strong (linearizable) read goes to the leader
// (docs/internals/protocol/reads.md). Any other read returns what the receiving replica has
// applied. Unlike query.Accounts, a strong read first asks the other participants about the
// transfers that are prepared on the accounts, so it needs those shards to be reachable.
type BalanceRequest struct {
	Header
	Strong   bool            `wire:"10"`
	Accounts []shard.Account `wire:"11"`
	// WithMetadata asks for Reply.Metadata. The read must be strong, and of one account.
	WithMetadata bool `wire:"12"`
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
	Step   AuditStep   `wire:"10"`
	Number uint32      `wire:"11"`
	Blocks []txn.Block `wire:"12"` // AuditBarrier: the first shard's certificate of the number
}

// QueryKind says what a QueryRequest asks for. Package internal/serverapi/query declares the kinds.
type QueryKind uint8

// QueryRequest reads from a shard: linearizably from the leader if Strong is set, and otherwise
// from the receiving replica's applied state.
type QueryRequest struct {
	Header
	Kind   QueryKind `wire:"10"`
	Strong bool      `wire:"11"`
	// Args has the struct of arguments that Kind declares, encoded with its Layout.
	Args []byte `wire:"12"`
	// Parsed and ParsedItems are not sent. query.Parse sets them to a pointer to the arguments or to
	// its error, and to their size as Items counts it.
	Parsed      any `wire:"-"`
	ParsedItems int `wire:"-"`
}

// TableRequest delivers a placement table to a shard that has an older one. The leader verifies it
// and logs it.
type TableRequest struct {
	Header
	Table txn.Table `wire:"10"`
}

// AdminRequest is an administrative request to one server. Body and the reply's Body are JSON, and
// Kind determines their types (admin.go).
type AdminRequest struct {
	Header
	Kind string `wire:"10"`
	Body []byte `wire:"11"`
}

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

// Payment returns the payment in the result of a StatusRequest, whatever its state. It returns nil
// for an unknown id, a tombstone, and a hold, whether the hold is open or has ended.
func (r *Result) Payment() ledger.Operation {
	if r.Content == nil || len(r.Content.Records) == 0 {
		return nil
	}
	if op := ledger.Operation(r.Content.Records); !op.PlacesHold() && !op.ChangesHold() {
		return op
	}
	return nil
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
	MaxBalance ledger.Cap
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
// the connection's requests.
//
// The reply to a TransferRequest lists the committed transfers as runs, and has a Result only for
// each of the others. A transfer that had committed before the request may appear in either form.
type Reply struct {
	Request uint64         `wire:"1"`
	Status  Status         `wire:"2"`
	Code    Code           `wire:"3,skippable"` // refines a refusal (refusal.go)
	Text    string         `wire:"4"`           // for people; with StatusOK: why items got DEFER, if that is a full disk or damage
	Leader  shard.ServerID `wire:"5"`           // with StatusNotLeader: the leader, or 0 if unknown
	// Awaited is a shard that does not answer, although the request needs the outcome of a transfer with
	// it. It explains StatusBusy for a read, and ResultDefer for a transfer.
	Awaited shard.ID `wire:"6,skippable"`
	// Table is the shard's placement table, for a caller that has a different version. The founding
	// table has no splits, and is not sent.
	Table txn.Table `wire:"7"`
	// Ticket is the present ticket of a leader that replies to a client, if the bank has several shards.
	Ticket Ticket `wire:"8"`

	Results   []Result    `wire:"9"`
	Committed []Run       `wire:"10"` // for a TransferRequest: ascending, disjoint and not empty
	CommitNs  int64       `wire:"11"` // the commit time of every committed transfer that has no time of its own
	Voted     []Run       `wire:"12"` // for a PrepareRequest, like Committed: the items that are prepared
	Blocks    []txn.Block `wire:"13"` // certificates for PREPARE and INQUIRE, in the order of the items

	// For a StatusRequest:
	Level   uint32 `wire:"14"`           // the shard's format level
	Distant bool   `wire:"15,skippable"` // the leader has a long round trip to its followers

	// For a BalanceRequest:
	Balances []Balance `wire:"16"`
	Metadata string    `wire:"17"` // as it is stored
	// Term, Applied and Role describe the replica that returned Balances. The balances are as of
	// the log index Applied. A strong read also includes the transfers that were pending at that
	// index and have been finished since.
	Term    uint64 `wire:"18"`
	Applied uint64 `wire:"19"`
	Role    uint8  `wire:"20"` // raft.StateType

	Body []byte `wire:"21"` // the answer to a QueryRequest, an AdminRequest or an AuditCollect

	// Damaged, with StatusBusy, lists the items that need a damaged block of the history. Text names the
	// rows and the remedy. Such an item of a TRANSFER, a PREPARE or an INQUIRE gets ResultDefer instead.
	Damaged []uint32 `wire:"22,skippable"`
}

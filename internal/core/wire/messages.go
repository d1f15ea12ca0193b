package wire

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// Versions of the wire format. This build reads and writes both (version8.go), and ActorsVersion.
const (
	Version       = 8
	LegacyVersion = 7 // that of release 0.2.0, which knows nothing of splits
)

// MaxFrameBytes bounds one frame; a longer one closes the connection.
const MaxFrameBytes = 8 << 20

// MaxBatch bounds the records, ids or inquiries of one request.
const MaxBatch = 8190

// MaxAsked bounds the ids, accounts or inquiries of a client's question: each may have to be looked up on the disk.
const MaxAsked = 1024

// MaxCancels bounds the ids of a CancelRequest: a shard takes few of those that it does not know.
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

// Hello is the first message of a connection, from the side that dials.
type Hello struct {
	Role   Role
	Bank   txn.BankID // zero from a client
	KeyID  txn.KeyID  // peers only
	Server shard.ServerID
	Nonce  [16]byte // the dialler's challenge
	Token  string   // of a client; empty: the bank is open. For peers see SetAddr
	// Legacy says that the frame has LegacyVersion: the dialler cannot follow a split. Both versions
	// have the same layout, and servers of 0.2.0 accept both.
	Legacy bool
}

// SetAddr adds the dialler's address to the Hello of a server whose cluster comes from a split. The
// other side may not know of that split yet, and needs the address to answer. It takes the place of
// the token, which peers do not have, because the layout of a Hello never changes.
func (h *Hello) SetAddr(addr string) { h.Token = addr }

// Addr returns what SetAddr has added to a peer's Hello, or "".
func (h *Hello) Addr() string { return h.Token }

// SetLogsCallers says in a client's Hello that it has a request log with every payment that it sends.
// It takes the place of the server's id, which clients do not have and older servers ignore.
func (h *Hello) SetLogsCallers() { h.Server = 1 }

// LogsCallers reports whether a client has called SetLogsCallers.
func (h *Hello) LogsCallers() bool { return h.Role == RoleClient && h.Server == 1 }

// HelloReply answers Hello. For peers both sides then prove that they hold the key: Proof is the
// HMAC over the dialler's nonce, and the dialler answers with a Proof message over Nonce.
type HelloReply struct {
	Bank   txn.BankID
	Server shard.ServerID
	Shard  shard.ID
	// Placement is the version of the server's table.
	Placement shard.Version
	Nonce     [16]byte
	Proof     [32]byte
	Refuse    string          // why the connection is refused; empty if it is not. With it nothing else is said
	Keys      []txn.PublicKey // of the server's key file, in its order
	// Revoked has the ledger.Revocation.Text of each revocation that the server knows.
	Revoked []string
	// Topology is the server's configuration without splits: the dialling side compares it with its
	// own, or learns it.
	Topology shard.Topology
	// Table has the splits that the server has applied. It is not sent with Legacy.
	Table txn.Table
	// Legacy says that the frame has LegacyVersion, because one of the two sides runs 0.2.0.
	Legacy bool
}

// Proof is the dialling peer's answer to HelloReply.Nonce.
type Proof struct {
	MAC [32]byte
}

// Raft carries raft messages between two replicas of a shard. From and To are raft ids
// (server << 32 | incarnation): a message for another incarnation is refused.
type Raft struct {
	Shard    shard.ID
	From, To uint64
	TimeNs   int64 // the sender's wall clock
	// Messages are encoded by package replica.
	Messages [][]byte
	// Data, if not nil, has for each message the parts that follow it in the encoding: entries that messages to several
	// peers share. A decoded frame has everything in Messages.
	Data [][][]byte
}

// Size returns the bytes of the i-th message with its data.
func (m *Raft) Size(i int) int {
	n := len(m.Messages[i])
	if m.Data != nil {
		for _, part := range m.Data[i] {
			n += len(part)
		}
	}
	return n
}

// Part returns the messages from the i-th up to but without the j-th, as a frame of their own.
func (m *Raft) Part(i, j int) *Raft {
	p := &Raft{Shard: m.Shard, From: m.From, To: m.To, TimeNs: m.TimeNs, Messages: m.Messages[i:j]}
	if m.Data != nil {
		p.Data = m.Data[i:j]
	}
	return p
}

// ReplicaState says how far a replica's directory has come.
type ReplicaState uint8

// Replica states.
const (
	ReplicaEmpty       ReplicaState = 1 // has never been part of a group
	ReplicaInitialised ReplicaState = 2 // has a membership and perhaps a log
	ReplicaJoining     ReplicaState = 3 // empty, and started to take the place of its server's earlier incarnation
)

// Probe asks the other replicas of a shard what they are, before the first vote of a process.
type Probe struct {
	Shard       shard.ID
	Server      shard.ServerID
	Incarnation uint32
	State       ReplicaState
	Term        uint64 // of the asker's HardState
	LastIndex   uint64 // of the asker's log
	// Known is the newest entry that the asker's disk knows as committed; the zero value: none.
	Known ledger.EntryID
	// Founding are the raft ids that founded the asker's group, if it is initialised: what a group is known by.
	Founding []uint64
}

// Checkpoint tells the other replicas of a shard up to which entry the sender's checkpoint reaches: it will
// never need that entry or one before it. There is no answer.
type Checkpoint struct {
	Shard shard.ID
	From  uint64 // raft id
	Index uint64
	Term  uint64 // of entry Index
	// Point is the sender's newest hash point, for the others to compare; the zero value: none yet.
	Point ledger.HashPoint
}

// Verdict is what the asked replica makes of the asker.
type Verdict uint8

// Verdicts.
const (
	VerdictOK         Verdict = 1
	VerdictStranger   Verdict = 2 // the group exists and the asker's incarnation is not in it
	VerdictRolledBack Verdict = 3 // the asker's term or last index is below what it once acknowledged
	VerdictForeign    Verdict = 4 // the asker belongs to another shard or configuration
	VerdictReplaced   Verdict = 5 // the asker's incarnation was removed from the group for good
)

// ProbeReply answers Probe.
type ProbeReply struct {
	Shard       shard.ID
	Server      shard.ServerID
	Incarnation uint32
	State       ReplicaState
	Term        uint64
	LastIndex   uint64
	Lead        uint64   // raft id of the leader that the sender follows, or is; 0: none
	Members     []uint64 // raft ids of the group as the sender has applied it, if initialised
	Founding    []uint64 // those that founded it
	About       uint64   // raft id of the asker: a late answer may reach another incarnation
	Verdict     Verdict
	// What the verdict rests on, for the message to the user.
	RememberedTerm, RememberedIndex uint64
	// Lacks is the Known of the probe if the sender's log does not hold that entry; the zero value: it does, or cannot tell.
	Lacks ledger.EntryID
	// Lost are the raft ids of voters that have lost their data, if they leave no majority.
	Lost []uint64
}

// Greet asks a server of another shard what that shard knows of the asker's log (docs/internals/protocol.md, section 10).
type Greet struct {
	Shard shard.ID // of the asker
	Term  uint64   // of the asking leader; 0: a server asks whose cluster has no log yet
	// Known is the newest entry of the asked shard's log that the asker's shard knows; the zero value: none.
	Known ledger.EntryID
	Table txn.Table // of the asker
}

// GreetState says what a GreetReply is worth.
type GreetState uint8

// Greet states.
const (
	// GreetAnswered: Witness is what the shard's log says.
	GreetAnswered GreetState = 1
	// GreetNotLeader: ask the leader, if it is named.
	GreetNotLeader GreetState = 2
	// GreetEmpty: the sender's own directory is empty, so it knows of nobody.
	GreetEmpty GreetState = 3
)

// GreetReply answers Greet.
type GreetReply struct {
	Shard   shard.ID // of the sender
	Term    uint64   // of the Greet
	State   GreetState
	Leader  shard.ServerID // with GreetNotLeader; 0: unknown
	Witness ledger.Witness // with GreetAnswered
	Table   txn.Table      // of the sender, with GreetAnswered
}

// Header is common to all requests.
type Header struct {
	Request uint64 // the caller's number; comes back in the reply
	Shard   shard.ID
	// Placement is the version of the table by which the caller routed the request.
	Placement shard.Version
	// Actors has the callers for whom the items are sent (version9.go). The server that receives the
	// request completes them with Attribute.
	Actors ledger.Actors
}

func (h *Header) header() *Header { return h }

// HeaderOf returns the header of a request, or nil if m is no request.
func HeaderOf(m Message) *Header {
	if r, ok := m.(interface{ header() *Header }); ok {
		return r.header()
	}
	return nil
}

// TransferRequest asks for transfers whose accounts are all on one shard. Again says that a copy may have been
// taken before, so that the leader looks for the outcomes before it proposes; without it a known id is answered
// all the same, by way of the log.
type TransferRequest struct {
	Header
	Again   bool
	Records []ledger.Record
	// Restricted is not sent. The server that receives the request sets it if the sender's token may pay
	// from the bank's own accounts only by refunds, and only from those that the chart allows.
	Restricted bool
}

// PrepareRequest asks one participant for its votes. There is a digest for each operation of Records. Again is as in TransferRequest.
type PrepareRequest struct {
	Header
	Again   bool
	Records []ledger.Record
	Digests []ledger.Digest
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

// FinishRequest carries certified facts to a participant, which finishes every transfer that they
// decide. It is answered with StatusOK once taken; the facts need no further reply.
type FinishRequest struct {
	Header
	Blocks []txn.Block
}

// Inquiry names one transfer of an InquireRequest.
type Inquiry = txn.Inquiry

// InquireRequest asks a participant what it knows. P, C and A are answered by any replica, with a
// certificate; NONE only linearizably, by the leader. With Poison, NONE becomes A through the log.
type InquireRequest struct {
	Header
	Poison bool
	Reason ledger.Reason // of the tombstone: ReasonCancelled or ReasonTimedOut
	Items  []Inquiry
}

// StatusRequest asks a shard, linearizably, for the states and records that it has under many ids.
// Clients compare the records with their own. query.Transfer describes one id for display instead.
type StatusRequest struct {
	Header
	IDs []ledger.TransferID
}

// CancelRequest writes wildcard tombstones for ids that no shard knows.
type CancelRequest struct {
	Header
	IDs []ledger.TransferID
}

// BalanceRequest reads accounts: strongly (section 7, leader only), or from what the asked replica
// has applied. Unlike query.Accounts, a strong read first settles the transfers that are prepared on
// the accounts, which needs their other shards.
type BalanceRequest struct {
	Header
	Strong   bool
	Accounts []shard.Account
}

// AuditStep is what an AuditRequest asks for (docs/internals/protocol.md, section 9).
type AuditStep uint8

// Steps of an audit, in their order. Void is sent instead of the last two if one shard did not confirm.
const (
	AuditAllocate AuditStep = 1 // the first shard: a number, certified
	AuditBarrier  AuditStep = 2 // cut the log at the number and withhold
	AuditConfirm  AuditStep = 3 // linearizably: does the shard still withhold for the number?
	AuditRelease  AuditStep = 4 // all have confirmed: stop withholding
	AuditCollect  AuditStep = 5 // the shard's part of the total at the cut: Reply.Body is an api.ShardAudit
	AuditVoid     AuditStep = 6 // stop withholding: the audit proves nothing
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

// QueryRequest reads from a shard: linearizably from the leader if it is Strong, and otherwise what
// the asked replica has applied. The kind's declaration says what the later fields mean.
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

// AdminRequest asks one server something rare; Body and the reply's Body are JSON of the types in
// package serverapi, named by Kind (see the Admin constants).
type AdminRequest struct {
	Header
	Kind string
	Body []byte
}

// Kinds of AdminRequest: request body -> reply body.
const (
	AdminStatus    = "status"    // none -> api.ServerStatus
	AdminDatastore = "datastore" // api.DatastoreQuery -> api.ServerDatastore
	AdminExplain   = "explain"   // serverapi.ExplainQuery -> api.ShardTransfer; unlike query.Transfer, also during a replay or an alarm
	AdminInDoubt   = "in-doubt"  // none -> serverapi.ServerInDoubt
	AdminCheck     = "check"     // none -> api.ServerCheck
	AdminFault     = "fault"     // transport.Faults -> the same; only with --allow-faults
	AdminAbandon   = "abandon"   // serverapi.AbandonRequest -> serverapi.AbandonReply
	AdminReplace   = "replace"   // api.ReplaceRequest -> api.ReplaceReply
	AdminGrow      = "grow"      // the steps of a split: see grow.go in package serverapi
)

// Status is how a server took a request as a whole.
type Status uint8

// Statuses. Only StatusLost and no answer at all leave open whether something was applied:
// after NotLeader, Busy, WrongShard, NotReady and BadRequest nothing of the unanswered items was appended.
const (
	StatusOK         Status = 1
	StatusNotLeader  Status = 2 // Leader may name who is
	StatusBusy       Status = 3 // over a bound; try again later
	StatusWrongShard Status = 4 // the server's map disagrees: no vote, no state
	StatusNotReady   Status = 5 // forming its group, replaying, or refusing to serve: Text says why
	StatusBadRequest Status = 6 // Text says what is wrong
	StatusLost       Status = 7 // leadership lost after appending: ask again with the same ids
)

// Result is the answer to one item of a request.
type Result struct {
	Item      uint32 // position in the request
	Code      ledger.ResultCode
	State     ledger.TransferState
	Reason    ledger.Reason
	Account   shard.Account
	Available ledger.Amount
	Epoch     uint32
	Index     uint64
	Row       uint64   // of a hold that was placed
	TimeNs    int64    // when State was entered, by the clock of the leader of then, if the request found it so; else 0
	Content   *Content // StatusRequest: the content that the shard holds under the id; nil: it knows of none
}

// Content is the content that a shard holds under an id: apart from Result, for replies have thousands of results
// without.
type Content struct {
	Records []ledger.Record // none: it is a tombstone's, and only the digest is known
	Digest  ledger.Digest
}

// ContentOf returns the content of a transfer's state, nil if it has none: an id that is not known, or a wildcard.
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

// Run names items of a request that follow each other.
type Run struct {
	First, Count uint32
}

// Reply answers any request. Items may be answered in several replies (a deferred transfer comes
// later); a request is over when every item has been answered, or on a Status other than OK, which
// holds for all items that are still open.
//
// A reply to request 0 answers nothing: a leader that is slow says with it that it works at what was asked over this
// connection.
//
// Of a TransferRequest the transfers that committed are named in runs, and only the others have a result
// each. One that had committed before the request may have either.
type Reply struct {
	Request   uint64
	Status    Status
	Leader    shard.ServerID // with StatusNotLeader: who leads, 0 if unknown
	Text      string
	Committed []Run // answers TransferRequest; in ascending order, disjoint, none empty
	Voted     []Run // answers PrepareRequest, likewise: what this shard voted YES on and is still in P
	Results   []Result
	Blocks    []txn.Block // certificates for what PREPARE and INQUIRE were answered, in the order of the items
	Balances  []Balance
	// Of the answering replica, with Balances. Applied is the index as of which they stand; a strong read
	// also shows what was pending there and has been finished since.
	Term, Applied uint64
	Role          uint8  // raft.StateType
	Body          []byte // AdminRequest: JSON
	// Table is the shard's placement table, for a caller that has another version. A table without
	// splits is that of the first version, and is not sent.
	Table txn.Table
}

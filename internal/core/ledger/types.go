package ledger

import (
	"raftbank/internal/core/shard"
)

// TransferState is the state of an id at one shard (docs/internals/protocol/data-model.md).
type TransferState uint8

// The states of an id at a shard. Only a FINISH with certified facts ends Prepared. Committed and
// Aborted are permanent.
const (
	None TransferState = iota
	Prepared
	Committed
	Aborted
)

// Reason says why a transfer was refused, aborted or not decided. It is part of the replicated
// result; the numbers are wire format and never change.
type Reason uint8

// Reasons. The text forms are stable and documented in docs/reference/errors.md.
const (
	ReasonNone              Reason = 0
	ReasonInsufficientFunds Reason = 1
	ReasonNoAccount         Reason = 2
	ReasonSameAccount       Reason = 3
	ReasonBadAmount         Reason = 4
	ReasonOverflow          Reason = 5
	ReasonAccountClosed     Reason = 6
	ReasonIDConflict        Reason = 7 // the id is already used for other content
	ReasonCancelled         Reason = 8 // tombstone written by CANCEL
	ReasonTimedOut          Reason = 9 // tombstone written by recovery or by a client at its deadline
	ReasonBadCurrency       Reason = 10
	ReasonBadFlags          Reason = 11
	ReasonBadID             Reason = 12 // the zero id
	ReasonFull              Reason = 13 // a bounded list or table is full
	ReasonNoDebits          Reason = 14 // the account's state blocks debits
	ReasonNoCredits         Reason = 15 // the account's state blocks credits
	ReasonBadParts          Reason = 16 // too many parts, or kinds that cannot be combined
	ReasonTooManyShards     Reason = 17 // below LevelFacts: the accounts are on more than two shards
	ReasonPayersApart       Reason = 18 // below LevelFacts: customers on two shards pay
	ReasonNoHold            Reason = 19 // the hold does not exist, or has expired
	ReasonHoldExceeded      Reason = 20 // the amount exceeds what is left of the hold
	ReasonBadName           Reason = 21
	ReasonSettings          Reason = 22 // the settings are invalid, or conflict with stored ones
	ReasonNotEmpty          Reason = 23 // an account to be closed has money, holds or votes
	ReasonRestored          Reason = 24 // a restore discarded it (the id is free) or forced it
	ReasonNoPayment         Reason = 25 // a refund names no committed payment
	ReasonNotRefundable     Reason = 26 // a refund of a refund, a hold, or a company part without KindCompanyRefund
	ReasonBadRefund         Reason = 27 // a refund's parts do not mirror the legs that it names
	ReasonPartialExchange   Reason = 28 // a refund reverses only some of an exchange
	ReasonRefundExceeded    Reason = 29 // a refund exceeds what is left of a leg
	ReasonTooManyRefunds    Reason = 30 // see MaxPartialRefunds
	ReasonMoved             Reason = 31 // a split moved the transfer to another shard: this is not its outcome
	ReasonPeriodLocked      Reason = 32 // its effective date is in a period that is locked
	ReasonMaxBalance        Reason = 33 // it would take a payee above its maximum balance
	ReasonConditionFailed   Reason = 34 // a balance is outside the bounds of a condition
)

// Digest is the SHA-256 hash of an operation's content, that is, of all its records except text.
type Digest [32]byte

// CommandKind says what a Command does. The numbers are part of the log format.
type CommandKind uint8

// Command kinds.
const (
	CmdGenesis  CommandKind = 1
	CmdTransfer CommandKind = 2 // operations whose accounts are all on this shard
	CmdPrepare  CommandKind = 3 // operations with accounts on more than one shard
	CmdFinish   CommandKind = 4
	CmdPoison   CommandKind = 5 // writes a tombstone for one content of an id
	CmdCancel   CommandKind = 6 // writes a wildcard tombstone, for any content of an id
	// The commands of an audit (docs/internals/protocol/audits.md).
	CmdBarrier  CommandKind = 7  // cuts the log and starts withholding replies
	CmdVoid     CommandKind = 8  // ends withholding; the snapshot was not confirmed
	CmdRelease  CommandKind = 9  // ends withholding; the snapshot was confirmed
	CmdAllocate CommandKind = 10 // allocates the next audit number; first shard only
	// CmdFinishVotes is a compact CmdFinish that commits transfers with consecutive votes.
	CmdFinishVotes CommandKind = 11
	// CmdGreet records the term of another shard's new leader
	// (docs/internals/protocol/lost-data.md).
	CmdGreet CommandKind = 12
	// CmdChange makes changes that move no money, such as opening accounts (change.go).
	CmdChange CommandKind = 13
	// CmdPlacement changes the placement table, or a plan to do so (plan.go).
	CmdPlacement CommandKind = 14
)

// Fact is a certified statement of a shard about a transfer. Facts never change once true.
type Fact uint8

// Facts.
const (
	FactNone      Fact = 0
	FactYes       Fact = 1
	FactAborted   Fact = 2
	FactCommitted Fact = 3
	// FactNumber is not about a transfer. It states that the first shard has allocated the audit
	// number in Epoch.
	FactNumber Fact = 4
)

// ShardFact is a fact whose certificate the proposing leader has verified.
type ShardFact struct {
	Shard shard.ID
	Fact  Fact
	Epoch uint32
	// SignedTerm is the term in which Shard certified the fact. Entry is the newest entry that the
	// certifying replica had applied. Both serve to detect lost data (witness.go).
	SignedTerm uint64
	Entry      EntryID
	// TimeNs is the time of the vote for YES, and the commit time for COMMITTED. It is 0 if there is
	// none, and always in the log of a shard below LevelFacts.
	TimeNs int64
}

// Finish gives a prepared transfer its outcome. Apply checks Facts against the participants of the
// stored transfer. A commit needs YES or COMMITTED from every other participant, or COMMITTED from
// any one. This shard needs no fact of its own, because Prepared is its YES. An abort needs ABORTED
// from any participant.
type Finish struct {
	ID     TransferID
	Digest Digest
	Commit bool
	Reason Reason // of an abort, from the certificate; only for display
	Facts  []ShardFact
}

// FinishVotes commits a run of prepared transfers whose votes are in consecutive history rows and
// which have the same facts. That is the usual result of a batch of PREPAREs.
//
// A row position identifies one id and content, permanently and on every replica, so it replaces
// the ID and Digest of a Finish. A transfer that is no longer prepared is left unchanged.
type FinishVotes struct {
	First uint64 // position of the first vote's row
	Count uint32 // at most MaxVotes
	// TextElsewhere is copied to the commit rows. Leaders set it only from LevelFacts on.
	TextElsewhere bool
	// SameFacts leaves Facts out of the log, because they are those of the command's previous run.
	// Decoding fills them in. Leaders set it only from LevelCorrections on.
	SameFacts bool
	Facts     []ShardFact
}

// Poison writes a tombstone for one content of an id, unless this shard already knows the id.
type Poison struct {
	ID     TransferID
	Digest Digest
	Reason Reason // ReasonCancelled or ReasonTimedOut
}

// Genesis initializes a shard. Only the first one that is applied has an effect. A shard that came
// from a split has the Genesis of its founding ancestor.
type Genesis struct {
	Bank           [16]byte
	Shard          shard.ID
	Map            shard.Map
	Members        []uint64       // raft ids (server << 32 | incarnation), sorted
	OpeningBalance uint64         // minor units per account
	Currency       shard.Currency // of the founding accounts
	BankAccounts   int            // the number of company accounts at the founding
}

// Command is a batch of items of one kind, within an Entry. Each item yields one Result. Only the
// fields that its Kind uses are set.
type Command struct {
	Kind CommandKind
	// Version is the version of the placement table by which the command was routed; 0 means
	// shard.FirstVersion. It is ignored for CmdGenesis, CmdGreet and CmdPlacement.
	Version shard.Version
	// Settled, in CmdTransfer and CmdPrepare, is an account whose prepared transfers the leader has
	// settled, or 0. To settle them is to ask the other participants, and to finish those that are
	// decided. An operation that lacks funds on this account is refused instead of deferred
	// (docs/internals/protocol/refusals.md). See also SettledOnce and SettledFor.
	Settled   shard.Account
	Records   []Record      // CmdTransfer, CmdPrepare: operations, one after the other
	Digests   []Digest      // CmdPrepare, one for each operation
	Finishes  []Finish      // CmdFinish
	Votes     []FinishVotes // CmdFinishVotes
	Poisons   []Poison      // CmdPoison
	Cancels   []TransferID  // CmdCancel
	Greetings []Greeting    // CmdGreet
	Changes   []Change      // CmdChange
	Steps     []Step        // CmdPlacement
	Numbers   []uint32      // CmdBarrier, CmdVoid, CmdRelease; CmdAllocate has a 0 for each request
	Genesis   *Genesis      // CmdGenesis
	// Actors has the actors of the items. Leaders set it only from LevelControls on.
	Actors Actors
}

// Items returns how many results the command yields. For CmdTransfer it has to scan the records.
func (c *Command) Items() int {
	switch c.Kind {
	case CmdGenesis:
		return 1
	case CmdTransfer:
		return Operations(c.Records)
	case CmdPrepare:
		return len(c.Digests)
	case CmdFinish:
		return len(c.Finishes)
	case CmdFinishVotes:
		n := 0
		for i := range c.Votes {
			n += int(c.Votes[i].Count)
		}
		return n
	case CmdPoison:
		return len(c.Poisons)
	case CmdCancel:
		return len(c.Cancels)
	case CmdBarrier, CmdVoid, CmdRelease, CmdAllocate:
		return len(c.Numbers)
	case CmdGreet:
		return len(c.Greetings)
	case CmdChange:
		return len(c.Changes)
	case CmdPlacement:
		return len(c.Steps)
	}
	panic("unreachable: command kind")
}

// Add adds the items of a command of the same kind and version.
func (c *Command) Add(o *Command) {
	if c.Actors != nil || o.Actors != nil {
		c.Actors.Join(c.Items(), o.Items(), o.Actors)
	}
	c.Records = append(c.Records, o.Records...)
	c.Digests = append(c.Digests, o.Digests...)
	c.Finishes = append(c.Finishes, o.Finishes...)
	c.Votes = append(c.Votes, o.Votes...)
	c.Poisons = append(c.Poisons, o.Poisons...)
	c.Cancels = append(c.Cancels, o.Cancels...)
	c.Numbers = append(c.Numbers, o.Numbers...)
	c.Greetings = append(c.Greetings, o.Greetings...)
	c.Changes = append(c.Changes, o.Changes...)
	c.Steps = append(c.Steps, o.Steps...)
}

// Entry is the payload of one Raft log entry.
type Entry struct {
	Proposer uint64 // Raft id of the proposing leader
	Seq      uint64 // the proposer's sequence number; (Proposer, Seq) finds the waiting callers
	TimeNs   int64  // a time that a majority of the cluster's clocks had reached, in Unix nanoseconds
	Commands []Command

	arena arena // backs the commands' slices after Decode
}

// ResultCode classifies the result of one item of a command.
type ResultCode uint8

// Result codes.
const (
	// ResultState means that State and Reason are the id's state at this shard, whether this item
	// caused it or found it.
	ResultState ResultCode = iota
	// ResultDefer means that the decision depends on how prepared transfers end, usually because
	// funds are insufficient without them. It is not a vote, and nothing changed
	// (docs/internals/protocol/refusals.md).
	ResultDefer
	// ResultConflict means that the id is used for other content, which amounts to an abort of the
	// requested content. For a change or a step, it means that the request contradicts the state.
	ResultConflict
	// ResultUnknownHere answers a FINISH(commit) for an id that this shard never voted on. Nothing
	// changed.
	ResultUnknownHere
	// ResultNoEffect means that the item is invalid or does not apply, such as a second GENESIS or
	// a FINISH with insufficient facts. Nothing changed.
	ResultNoEffect
	// ResultAllocated means that Epoch is a new, unique audit number.
	ResultAllocated
	// ResultWithholding means that the shard is withholding replies for the audit numbered Epoch.
	ResultWithholding
	// ResultReleased means that the shard withheld replies for that audit until its RELEASE.
	ResultReleased
	// ResultVoid means that the audit cannot be confirmed here, for example because its BARRIER
	// came too late or the withholding timed out.
	ResultVoid
	// ResultGreeted means that the greeting's term is recorded.
	ResultGreeted
	// ResultChanged means that a change or a step is in effect, whether or not it already was.
	ResultChanged
	// ResultWrongShard means that the item was routed by another version of the placement table.
	// Nothing changed.
	ResultWrongShard
	// ResultStale means that the item's ticket is stale. The leader has not proposed this copy, and
	// never will.
	ResultStale
)

// Result is the replicated answer to one item.
type Result struct {
	Code   ResultCode
	State  TransferState
	Reason Reason
	Timed  bool // a certificate of State includes DateNs and TextHash
	// ActorLink is the actor link of the row at position Row.
	ActorLink ActorLink
	// Account and Available explain a refusal: the account that caused it, and what that account
	// could spend. See Row.available for accepted operations.
	Account   shard.Account
	Available Amount
	Epoch     uint32 // vote epoch, or commit epoch once committed
	Index     uint64 // Raft index at which State was entered
	// TimeNs is DateNs if the item found State already recorded, and 0 if the item caused it. Some
	// changes return a time of their own here.
	TimeNs   int64
	Row      uint64 // position of the history row that records State
	DateNs   int64  // Row.DateNs of that row: the time of the vote, or of the commit
	TextHash uint64 // for the certificate; the leader sets it, not Apply
}

// RowKind says what a history row records.
type RowKind uint8

// Row kinds; their text forms are in text.go.
const (
	RowGenesis RowKind = 1 + iota
	RowIntra
	RowPrepare
	RowCommit
	RowAbort
	RowTombstone
	RowHold     // a hold is placed
	RowHoldEnd  // a hold ends, and the rest returns to the payer
	RowOpen     // an account is opened
	RowSet      // an account's settings are changed
	RowErase    // text is erased
	RowExtend   // the expiry of a hold is moved to a later time
	RowSplit    // the table gets its next version (table.go)
	RowHandover // follows the RowSplit on the parent only; the histories diverge here
	RowMoved    // a split changed what a vote has pending on the company accounts (split.go)
	RowName     // a company account gets its name (banknames.go)
	RowAncestor // a restore took the rows of one shard from another bank (ancestors.go)
	RowChart    // an entry of the chart (chartrows.go)

	RowHoldLowered // a forced capture has lowered a hold (forcedcapture.go)
	RowAdjust      // an adjustment of a hold is accepted (adjust.go)
	RowResize      // follows it: the hold with its new amount (holdrows.go)

	RowActor  // the names of an actor (actorrows.go)
	RowRevoke // a token or a name is revoked (revoke.go)
)

// Row is one element of the history: a record of an operation, or a change of its state. An
// operation with several records takes as many consecutive rows, and the id index points to the
// first.
type Row struct {
	Position uint64 // in the history, from 0
	Index    uint64 // Raft index of the entry that wrote the row
	Term     uint64
	Item     uint32 // index of the item within that entry
	TimeNs   int64  // the shard's book time when the row was written
	// CommitNs is the commit time of a transfer between shards, in the rows that commit it. It is 0
	// if one of the votes was not timed. In a RowMoved it is the time of the vote.
	CommitNs     int64
	Kind         RowKind
	State        TransferState // state entered
	Reason       Reason
	Epoch        uint32
	Timed        bool   // a YES vote that certifies its time; see LevelFacts
	Continuation bool   // the row belongs to the same operation as the previous row
	Record       Record // in a tombstone, only the ID is set
	Digest       Digest // set in a prepare, commit or abort of a single record, and in a tombstone for one content
	Wildcard     bool   // a tombstone of CANCEL, which applies to any content
	Prev         uint64 // position plus 1 of the id's previous row; 0 in its first row
	// RefundKey marks the link of a committed refund of which this shard keeps a leg
	// (refundindex.go).
	RefundKey bool
	// TextElsewhere marks a commit whose text or actor may differ from the authoritative copy on
	// the text shard (onetext.go).
	TextElsewhere bool
	// ActorLink identifies the actor that requested the row. See State.ActorOf.
	ActorLink ActorLink
	// PrevOf links the rows of each account into a chain, from which statements are read. It has
	// the position plus 1 of the previous row of the debit account and of the credit account. An
	// element is 0 if the account is on another shard, or if an earlier row of the same operation
	// has the link.
	PrevOf [2]uint64
	// Resized is Hold.Resized as it was before a RowResize, a RowExtend or a RowHoldEnd.
	Resized uint64
	// Account and Available explain a refusal. Available is also the requested amount in a RowHold
	// with FlagUpTo, the applied one in a RowAdjust, and the hold's new one in a RowResize.
	Account   shard.Account
	Available Amount
}

// Outcome is what a shard has recorded about an id. It is final unless State is Prepared.
type Outcome struct {
	State       TransferState
	Reason      Reason
	Wildcard    bool      // a tombstone of CANCEL, which applies to any content
	HasRecord   bool      // Record is known; false for a tombstone
	Record      Record    // the operation's first record
	Rest        Operation // its other records, including text; nil if there are none
	Digest      Digest    // set for cross-shard transfers, and tombstones for one content
	VoteEpoch   uint32
	CommitEpoch uint32
	Account     shard.Account
	Available   Amount
	requested   Amount // see Row.Requested
	Index       uint64 // Raft index at which State was entered
	TimeNs      int64  // book time at which State was entered
	DateNs      int64  // DateNs and Timed are as in Result
	Timed       bool
	ActorLink   ActorLink // of the row at VotePos
	VotePos     uint64    // position of the id's first row
	FinalPos    uint64    // position of the row that committed or aborted it; 0 while prepared
}

// Operation returns all records of the outcome.
func (o *Outcome) Operation() Operation { return append(Operation{o.Record}, o.Rest...) }

package ledger

import (
	"raftbank/internal/core/shard"
)

// TransferState is what a shard knows of a transfer id (docs/internals/protocol.md, section 2).
type TransferState uint8

// The states of an id at a shard. Prepared leaves only by a certified FINISH; Committed and
// Aborted are for ever.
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
	ReasonIDConflict        Reason = 7 // same id, other content
	ReasonCancelled         Reason = 8 // tombstone written by CANCEL
	ReasonTimedOut          Reason = 9 // tombstone written by recovery or by a client at its deadline
	ReasonBadCurrency       Reason = 10
	ReasonBadFlags          Reason = 11
	ReasonBadID             Reason = 12 // the zero id
	ReasonFull              Reason = 13 // a list has no room
	ReasonNoDebits          Reason = 14 // the account's state lets nothing leave
	ReasonNoCredits         Reason = 15 // ... or come in
	ReasonBadParts          Reason = 16 // too many parts, or kinds that do not go together
	ReasonTooManyShards     Reason = 17 // below LevelFacts: the accounts are on more than two shards
	ReasonPayersApart       Reason = 18 // below LevelFacts: customers on two shards pay
	ReasonNoHold            Reason = 19 // there is no such hold, or its time has passed
	ReasonHoldExceeded      Reason = 20 // the hold has less left
	ReasonBadName           Reason = 21
	ReasonSettings          Reason = 22 // the account has other settings, or was changed meanwhile
	ReasonNotEmpty          Reason = 23 // an account that is closed has to be zero everywhere
	ReasonRestored          Reason = 24 // it was prepared when the backup was taken from which the bank was restored: its id is free again
	ReasonNoPayment         Reason = 25 // a refund names no committed payment
	ReasonNotRefundable     Reason = 26 // it names a refund, a hold, or a company part without KindCompanyRefund
	ReasonBadRefund         Reason = 27 // its parts do not mirror the legs that it names
	ReasonPartialExchange   Reason = 28 // it does not reverse an exchange whole
	ReasonRefundExceeded    Reason = 29 // a leg has less left
	ReasonTooManyRefunds    Reason = 30 // see MaxPartialRefunds
	ReasonMoved             Reason = 31 // a split moved the transfer to another shard: this is not its outcome
	ReasonPeriodLocked      Reason = 32 // its effective date is in a period that is locked
	ReasonMaxBalance        Reason = 33 // a payee's cap leaves no room
)

// Digest is the SHA-256 of an operation's parts.
type Digest [32]byte

// CommandKind says what a Command does. The numbers are log format.
type CommandKind uint8

// Command kinds.
const (
	CmdGenesis  CommandKind = 1
	CmdTransfer CommandKind = 2 // records whose accounts are all on this shard
	CmdPrepare  CommandKind = 3 // records with accounts on more than one shard
	CmdFinish   CommandKind = 4
	CmdPoison   CommandKind = 5 // tombstone for one digest
	CmdCancel   CommandKind = 6 // wildcard tombstone: any content
	// The audit (docs/internals/protocol.md, section 9).
	CmdBarrier  CommandKind = 7  // cut the log and withhold
	CmdVoid     CommandKind = 8  // stop withholding: the audit proves nothing
	CmdRelease  CommandKind = 9  // stop withholding: the audit is proven
	CmdAllocate CommandKind = 10 // give out the next audit's number; first shard only
	// CmdFinishVotes is CmdFinish for transfers whose votes follow each other.
	CmdFinishVotes CommandKind = 11
	// CmdGreet notes the term in which another shard's leader has asked what is known of its log (section 10).
	CmdGreet CommandKind = 12
	// CmdChange does what moves no money (change.go).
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
	// FactNumber is about no transfer: the first shard's log has given out the audit number Epoch.
	FactNumber Fact = 4
)

// ShardFact is a fact whose certificate the proposing leader has verified.
type ShardFact struct {
	Shard shard.ID
	Fact  Fact
	Epoch uint32
	// Signed is the term in which Shard certified it, Entry the newest entry of its log that the certifying replica had applied.
	Signed uint64
	Entry  EntryID
	// TimeNs is the time of the vote for YES, and the commit time for COMMITTED. It is 0 if there is
	// none, and always in the log of a shard below LevelFacts.
	TimeNs int64
}

// Finish moves a prepared transfer to its outcome. Apply checks Facts against the stored
// participants: commit needs YES or COMMITTED from every other shard of the stored P (this shard's
// own state P is its own YES) or COMMITTED from one; abort needs ABORTED from one.
type Finish struct {
	ID     TransferID
	Digest Digest
	Commit bool
	Reason Reason // why it aborted, for display; taken from the certificate
	Facts  []ShardFact
}

// FinishVotes commits transfers in P whose votes stand in history rows that follow each other, and for which
// the facts are the same: what a batch of PREPAREs mostly comes to. A row is of one transfer with one content, for ever and on
// every replica, so its position says what id and digest say in Finish. A transfer that has left P by then stays as it is.
type FinishVotes struct {
	First uint64 // position of the first vote's row
	Count uint32 // at most MaxVotes
	// TextElsewhere becomes that of the rows. Leaders set it only from LevelFacts on.
	TextElsewhere bool
	// SameFacts leaves Facts out of the log, because they are those of the command's previous run.
	// Decoding fills them in. Leaders set it only from LevelCorrections on.
	SameFacts bool
	Facts     []ShardFact
}

// Poison writes a tombstone for one content of an id that this shard has not voted on.
type Poison struct {
	ID     TransferID
	Digest Digest
	Reason Reason // ReasonCancelled or ReasonTimedOut
}

// Genesis opens the shard. The first one applied counts; a second changes nothing. A shard that came
// from a split has that of its founding ancestor.
type Genesis struct {
	Bank           [16]byte
	Shard          shard.ID
	Map            shard.Map
	Members        []uint64       // raft ids (server << 32 | incarnation), sorted
	OpeningBalance uint64         // minor units per account
	Currency       shard.Currency // of the founding accounts
	BankAccounts   int            // how many accounts the bank itself has
}

// Command is one section of an entry. Only the fields of its Kind are set.
type Command struct {
	Kind CommandKind
	// Version is that of the table by which the command was made; 0 means shard.FirstVersion. It
	// does not matter for CmdGenesis, CmdGreet and CmdPlacement.
	Version   shard.Version
	Settled   shard.Account // CmdTransfer, CmdPrepare: for this account the leader has settled what was pending; refuse, do not defer
	Records   []Record      // CmdTransfer, CmdPrepare: operations, one after the other
	Digests   []Digest      // CmdPrepare, one for each operation
	Finishes  []Finish      // CmdFinish
	Votes     []FinishVotes // CmdFinishVotes
	Poisons   []Poison      // CmdPoison
	Cancels   []TransferID  // CmdCancel
	Greetings []Greeting    // CmdGreet
	Changes   []Change      // CmdChange
	Steps     []Step        // CmdPlacement
	Numbers   []uint32      // CmdBarrier, CmdVoid, CmdRelease; of CmdAllocate one zero for each number wanted
	Genesis   *Genesis      // CmdGenesis
	// Actors are those of the items. Leaders set them only from LevelControls on.
	Actors Actors
}

// Items returns how many results the command yields. It looks at each record.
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

// Entry is the payload of one raft log entry.
type Entry struct {
	Proposer uint64 // raft id of the proposing leader
	Seq      uint64 // the proposer's number for the entry; (Proposer, Seq) finds the waiting callers
	TimeNs   int64  // what a majority of the cluster's clocks had reached, in Unix nanoseconds
	Commands []Command

	memory memory // of Decode
}

// ResultCode is how one item of a command ended.
type ResultCode uint8

// Result codes.
const (
	// ResultState: State (and Reason) is the id's outcome at this shard, new or recorded.
	ResultState ResultCode = iota
	// ResultDefer: funds short while transfers are pending on the account; not a vote (section 8).
	ResultDefer
	// ResultConflict: the id is taken by other content. For the asked content this is an abort.
	ResultConflict
	// ResultUnknownHere: FINISH(commit) for an id that this shard never voted on. Nothing changed.
	ResultUnknownHere
	// ResultNoEffect: a second GENESIS, or a FINISH whose facts do not suffice. Nothing changed.
	ResultNoEffect
	// ResultAllocated: Epoch is an audit number that nobody else was given.
	ResultAllocated
	// ResultWithholding: the shard withholds for the audit number Epoch.
	ResultWithholding
	// ResultReleased: it withheld for that number until it was released.
	ResultReleased
	// ResultVoid: the number proves nothing here: it came too late, or the shard lost patience.
	ResultVoid
	// ResultGreeted: the term is noted.
	ResultGreeted
	// ResultChanged: what a change wanted is so, by it or already.
	ResultChanged
	// ResultWrongShard: the item was made by another version of the table. Nothing changed.
	ResultWrongShard
)

// Result is the replicated answer to one item.
type Result struct {
	Code   ResultCode
	State  TransferState
	Reason Reason
	Timed  bool // a certificate of State includes DateNs and TextHash
	// ActorLink is that of Row.
	ActorLink ActorLink
	// Account and Available explain a refusal: which account, and what it could spend.
	Account   shard.Account
	Available Amount
	Epoch     uint32 // vote epoch, or commit epoch once committed
	Index     uint64 // raft index at which the state was entered
	TimeNs    int64  // when that was, by the clock of the leader of then, if the item found it so; 0: the item did it
	Row       uint64 // position of the history row that says so
	DateNs    int64  // Row.DateNs of that row: the time of the vote, or of the commit
	TextHash  uint64 // for the certificate; the leader sets it, not Apply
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
	RowHold     // money is set aside
	RowHoldEnd  // what is left of it is given back
	RowOpen     // an account is opened
	RowSet      // its credit line or state is changed
	RowErase    // text is erased
	RowExtend   // the expiry of a hold is moved to a later time
	RowSplit    // the table gets its next version (table.go)
	RowHandover // follows the RowSplit on the parent alone: here its history parts from the child's
	RowMoved    // a split changed what a vote has pending on the bank's own accounts (split.go)
	RowName     // one of the bank's own accounts gets its name (banknames.go)
	RowAncestor // a restore took the rows of one shard from another bank (ancestors.go)
	RowChart    // an entry of the chart (chartrows.go)

	RowHoldLowered // a forced capture has lowered a hold (forcedcapture.go)
	RowAdjust      // an adjustment of a hold is accepted (adjust.go)
	RowResize      // follows it: the hold with its new amount (holdrows.go)

	RowActor  // the names of an actor (actorrows.go)
	RowRevoke // a token or a name is revoked (revoke.go)
)

// Row is one line of history: a record of an operation, or a state change of one. An operation of several records has as many rows, which follow each
// other. The first one is known by the id.
type Row struct {
	Position uint64 // number of the row, from 0
	Index    uint64 // raft index of the entry
	Term     uint64
	Item     uint32 // position in the entry
	TimeNs   int64  // the shard's book time when the row was written
	// CommitNs is the commit time of a transfer between shards, in the rows that commit it. It is 0 if
	// one of the votes was not timed. In a RowMoved it is the time of the vote.
	CommitNs int64
	Kind     RowKind
	State    TransferState // state entered
	Reason   Reason
	Epoch    uint32
	Timed    bool   // a YES vote that certifies its time; see LevelFacts
	Later    bool   // the row goes on with the operation of the row before
	Record   Record // of a tombstone only ID is set
	Digest   Digest // prepare, commit and abort of a single record, tombstone of one content
	Wildcard bool   // tombstone of CANCEL: any content
	Prev     uint64 // position of the id's previous row plus 1; 0: this is its first
	// RefundKey marks the link of a committed refund of which this shard keeps a leg (refundindex.go).
	RefundKey bool
	// TextElsewhere marks a commit whose text or actor may differ from the one that counts (onetext.go).
	TextElsewhere bool
	// ActorLink leads to the actor who asked for the row. See State.ActorOf.
	ActorLink ActorLink
	// PrevOf leads from row to row of an account, which makes its statement: positions plus 1 of the rows before, for the debit and the
	// credit account. 0: the account is another shard's, or an earlier row of the operation has it.
	PrevOf [2]uint64
	// Resized is Hold.Resized as it was before a RowResize, a RowExtend or a RowHoldEnd.
	Resized uint64
	// Account and Available explain a refusal. Available is also the requested amount in a RowHold with
	// FlagUpTo, the applied one in a RowAdjust, and the hold's new one in a RowResize.
	Account   shard.Account
	Available Amount
}

// Outcome is what the shard holds for an id, for ever.
type Outcome struct {
	State       TransferState
	Reason      Reason
	Wildcard    bool      // tombstone of CANCEL: any content
	HasRecord   bool      // Record is known (false for a tombstone)
	Record      Record    // the first one
	Rest        Operation // the others, text included; nil: there are none
	Digest      Digest    // set for transfers between shards and tombstones of one content
	VoteEpoch   uint32
	CommitEpoch uint32
	Account     shard.Account
	Available   Amount
	requested   Amount // as of Row.Requested
	Index       uint64 // raft index at which State was entered
	TimeNs      int64  // when that was, by the clock of the leader of then
	DateNs      int64  // as in Result, with the next field
	Timed       bool
	ActorLink   ActorLink // of the row at VotePos
	VotePos     uint64    // history position of the first row
	FinalPos    uint64    // history position of the row that entered C or A
}

// Operation returns all records of the outcome.
func (o *Outcome) Operation() Operation { return append(Operation{o.Record}, o.Rest...) }

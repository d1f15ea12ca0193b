package txn

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Decision is how a transfer stands for its coordinator.
type Decision uint8

// Decisions. Undecided is the only one that changes.
const (
	Undecided          Decision = iota
	DecidedCommitted            // every participant voted YES, or one says COMMITTED
	DecidedAborted              // one participant says ABORTED
	DecidedUnavailable          // surely not applied: every send was refused before any log
	DecidedUnknown              // the wait ended; the transfer may still go either way
)

// String returns "undecided", "committed", "aborted", "unavailable" or "unknown".
func (d Decision) String() string {
	switch d {
	case Undecided:
		return "undecided"
	case DecidedCommitted:
		return "committed"
	case DecidedAborted:
		return "aborted"
	case DecidedUnavailable:
		return "unavailable"
	case DecidedUnknown:
		return "unknown"
	}
	panic("unreachable: decision")
}

// ActionKind says what a coordinator wants done.
type ActionKind uint8

// Action kinds.
const (
	ActTransfer ActionKind = 1 + iota // send the record to the one shard that holds both accounts
	ActPrepare                        // ask Shard for its vote
	ActInquire                        // ask Shard with poison
	ActFinish                         // send Blocks to Shard
	ActDone                           // the decision stands: tell the caller
)

// Action is one thing that a coordinator wants done, as data.
type Action struct {
	Kind   ActionKind
	Shard  shard.ID // of all but ActDone
	Reason ledger.Reason
	// Blocks of ActFinish are shared with the replies they came in: they are never changed.
	Blocks []*Block
}

// Answer is what one shard said about the transfer. Vote and Block are nil if no certificate came
// with it.
type Answer struct {
	Code      ledger.ResultCode
	State     ledger.TransferState
	Reason    ledger.Reason
	Account   shard.Account
	Available ledger.Amount
	Row       uint64 // of a hold that was placed
	TimeNs    int64  // when the shard had come to State, if that was before it was asked
	CommitNs  int64  // of a transfer of one shard that committed; 0: the shard did not say
	Vote      *Vote
	Block     *Block
}

// phase is where a coordinator stands.
type phase uint8

const (
	phaseRun    phase = iota // asking for votes
	phaseSettle              // poisoning what has not answered
	phaseOver
)

// MaxActions is the most that the coordinator of a transfer between two shards wants done at once.
// With room for that many, only transfers over more shards make it allocate.
const MaxActions = 3

// Coordinator is the client's side of one transfer (docs/internals/protocol.md, sections 3 and 5).
//
// It carries messages and never decides: a transfer is committed because every participant voted
// YES, aborted because one participant entered A. What it adds is the rule for silence: a transfer
// counts as surely not applied only if every copy of it was refused before any log.
//
// Payer shards are asked one after the other in table order, and all other participants together
// with the first. If all payer shards were asked at once, two transfers could each reserve money on
// one of them and be refused on the other, and neither would be paid (models/order.pml).
//
// It is single-threaded and pure. Callers carry out the actions in order, report every copy that
// leaves with Sent and every sure refusal with Refused, and call Expire at the deadline and again
// after the grace. Methods append their actions to a slice that the caller lends them.
type Coordinator struct {
	op     ledger.Operation // never changed
	digest ledger.Digest    // zero for one shard
	roster roster
	level  uint32
	phase  phase
	// reason of the tombstone that poison writes.
	reason ledger.Reason
	// recovery: this coordinator did not start the transfer, so silence proves nothing.
	recovery bool
	// inherited: the table changed after a copy had left, so any participant may have inherited its effect.
	inherited bool
	// wasSingle: under an earlier table, the transfer had one participant.
	wasSingle bool
	decision  Decision
	cause     ledger.Reason
	// unrefused counts copies that left and were not surely refused: any of them may be appended.
	unrefused int
	// lastNs is the time of the last YES that was cast before this coordinator asked for it.
	lastNs int64
	// votesNs is what the YES votes so far give for the commit time.
	votesNs   int64
	explained Explanation
}

// Explanation is what a shard said beside a transfer's outcome.
type Explanation struct {
	Account   shard.Account // that a refusal names
	Available ledger.Amount // what it could spend
	Row       uint64        // of a hold that was placed
	TimeNs    int64         // when the transfer had been decided, if that was before this coordinator asked; else 0
	// CommitNs is the commit time of a transfer that committed. It is 0 if a vote was not timed, or the
	// server is of 0.2.0.
	CommitNs int64
	Text     TextCheck // of a transfer that committed
}

// TextCheck says whether the text that counts for a transfer is the one that was sent.
type TextCheck uint8

// Results of comparing the texts, from the least to the most doubtful.
const (
	TextSame      TextCheck = iota
	TextUnchecked           // a vote was learnt by an inquiry, which carries no text
	TextOther               // a participant has other text, or could not confirm its own
)

// NewCoordinator returns the coordinator of a new transfer, or of one that is sent again under its
// id. The routing is that of the operation.
func NewCoordinator(op ledger.Operation, routing *ledger.Routing) *Coordinator {
	c := &Coordinator{}
	c.Init(op, routing)
	return c
}

// NewRecovery returns the coordinator of a transfer that another client began: it asks every
// participant with poison, so that each vote becomes defined, and finishes what comes out.
func NewRecovery(op ledger.Operation, routing *ledger.Routing, reason ledger.Reason) *Coordinator {
	c := NewCoordinator(op, routing)
	c.recovery, c.reason = true, reason
	return c
}

// Init makes a zero coordinator what NewCoordinator returns, for callers that allocate many at
// once. The operation is not copied and must not change.
func (c *Coordinator) Init(op ledger.Operation, routing *ledger.Routing) {
	c.op, c.reason, c.votesNs = op, ledger.ReasonTimedOut, ledger.BeforeAllVotes
	c.route(routing)
}

// route sets everything that follows from the participants.
func (c *Coordinator) route(routing *ledger.Routing) {
	c.level = max(c.op.Level(), routing.Level())
	c.roster.init(routing)
	if c.Cross() {
		c.digest = c.op.Digest()
	}
}

// Level returns the format level that every participant must have reached to accept the transfer.
func (c *Coordinator) Level() uint32 { return c.level }

// Operation returns the transfer.
func (c *Coordinator) Operation() ledger.Operation { return c.op }

// Digest returns the transfer's digest, zero if it has one participant.
func (c *Coordinator) Digest() ledger.Digest { return c.digest }

// Content returns the digest by which an inquiry names the transfer's content, whatever the number
// of its participants.
func (c *Coordinator) Content() ledger.Digest {
	if c.Cross() {
		return c.digest
	}
	return c.op.Digest()
}

// Participants returns the sorted shards of the transfer. The caller must not change them.
func (c *Coordinator) Participants() []shard.ID { return c.roster.shards() }

// Cross reports whether the transfer has more than one participant.
func (c *Coordinator) Cross() bool { return c.roster.count > 1 }

// Decision returns how the transfer stands, and with DecidedAborted why.
func (c *Coordinator) Decision() (Decision, ledger.Reason) { return c.decision, c.cause }

// Explanation returns what is known beside the decision.
func (c *Coordinator) Explanation() *Explanation { return &c.explained }

// Silent returns the first participant whose vote is not known.
func (c *Coordinator) Silent() (shard.ID, bool) {
	for i, m := range c.roster.members() {
		if m.fact == ledger.FactNone {
			return c.Participants()[i], true
		}
	}
	return 0, false
}

// AskedAll reports whether every participant's turn has come.
func (c *Coordinator) AskedAll() bool { return c.roster.asked() == int(c.roster.count) }

// MayBeApplied reports whether any copy of the transfer may have had an effect.
func (c *Coordinator) MayBeApplied() bool { return c.unrefused > 0 || c.recovery }

// Settling reports whether the coordinator has begun to poison.
func (c *Coordinator) Settling() bool { return c.phase == phaseSettle }

// Sent tells that a copy of the transfer (a TRANSFER or PREPARE) was handed to a connection.
func (c *Coordinator) Sent() { c.unrefused++ }

// Refused tells that a copy was surely refused before any log.
func (c *Coordinator) Refused() {
	if c.unrefused == 0 {
		panic("txn: more refusals than sends")
	}
	c.unrefused--
}

// Start asks the first payer shard and every participant on which no customer pays.
func (c *Coordinator) Start(actions []Action) []Action {
	if c.recovery {
		c.phase = phaseSettle
		return c.inquire(actions)
	}
	return c.ask(actions)
}

// ask asks the participants whose turn has come. A payer shard's turn comes when all earlier ones
// have answered.
func (c *Coordinator) ask(actions []Action) []Action {
	if c.phase != phaseRun {
		return actions
	}
	kind := ActTransfer
	if c.Cross() {
		kind = ActPrepare
	}
	members, turn := c.roster.members(), c.roster.turn()
	for i, s := range c.Participants() {
		m := &members[i]
		if !m.asked && (!m.pays || m.turn <= turn) {
			m.asked = true
			actions = append(actions, Action{Kind: kind, Shard: s})
		}
	}
	return actions
}

// PoisonsAtDeadline reports whether the transfer's deadline forces a decision. That is not needed if
// no copy can have been appended. A forced request of one shard must not be refused, and reserves
// nothing while it is undecided, so its outcome stays unknown until a retry (models/deadline.pml).
func (c *Coordinator) PoisonsAtDeadline() bool {
	return c.MayBeApplied() && (c.Cross() || !c.op[0].Forced())
}

// Expire ends the present wait. At the deadline the coordinator poisons every participant whose
// vote it does not know; after the grace it gives up. Unless PoisonsAtDeadline, it gives up at once.
func (c *Coordinator) Expire(actions []Action) []Action {
	switch c.phase {
	case phaseRun:
		if c.refusedForGood() {
			return c.decide(actions, DecidedAborted)
		}
		if !c.PoisonsAtDeadline() {
			return c.GiveUp(actions)
		}
		c.phase = phaseSettle
		return c.inquire(actions)
	case phaseSettle:
		return c.GiveUp(actions)
	case phaseOver:
		return actions
	}
	panic("unreachable: phase")
}

// Poison turns a coordinator into one of recovery, which records the reason at every participant that
// has not voted. It does nothing if poisoning has begun.
func (c *Coordinator) Poison(actions []Action, reason ledger.Reason) []Action {
	if c.phase != phaseRun {
		return actions
	}
	c.recovery, c.reason = true, reason
	return c.Start(actions)
}

// GiveUp ends the wait for the caller: unavailable if surely nothing was appended, else unknown.
func (c *Coordinator) GiveUp(actions []Action) []Action {
	switch {
	case c.phase == phaseOver:
		return actions
	case c.refusedForGood():
		return c.decide(actions, DecidedAborted)
	case c.MayBeApplied():
		return c.decide(actions, DecidedUnknown)
	}
	return c.decide(actions, DecidedUnavailable)
}

// inquire poisons the participants without a known vote, also those whose turn has not come: an
// earlier coordinator of the same transfer may have asked them. A YES already held stays a YES.
func (c *Coordinator) inquire(actions []Action) []Action {
	members := c.roster.members()
	for i, s := range c.Participants() {
		if members[i].fact == ledger.FactNone {
			members[i].asked = true
			actions = append(actions, Action{Kind: ActInquire, Shard: s, Reason: c.reason})
		}
	}
	return actions
}

// OnAnswer takes what a shard said, to whichever question and however late.
func (c *Coordinator) OnAnswer(actions []Action, from shard.ID, a *Answer) []Action {
	i := slices.Index(c.Participants(), from)
	if i < 0 || c.phase == phaseOver {
		return actions // a bystander's word changes nothing; a decision stands
	}
	if a.Reason == ledger.ReasonOtherText {
		c.explained.Text = TextOther
	} else if c.phase == phaseSettle {
		c.explained.Text = max(c.explained.Text, TextUnchecked)
	}
	if !c.Cross() {
		return c.onSingle(actions, a)
	}
	fact := c.factOf(from, a)
	if fact == ledger.FactNone {
		return actions
	}
	m, refused := &c.roster.members()[i], c.refusedForGood()
	if fact == ledger.FactYes && m.fact == ledger.FactNone && a.TimeNs != 0 && !c.recovery {
		m.before, c.lastNs = true, max(c.lastNs, a.TimeNs)
	}
	if fact == ledger.FactYes {
		c.votesNs = ledger.JoinTimes(c.votesNs, a.Vote.TimeNs)
	}
	if m.fact != ledger.FactAborted { // a late YES does not replace an outcome
		m.fact, c.roster.blocks()[i] = fact, a.Block
	}
	switch {
	case fact == ledger.FactCommitted:
		c.explained.CommitNs = a.Vote.TimeNs
		if c.wasSingle && a.Block.Version() == shard.FirstVersion { // it certifies no time for a single-shard transfer
			c.explained.CommitNs = a.CommitNs
		}
		return c.committed(actions, a)
	case fact == ledger.FactAborted && (!refused || a.Account != 0):
		c.explain(a)
		if a.Vote != nil {
			c.cause = a.Vote.Reason
		}
		if a.Code == ledger.ResultConflict {
			c.cause = ledger.ReasonIDConflict
		}
		// Of an earlier refusal for insufficient funds or an exceeded refund, only the shard that
		// refused knows the account and what was left. So the payer shards are asked until that one
		// has answered.
		if a.TimeNs == 0 || a.Account != 0 || c.cause != ledger.ReasonInsufficientFunds && c.cause != ledger.ReasonRefundExceeded {
			return c.decide(actions, DecidedAborted)
		}
	}
	if c.refusedForGood() && !slices.ContainsFunc(c.roster.members(), member.owesVote) {
		return c.decide(actions, DecidedAborted)
	}
	if _, silent := c.Silent(); silent {
		return c.ask(actions)
	}
	c.explained.CommitNs = c.votesNs
	if !slices.ContainsFunc(c.roster.members(), func(m member) bool { return !m.before }) {
		return c.committed(actions, &Answer{TimeNs: c.lastNs}) // all votes stood already: that was the decision
	}
	return c.decide(actions, DecidedCommitted)
}

// factOf returns the fact that an answer bears. Success needs the shape of a certificate: the
// client cannot check a MAC, so it checks that the shard speaks of this id and this content. A
// refusal is believed without one: the client then reports a failure and spreads nothing.
func (c *Coordinator) factOf(from shard.ID, a *Answer) ledger.Fact {
	v := a.Vote
	if v != nil && a.Block != nil && a.Block.Shard == from && v.ID == c.op.ID() && v.Digest == c.digest {
		return v.Fact
	}
	refused := a.Code == ledger.ResultConflict || (a.Code == ledger.ResultState && a.State == ledger.Aborted)
	if refused && v == nil {
		return ledger.FactAborted
	}
	return ledger.FactNone
}

// onSingle takes the answer of the only participant, whose log decides at once. For an operation that
// awaits its amount, DecidedCommitted means only that the amount is fixed. If the payee is on another
// shard, the caller must then send the transfer with that amount.
func (c *Coordinator) onSingle(actions []Action, a *Answer) []Action {
	switch {
	case a.Code == ledger.ResultConflict:
		c.cause = ledger.ReasonIDConflict
		return c.decide(actions, DecidedAborted)
	case a.Code != ledger.ResultState:
		return actions
	case a.State == ledger.Committed, a.State == ledger.Prepared && c.op.AwaitsAmount():
		c.explained.Available, c.explained.CommitNs = a.Available, a.CommitNs
		return c.committed(actions, a)
	case a.State == ledger.Aborted:
		c.explain(a)
		return c.decide(actions, DecidedAborted)
	}
	return actions
}

func (c *Coordinator) explain(a *Answer) {
	c.cause, c.explained = a.Reason, Explanation{Account: a.Account, Available: a.Available}
	c.tellTime(a)
}

func (c *Coordinator) tellTime(a *Answer) {
	if c.recovery || c.phase == phaseRun && !c.inherited && c.unrefused <= c.roster.asked() {
		c.explained.TimeNs = a.TimeNs
	}
}

// committed takes an answer that says COMMITTED. It tells when that was, unless we may have done it: by an earlier copy, or
// by the one after which we had to inquire.
func (c *Coordinator) committed(actions []Action, a *Answer) []Action {
	c.explained.Row = a.Row
	c.tellTime(a)
	return c.decide(actions, DecidedCommitted)
}

// refusedForGood reports whether a participant has said ABORTED.
func (c *Coordinator) refusedForGood() bool {
	return slices.ContainsFunc(c.roster.members(), func(m member) bool { return m.fact == ledger.FactAborted })
}

// decide fixes the decision, tells the caller first, and spreads the certificates.
func (c *Coordinator) decide(actions []Action, d Decision) []Action {
	c.decision, c.phase = d, phaseOver
	actions = append(actions, Action{Kind: ActDone})
	if !c.Cross() || (d != DecidedCommitted && d != DecidedAborted) {
		return actions
	}
	blocks := slices.DeleteFunc(c.roster.blocks(), func(b *Block) bool { return b == nil }) // their positions are not needed any more
	if len(blocks) == 0 {
		return actions // an abort without certificate: recovery spreads it
	}
	for i, m := range c.roster.members() {
		// A shard that was never asked has reserved nothing for this coordinator.
		if (m.asked || c.inherited) && m.fact != ledger.FactAborted && m.fact != ledger.FactCommitted {
			actions = append(actions, Action{Kind: ActFinish, Shard: c.Participants()[i], Blocks: blocks})
		}
	}
	return actions
}

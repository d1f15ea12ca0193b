package txn

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Decision is the outcome of a transfer as far as its coordinator knows it.
type Decision uint8

// Decisions. A coordinator starts as Undecided, and changes its decision only once.
const (
	Undecided          Decision = iota
	DecidedCommitted            // every participant voted YES, or one reported COMMITTED
	DecidedAborted              // a participant reported ABORTED
	DecidedUnavailable          // not applied: every copy was rejected before it reached a log
	DecidedUnknown              // the coordinator gave up; the transfer may commit or abort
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

// ActionKind says what a coordinator's caller must do.
type ActionKind uint8

// Action kinds.
const (
	ActTransfer ActionKind = 1 + iota // send TRANSFER to Shard, the only participant
	ActPrepare                        // send PREPARE to Shard
	ActInquire                        // send INQUIRE with poison to Shard
	ActFinish                         // send FINISH with Blocks to Shard
	ActDone                           // the decision is final: report it
)

// Action is a step that the coordinator's caller must carry out.
type Action struct {
	Kind  ActionKind
	Shard shard.ID // the recipient; not set for ActDone
	// Reason is the reason that the tombstone of an ActInquire records.
	Reason ledger.Reason
	// Blocks are the certificates of an ActFinish. They share memory with the replies in which they
	// arrived, and must not be modified.
	Blocks []*Block
}

// Answer is one shard's result for the transfer. Vote and Block are nil if the reply had no
// certificate for it.
type Answer struct {
	Code      ledger.ResultCode
	State     ledger.TransferState
	Reason    ledger.Reason
	Account   shard.Account
	Available ledger.Amount
	Row       uint64 // for a hold that was placed: its position in the history
	TimeNs    int64  // when the shard entered State; 0 if this request caused that
	CommitNs  int64  // commit time of a single-shard transfer; 0 if not reported
	Vote      *Vote
	Block     *Block
}

// phase is the stage of a coordinator. It only moves forward.
type phase uint8

const (
	phaseVote   phase = iota // collecting votes
	phasePoison              // poisoning the participants whose votes are missing
	phaseDone
)

// MaxActions is the most actions that one call returns for a transfer between two shards: ActDone
// and two ActFinish. If the caller's slice has this capacity, only transfers with more participants
// allocate.
const MaxActions = 3

// Coordinator is the client's side of one transfer (docs/internals/protocol/outcome.md).
//
// Unlike the coordinator of classic two-phase commit, it only learns the outcome and does not
// choose it. A transfer is committed because every participant voted YES, or aborted because one
// participant entered Aborted. If answers are missing, the coordinator reports the transfer as not
// applied only if every copy of the request was rejected before it reached a log. Otherwise the
// outcome is unknown.
//
// Payer shards are asked one after the other in table order, and all other participants together
// with the first. If all payer shards were asked at once, two transfers could each reserve money on
// one of them and be refused on the other, and neither would be paid (models/order.pml).
//
// If the transfer has conditions, their shard is asked after all others, whether it pays or not. Its
// vote is then the commit point, so the conditions hold at that instant (models/conditions.pml).
//
// A Coordinator is not safe for concurrent use. Its methods append actions to the slice that is
// passed in, and return it. The caller must:
//
//   - carry out the actions in order;
//   - call Sent for every copy of the request that it sends, and Refused for every copy that a
//     server rejects with the guarantee that it had no effect;
//   - pass every result to OnAnswer;
//   - call Expire at the deadline, and again after the grace period.
type Coordinator struct {
	op     ledger.Operation // read-only
	digest ledger.Digest    // zero for a single-shard transfer
	roster roster
	level  uint32
	phase  phase
	// poisonReason is the reason that the tombstones of this coordinator's inquiries record.
	poisonReason ledger.Reason
	// recovery is set if another coordinator may have sent the transfer. This one's count of copies
	// then cannot prove that the transfer was not applied.
	recovery bool
	// inherited is set if the placement table changed while a copy may have been applied. Any
	// participant may then have inherited the transfer in a split, even if it was never asked.
	inherited bool
	// wasSingle is set if the transfer had one participant under an earlier table.
	wasSingle   bool
	decision    Decision
	abortReason ledger.Reason
	// unrefused is the number of calls of Sent minus those of Refused. Each of the copies that it
	// counts may be in a log, or may still get there.
	unrefused int
	// lastEarlierVoteNs is the time of the latest YES that was cast before this coordinator asked
	// for it. If all votes were cast that early, it is the time at which the transfer was decided.
	lastEarlierVoteNs int64
	// commitNs combines the times of the YES votes received so far (ledger.JoinTimes). Once all
	// have arrived, it is the commit time.
	commitNs  int64
	explained Explanation
}

// Explanation holds the details that the shards reported with a transfer's outcome.
type Explanation struct {
	Account   shard.Account // for a refusal: the account that caused it
	Available ledger.Amount // for a refusal: what Account could spend
	Row       uint64        // for a hold that was placed: its position in the history
	// TimeNs is when the transfer was decided, if that was before this coordinator sent it.
	// Otherwise it is 0.
	TimeNs int64
	// CommitNs is the commit time of a committed transfer. It is 0 if a vote had no time.
	CommitNs int64
	Text     TextCheck // set for a committed transfer
}

// TextCheck says whether the text that the bank has stored for a transfer is the one that this
// coordinator sent. It can differ if the id was sent before (docs/internals/protocol/text.md).
type TextCheck uint8

// Results of comparing the texts. A higher value overrides a lower one.
const (
	TextSame      TextCheck = iota
	TextUnchecked           // a vote was learned through an inquiry, which carries no text
	TextOther               // a participant has different text, or could not confirm its copy
)

// NewCoordinator returns the coordinator of a new transfer, or of a retry with the same id. routing
// must be the routing of op.
func NewCoordinator(op ledger.Operation, routing *ledger.Routing) *Coordinator {
	c := &Coordinator{}
	c.Init(op, routing)
	return c
}

// NewRecovery returns a coordinator for a transfer that another client began. It sends an inquiry
// with poison to every participant, which forces all missing votes, and then finishes the transfer.
func NewRecovery(op ledger.Operation, routing *ledger.Routing, reason ledger.Reason) *Coordinator {
	c := NewCoordinator(op, routing)
	c.recovery, c.poisonReason = true, reason
	return c
}

// Init is NewCoordinator for a zero Coordinator that the caller has allocated, for example as part
// of an array. The operation is not copied and must not change.
func (c *Coordinator) Init(op ledger.Operation, routing *ledger.Routing) {
	c.op = op
	c.poisonReason = ledger.ReasonTimedOut
	c.commitNs = ledger.BeforeAllVotes
	c.route(routing)
}

// route sets the fields that depend on the participants.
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

// Digest returns the transfer's digest, or zero for a single-shard transfer.
func (c *Coordinator) Digest() ledger.Digest { return c.digest }

// ContentDigest returns the digest that an inquiry about the transfer must carry. Unlike Digest, it
// also computes one for a single-shard transfer.
func (c *Coordinator) ContentDigest() ledger.Digest {
	if c.Cross() {
		return c.digest
	}
	return c.op.Digest()
}

// Participants returns the sorted shards of the transfer. The caller must not change them.
func (c *Coordinator) Participants() []shard.ID { return c.roster.shards() }

// Cross reports whether the transfer has more than one participant.
func (c *Coordinator) Cross() bool { return c.roster.count > 1 }

// Decision returns the decision so far and, for DecidedAborted, the reason.
func (c *Coordinator) Decision() (Decision, ledger.Reason) { return c.decision, c.abortReason }

// Explanation returns the details of the decision.
func (c *Coordinator) Explanation() *Explanation { return &c.explained }

// MissingVote returns the first participant whose vote is not known, and whether there is one.
func (c *Coordinator) MissingVote() (shard.ID, bool) {
	for i, m := range c.roster.members() {
		if m.fact == ledger.FactNone {
			return c.Participants()[i], true
		}
	}
	return 0, false
}

// AskedAll reports whether the coordinator has asked every participant.
func (c *Coordinator) AskedAll() bool { return c.roster.asked() == int(c.roster.count) }

// MayBeApplied reports whether any copy of the transfer may have had an effect.
func (c *Coordinator) MayBeApplied() bool { return c.unrefused > 0 || c.recovery }

// Poisoning reports whether the coordinator has begun to send poison and is still undecided.
func (c *Coordinator) Poisoning() bool { return c.phase == phasePoison }

// Sent records that a copy of the transfer (a TRANSFER or PREPARE) was handed to a connection.
func (c *Coordinator) Sent() { c.unrefused++ }

// Refused records that a copy was rejected with the guarantee that it never reaches a log.
func (c *Coordinator) Refused() {
	if c.unrefused == 0 {
		panic("txn: more refusals than sends")
	}
	c.unrefused--
}

// Start returns the first actions. It asks the first payer shard, and all participants that are not
// payer shards. A recovery coordinator poisons all participants instead.
func (c *Coordinator) Start(actions []Action) []Action {
	if c.recovery {
		c.phase = phasePoison
		return c.inquire(actions)
	}
	return c.ask(actions)
}

// ask requests the votes that may be requested now and have not been yet. A payer shard is asked
// only after all earlier payer shards have answered, and the shard of the conditions only after all
// others have.
func (c *Coordinator) ask(actions []Action) []Action {
	if c.phase != phaseVote {
		return actions
	}
	kind := ActTransfer
	if c.Cross() {
		kind = ActPrepare
	}
	members, turn := c.roster.members(), c.roster.turn()
	for i, s := range c.Participants() {
		m := &members[i]
		due := !m.pays || m.turn <= turn
		if m.last {
			due = c.roster.onlyLastMissing()
		}
		if due && !m.asked {
			m.asked = true
			actions = append(actions, Action{Kind: kind, Shard: s})
		}
	}
	return actions
}

// PoisonsAtDeadline reports whether Expire forces a decision at the transfer's deadline. That is
// unnecessary if no copy can have reached a log. A forced single-shard request is not poisoned
// either: it must not be refused, and it reserves nothing while it is undecided. Its outcome stays
// unknown until a retry (models/deadline.pml).
func (c *Coordinator) PoisonsAtDeadline() bool {
	return c.MayBeApplied() && (c.Cross() || !c.op[0].Forced())
}

// Expire ends the current wait. The first call, at the deadline, poisons every participant whose
// vote is not known, or gives up at once if PoisonsAtDeadline is false. The second call, after the
// grace period, gives up.
func (c *Coordinator) Expire(actions []Action) []Action {
	switch c.phase {
	case phaseVote:
		if c.anyAborted() {
			return c.decide(actions, DecidedAborted)
		}
		if !c.PoisonsAtDeadline() {
			return c.GiveUp(actions)
		}
		c.phase = phasePoison
		return c.inquire(actions)
	case phasePoison:
		return c.GiveUp(actions)
	case phaseDone:
		return actions
	}
	panic("unreachable: phase")
}

// Poison turns c into a recovery coordinator, as from NewRecovery. Every participant that has not
// voted will write a tombstone with the given reason. Poison does nothing if c is already poisoning
// or has decided.
func (c *Coordinator) Poison(actions []Action, reason ledger.Reason) []Action {
	if c.phase != phaseVote {
		return actions
	}
	c.recovery, c.poisonReason = true, reason
	return c.Start(actions)
}

// GiveUp stops waiting for answers. The decision is DecidedAborted if a participant has reported
// ABORTED, DecidedUnavailable if no copy can have been applied, and DecidedUnknown otherwise.
func (c *Coordinator) GiveUp(actions []Action) []Action {
	switch {
	case c.phase == phaseDone:
		return actions
	case c.anyAborted():
		return c.decide(actions, DecidedAborted)
	case c.MayBeApplied():
		return c.decide(actions, DecidedUnknown)
	}
	return c.decide(actions, DecidedUnavailable)
}

// inquire poisons every participant whose vote is not known. That includes those that this
// coordinator has not asked yet, because an earlier coordinator of the same transfer may have.
// Poison does not change a vote that has been cast.
func (c *Coordinator) inquire(actions []Action) []Action {
	members := c.roster.members()
	for i, s := range c.Participants() {
		if members[i].fact == ledger.FactNone {
			members[i].asked = true
			actions = append(actions, Action{Kind: ActInquire, Shard: s, Reason: c.poisonReason})
		}
	}
	return actions
}

// OnAnswer processes a shard's result for any TRANSFER, PREPARE or INQUIRE of this transfer.
// Answers may be late, repeated or out of order.
func (c *Coordinator) OnAnswer(actions []Action, from shard.ID, a *Answer) []Action {
	i := slices.Index(c.Participants(), from)
	if i < 0 || c.phase == phaseDone {
		return actions // ignore bystanders, and all answers after the decision
	}
	if a.Reason == ledger.ReasonOtherText {
		c.explained.Text = TextOther
	} else if c.phase == phasePoison {
		c.explained.Text = max(c.explained.Text, TextUnchecked)
	}
	if !c.Cross() {
		return c.onSingle(actions, a)
	}
	fact := c.factOf(from, a)
	if fact == ledger.FactNone {
		return actions
	}
	m, refused := &c.roster.members()[i], c.anyAborted()
	if fact == ledger.FactYes && m.fact == ledger.FactNone && a.TimeNs != 0 && !c.recovery {
		m.votedEarlier, c.lastEarlierVoteNs = true, max(c.lastEarlierVoteNs, a.TimeNs)
	}
	if fact == ledger.FactYes {
		c.commitNs = ledger.JoinTimes(c.commitNs, a.Vote.TimeNs)
	}
	if m.fact != ledger.FactAborted { // a late YES must not replace ABORTED
		m.fact, c.roster.blocks()[i] = fact, a.Block
	}
	switch {
	case fact == ledger.FactCommitted:
		c.explained.CommitNs = a.Vote.TimeNs
		// Under the founding table, the certificate of a single-shard transfer has no time.
		if c.wasSingle && a.Block.Version() == shard.FirstVersion {
			c.explained.CommitNs = a.CommitNs
		}
		return c.committed(actions, a)
	// Use the first ABORTED, and a later one only if it names the account.
	case fact == ledger.FactAborted && (!refused || a.Account != 0):
		c.explain(a)
		if a.Vote != nil {
			c.abortReason = a.Vote.Reason
		}
		if a.Code == ledger.ResultConflict {
			c.abortReason = ledger.ReasonIDConflict
		}
		// If a retry finds an earlier refusal for insufficient funds or an exceeded refund, only
		// the shard that refused knows the account and the available amount. In that case, keep
		// asking payer shards until that shard has answered.
		if a.TimeNs == 0 || a.Account != 0 || c.abortReason != ledger.ReasonInsufficientFunds && c.abortReason != ledger.ReasonRefundExceeded {
			return c.decide(actions, DecidedAborted)
		}
	}
	if c.anyAborted() && !slices.ContainsFunc(c.roster.members(), member.owesVote) {
		return c.decide(actions, DecidedAborted)
	}
	if _, silent := c.MissingVote(); silent {
		return c.ask(actions)
	}
	c.explained.CommitNs = c.commitNs
	if !slices.ContainsFunc(c.roster.members(), func(m member) bool { return !m.votedEarlier }) {
		// Every vote predates this coordinator, so the transfer was decided by the last of them.
		return c.committed(actions, &Answer{TimeNs: c.lastEarlierVoteNs})
	}
	return c.decide(actions, DecidedCommitted)
}

// factOf returns the fact that an answer states, or FactNone. YES and COMMITTED require a
// certificate. A client has no key to verify the MAC, so it checks only that the certificate names
// this shard, id and digest. A refusal is accepted without a certificate, because the client then
// only reports the failure and forwards nothing.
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

// onSingle processes the answer for a single-shard transfer, which one log entry decides. For an
// operation that awaits its amount, DecidedCommitted means only that the amount is fixed. If the
// payee is on another shard, the caller must then send the transfer with that amount.
func (c *Coordinator) onSingle(actions []Action, a *Answer) []Action {
	switch {
	case a.Code == ledger.ResultConflict:
		c.abortReason = ledger.ReasonIDConflict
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

// explain records the reason and the details of a refusal.
func (c *Coordinator) explain(a *Answer) {
	c.abortReason, c.explained = a.Reason, Explanation{Account: a.Account, Available: a.Available}
	c.recordDecisionTime(a)
}

// recordDecisionTime sets Explanation.TimeNs, which says that the transfer had been decided before
// this coordinator sent it. It leaves the time unset if this coordinator may have caused the
// decision itself, with a copy that it has since repeated, rerouted or followed with poison.
func (c *Coordinator) recordDecisionTime(a *Answer) {
	if c.recovery || c.phase == phaseVote && !c.inherited && c.unrefused <= c.roster.asked() {
		c.explained.TimeNs = a.TimeNs
	}
}

// committed decides that the transfer is committed, with the row and the time from a.
func (c *Coordinator) committed(actions []Action, a *Answer) []Action {
	c.explained.Row = a.Row
	c.recordDecisionTime(a)
	return c.decide(actions, DecidedCommitted)
}

// anyAborted reports whether a participant has reported ABORTED.
func (c *Coordinator) anyAborted() bool {
	return slices.ContainsFunc(c.roster.members(), func(m member) bool { return m.fact == ledger.FactAborted })
}

// decide makes the decision final. It returns ActDone first, so that the caller does not wait for
// the FINISHes, and then an ActFinish for each participant that may still be prepared.
func (c *Coordinator) decide(actions []Action, d Decision) []Action {
	c.decision, c.phase = d, phaseDone
	actions = append(actions, Action{Kind: ActDone})
	if !c.Cross() || (d != DecidedCommitted && d != DecidedAborted) {
		return actions
	}
	// This compacts the roster's list in place. It is not indexed by participant any more.
	blocks := slices.DeleteFunc(c.roster.blocks(), func(b *Block) bool { return b == nil })
	if len(blocks) == 0 {
		return actions // an abort without a certificate: recovery will finish the transfer
	}
	for i, m := range c.roster.members() {
		// A shard that was never asked has reserved nothing for this coordinator.
		if (m.asked || c.inherited) && m.fact != ledger.FactAborted && m.fact != ledger.FactCommitted {
			actions = append(actions, Action{Kind: ActFinish, Shard: c.Participants()[i], Blocks: blocks})
		}
	}
	return actions
}

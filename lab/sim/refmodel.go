package sim

import (
	"math/big"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// All replicas run the same ledger code, so comparing them cannot reveal a wrong rule. The checker
// therefore also applies each committed entry to the reference model, and compares the results. An
// entry contains commands, and a command contains items, such as transfers, each with its own
// result. This file models the protocol, and refbank.go the accounts. The terms are:
//
//   - A digest is the hash of an operation without its text. It tells apart contents with one id.
//   - A fact is a shard's signed statement about a transfer: YES, COMMITTED or ABORTED. A FINISH
//     commits or aborts a prepared transfer only if it carries facts that prove that outcome.
//   - A tombstone marks an unused id as aborted, so that a late PREPARE cannot get a yes vote. To
//     poison a transfer is to request a tombstone for its digest. CANCEL requests a wildcard
//     tombstone, which matches any digest.
//   - An audit gets its number with ALLOCATE, and makes its cut on each shard with BARRIER. The
//     shard then withholds replies until RELEASE, or until VOID abandons the audit. A vote's epoch
//     is the number of the last cut before it.
//   - A greeting announces a new leader's term to another shard. That shard then ignores facts from
//     the sender's earlier terms, because the sender may have lost the entries behind them.

// refShard is the reference model: a second implementation of the transition table in
// docs/internals/protocol/messages.md. It replays a shard's committed log and predicts the result
// of each item. It uses plain maps and big integers, and none of the ledger's optimizations, so
// that the two are unlikely to share a bug.
type refShard struct {
	id                  shard.ID
	opened              bool      // GENESIS has been applied
	smap                shard.Map // the placement table
	accounts            map[refKey]*refAccount
	names               map[string]shard.Account
	lastInSeries        map[uint32]uint64 // the last account number assigned in each series
	holds               map[ledger.TransferID]*refHold
	refunds             map[ledger.TransferID][]*refOutcome // the refunds of each payment, by the payment's id
	revoked             refRevocations
	decimals            map[string]int // each currency's decimal places; nil until they are confirmed
	backup              uint32         // the audit number of the newest recorded backup
	level               uint32         // the format level
	genesisBankAccounts int            // number of company accounts at GENESIS
	timeNs              int64          // the latest time of any entry
	ids                 map[ledger.TransferID]*refOutcome
	rows                uint64                 // number of history rows that the ledger must have
	votes               map[uint64]*refOutcome // prepared transfers, by the position of the vote's row

	bankNames []string // the recorded names of the setting bank_accounts
	chart     refChart
	actors    refActors

	// allocated is the highest audit number handed out, epoch is the number of the newest cut, and
	// cuts has the recent cuts (docs/internals/protocol/audits.md).
	allocated, epoch uint32
	cuts             []refCut
	// greetedTerm is, for each other shard, the newest term in which its leader has greeted this
	// shard (docs/internals/protocol/lost-data.md).
	greetedTerm map[shard.ID]uint64
	refPlacement
	onShortage func(refShortage)                     // may be nil
	onDecision func(ledger.Operation, ledger.Reason) // called before a payment is recorded; may be nil
}

// refCut is a cut: the position in the log at which an audit takes its snapshot. code says whether
// the shard is still withholding replies for the audit, has released them, or has voided the cut.
type refCut struct {
	number uint32
	code   ledger.ResultCode
	backup bool
}

// refOldMaxCuts is how many cuts a shard remembers below the format level ledger.LevelNames.
const refOldMaxCuts = 16

// refKey identifies a customer account, or a company account's share in one currency.
type refKey struct {
	account  shard.Account
	currency shard.Currency
}

// keyOf returns the key of an account. A customer account has only one currency, so c is ignored
// for it, and callers may pass 0.
func keyOf(a shard.Account, c shard.Currency) refKey {
	if !a.OfBank() {
		c = 0
	}
	return refKey{a, c}
}

// refAccount is an account in the model. in and out are its posted credits and debits. incoming and
// reserved are the credits and debits of its prepared transfers, and pending counts those
// transfers. held is the money that its holds set aside.
type refAccount struct {
	in, out, reserved, incoming, held *big.Int
	creditLine, firstCreditLine       *big.Int   // now, and when the account was opened
	limit, firstLimit                 ledger.Cap // the maximum balance: now, and when the account was opened
	preparedCount                     int
	currency                          shard.Currency
	state                             ledger.AccountState
	version                           uint32
	changes                           []refSettings
	metadata                          string
	bank                              bool // set for a company account
}

func newRefAccount(c shard.Currency) *refAccount {
	return &refAccount{
		in: new(big.Int), out: new(big.Int), reserved: new(big.Int), incoming: new(big.Int), held: new(big.Int),
		creditLine: new(big.Int), firstCreditLine: new(big.Int), currency: c,
	}
}

// refHold is a hold that has not ended.
type refHold struct {
	id                 ledger.TransferID
	payer              *refAccount
	payerNumber, payee shard.Account // number is the payer's account number
	amount             *big.Int
	row                uint64
	rest, reserved     *big.Int // the amount still held, and the part that prepared captures claim
	expirySeconds      int64    // the expiry, in Unix seconds
}

// refOutcome is the state of a used id. A tombstone has no record, and a wildcard tombstone matches
// any content.
type refOutcome struct {
	state     ledger.TransferState
	reason    ledger.Reason
	wildcard  bool
	hasRecord bool
	op        ledger.Operation
	digest    ledger.Digest
	applied   ledger.Amount // the actual amount of an adjustment or a partial approval
	ended     bool          // a hold that has ended
	epoch     uint32        // the epoch of the vote
	row       uint64        // the position of the vote's row
}

// verdict is the expected result of an item: the fields of ledger.Result that the hash chain
// covers.
type verdict struct {
	code   ledger.ResultCode
	state  ledger.TransferState
	reason ledger.Reason
}

func newRefShard(id shard.ID) *refShard {
	return &refShard{
		id: id, accounts: map[refKey]*refAccount{}, names: map[string]shard.Account{}, lastInSeries: map[uint32]uint64{},
		holds: map[ledger.TransferID]*refHold{}, ids: map[ledger.TransferID]*refOutcome{}, votes: map[uint64]*refOutcome{},
		greetedTerm: map[shard.ID]uint64{}, refunds: map[ledger.TransferID][]*refOutcome{},
		revoked:        refRevocations{list: map[string]refRevocation{}, dropped: map[string]bool{}},
		metadataCopies: map[shard.Account]bool{},
	}
}

var conflict = verdict{ledger.ResultConflict, ledger.Aborted, ledger.ReasonIDConflict}

// apply replays one command of an entry and returns a verdict per item.
func (s *refShard) apply(timeNs int64, c *ledger.Command) []verdict {
	s.timeNs = max(s.timeNs, timeNs)
	if s.outdated(c) {
		return slices.Repeat([]verdict{{code: ledger.ResultWrongShard}}, c.Items())
	}
	var out []verdict
	s.actors.current = func() ledger.Actor { return c.Actors.At(len(out)) }
	switch c.Kind {
	case ledger.CmdGenesis:
		out = append(out, s.genesis(c.Genesis))
	case ledger.CmdTransfer:
		for rest := c.Records; len(rest) > 0; {
			op, others := ledger.First(rest)
			out, rest = append(out, s.submit(op, false, c.Settled)), others
		}
	case ledger.CmdPrepare:
		for rest := c.Records; len(rest) > 0; {
			op, others := ledger.First(rest)
			out, rest = append(out, s.submit(op, true, c.Settled)), others
		}
	case ledger.CmdFinish:
		for i := range c.Finishes {
			out = append(out, s.finish(&c.Finishes[i]))
		}
	case ledger.CmdFinishVotes:
		for _, v := range c.Votes {
			for i := range uint64(v.Count) {
				out = append(out, s.finishVote(v.First+i, v.Facts))
			}
		}
	case ledger.CmdPoison:
		for i := range c.Poisons {
			out = append(out, s.poison(&c.Poisons[i]))
		}
	case ledger.CmdCancel:
		for _, id := range c.Cancels {
			out = append(out, s.cancel(id, ledger.ReasonCancelled))
		}
	case ledger.CmdAllocate, ledger.CmdBarrier, ledger.CmdVoid, ledger.CmdRelease:
		for _, n := range c.Numbers {
			out = append(out, verdict{code: s.audit(c.Kind, n)})
		}
	case ledger.CmdGreet:
		for _, g := range c.Greetings {
			out = append(out, verdict{code: s.greet(g)})
		}
	case ledger.CmdChange:
		for _, change := range c.Changes {
			out = append(out, s.change(change))
		}
	case ledger.CmdPlacement:
		for i := range c.Steps {
			out = append(out, s.step(&c.Steps[i]))
		}
	default:
		panic("unreachable: command kind")
	}
	return out
}

// greet records the term that another shard's leader has announced, unless a later term is known.
func (s *refShard) greet(g ledger.Greeting) ledger.ResultCode {
	if !s.opened || g.Shard == s.id || s.smap.Position(g.Shard) < 0 || g.Term < s.greetedTerm[g.Shard] {
		return ledger.ResultNoEffect
	}
	s.greetedTerm[g.Shard] = g.Term
	return ledger.ResultGreeted
}

// validFacts drops the facts that were signed in an earlier term than their shard's last greeting.
func (s *refShard) validFacts(facts []ledger.ShardFact) []ledger.ShardFact {
	var out []ledger.ShardFact
	for _, f := range facts {
		if f.SignedTerm >= s.greetedTerm[f.Shard] {
			out = append(out, f)
		}
	}
	return out
}

// audit applies an ALLOCATE, BARRIER, VOID or RELEASE. Only the first shard allocates audit
// numbers.
func (s *refShard) audit(kind ledger.CommandKind, number uint32) ledger.ResultCode {
	first := s.opened && s.id == slices.Min(s.smap.Shards())
	switch {
	case kind == ledger.CmdAllocate:
		if !first {
			return ledger.ResultNoEffect
		}
		s.allocated = max(s.allocated, s.epoch) + 1
		return ledger.ResultAllocated
	case !s.opened || number == 0:
		return ledger.ResultNoEffect
	case kind == ledger.CmdBarrier && number > s.epoch:
		if first && number > s.allocated {
			return ledger.ResultNoEffect
		}
		s.cut(number, ledger.ResultWithholding)
	case number > s.epoch:
		return ledger.ResultNoEffect
	}
	for i := range s.cuts {
		c := &s.cuts[i]
		if c.number != number {
			continue
		}
		if c.code == ledger.ResultWithholding && kind == ledger.CmdVoid {
			c.code = ledger.ResultVoid
		}
		if c.code == ledger.ResultWithholding && kind == ledger.CmdRelease {
			c.code = ledger.ResultReleased
		}
		return c.code
	}
	return ledger.ResultVoid
}

// cutStatus returns the status of an audit's cut. An unknown cut is void.
func (s *refShard) cutStatus(number uint32) ledger.ResultCode {
	for i := range s.cuts {
		if s.cuts[i].number == number {
			return s.cuts[i].code
		}
	}
	return ledger.ResultVoid
}

// cut begins a new epoch, and voids an older cut that is still withholding.
func (s *refShard) cut(number uint32, code ledger.ResultCode) {
	s.endWithholding()
	s.cuts = append(s.cuts, refCut{number: number, code: code})
	s.forgetCut()
	s.epoch = number
}

// endWithholding voids the cut for which the shard is withholding replies, if there is one.
func (s *refShard) endWithholding() {
	for i := range s.cuts {
		if s.cuts[i].code == ledger.ResultWithholding {
			s.cuts[i].code = ledger.ResultVoid
		}
	}
}

// genesis applies GENESIS, the entry that initializes a shard and creates its founding accounts.
func (s *refShard) genesis(g *ledger.Genesis) verdict {
	r, ok := g.Map.Range(s.id)
	if s.opened || !ok || g.Shard != s.id {
		return verdict{code: ledger.ResultNoEffect}
	}
	s.opened, s.smap, s.rows = true, g.Map, 1
	s.genesisBankAccounts = g.BankAccounts
	for a := r.First; a <= r.Last; a++ {
		s.accounts[keyOf(a, 0)] = newRefAccount(g.Currency)
		s.accounts[keyOf(a, 0)].in.SetUint64(g.OpeningBalance)
	}
	return verdict{state: ledger.Committed}
}

// verdictFor returns the result of a request under o's id: the recorded outcome if the content is
// the same, and otherwise a conflict.
func (o *refOutcome) verdictFor(same bool) verdict {
	if !same {
		return conflict
	}
	return verdict{state: o.state, reason: o.reason}
}

// sameOperation reports whether op is the content that o records. A sweep is stored with its actual
// amount, so it also matches its original request, which has none.
func (o *refOutcome) sameOperation(op ledger.Operation) bool {
	if o.hasRecord {
		return o.op.Same(op) || o.op.Request().Same(op)
	}
	return o.wildcard || o.digest == op.Digest()
}

func (o *refOutcome) sameDigest(d ledger.Digest) bool {
	return o.wildcard || o.digest == d || o.hasRecord && o.op.Request().Digest() == d
}

// recordOutcome records the first state of an id, and counts the rows that the ledger writes for
// it.
func (s *refShard) recordOutcome(id ledger.TransferID, o *refOutcome) {
	s.nameActor()
	s.ids[id], o.row = o, s.rows
	if o.state == ledger.Prepared {
		s.votes[o.row] = o
	}
	s.rows += uint64(max(1, len(o.op)))
}

// finishVote commits the transfer whose vote is in the row at position, if it is still prepared and
// the facts prove the commit.
func (s *refShard) finishVote(position uint64, facts []ledger.ShardFact) verdict {
	o := s.votes[position]
	if o == nil {
		return verdict{code: ledger.ResultNoEffect}
	}
	return s.finishPrepared(o, &ledger.Finish{Digest: o.digest, Commit: true, Facts: facts})
}

// finish applies a FINISH. A proven abort of an unknown id leaves a tombstone.
func (s *refShard) finish(f *ledger.Finish) verdict {
	o := s.ids[f.ID]
	switch {
	case !s.opened || f.ID.IsZero():
		return verdict{code: ledger.ResultNoEffect}
	case o != nil && o.state == ledger.Prepared:
		return s.finishPrepared(o, f)
	case o != nil:
		return o.verdictFor(o.sameDigest(f.Digest))
	case f.Commit:
		return verdict{code: ledger.ResultUnknownHere}
	case !slices.ContainsFunc(s.validFacts(f.Facts), func(x ledger.ShardFact) bool { return x.Fact == ledger.FactAborted }):
		return verdict{code: ledger.ResultNoEffect}
	}
	return s.tombstone(f.ID, f.Digest, f.Reason)
}

// finishPrepared finishes a prepared transfer if the facts prove the outcome. A commit needs YES
// from every other participant, or COMMITTED from any participant. An abort needs ABORTED from any
// participant.
func (s *refShard) finishPrepared(o *refOutcome, f *ledger.Finish) verdict {
	if o.digest != f.Digest {
		return conflict
	}
	parts := map[shard.ID]bool{}
	for _, side := range s.sides(o.op) {
		parts[side.home] = true
	}
	yes, committed, aborted := map[shard.ID]bool{s.id: true}, false, false
	epoch := o.epoch
	for _, x := range s.validFacts(f.Facts) {
		if parts[x.Shard] {
			yes[x.Shard] = yes[x.Shard] || x.Fact == ledger.FactYes || x.Fact == ledger.FactCommitted
			committed = committed || x.Fact == ledger.FactCommitted
			aborted = aborted || x.Fact == ledger.FactAborted
			if x.Fact == ledger.FactYes || x.Fact == ledger.FactCommitted {
				epoch = max(epoch, x.Epoch)
			}
		}
	}
	all := true
	for p := range parts { // order does not matter: a conjunction
		all = all && yes[p]
	}
	// Without proof of the requested outcome, the transfer stays prepared.
	if f.Commit && !all && !committed || !f.Commit && !aborted {
		return verdict{code: ledger.ResultNoEffect, state: ledger.Prepared}
	}
	// Another participant voted after a cut that this shard has not taken. Take it before posting.
	if f.Commit && epoch > s.epoch {
		s.cut(epoch, ledger.ResultVoid)
	}
	s.finishEffects(o, f.Commit)
	delete(s.votes, o.row)
	s.rows += uint64(len(o.op.WithoutText()))
	o.state = ledger.Committed
	if !f.Commit {
		o.state, o.reason = ledger.Aborted, f.Reason
	} else {
		s.applyClearing(o.op)
	}
	return o.verdictFor(true)
}

// poison writes a tombstone for one content if the id is unused.
func (s *refShard) poison(p *ledger.Poison) verdict {
	if !s.opened || p.ID.IsZero() {
		return verdict{code: ledger.ResultNoEffect}
	}
	if o := s.ids[p.ID]; o != nil {
		return o.verdictFor(o.sameDigest(p.Digest))
	}
	return s.tombstone(p.ID, p.Digest, p.Reason)
}

// cancel writes a wildcard tombstone if the id is unused.
func (s *refShard) cancel(id ledger.TransferID, reason ledger.Reason) verdict {
	if !s.opened || id.IsZero() {
		return verdict{code: ledger.ResultNoEffect}
	}
	o := s.ids[id]
	if o == nil {
		o = &refOutcome{state: ledger.Aborted, reason: reason, wildcard: true}
		s.recordOutcome(id, o)
	}
	return o.verdictFor(true)
}

func (s *refShard) tombstone(id ledger.TransferID, d ledger.Digest, reason ledger.Reason) verdict {
	o := &refOutcome{state: ledger.Aborted, reason: reason, digest: d}
	s.recordOutcome(id, o)
	return o.verdictFor(true)
}

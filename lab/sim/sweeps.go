package sim

import (
	"math/big"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// A sweep transfers everything available, as when a customer empties an account. The client sends a
// request without an amount to the payer's shard, which fixes the amount. If the payee is on
// another shard, the client then submits an ordinary cross-shard transfer with that amount. The
// amount must be fixed only once: if a sweep took 30 and the account then receives 5, a retry must
// still report 30 and move nothing more (docs/internals/protocol/controls.md).
//
// This file adds sweeps and their retries to the workload in clerks.go, compares each answer with
// the truth of the payer's shard, and has the reference model's rule for sweeps.

// sweepShare is the fraction of that workload's operations that are sweeps or retries of sweeps.
const sweepShare = 0.08

// sweep is one request to transfer everything available.
type sweep struct {
	request ledger.Operation
	amount  ledger.Amount // the amount that the payer's shard reported; zero until then
}

// drawSweep may send a new request or retry a recent one, and reports whether it did.
func (l *workload) drawSweep(c *clientProc) bool {
	k := &l.clerks
	if len(k.accounts) < 2 || !k.sweepRng.chance(sweepShare) {
		return false
	}
	rng := k.sweepRng
	id := l.newID()
	if n := len(k.sweeps); n > 0 && rng.chance(0.4) {
		recent := k.sweeps[n-1-rng.IntN(min(n, 3))]
		if rng.chance(0.8) {
			l.sendSweep(c, recent)
			return true
		}
		id = recent.request.ID() // the same id with other accounts
	}
	return l.sendNewSweep(c, id)
}

// sendNewSweep may send a sweep between two random named accounts, and reports whether it did.
func (l *workload) sendNewSweep(c *clientProc, id ledger.TransferID) bool {
	k := &l.clerks
	if len(k.accounts) < 2 {
		return false
	}
	rng := k.sweepRng
	t := ledger.Transfer{ID: id, All: true}
	from, to := pick(rng, k.accounts), pick(rng, k.accounts)
	for try := 0; try < 4 && (to.Currency != from.Currency || to.Number == from.Number); try++ {
		to = pick(rng, k.accounts)
	}
	// Sweeps need ledger.LevelFacts, so only rarely try one while the payee's shard is below it.
	if payee := l.w.home(to.Number); l.w.check.truth(payee).ref.level < ledger.LevelFacts && rng.chance(0.9) {
		return false
	}
	t.Debit, t.Credit, t.Currency = from.Number, to.Number, from.Currency
	upgraded := func(a shard.Account) bool { return l.w.check.truth(l.w.home(a)).ref.level >= ledger.LevelControls }
	t.Terms.Force = l.w.o.Cards && upgraded(t.Debit) && upgraded(t.Credit) && rng.chance(0.5)
	s := &sweep{request: l.withTerms(ledger.Operation{t.Record()})}
	if rng.chance(0.3) {
		s.request = s.request.WithText("closing the account")
	}
	k.sweeps = append(k.sweeps, s)
	l.sendSweep(c, s)
	if other := pick(rng, l.w.clients); other.up && rng.chance(0.3) {
		l.sendSweep(other, s)
	}
	return true
}

func (l *workload) sendSweep(c *clientProc, s *sweep) {
	l.track(c, c.driver.Transfer(s.request, l.originOf(s.request)), &submission{kind: askSweep, sweep: s, id: s.request.ID()})
}

// handleSweepResult checks that the answer of the payer's shard matches that shard's log. If the
// transfer has a second participant, it then submits the transfer with the fixed amount.
func (l *workload) handleSweepResult(c *clientProc, asked *submission, r *session.Result) {
	s := asked.sweep
	l.w.tracef(c.name(), "%s: outcome %s %s, amount %s", asked.name(), r.Decision, reasonText(r.Reason), r.Available)
	l.w.count("transfer all", r.Decision.String(), 1)
	if l.w.loss.struck {
		return
	}
	home := l.w.home(s.request[0].Debit())
	o := l.w.check.truth(home).ref.ids[asked.id]
	// accepted means that the payer's shard has prepared or committed this very request.
	accepted := o != nil && o.hasRecord && o.state != ledger.Aborted && o.op.Request().Same(s.request)
	switch r.Decision {
	case txn.DecidedAborted:
		l.w.check.final.noteRefusal(s.request, c.name())
		// While the transfer is prepared on the payer's shard, that shard cannot know of an abort,
		// so it must not report an abort.
		if accepted {
			l.w.fail(CheckFailure, "%s was told that %s aborted, but it is %s on %s", c.name(), asked.id, o.state, home)
		}
	case txn.DecidedCommitted:
		// Here, "committed" means only that the payer's shard has fixed the amount, r.Available.
		fixed := s.request.WithAmount(r.Available)
		if o == nil || !o.hasRecord || r.Available.IsZero() || !o.op.Same(fixed) {
			l.w.fail(CheckAgreement, "%s was told that %s has the amount %s, which is not in the log of %s", c.name(), asked.id, r.Available, home)
			return
		}
		if s.amount == r.Available {
			l.w.count("transfer all", "retry got the first amount", 1)
		}
		s.amount = r.Available
		if k := l.content(fixed...); len(k.participants) == 1 {
			l.w.check.noteOutcome(k, txn.DecidedCommitted, c.name())
		} else if !l.w.check.belowLevel(k) { // package client checks the payee's level first
			l.soon(c, millisecond, func() { l.submit(c, k) })
		}
	}
}

// noteSweep registers the content of a sweep as soon as a shard fixes its amount, because the
// client may die before it submits that content. It sets sentDirectly, since the content has
// reached the shard without a submission of its own.
func (k *checker) noteSweep(t *shardTruth, r *ledger.Row) {
	if ledger.TransferOf(&r.Record).All && r.State != ledger.Aborted && r.Kind != ledger.RowCommit {
		k.w.load.content(t.state.OperationOf(r)...).sentDirectly = true
	}
}

// submitSweep models a request to transfer everything available under an unused id. settled is
// ledger.Command.Settled: it is 0 until the leader has asked the other participants about the
// transfers that are prepared on the payer.
func (s *refShard) submitSweep(request ledger.Operation, settled shard.Account) verdict {
	t := ledger.TransferOf(&request[0])
	s.endExpired(s.accounts[keyOf(t.Debit, 0)])
	// A sweep never uses the credit line. If the account has no money of its own, try one unit
	// without the credit line, to get the right refusal.
	amount := big.NewInt(1)
	if a := s.accounts[keyOf(t.Debit, 0)]; a != nil {
		own := new(big.Int).Sub(a.in, a.out)
		own.Sub(own, a.reserved).Sub(own, a.held)
		if own.Sign() > 0 {
			amount = own
		}
		line := a.creditLine
		a.creditLine = new(big.Int)
		defer func() { a.creditLine = line }()
	}
	op := request.WithAmount(amountOf(amount))
	effects, _, others, reason := s.effects(op)
	for _, h := range effects {
		if reason == ledger.ReasonNone {
			reason = h.stateRefusal()
		}
	}
	// Prepared transfers may change the amount, so an otherwise acceptable sweep waits for them
	// once.
	if reason == ledger.ReasonNone && !s.inLockedPeriod(op) && settled == 0 && effects[0].account.preparedCount > 0 {
		return verdict{code: ledger.ResultDefer, reason: ledger.ReasonInsufficientFunds}
	}
	v := s.submit(op, others > 0, settled)
	// A refused sweep is recorded as it was requested, without an amount.
	if o := s.ids[t.ID]; o != nil && o.state == ledger.Aborted {
		o.op, o.digest = request, request.Digest()
	}
	return v
}

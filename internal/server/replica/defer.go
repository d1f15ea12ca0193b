package replica

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// A transfer that lacks funds is not refused while other transfers are prepared on its account,
// because their outcomes could make the money available. The leader defers it, settles those
// transfers, and then proposes it again. See docs/internals/protocol/refusals.md.
//
// A payment whose conditions depend on prepared transfers is deferred in the same way. If settling
// them is not enough, it waits until one of them ends (docs/internals/protocol/conditions.md).

// maxDeferrals bounds how often one transfer is deferred. Another round is needed only if other
// transfers have taken the money that it was waiting for.
const maxDeferrals = 16

// deferTicks is how long a deferred transfer waits for other shards, in ticks of 50 ms.
const deferTicks = wire.DeferMs / 50

// deferral is a deferred transfer, with everything that is needed to propose it again.
type deferral struct {
	op      ledger.Operation
	digest  []ledger.Digest // one digest for a PREPARE, otherwise nil
	actor   ledger.Actor
	waiter  waiter
	account shard.Account // the account that lacked funds
	funds   ledger.Funds  // that account's funds at the instant of the deferral
	// tally replaces funds if the transfer is a refund that waits for the outcome of the original
	// payment or of other refunds. It is nil otherwise.
	tally *ledger.RefundTally
	// forConditions says that the transfer waits for its conditions, so neither of those is set.
	forConditions bool
	settled       shard.Account // Command.Settled of the entry that deferred it
}

// deferralOf returns a deferral for op, which is item i of a command. It copies op, whose memory is
// reused for the next entry.
func deferralOf(c *ledger.Command, i int, op ledger.Operation, w waiter) *deferral {
	d := &deferral{op: slices.Clone(op), actor: c.Actors.At(i), waiter: w, settled: c.Settled}
	if c.Kind == ledger.CmdPrepare {
		d.digest = []ledger.Digest{c.Digests[i]}
	}
	return d
}

// deferItem handles the ledger's ResultDefer for a transfer. It settles the transfers that are
// prepared on the account that lacks funds or, for a refund, the prepared payment and its other
// refunds. proposeAgain continues from there.
func (r *Replica) deferItem(d *deferral, res *ledger.Result) {
	op, w := d.op, d.waiter
	r.Group.Counters["deferred"]++
	if r.settling.count[settleDeferral] >= r.options.Limits.Deferred || r.settling.transfers[settleDeferral] >= maxDeferredFor || w.deferrals == maxDeferrals {
		// Reply "not voted" for this item alone, so that the caller retries it. BUSY would reject
		// all unanswered items of the request, and some of them may be deferred and commit later.
		r.Group.Counters["busy"]++
		r.answers.result(w.call, w.item, &ledger.Result{Code: ledger.ResultDefer})
		return
	}
	d.account = res.Account
	var prepared []ledger.TransferID
	switch {
	case res.Reason == ledger.ReasonConditionFailed:
		d.forConditions = true
		prepared = r.preparedOn(conditionAccounts(op))
	case res.Reason.DefersRefund():
		payment, _ := op.RefundOf()
		d.tally, prepared = r.state.TallyFor(d.op), r.state.PreparedAbout(payment)
	default:
		d.funds = r.state.FundsFor(op, d.account)
		prepared = r.state.PreparedOn(d.account)
	}
	r.settle(prepared, &settleWait{
		kind: settleDeferral, call: w.call, timeoutTicks: deferTicks,
		anyFinished: d.forConditions && d.settled == ledger.SettledFor(ledger.ReasonConditionFailed),
		done:        func(s *txn.Settlement) { r.proposeAgain(d, s) }, giveUp: func(silent shard.ID) { r.dropDeferral(d, silent) },
	})
}

func conditionAccounts(op ledger.Operation) (accounts []shard.Account) {
	for _, c := range op.Conditions() {
		accounts = append(accounts, c.Account)
	}
	return accounts
}

// dropDeferral reports that this copy of the transfer was not applied and never will be. The id
// stays unused. silent is the shard that it waited for, or 0 if none is known to be silent.
func (r *Replica) dropDeferral(d *deferral, silent shard.ID) {
	invariant.Sometimes("replica: gave up a deferred transfer")
	r.answers.result(d.waiter.call, d.waiter.item, &ledger.Result{Code: ledger.ResultDefer, Reason: ledger.ReasonTimedOut, Account: d.account})
	if silent != 0 {
		r.answers.ok(d.waiter.call).Awaited = silent
	}
}

// proposeAgain proposes a deferred transfer again after its settlement.
//
// If the funds were certainly insufficient at the deferral, the command is marked as settled, which
// lets the ledger refuse it even if transfers are prepared. Otherwise the ledger may have to defer
// it again: newer transfers may have reserved the money since, and their outcomes are needed too.
func (r *Replica) proposeAgain(d *deferral, s *txn.Settlement) {
	if r.refusedAsStale(d.op, &d.waiter) { // no lookup has waited for it while it was deferred
		return
	}
	c := ledger.Command{Kind: ledger.CmdTransfer, Records: d.op, Digests: d.digest}
	c.Actors.Set(0, d.actor)
	if d.digest != nil {
		c.Kind = ledger.CmdPrepare
	}
	switch {
	case d.forConditions:
		c.Settled = ledger.SettledFor(ledger.ReasonConditionFailed)
	case d.tally != nil:
		c.Settled = r.settledForRefund(d, s)
	case r.surelyShort(d, s):
		c.Settled = d.account
		invariant.Sometimes("replica: proposed a deferred transfer again, to be refused if short")
	default:
		if d.op.AwaitsAmount() || d.op.UpTo() {
			c.Settled = ledger.SettledOnce
		}
		invariant.Sometimes("replica: proposed a deferred transfer again, funded")
	}
	d.waiter.deferrals++
	r.queue.add(c, []waiter{d.waiter}, 64+ledger.RecordSize*len(d.op))
}

// settledForRefund returns the Command.Settled for a deferred refund. It allows a refusal only for
// a reason that applied at the instant of the deferral, as surelyShort does for funds.
func (r *Replica) settledForRefund(d *deferral, s *txn.Settlement) shard.Account {
	for o := range r.settledOutcomes(s) {
		d.tally.Finish(o.Operation(), o.State)
	}
	if reason := d.tally.Refusal(); reason != ledger.ReasonNone {
		return ledger.SettledFor(reason)
	}
	invariant.Sometimes("replica: a deferred refund fitted after settling")
	return 0
}

// surelyShort reports whether the account lacked the funds at the instant of the deferral, even
// after applying the outcome of every transfer that the settlement finished. A transfer that the
// settlement found undecided was also undecided at that earlier instant, so it is rightly left
// pending.
func (r *Replica) surelyShort(d *deferral, s *txn.Settlement) bool {
	for o := range r.settledOutcomes(s) {
		d.funds.Finish(o.Operation(), o.State)
	}
	return d.funds.Short()
}

package replica

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// A transfer that lacks funds is not refused while others are prepared on its account: they may end so that the money is there. It is
// deferred until it is known how they ended, and then proposed again (docs/internals/protocol.md, section 8).

// maxDeferrals bounds how often a transfer is deferred. Each time others have taken the money that it was waiting for.
const maxDeferrals = 16

// deferTicks is how long a deferred transfer waits for other shards, in ticks of 50 ms.
const deferTicks = wire.DeferMs / 50

// deferral is a transfer that waits.
type deferral struct {
	op      ledger.Operation
	digest  []ledger.Digest // of a PREPARE
	actor   ledger.Actor
	waiter  waiter
	account shard.Account // which lacked the money
	funds   ledger.Funds  // as they were when the transfer was deferred
	// tally replaces funds for a refund that waits for its payment or for other refunds.
	tally *ledger.RefundTally
}

// deferralOf copies op, which is item i of a command.
func deferralOf(c *ledger.Command, i int, op ledger.Operation, w waiter) *deferral {
	d := &deferral{op: slices.Clone(op), actor: c.Actors.At(i), waiter: w}
	if c.Kind == ledger.CmdPrepare {
		d.digest = []ledger.Digest{c.Digests[i]}
	}
	return d
}

// deferItem settles everything that is prepared on the account that lacks the money, or that stands
// in the way of a refund. res is the ledger's ResultDefer.
func (r *Replica) deferItem(d *deferral, res *ledger.Result) {
	op, w := d.op, d.waiter
	r.Group.Counters["deferred"]++
	if r.settling.count[settleDeferral] >= r.options.Limits.Deferred || r.settling.transfers[settleDeferral] >= maxDeferredFor || w.deferrals == maxDeferrals {
		// A status would refuse every open item of the request, and others may be waiting here. "Not
		// voted" is about this one: the caller asks again.
		r.Group.Counters["busy"]++
		r.answers.result(w.call, w.item, &ledger.Result{Code: ledger.ResultDefer})
		return
	}
	d.account = res.Account
	var prepared []ledger.TransferID
	if res.Reason.DefersRefund() {
		payment, _ := op.RefundOf()
		d.tally, prepared = r.state.TallyFor(d.op), r.state.PreparedAbout(payment)
	} else {
		d.funds = r.state.FundsFor(op, d.account)
		prepared = r.state.PreparedOn(d.account)
	}
	r.settle(prepared, &settler{
		kind: settleDeferral, call: w.call, patience: deferTicks,
		done: func(s *txn.Settlement) { r.proposeAgain(d, s) }, giveUp: func() { r.dropDeferral(d) },
	})
}

// dropDeferral reports that this copy of the transfer was not applied and never will be. The id
// stays unused.
func (r *Replica) dropDeferral(d *deferral) {
	invariant.Sometimes("replica: gave up a deferred transfer")
	r.answers.result(d.waiter.call, d.waiter.item, &ledger.Result{Code: ledger.ResultDefer, Reason: ledger.ReasonTimedOut, Account: d.account})
}

// proposeAgain proposes a deferred transfer once more. One that was surely short may be refused now, whatever is prepared: it is marked
// settled. Any other is proposed as it came. What it can have now may have been reserved in the meantime, by transfers that are
// decided too.
func (r *Replica) proposeAgain(d *deferral, s *txn.Settlement) {
	c := ledger.Command{Kind: ledger.CmdTransfer, Records: d.op, Digests: d.digest}
	c.Actors.Set(0, d.actor)
	if d.digest != nil {
		c.Kind = ledger.CmdPrepare
	}
	if d.tally != nil {
		c.Settled = r.settledForRefund(d, s)
	} else if r.surelyShort(d, s) {
		c.Settled = d.account
		invariant.Sometimes("replica: proposed a deferred transfer again, to be refused if short")
	} else {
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
	for o := range r.finished(s) {
		d.tally.Finish(o.Operation(), o.State)
	}
	if reason := d.tally.Refusal(); reason != ledger.ReasonNone {
		return ledger.SettledFor(reason)
	}
	invariant.Sometimes("replica: a deferred refund fitted after settling")
	return 0
}

// surelyShort reports whether the account lacked the money at the instant of the deferral, even with all counted in that was decided
// then. What was found undecided later was undecided then.
func (r *Replica) surelyShort(d *deferral, s *txn.Settlement) bool {
	for o := range r.finished(s) {
		d.funds.Finish(o.Operation(), o.State)
	}
	return d.funds.Short()
}

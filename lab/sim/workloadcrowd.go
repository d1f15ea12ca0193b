package sim

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// A cross-shard transfer is committed once all participants have voted yes, even before any shard
// has updated its balances. If Alice has paid Bob 30, a strong (linearizable) read must show the 30
// although Bob's shard may still have the transfer prepared. The leader therefore first asks the
// other participants about it (docs/internals/protocol/reads.md). Similarly, a cancel that meets a
// transfer in flight must report the same outcome as the transfer's own client (ids.md there).
//
// Independent random requests rarely overlap in these ways, so this file aims several requests at
// the same accounts or the same id.

// startBurst imitates a burst of activity on two accounts of one shard. Each account may get a
// cross-shard transfer whose client sends one PREPARE and stalls before the second. Meanwhile the
// other shard's leader may be unreachable, and clients transfer to and from the accounts and read
// them. A strong read then has to wait for several transfers that are decided at different times.
func (l *workload) startBurst() {
	clusters := withAccounts(l.w.topology)
	home := pick(l.rng, clusters)
	within := l.rng.between(100*millisecond, 2*second)
	a := []shard.Account{l.accountIn(home.Range), l.accountIn(home.Range)}
	for i := range a {
		away := pick(l.rng, clusters)
		if away.Shard == home.Shard {
			continue
		}
		transfer := l.transferBetween(a[i], l.accountIn(away.Range))
		l.sendPrepare(transfer, home.Shard)
		c := pick(l.rng, l.w.clients)
		l.soon(c, within, func() { l.submit(c, transfer) })
		if i == 0 && slices.Contains(l.w.plan.faults, faultStrand) && l.rng.chance(0.2) {
			l.w.nemesis.strandSoon(away.Shard)
		}
	}
	for range l.rng.between(2, 4) {
		c, transfer := pick(l.rng, l.w.clients), l.transferBetween(pick(l.rng, a), l.accountIn(pick(l.rng, clusters).Range))
		l.soon(c, within, func() { l.submit(c, transfer) })
	}
	for range l.rng.between(3, 8) {
		c, accounts := pick(l.rng, l.w.clients), pick(l.rng, [][]shard.Account{a, a[:1], a[1:]})
		l.soon(c, within, func() { l.read(c, 0, accounts...) })
	}
}

// accountIn draws an account of a range.
func (l *workload) accountIn(r shard.Range) shard.Account {
	return r.First + shard.Account(l.rng.IntN(int(r.Len())))
}

// transferBetween makes a small transfer between a and b, in a random direction. If they are the
// same account, it replaces b.
func (l *workload) transferBetween(a, b shard.Account) *content {
	for a == b {
		b = pick(l.rng, l.accounts)
	}
	if l.rng.chance(0.5) {
		a, b = b, a
	}
	return l.content(ledger.Transfer{
		ID: l.newID(), Debit: a, Credit: b,
		Amount: ledger.Units(uint64(l.rng.between(1, max(1, int64(l.w.plan.opening)/4)))),
	}.Record())
}

// sendPrepare sends a transfer's PREPARE directly to all servers of one shard, and ignores the
// replies.
func (l *workload) sendPrepare(transfer *content, id shard.ID) {
	transfer.sentDirectly = true
	for _, s := range l.w.serversOf(id) {
		l.sendRaw(s, l.rng.between(0, 20*millisecond), &wire.PrepareRequest{
			Header:  l.w.header(l.rng.Uint64(), id),
			Records: transfer.op, Digests: []ledger.Digest{transfer.op.Digest()},
		})
	}
}

// race makes clients cancel or resolve a transfer at about the time that c submits it, like an
// application that gives up on a request that is still in flight.
func (l *workload) race(c *clientProc) {
	transfer := l.drawAny(ledger.TransferID{})
	within := pick(l.rng, []int64{5, 50, 500, 1500}) * millisecond
	// A faulty client may also ask a random shard for a tombstone, which is a promise never to vote
	// yes on the transfer.
	if l.w.plan.liars && l.rng.chance(0.3) {
		l.requestTombstone(pick(l.rng, l.w.topology.Clusters).Shard, transfer, l.rng.between(0, within))
	}
	l.soon(c, within, func() { l.submit(c, transfer) })
	if slices.Contains(l.w.plan.faults, faultLeaders) && l.rng.chance(0.1) {
		l.w.nemesis.pauseLeadersIn(l.rng.between(0, within))
	}
	for range l.rng.between(1, 2) {
		other, what := pick(l.rng, l.w.clients), pick(l.rng, []kind{askCancel, askCancel, askResolve})
		l.soon(other, within, func() { l.resolveOrCancel(other, what, transfer.ID) })
		if slices.Contains(l.w.plan.faults, faultSlowReader) && l.rng.chance(0.1) {
			l.soon(other, 2*within, func() { other.readLater(l.rng.between(500*millisecond, 4*second)) })
		}
	}
}

// soon calls do after a random delay of up to us microseconds, unless the client is down or the
// liveness phase has begun by then.
func (l *workload) soon(c *clientProc, us int64, do func()) {
	if !c.up {
		return
	}
	c.after(l.rng.between(0, us), func() {
		if !l.w.faultsStopped {
			do()
		}
	})
}

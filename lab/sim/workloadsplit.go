package sim

import (
	"bytes"
	"encoding/json"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
)

// A split begins with a split plan (not the run's plan), which the first shard opens and certifies,
// and the parent accepts. The child's servers then follow the parent's log until the entry SPLIT
// moves the upper half of the accounts, with their prepared transfers. Other shards learn of the
// split later, from a signed placement table (docs/internals/protocol/splits.md).
//
// Suppose that C1 votes yes on a payment to C2, and a split moves that vote to C4. C1 can then
// still write a tombstone for the id, which is a promise never to vote yes, and sign a certificate
// of it. If C2 took that for a participant's no, it would abort a payment that C4 commits
// (docs/internals/protocol/splits.md, "Rules for requests and certificates").
//
// This file keeps requests in flight around SPLIT, often on the parent's last founding account
// (r.Last), which moves. It also imitates malicious clients that misuse tombstones, tables and
// plans.

// busyRounds bounds the extra work that keepBusy makes for one split.
const busyRounds = 12

// keepBusy creates work that is in flight when a planned split happens. It prepares a transfer on
// one shard, often for an account that will move. Later, clients complete, resolve or cancel the
// transfer, read the account, or audit the bank.
func (l *workload) keepBusy(parent *shardTruth, rounds int) {
	rng, r := l.w.growing.rng, l.w.topology.Cluster(parent.id).Range
	// Continue only while the child's servers are following the parent, that is, before SPLIT.
	if rounds == 0 || l.w.faultsStopped || r.Len() == 0 || parent.ref.handover == nil || parent.ref.stage != ledger.HandoverFollowing {
		return
	}
	l.w.after(rng.between(0, pick(rng, []int64{50 * millisecond, second})), func() { l.keepBusy(parent, rounds-1) })
	k := l.transferBetween(r.Last, pick(rng, l.accounts))
	if len(l.clerks.accounts) > 1 && rng.chance(0.6) { // with fees, holds and captures
		k = l.content(l.drawParts()...)
	} else if rng.chance(0.4) {
		k = l.drawSpread(l.newID())
	}
	if len(k.participants) > 1 {
		l.sendPrepare(k, pick(rng, k.participants))
	}
	for range rng.between(1, 3) {
		c, n := pick(rng, l.w.clients), rng.IntN(10)
		l.soon(c, pick(rng, []int64{200 * millisecond, 2 * second}), func() {
			switch {
			case n < 5:
				l.submit(c, k)
			case n < 7:
				l.resolveOrCancel(c, pick(rng, []kind{askCancel, askResolve}), k.ID)
			case n < 9:
				l.read(c, 0, r.Last)
			default:
				l.audit(c)
			}
		})
	}
}

// raceWithSplit sends requests with the old version of the placement table to a leader that has
// just written SPLIT. The leader admits the requests before it applies SPLIT, but logs or answers
// them afterwards.
func (l *workload) raceWithSplit(leader *server) {
	w, rng := l.w, l.w.growing.rng
	r := w.topology.Cluster(leader.shard).Range
	if w.faultsStopped || w.loss.struck || r.Len() == 0 {
		return
	}
	header := func() wire.Header { return w.header(rng.Uint64(), leader.shard) }
	k := l.transferBetween(r.Last, pick(rng, l.accounts))
	k.sentDirectly = true
	inquiry := []wire.Inquiry{{ID: k.ID, Digest: k.op.Digest(), Participants: k.participants}}
	for range 3 {
		l.sendRaw(leader, rng.between(0, w.plan.delayMaxUs), pick(rng, []wire.Message{
			&wire.PrepareRequest{Header: header(), Records: k.op, Digests: []ledger.Digest{k.op.Digest()}},
			&wire.CancelRequest{Header: header(), IDs: []ledger.TransferID{k.ID}},
			&wire.StatusRequest{Header: header(), IDs: []ledger.TransferID{k.ID}},
			&wire.InquireRequest{Header: header(), Poison: rng.chance(0.5), Reason: ledger.ReasonTimedOut, Items: inquiry},
			&wire.BalanceRequest{Header: header(), Strong: true, Accounts: []shard.Account{r.Last}},
		}))
	}
}

// exploitSplit imitates a malicious client that asks a parent shard for tombstones of prepared
// transfers that have moved to its child. The parent's certificates for these tombstones are valid,
// and the participants may still have the old placement table. Even so, the participants must not
// abort the transfers.
func (l *workload) exploitSplit(parent, child shard.ID) {
	if !l.w.plan.liars || l.w.faultsStopped {
		return
	}
	for _, k := range l.order {
		prepared := slices.ContainsFunc(k.participants, func(p shard.ID) bool { return l.w.check.truth(p).stateOf(k) == ledger.Prepared })
		if prepared && slices.Contains(k.participants, child) && !slices.Contains(k.participants, parent) {
			l.traps[k.ID] = &trap{content: k, voted: true}
			l.requestTombstone(parent, k, l.w.growing.rng.between(0, 10*millisecond))
		}
	}
}

// recordTable saves a signed table for sendBadTables.
func (l *workload) recordTable(t txn.Table) {
	if len(t.Splits) > 0 && !slices.ContainsFunc(l.tables, func(o txn.Table) bool { return o.MAC == t.MAC }) {
		l.tables = append(l.tables, t)
	}
}

// sendBadTables imitates a malicious client that periodically sends placement tables to a shard.
// They are genuine but possibly stale, or forged: altered, unsigned, signed for another bank, or
// signed with an unknown key.
func (l *workload) sendBadTables() {
	w, rng := l.w, l.w.growing.rng
	if w.faultsStopped {
		return
	}
	w.after(rng.between(0, 2*second), l.sendBadTables)
	invented := w.topology.NextSplit(pick(rng, w.topology.Clusters).Shard, "10.9.9.9")
	if n := len(w.growing.expansions); n > 0 && !w.happened(w.growing.expansions[n-1]) && rng.chance(0.7) {
		invented = w.growing.expansions[n-1].split // planned, but not made yet
	}
	splits, keys := append(w.topology.Splits(), invented), *w.keys
	var table txn.Table
	switch n := rng.IntN(6); {
	case n < 2 && len(l.tables) > 0: // genuine, but possibly stale
		table = pick(rng, l.tables)
	case n < 3 && len(l.tables) > 0: // the MAC of a different table
		table = pick(rng, l.tables)
		table.Splits = splits
	case n < 4: // unsigned
		table = txn.Table{Splits: splits, KeyID: keys.Keys[0].ID}
	case n < 5: // signed for another bank
		keys.Bank = txn.BankID{99}
		table = keys.SignTable(splits)
	default: // signed with an unknown key
		keys.Keys = []txn.Key{{ID: 77, Secret: [32]byte{77}}}
		table = keys.SignTable(splits)
	}
	for _, s := range w.serversOf(pick(rng, w.servers).shard) {
		l.sendLie(s, rng.between(0, second), &wire.TableRequest{Header: w.header(rng.Uint64(), s.shard), Table: table})
	}
}

// recordPlans saves the certified plans in a reply to an operator, for replayPlans.
func (l *workload) recordPlans(body []byte) {
	var r serverapi.GrowReply
	if json.Unmarshal(body, &r) != nil {
		return
	}
	for _, plan := range []*serverapi.Plan{r.Open, r.Plan} {
		if plan != nil && !slices.ContainsFunc(l.plans, func(p serverapi.Plan) bool { return bytes.Equal(p.Certificate, plan.Certificate) }) {
			l.plans = append(l.plans, *plan)
		}
	}
}

// replayPlans imitates a malicious client that periodically asks a shard to close or accept a
// recorded plan. The plan may have been cancelled long ago, and its number may be altered.
func (l *workload) replayPlans() {
	rng := l.w.growing.rng
	if l.w.faultsStopped {
		return
	}
	l.w.after(rng.between(0, 500*millisecond), l.replayPlans)
	if len(l.plans) == 0 {
		return
	}
	q := serverapi.GrowRequest{Step: serverapi.GrowClose, Plan: pick(rng, l.plans)}
	to := l.w.table.First()
	if rng.chance(0.6) {
		q.Step, to = serverapi.GrowAccept, shard.ID(q.Plan.Parent)
		q.Plan.Number += uint32(rng.IntN(2))
	}
	body, err := json.Marshal(q)
	if err != nil {
		panic(err) // numbers and strings always marshal
	}
	for _, s := range l.w.serversOf(to) {
		l.sendLie(s, rng.between(0, 100*millisecond), &wire.AdminRequest{Header: l.w.header(rng.Uint64(), to), Kind: wire.AdminGrow, Body: body})
	}
}

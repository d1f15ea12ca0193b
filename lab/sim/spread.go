package sim

import (
	"math/big"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// An operation can have several parts, each of which moves money between two accounts, and all
// parts commit or abort together. A payer shard is a participant on which a customer pays. From
// ledger.LevelFacts on, an operation may have more than two participants and several payer shards.
//
// Suppose that two operations both need Ann's last 10 on shard 1 and Bob's last 10 on shard 2. If
// each reserved the money on a different shard first, both would be refused. Clients prevent this
// by asking the payer shards one at a time, in the order of the placement table ("table order").
// See "Payers on several shards" in docs/internals/protocol/refusals.md.
//
// This file computes an operation's participants for the checkers, and draws operations that are
// spread over several shards. contend stages the race above, and abandon imitates a dying client.

// net is the combined effect of all parts of an operation on one account.
type net struct {
	account shard.Account
	credit  bool          // the account receives the amount; otherwise it pays
	amount  ledger.Amount // may be zero
}

// signed returns the change of the account's balance.
func (n *net) signed() *big.Int {
	if n.credit {
		return n.amount.Big()
	}
	return new(big.Int).Neg(n.amount.Big())
}

// netsOf adds up an operation for each account that it names. A captured amount counts as a debit.
func netsOf(op ledger.Operation) []net {
	var nets []net
	add := func(a shard.Account, credit bool, amount ledger.Amount) {
		part := net{a, credit, amount}
		i := slices.IndexFunc(nets, func(n net) bool { return n.account == a })
		if i < 0 {
			nets = append(nets, part)
			return
		}
		sum := new(big.Int).Add(nets[i].signed(), part.signed())
		nets[i].credit = sum.Sign() > 0
		nets[i].amount = amountOf(sum.Abs(sum))
	}
	for i := range op.Parts() {
		t := ledger.TransferOf(&op[i])
		add(t.Debit, false, t.Amount)
		add(t.Credit, true, t.Amount)
	}
	return nets
}

// placed lists the shards that take part in an operation under one placement table.
type placed struct {
	participants []shard.ID // the participants, in ascending order
	payerShards  []shard.ID // the payer shards, in table order
}

// placedBy returns the content's participants under a table.
func (k *content) placedBy(m shard.Map) (p placed) {
	for _, side := range (&refShard{smap: m}).sides(k.op) {
		if side.home != 0 && !slices.Contains(p.participants, side.home) {
			p.participants = append(p.participants, side.home)
		}
	}
	slices.Sort(p.participants)
	p.payerShards = k.payerShardsUnder(m)
	return p
}

// payerShardsUnder returns, in the order of placement table m, the shards on which a customer pays,
// a hold is captured or a refund is debited.
func (k *content) payerShardsUnder(m shard.Map) []shard.ID {
	var payers []shard.ID
	add := func(a shard.Account) {
		if id, ok := m.Shard(a); ok && !a.OfBank() {
			payers = append(payers, id)
		}
	}
	for _, n := range k.nets {
		if !n.credit && !n.amount.IsZero() {
			add(n.account)
		}
	}
	for i := range k.op.Parts() {
		if t := ledger.TransferOf(&k.op[i]); t.Kind == ledger.KindCapture {
			add(t.Debit)
		}
	}
	if _, refund := k.op.RefundOf(); refund {
		for _, side := range (&refShard{smap: m}).sides(k.op) {
			if side.debit && side.home != 0 {
				payers = append(payers, side.home)
			}
		}
	}
	slices.SortFunc(payers, func(a, b shard.ID) int { return m.Position(a) - m.Position(b) })
	return slices.Compact(payers)
}

// refusalBelowLevelFacts returns why shards below the format level ledger.LevelFacts cannot take
// part in the operation, or ReasonNone if they can.
func (k placed) refusalBelowLevelFacts() ledger.Reason {
	switch {
	case len(k.participants) > 2:
		return ledger.ReasonTooManyShards
	case len(k.payerShards) > 1:
		return ledger.ReasonPayersApart
	}
	return ledger.ReasonNone
}

// drawAny is like draw, but sometimes makes an operation with several parts.
func (l *workload) drawAny(id ledger.TransferID) *content {
	if !l.rng.chance(l.w.plan.spread) {
		return l.draw(id)
	}
	if id.IsZero() {
		id = l.newID()
	}
	return l.drawSpread(id)
}

// drawSpread makes an operation with an account on each of several shards, mostly three or more.
// One account pays all others, or all others pay one, or each part has a direction of its own.
func (l *workload) drawSpread(id ledger.TransferID) *content {
	clusters := withAccounts(l.w.topology)
	count := len(clusters)
	if count > 2 && l.rng.chance(0.4) {
		count = int(l.rng.between(2, int64(count)))
	}
	var accounts []shard.Account
	for _, i := range l.rng.Perm(len(clusters))[:count] {
		a := l.accountIn(clusters[i].Range)
		if l.rng.chance(l.w.plan.hot) {
			a = clusters[i].Range.First
		}
		accounts = append(accounts, a)
	}
	for len(accounts) < 3 || len(accounts) < 7 && l.rng.chance(0.2) { // add accounts, which may share a shard
		accounts = append(accounts, l.account())
	}
	var op ledger.Operation
	// towardsFirst is the probability that a part is reversed. With 0, the first account pays all
	// others; with 1, all others pay it; with 0.5, each account pays or is paid by a random earlier
	// account.
	towardsFirst := pick(l.rng, []float64{0, 1, 1, 0.5})
	for i := 1; i < len(accounts); i++ {
		from, to := accounts[0], accounts[i]
		if towardsFirst == 0.5 {
			from = accounts[l.rng.IntN(i)]
		}
		for from == to {
			to = pick(l.rng, l.accounts)
		}
		if l.rng.chance(towardsFirst) {
			from, to = to, from
		}
		amount := ledger.Units(uint64(l.rng.between(1, max(1, int64(l.w.plan.opening)/2))))
		op = append(op, ledger.Transfer{ID: id, Debit: from, Credit: to, Amount: amount}.Record())
	}
	return l.content(ledger.Link(op...)...)
}

// abandon imitates a client that dies during an operation on three or more shards. One payer shard
// gets the PREPARE, a random participant is poisoned (made to vote no unless it has voted), and the
// other participants get no message. That single refusal must free the reserved money, even though
// the others have not voted. Clients then read and spend that money.
func (l *workload) abandon() {
	k := l.drawSpread(l.newID())
	if len(k.participants) < 3 || len(k.payerShards) == 0 {
		return
	}
	home, refuses := pick(l.rng, k.payerShards), pick(l.rng, k.participants)
	l.sendPrepare(k, home)
	for _, s := range l.w.serversOf(refuses) {
		l.sendRaw(s, l.rng.between(0, 20*millisecond), &wire.InquireRequest{
			Header: l.w.header(l.rng.Uint64(), refuses),
			Poison: true, Reason: ledger.ReasonTimedOut,
			Items: []wire.Inquiry{{ID: k.ID, Digest: k.op.Digest(), Participants: k.participants}},
		})
	}
	for _, n := range k.nets {
		if id := l.w.home(n.account); id != home || n.credit {
			continue
		}
		c := pick(l.rng, l.w.clients)
		l.soon(c, second, func() { l.read(c, 0, n.account) })
		account, _ := l.w.check.truth(home).state.Account(n.account)
		all := ledger.Transfer{ID: l.newID(), Debit: n.account, Credit: l.account(), Amount: account.Spendable()}
		l.soon(c, second, func() { l.submit(c, l.content(all.Record())) })
	}
}

// sharedParts draws extra parts to append to an operation. They move money between the named
// accounts that clerks.go has opened, which may be on any shards.
func (l *workload) sharedParts(id ledger.TransferID) (parts ledger.Operation) {
	k := &l.clerks
	for range k.rng.between(1, 4) {
		a, b := pick(k.rng, k.accounts), pick(k.rng, k.accounts)
		t := ledger.Transfer{ID: id, Debit: a.Number, Credit: b.Number, Currency: b.Currency, Amount: ledger.Units(uint64(k.rng.between(1, 5)))}
		// If a cannot pay b, the company account for currency exchange pays instead.
		if a.Number == b.Number || a.Currency != b.Currency {
			t.Debit = shard.Exchange
		}
		parts = append(parts, t.Record())
	}
	return parts
}

// contention is a set of concurrent operations on an idle bank. Each tries to spend all the money
// of the same accounts on several shards.
type contention struct {
	rivals []*content
	// reservations counts, for each payer, the operations that had reserved money before the race.
	reservations map[shard.Account]int
}

// contend submits up to three operations that compete for the same money. It submits none if fewer
// than two shards have a suitable payer, or if a slow or intermittently reachable server has been
// leader.
func (l *workload) contend() contention {
	race := contention{reservations: map[shard.Account]int{}}
	var parts []ledger.Transfer
	// Make one part per shard, which moves all the money of the shard's richest account.
	for _, cluster := range l.w.topology.Clusters {
		if cluster.Range.Len() < 2 {
			continue
		}
		from, all := l.richest(cluster.Shard)
		if all.IsZero() || l.w.check.truth(cluster.Shard).ref.level < ledger.LevelFacts {
			continue
		}
		to := cluster.Range.First
		if to == from {
			to++
		}
		parts = append(parts, ledger.Transfer{Debit: from, Credit: to, Amount: all})
		race.reservations[from] = len(l.w.check.refusals.reserved[from])
	}
	if len(parts) < 2 || l.w.nemesis.hadSlowLeader() {
		return contention{}
	}
	// Each rival gets two or more of these parts, in a random order.
	for i := range 3 {
		c, id := l.w.clients[i%len(l.w.clients)], l.newID()
		if !c.up {
			continue
		}
		c.disarm() // the client must not crash during the race
		var op ledger.Operation
		for _, j := range l.rng.Perm(len(parts))[:l.rng.between(2, int64(len(parts)))] {
			parts[j].ID = id
			op = append(op, parts[j].Record())
		}
		k := l.content(ledger.Link(op...)...)
		race.rivals = append(race.rivals, k)
		l.submit(c, k)
	}
	return race
}

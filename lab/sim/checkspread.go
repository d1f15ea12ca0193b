package sim

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// This file checks spread transfers, which spread.go creates. A spread transfer has more than two
// participants, or several payer shards (shards on which it takes money from a customer).
//
// Suppose that two transfers each need all of Alice's money on C1 and all of Bob's on C2. If their
// clients asked both shards at once, each transfer could reserve the money on one shard and be
// refused on the other, and neither would be paid. A client therefore asks the payer shards one at
// a time, in the order of the placement table. See "Payers on several shards" in
// docs/internals/protocol/refusals.md.
//
// Spread transfers also need the format level ledger.LevelFacts on all participants. During an
// upgrade, the client must refuse them until every participant has reached that level.

// belowLevel reports whether a participant of c has a format level that is too low. The required
// level is ledger.LevelFacts, or ledger.LevelCorrections if c refunds money that a payment moved
// between two of the company's own accounts.
func (k *checker) belowLevel(c *content) bool {
	need := ledger.LevelFacts
	if c.op.IsCompanyRefund() {
		need = ledger.LevelCorrections
	}
	return slices.ContainsFunc(c.participants, func(id shard.ID) bool { return k.truth(id).ref.level < need })
}

// preparesInOrder checks an honest client's PREPARE for a spread transfer. The client may ask a
// payer shard only after the payer shards before it in the placement table have voted. It may ask
// no shard while a participant's format level is too low, because that would reserve money in vain.
func (k *checker) preparesInOrder(by string, m *wire.PrepareRequest) {
	for _, digest := range m.Digests {
		c := k.w.load.contents[digest]
		if c == nil {
			continue
		}
		p := c.placedBy(k.w.table.At(m.Placement))
		if p.refusalBelowLevelFacts() == ledger.ReasonNone {
			continue // not a spread transfer
		}
		if k.belowLevel(c) {
			k.w.fail(CheckOrder, "%s asks %s to vote on %s before all of %v are upgraded", by, m.Shard, c.ID, c.participants)
		}
		if conditions := c.op.Conditions(); conditions != nil { // their shard is asked last instead
			last, _ := k.w.table.At(m.Placement).Shard(conditions[0].Account)
			p.payerShards = slices.DeleteFunc(p.payerShards, func(id shard.ID) bool { return id == last })
		}
		for _, lower := range p.payerShards[:max(0, slices.Index(p.payerShards, m.Shard))] {
			if k.truth(lower).stateOf(c) == ledger.None {
				k.w.fail(CheckOrder, "%s asks %s to vote on %s before the earlier payer shard %s has voted", by, m.Shard, c.ID, lower)
			}
		}
	}
}

// levelRefusalIsJustified checks that a transfer is refused for an unfinished upgrade only if it
// needs the new format level, and a participant was still below that level.
func (k *checker) levelRefusalIsJustified(s *submission, by string, reason ledger.Reason) {
	k.w.count("transfer", "refused until the upgrade is finished", 1)
	// A bank cannot split while a shard is below LevelFacts, so the transfer was routed by the
	// placement table with which the bank was founded.
	p := s.content.placedBy(k.w.founding.Map())
	// upgrade.from is 0 if the bank was founded at the newest level, and so has no upgrade.
	if reason != p.refusalBelowLevelFacts() || !s.belowLevel || k.w.load.clerks.upgrade.from == 0 {
		k.w.fail(CheckRefusal, "%s received the refusal %s for %s (participants %v, payer shards %v, a participant's format level was too low: %t); "+
			"the reason must fit these shards, and a participant must still have been waiting for its upgrade",
			by, reason, s.id, p.participants, p.payerShards, s.belowLevel)
	}
}

// abortIsRecorded checks that a client reports an abort only after a shard has recorded it. Until
// then, a retry could still ask the remaining payer shards and commit. An operation that is
// malformed, or names an account of no shard, can never commit and is not sent.
func (k *checker) abortIsRecorded(c *content, by string) {
	_, routeRefusal := ledger.Route(k.w.table, c.op)
	if len(c.payerShards) > 1 && routeRefusal == ledger.ReasonNone && ledger.Check(c.op) == ledger.ReasonNone &&
		!slices.ContainsFunc(c.participants, func(id shard.ID) bool { return k.truth(id).stateOf(c) == ledger.Aborted }) {
		k.w.fail(CheckFailure, "%s was told that %s aborted, but none of %v has aborted it", by, c.ID, c.participants)
	}
}

// oneRivalIsPaid checks a race between rivals: operations that need the same money, and could each
// be paid alone. They must not all be refused for insufficient funds.
func (k *checker) oneRivalIsPaid(race contention) {
	if len(race.rivals) == 0 {
		return
	}
	k.w.count("bank", "races for the same money on several shards", 1)
	for a, before := range race.reservations { // order does not matter: any match ends the check
		if slices.ContainsFunc(k.refusals.reserved[a][before:], func(c *content) bool { return !slices.Contains(race.rivals, c) }) {
			return // a delayed copy of an earlier transfer also competed for the money
		}
	}
	if !slices.ContainsFunc(race.rivals, func(c *content) bool { return c.toldReason != ledger.ReasonInsufficientFunds }) {
		k.w.fail(CheckOrder, "%d operations that could each be paid alone were all refused, the first of them %s", len(race.rivals), race.rivals[0].ID)
	}
}

// reservedAmountIsJustified checks the reserved amount that a strong read shows. Suppose that a
// transfer has reserved 30 on the account, and another participant voted no before the read began.
// The 30 are then free, even if the account's shard has not heard of that vote. The read must find
// this out, and must not show them as reserved.
func (k *checker) reservedAmountIsJustified(s *submission, by string, b *wire.Balance, readIndex uint64) {
	if b.DebitsPending.IsZero() {
		return
	}
	t, most := k.truth(k.w.home(b.Account)), uint64(0)
	for _, c := range k.refusals.reserved[b.Account] {
		o, _ := t.state.Lookup(c.ID)
		// A transfer may count if it was prepared at the read index (voted on, but not finished),
		// and no shard had aborted it before the read began.
		if prepared := o.State == ledger.Prepared || o.Index > readIndex; prepared && t.voted[c.ID] <= readIndex && (c.abortedAt == 0 || c.abortedAt >= s.start) {
			most += c.nets[slices.IndexFunc(c.nets, func(n net) bool { return n.account == b.Account })].amount.Lo
		}
	}
	if b.DebitsPending.Lo > most {
		k.w.fail(CheckReads, "%s read %s as reserved on account %d at index %d, but only %d was reserved by transfers that were not aborted at %d ms",
			by, b.DebitsPending, b.Account, readIndex, most, s.start/millisecond)
	}
}

// countSpreadTransfer counts a committed transfer in the run's report if it is a spread transfer.
func (k *checker) countSpreadTransfer(c *content) {
	if len(c.participants) > 2 {
		k.w.count("transfer", "committed on three or more shards", 1)
	}
	if len(c.payerShards) > 1 {
		k.w.count("transfer", "committed with payers on several shards", 1)
	}
}

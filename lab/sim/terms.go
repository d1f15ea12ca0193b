package sim

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// A payment can have two terms, which are unrelated to Raft's terms: an effective date, the day in
// whose books it counts, and permission to overdraw the payer. An accountant closes a period by
// locking its days on every shard, and the period's reports must not change afterwards. A payment
// dated 30 November must therefore be either refused, or finished before November is closed
// (docs/internals/protocol/books.md).
//
// With Options.Books, this file gives random terms to the clerks' payments, races dated payments
// against a lock, and sends payments to and from company accounts such as @fees. checkbooks.go
// checks the results. Founding accounts are excluded, because other checks assume that they are
// never overdrawn.

// booksAreKept reports whether clients may use the books: package client does so only when every
// shard has the format level for them.
func (l *workload) booksAreKept() bool {
	return l.w.o.Books && !slices.ContainsFunc(l.w.check.shards, func(t *shardTruth) bool { return t.ref.level < ledger.LevelNames })
}

// withTerms returns a copy of a clerk's operation with random terms: perhaps an effective date, and
// perhaps permission to overdraw. It returns op unchanged for holds, for founding accounts, and
// while the books are not in use.
func (l *workload) withTerms(op ledger.Operation) ledger.Operation {
	rng, first := l.accountants.rng, ledger.TransferOf(&op[0])
	// Currency 0 is the currency of the founding accounts.
	if !l.booksAreKept() || first.Currency == 0 || op.PlacesHold() {
		return op
	}
	var terms ledger.Terms
	if rng.chance(0.6) {
		// The run starts on firstDay. Draw a date from three days earlier to one day later.
		terms.Day = firstDay + 1 - ledger.Day(rng.IntN(5))
	} else if rng.chance(0.03) {
		// A date in 1970 or in the future, which is implausible unless clocks have jumped.
		terms.Day = pick(rng, []ledger.Day{1, firstDay + 3})
	}
	// Only ordinary transfers and refunds between company accounts overdraw here. Sweeps may not.
	terms.Overdraw = (first.Kind == ledger.KindTransfer || op.IsCompanyRefund()) && !first.All && rng.chance(0.15)
	op = slices.Clone(op)
	op.SetTerms(terms)
	return op
}

// drawCompanyPayment may send a payment to or from a company account, and reports whether it did.
func (l *workload) drawCompanyPayment(c *clientProc) bool {
	a, rng := &l.accountants, l.accountants.rng
	if !l.booksAreKept() || len(l.clerks.accounts) < 2 || !rng.chance(0.3) {
		return false
	}
	l.contestCompanyPart(c)
	// A client can send any account number, even if the opening of that account is incomplete or
	// has not begun.
	company := shard.World + shard.Account(l.w.check.shards[0].ref.bankAccounts()-rng.IntN(2))
	if len(a.accounts) > 0 && rng.chance(0.85) {
		company = pick(rng, a.accounts)
	}
	id, one, other := l.newID(), pick(rng, l.clerks.accounts), pick(rng, l.clerks.accounts)
	part := func(from, to shard.Account, currency shard.Currency) ledger.Record {
		return ledger.Transfer{ID: id, Debit: from, Credit: to, Currency: currency, Amount: ledger.Units(uint64(rng.between(1, 15)))}.Record()
	}
	toCompany, fromCompany, internal := part(one.Number, company, one.Currency), part(company, other.Number, other.Currency), part(shard.World, company, one.Currency)
	op := ledger.Link(pick(rng, []ledger.Operation{{toCompany}, {fromCompany}, {internal}, {toCompany, fromCompany}, {toCompany, fromCompany, internal}})...)
	l.submit(c, l.content(l.withTerms(op)...))
	rival := pick(rng, l.w.clients)
	if rng.chance(0.15) { // the same id and parts, mostly with other terms
		l.soon(rival, 50*millisecond, func() { l.submit(rival, l.content(l.withTerms(op)...)) })
	}
	return true
}

// payAcrossLock sends the PREPAREs of a dated cross-shard payment while its day is being locked,
// and leaves the shards to finish the payment. Closing the period must wait until the payment is
// finished.
func (l *workload) payAcrossLock(day ledger.Day) {
	rng := l.accountants.rng
	if len(l.clerks.accounts) < 2 || !l.booksAreKept() {
		return
	}
	from := pick(rng, l.clerks.accounts)
	for _, to := range l.clerks.accounts {
		if to.Currency != from.Currency || l.w.home(to.Number) == l.w.home(from.Number) {
			continue
		}
		k := l.content(ledger.Transfer{
			ID: l.newID(), Debit: from.Number, Credit: to.Number, Currency: from.Currency, Amount: ledger.Units(1),
			Terms: ledger.Terms{Day: day, Overdraw: true},
		}.Record())
		for _, s := range k.participants {
			l.sendPrepare(k, s)
		}
		return
	}
}

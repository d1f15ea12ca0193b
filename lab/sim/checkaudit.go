package sim

import (
	"encoding/json"
	"math"
	"math/big"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
)

// An audit adds up the balances of all shards while transfers continue. Reading the shards one by
// one would not do: a payment of 30 is counted twice if the payer's shard is read before the debit
// and the payee's after the credit. An audit therefore gets a number, and logs a barrier entry on
// every shard, which marks the shard's cut. From its barrier on, a shard is paused: it applies
// entries, but withholds its replies. The client has proven the audit once every shard has
// confirmed that it is still paused. It then ends the pauses and collects each shard's subtotal.
//
// A vote's epoch is the number of the last audit whose cut precedes the vote in the log. Audit 7
// must include exactly the committed transfers whose votes all have an epoch below 7. This file
// recomputes every proven audit by that rule at the end of the run, and checks it against the order
// in which clients saw the transfers. See docs/internals/protocol/audits.md.

// auditFact records an audit that a client has completed and proven consistent.
type auditFact struct {
	by         string
	start, end int64
	number     uint32
	version    shard.Version
	parts      []serverapi.ShardAudit // each shard's subtotal
}

// auditEnds records a proven audit for the checks at the end of the run. It also checks the premise
// of the audit's proof: that all shards were paused at the same instant.
func (k *checker) auditEnds(s *submission, by string, a *session.Audit) {
	parts := make([]serverapi.ShardAudit, len(a.Parts))
	for i, raw := range a.Parts {
		if err := json.Unmarshal(raw, &parts[i]); err != nil {
			k.w.fail(CheckSnapshot, "%s, audit %d: cannot decode subtotal %d: %v", by, a.Number, i, err)
			return
		}
	}
	k.audits = append(k.audits, &auditFact{by: by, start: s.start, end: k.w.now, number: a.Number, version: a.Version, parts: parts})
	k.pausedTogether(by, a.Number, a.Version)
}

// confirmationIsFresh checks that a server does not confirm a pause that had ended before the
// request was sent. An audit's proof relies on these confirmations.
func (k *checker) confirmationIsFresh(s *submission, by string, res *wire.Result) {
	if s.pauseEnded && res.Code == ledger.ResultWithholding {
		k.w.fail(CheckSnapshot, "server %s confirmed to %s that %s withholds for audit %d, but that pause had ended before the request at %d ms",
			s.server, by, s.shard, s.number, s.start/millisecond)
	}
}

// commitEpoch returns the highest epoch of a transfer's votes in the reference model. ok is false
// if no shard has committed the transfer. The result is cached, so call commitEpoch only at the end
// of the run.
func (k *checker) commitEpoch(c *content) (epoch uint32, ok bool) {
	if c.epochComputed {
		return c.epoch, c.committed
	}
	defer func() { c.epochComputed, c.epoch, c.committed = true, epoch, ok }()
	for _, p := range c.participants {
		o := k.truth(p).ref.ids[c.ID]
		if o == nil || !o.hasRecord || !o.op.Same(c.op) {
			continue
		}
		epoch = max(epoch, o.epoch)
		ok = ok || o.state == ledger.Committed
	}
	return epoch, ok
}

// auditIncludes reports whether an audit's totals must include a transfer.
func (k *checker) auditIncludes(a *auditFact, c *content) bool {
	epoch, committed := k.commitEpoch(c)
	return committed && epoch < a.number
}

// auditsAreRight checks that every audit has the right totals, and takes effect at one instant
// between its start and its end. Of two audits that do not overlap, the later must have the higher
// number. known has the time at which each commit became known to a client.
func (k *checker) auditsAreRight(known map[*content]int64) {
	sides := k.postedSides()
	for i, a := range k.audits {
		if !k.totalsAreRight(a) || !k.subtotalsAreModelled(a, sides) || !k.cutIsInOrder(a, known) {
			return
		}
		for _, b := range k.audits[:i] {
			if b.end < a.start && b.number >= a.number || a.end < b.start && a.number >= b.number {
				k.w.fail(CheckSnapshot, "%s proved audit %d, which did not overlap audit %d, but the later one does not have the higher number", a.by, a.number, b.number)
				return
			}
		}
	}
}

// subtotalsAreModelled checks each shard's sums of customer and company accounts in every currency.
func (k *checker) subtotalsAreModelled(a *auditFact, sides []postedSide) bool {
	modelled := k.modelledSubtotals(a, sides)
	for _, part := range a.parts {
		id := shard.ID(part.Shard)
		if got, want := reportedSubtotal(&part).String(), modelled[id].String(); got != want {
			k.w.fail(CheckSnapshot, "%s, audit %d: %s reports %s, the model says %s", a.by, a.number, id, got, want)
			return false
		}
	}
	return true
}

// totalsAreRight checks that the founding accounts of each shard match the transfers that clients
// have sent, that they still have their opening total, and that every currency adds up to zero.
func (k *checker) totalsAreRight(a *auditFact) bool {
	want, topology := map[shard.ID]*big.Int{}, k.w.topology.At(a.version)
	if len(a.parts) != len(topology.Clusters) {
		k.w.fail(CheckSnapshot, "%s, audit %d: %d subtotals for %d shards", a.by, a.number, len(a.parts), len(topology.Clusters))
		return false
	}
	// A shard's expected subtotal is its opening balances plus the included transfers.
	for _, c := range topology.Clusters {
		want[c.Shard] = k.openingTotal(c.Range)
	}
	for _, c := range k.w.load.order {
		if c.clerk || !k.auditIncludes(a, c) {
			continue
		}
		for _, n := range c.nets {
			if p, ok := topology.ShardOf(n.account); ok {
				want[p].Add(want[p], n.signed())
			}
		}
	}
	// sum adds up the founding accounts. zero adds up all accounts, by currency.
	sum, zero := new(big.Int), map[string]*big.Int{}
	for i, part := range a.parts {
		got, ok := new(big.Int), true // a child may have no account in the founding currency
		if len(part.Totals) > 0 && part.Totals[0].Currency == topology.Currency.String() {
			got, ok = got.SetString(part.Totals[0].Customers, 10)
		}
		id := topology.Clusters[i].Shard
		if !ok || part.Shard != int(id) || got.Cmp(want[id]) != 0 {
			k.w.fail(CheckSnapshot, "%s, audit %d: %s reports the totals %+v, the model says %s",
				a.by, a.number, id, part.Totals, want[id])
			return false
		}
		sum.Add(sum, got)
		for _, t := range part.Totals {
			for _, text := range []string{t.Customers, t.Bank} {
				n, _ := new(big.Int).SetString(text, 10)
				if zero[t.Currency] == nil {
					zero[t.Currency] = new(big.Int)
				}
				zero[t.Currency].Add(zero[t.Currency], n)
			}
		}
	}
	for currency, sum := range zero { // order does not matter, except for which failure is reported
		if sum.Sign() != 0 {
			k.w.fail(CheckSnapshot, "%s, audit %d: customer and company accounts add up to %s %q, not zero", a.by, a.number, sum, currency)
			return false
		}
	}
	if sum.Cmp(k.expected) != 0 {
		k.w.fail(CheckSnapshot, "%s, audit %d: the %d subtotals add up to %s, but the bank was opened with %s",
			a.by, a.number, len(a.parts), sum, k.expected)
		return false
	}
	return true
}

// cutBounds limits the instant at which an audit took effect. That instant is after the last
// included transfer was submitted, and before the first omitted transfer was known to be committed.
type cutBounds struct {
	lastIncludedAt, firstOmittedAt int64
	lastIncluded, firstOmitted     *content
}

func (k *checker) boundsOf(a *auditFact, known map[*content]int64) cutBounds {
	b := cutBounds{lastIncludedAt: math.MinInt64, firstOmittedAt: math.MaxInt64}
	for _, c := range k.w.load.order {
		if k.auditIncludes(a, c) {
			if c.createdAt > b.lastIncludedAt {
				b.lastIncludedAt, b.lastIncluded = c.createdAt, c
			}
			continue
		}
		if _, committed := k.commitEpoch(c); !committed {
			continue
		}
		if at, ok := known[c]; ok && at < b.firstOmittedAt {
			b.firstOmittedAt, b.firstOmitted = at, c
		}
	}
	return b
}

// addCommitsShownByAudits updates known, the time by which each transfer is known to have
// committed, and reports whether the map has changed. A transfer that an audit includes had
// committed by the audit's end, and also by the time at which any omitted transfer was known to be
// committed.
func (k *checker) addCommitsShownByAudits(known map[*content]int64) (more bool) {
	for _, a := range k.audits {
		cut := min(a.end, k.boundsOf(a, known).firstOmittedAt)
		for _, c := range k.w.load.order {
			if at, ok := known[c]; k.auditIncludes(a, c) && (!ok || cut < at) {
				known[c], more = cut, true
			}
		}
	}
	return more
}

// cutIsInOrder checks that an audit respects real-time order. It must include every commit that was
// known before it began, and no transfer submitted after it ended. If it includes a transfer, it
// must include every commit that was known before that transfer was submitted.
func (k *checker) cutIsInOrder(a *auditFact, known map[*content]int64) bool {
	b := k.boundsOf(a, known)
	switch {
	case b.lastIncludedAt > a.end:
		k.w.fail(CheckSnapshot, "%s, audit %d includes %s, which was submitted after the audit ended", a.by, a.number, b.lastIncluded.ID)
	case b.firstOmittedAt < a.start:
		k.w.fail(CheckSnapshot, "%s, audit %d omits %s, whose commit was known before the audit began", a.by, a.number, b.firstOmitted.ID)
	case b.lastIncludedAt > b.firstOmittedAt:
		k.w.fail(CheckSnapshot, "%s, audit %d includes %s but omits %s, whose commit was known before the former was submitted",
			a.by, a.number, b.lastIncluded.ID, b.firstOmitted.ID)
	default:
		return true
	}
	return false
}

// withholdsCertificate checks that a server that is paused for an audit sends no certificate for a
// vote that follows the cut in its log. The audit's consistency depends on this rule.
func (k *checker) withholdsCertificate(s *server, v *txn.Vote) {
	if s.machine == nil || v.Fact == ledger.FactNumber {
		return
	}
	if n := s.machine.State().Withholding(); n != 0 && v.Epoch >= n {
		k.w.fail(CheckSnapshot, "%s withholds for audit %d, but certifies fact %d about %s from epoch %d", s.name(), n, v.Fact, v.ID, v.Epoch)
	}
}

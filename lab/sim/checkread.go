package sim

import (
	"sort"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// A client reports a commit as soon as all participants have voted yes. If Alice pays Bob 30, Bob's
// shard may therefore still have the credit as prepared when Bob reads his balance. A strong read
// must show the 30 anyway. The leader saves the account's sums (its total credits and debits) at a
// Raft read index, asks the other participants about the transfers that are prepared at that index,
// and adds those that have committed. A stale read just returns what one replica has applied.
//
// A reply has sums, but does not list the transfers in them. This file records the strong reads of
// founding accounts. At the end of the run, it searches for a set of transfers that explains each
// reply and includes every commit that the read had to show. See docs/internals/protocol/reads.md.

// readFact is a finished strong read of one account.
type readFact struct {
	account   shard.Account
	request   *submission // shared by all accounts of one request
	by        string
	end       int64
	readIndex uint64 // as given in the reply
	in, out   ledger.Amount
}

// readEnds records the reply to a strong read, with one readFact for each account.
func (k *checker) readEnds(s *submission, by string, reply *wire.Reply) {
	for i := range reply.Balances {
		b := &reply.Balances[i]
		k.w.tracef(by, "%s: read +%s -%s on account %d at index %d", s.name(), b.CreditsPosted, b.DebitsPosted, b.Account, reply.Applied)
		k.reservedAmountIsJustified(s, by, b, reply.Applied)
		k.reads = append(k.reads, &readFact{
			account: b.Account, request: s, by: by, end: k.w.now, readIndex: reply.Applied,
			in: b.CreditsPosted, out: b.DebitsPosted,
		})
	}
}

// staleIsExact checks that a stale read shows the account exactly as it was at the log index in the
// reply.
func (k *checker) staleIsExact(by string, reply *wire.Reply) {
	b := &reply.Balances[0]
	if !b.Exists {
		return // before GENESIS
	}
	if p, ok := k.sumsAt(b.Account, reply.Applied); !ok || p.in != b.CreditsPosted || p.out != b.DebitsPosted ||
		p.reserved != b.DebitsPending || p.incoming != b.CreditsPending {
		k.w.fail(CheckReads, "%s got a stale read of account %d as +%s -%s, pending +%s -%s; at index %d it was +%s -%s, pending +%s -%s", by, b.Account,
			b.CreditsPosted, b.DebitsPosted, b.CreditsPending, b.DebitsPending, reply.Applied, p.in, p.out, p.incoming, p.reserved)
	}
}

// postedLeg is the effect of a committed transfer on one account.
type postedLeg struct {
	content  *content
	credit   bool
	amount   ledger.Amount // the net amount over all parts of the transfer
	voted    uint64        // log index of the shard's yes vote; equals index for a single-shard transfer
	index    uint64        // log index at which the account's shard committed it
	postedAt int64         // when that index was first applied anywhere
}

// optionalFor reports whether the transfer was prepared at r's read index and posted before r
// ended. The read index alone does not determine whether r includes such a transfer.
func (l *postedLeg) optionalFor(r *readFact) bool {
	return l.voted <= r.readIndex && r.readIndex < l.index && l.postedAt <= r.end
}

// knownCommits returns, for each acknowledged transfer, when a client first learned of its commit.
func (k *checker) knownCommits() map[*content]int64 {
	known := map[*content]int64{}
	for _, c := range k.w.load.order {
		if c.told == txn.DecidedCommitted {
			known[c] = c.toldAt
		}
	}
	return known
}

// readsAreRight checks the promises of a strong read (docs/internals/protocol/reads.md):
//
//   - Its read index is at least the highest index that was applied when it began.
//   - It shows the account's sums at that index, plus some of the transfers that were prepared
//     there and have been posted since.
//   - It includes every commit that was known before the read began, or before any transfer that it
//     includes was submitted.
//
// A commit is known once it is acknowledged, or a finished read has shown it on any account. The
// map known has the time at which each commit became known, and readsAreRight adds the commits that
// reads have shown. Violations are reported under the given checker.
func (k *checker) readsAreRight(known map[*content]int64, check Check) {
	legs := k.postedLegs()
	latest := k.latestShown(legs)
	for _, r := range k.reads { // sorted by end time, so known already covers all earlier reads
		if r.readIndex < r.request.appliedAtStart {
			k.w.fail(check, "%s read account %d at index %d, but index %d was applied before the read began at %d ms",
				r.by, r.account, r.readIndex, r.request.appliedAtStart, r.request.start/millisecond)
			return
		}
		if !k.sumsArePossible(r, legs[r.account], nil) {
			k.w.fail(check, "%s read +%s -%s on account %d at index %d, but no subset of the transfers prepared at that index gives these sums",
				r.by, r.in, r.out, r.account, r.readIndex)
			return
		}
		before := max(r.request.start, latest[r.request])
		must := func(c *content) bool { at, ok := known[c]; return ok && at < before }
		if !k.sumsArePossible(r, legs[r.account], must) {
			k.w.fail(check, "%s read +%s -%s on account %d at index %d, which omits a commit known before %d ms, when the read or a transfer that it includes was submitted",
				r.by, r.in, r.out, r.account, r.readIndex, before/millisecond)
			return
		}
		// Every transfer that this read certainly includes is known from the read's end on.
		for i := range legs[r.account] {
			l := &legs[r.account][i]
			if at, ok := known[l.content]; ok && at <= r.end {
				continue
			}
			if l.index <= r.readIndex || l.optionalFor(r) && !k.sumsArePossibleWithout(r, legs[r.account], must, l) {
				known[l.content] = r.end
			}
		}
	}
}

// latestShown returns, for each read request, the latest submission time of the transfers that its
// reply certainly includes.
func (k *checker) latestShown(legs map[shard.Account][]postedLeg) map[*submission]int64 {
	latest := map[*submission]int64{}
	for _, r := range k.reads {
		for i := range legs[r.account] {
			l := &legs[r.account][i]
			if l.content.createdAt > latest[r.request] && k.visibilityOf(r, legs[r.account], l) == legShown {
				latest[r.request] = l.content.createdAt
			}
		}
	}
	return latest
}

// sumsArePossible reports whether a read's sums equal the account's sums at the read index plus
// some subset of the optional transfers (see optionalFor). The read has to include every transfer c
// for which must(c) is true. A nil function requires no transfer.
//
// For example, with credits of 100 at the read index and optional credits of 5 and 7, a read may
// show 100, 105, 107 or 112.
func (k *checker) sumsArePossible(r *readFact, legs []postedLeg, must func(*content) bool) bool {
	return k.sumsArePossibleWithout(r, legs, must, nil)
}

// sumsArePossibleWithout is like sumsArePossible, but assumes that the read omits one transfer.
func (k *checker) sumsArePossibleWithout(r *readFact, legs []postedLeg, must func(*content) bool, without *postedLeg) bool {
	at, ok := k.sumsAt(r.account, r.readIndex)
	in, out := at.in, at.out
	// Posted sums only grow. The search below uses only the low 64 bits of each amount, so the high
	// bits must be equal.
	if !ok || less(r.in, in) || less(r.out, out) || r.in.Hi != in.Hi || r.out.Hi != out.Hi {
		return false
	}
	// left is what the read shows beyond the sums at its index. Subtract the required transfers
	// from it, and collect the amounts of the other optional transfers in free. Some subset of
	// these amounts must make up the rest.
	var left = [2]uint64{r.out.Lo - out.Lo, r.in.Lo - in.Lo} // debits, credits
	var free [2][]uint64
	for i := range legs {
		l := &legs[i]
		side, amount := 0, l.amount.Lo
		if l.credit {
			side = 1
		}
		if l.index <= r.readIndex {
			continue // already in the sums at the read index
		}
		required := must != nil && must(l.content)
		switch {
		case l == without || !l.optionalFor(r):
			if required && l != without {
				return false
			}
		case required && amount > left[side]:
			return false
		case required:
			left[side] -= amount
		default:
			free[side] = append(free[side], amount)
		}
	}
	return subsetSum(free[0], left[0]) && subsetSum(free[1], left[1])
}

// subsetSum reports whether some of the amounts add up to a sum.
func subsetSum(amounts []uint64, sum uint64) bool {
	total := uint64(0)
	for _, a := range amounts {
		total += a
	}
	if sum == 0 || sum >= total {
		return sum == 0 || sum == total
	}
	reached := make([]bool, sum+1)
	reached[0] = true
	for _, a := range amounts {
		for s := sum; s >= a && a > 0; s-- {
			reached[s] = reached[s] || reached[s-a]
		}
	}
	return reached[sum]
}

// sumsAt returns a founding account's sums at a log index, and false if that is before GENESIS.
func (k *checker) sumsAt(a shard.Account, index uint64) (point, bool) {
	id := k.w.home(a)
	points := k.truth(id).model[a].points
	i := sort.Search(len(points), func(i int) bool { return points[i].index > index })
	if i == 0 {
		return point{}, false
	}
	return points[i-1], true
}

// postedLegs lists the committed transfers of every founding account.
func (k *checker) postedLegs() map[shard.Account][]postedLeg {
	legs := map[shard.Account][]postedLeg{}
	for _, c := range k.w.load.order {
		if c.clerk {
			continue
		}
		for _, n := range c.nets {
			id, ok := k.w.topology.ShardOf(n.account)
			if !ok || n.amount.IsZero() {
				continue
			}
			t := k.truth(id)
			if o, ok := t.state.Lookup(c.ID); ok && o.State == ledger.Committed && o.HasRecord && o.Operation().Same(c.op) {
				legs[n.account] = append(legs[n.account], postedLeg{
					content: c, credit: n.credit, amount: n.amount, voted: t.voted[c.ID], index: o.Index, postedAt: t.appliedAt[o.Index],
				})
			}
		}
	}
	return legs
}

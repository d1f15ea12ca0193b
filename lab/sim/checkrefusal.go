package sim

import (
	"cmp"
	"slices"
	"sort"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Bob has 0, and Alice pays him 30 from another shard. All participants have voted yes, so the
// transfer is decided, but it stays prepared on Bob's shard until a FINISH message brings the
// outcome. If Bob now pays 20, his shard must not refuse for insufficient funds. It must first ask
// the other shards about his prepared transfers.
//
// The checker sees all logs, so it knows what each founding account could really spend at every
// instant. This file records that amount and checks refusals against it. checkshortage.go covers
// the named accounts. See docs/internals/protocol/refusals.md.

// spendable is the amount that an account can spend from a given time on, judged from the logs of
// all shards. A decided transfer counts as finished even if its FINISH has not arrived. An
// undecided transfer keeps its reservation.
type spendable struct {
	at    int64
	units int64
}

// refusals records each founding account's spendable amount over time, for refusalIsJustified.
type refusals struct {
	series map[shard.Account][]spendable
	// effect is a transfer's current contribution to the spendable amounts, indexed like
	// content.nets.
	effect map[*content][]int64
	// reserved lists the transfers that have ever lowered an account's spendable sum.
	reserved map[shard.Account][]*content
}

// updateSpendable updates the spendable amounts after a new row, for every content under the row's
// id. A debit counts from the yes vote of its shard until any shard aborts. A credit counts once
// every participant has voted yes.
func (k *checker) updateSpendable(id ledger.TransferID) {
	for _, c := range k.w.load.byID[id] {
		if c.clerk {
			continue
		}
		var yes []shard.ID
		for _, p := range c.participants {
			switch k.truth(p).stateOf(c) {
			case ledger.Prepared, ledger.Committed:
				yes = append(yes, p)
			case ledger.Aborted:
				c.abortedAt = cmp.Or(c.abortedAt, k.w.now)
			case ledger.None:
			}
		}
		if k.refusals.effect[c] == nil {
			k.refusals.effect[c] = make([]int64, len(c.nets))
		}
		for i, n := range c.nets {
			home := k.w.home(n.account)
			have, want := &k.refusals.effect[c][i], int64(0)
			switch {
			case n.credit && len(yes) == len(c.participants):
				want = int64(n.amount.Lo)
			case !n.credit && c.abortedAt == 0 && slices.Contains(yes, home):
				want = -int64(n.amount.Lo)
			}
			if want < 0 && *have == 0 {
				k.refusals.reserved[n.account] = append(k.refusals.reserved[n.account], c)
			}
			k.addSpendable(n.account, want-*have)
			*have = want
		}
	}
}

func (k *checker) addSpendable(a shard.Account, by int64) {
	if by == 0 {
		return
	}
	s := k.refusals.series[a]
	last := int64(k.w.plan.opening)
	if len(s) > 0 {
		last = s[len(s)-1].units
	}
	k.refusals.series[a] = append(s, spendable{at: k.w.now, units: last + by})
}

// refusalIsJustified checks that a transfer is refused for insufficient funds only if the payer
// really lacked them at some instant since the transfer was first submitted.
func (k *checker) refusalIsJustified(t *shardTruth, r *ledger.Row) {
	c := k.contentOf(t, r)
	if r.State != ledger.Aborted || r.Reason != ledger.ReasonInsufficientFunds || c == nil || c.clerk {
		return
	}
	o, _ := t.state.Lookup(c.ID) // o.Account is the payer that lacked funds, unless another shard refused
	for _, n := range c.nets {
		// A RowAbort means that another shard refused, so any payer may justify the refusal.
		if n.credit || r.Kind != ledger.RowAbort && n.account != o.Account {
			continue
		}
		// An amount above 64 bits (Hi != 0) is more than any founding account has.
		if least := k.minSpendableSince(n.account, c.createdAt); n.amount.Hi != 0 || least < 0 || uint64(least) < n.amount.Lo {
			return
		}
	}
	k.w.fail(CheckRefusal, "%s was refused for insufficient funds, but account %d could pay at every instant since the first submission at %d ms",
		operationText(c.op), o.Account, c.createdAt/millisecond)
}

// minSpendableSince returns the lowest spendable amount that an account has had since the given
// time.
func (k *checker) minSpendableSince(a shard.Account, since int64) int64 {
	s := k.refusals.series[a]
	// The last change before that time gives what could be spent then.
	i := sort.Search(len(s), func(i int) bool { return s[i].at >= since })
	least := int64(k.w.plan.opening)
	if i > 0 {
		least = s[i-1].units
	}
	for _, p := range s[i:] {
		least = min(least, p.units)
	}
	return least
}

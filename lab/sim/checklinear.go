package sim

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/lab/linear"
)

// accountsAreLinear looks for an order of every account's history. A committed transfer takes effect between its submission and
// the first answer that tells of it; if nobody was told, any time later.
func (k *checker) accountsAreLinear() {
	if !k.w.o.looks(CheckLinear) {
		return
	}
	legs := k.postedLegs()
	for _, a := range k.w.load.accounts {
		h := linear.History{Account: a, Opening: linear.Sums{In: ledger.Units(k.w.plan.opening)}}
		for _, r := range k.reads {
			if r.account == a {
				h.Ops = append(h.Ops, linear.Op{Call: r.ask.start, Return: r.end, Read: true, Sums: linear.Sums{In: r.in, Out: r.out}})
			}
		}
		if len(h.Ops) == 0 {
			continue
		}
		for _, l := range legs[a] {
			c, amount := l.content, l.amount
			op := linear.Op{Call: c.firstAsk, Return: linear.Never, Sums: linear.Sums{Out: amount}}
			if l.credit {
				op.Sums = linear.Sums{In: amount}
			}
			if c.told == txn.DecidedCommitted {
				op.Return = c.toldAt
			}
			h.Ops = append(h.Ops, op)
		}
		if ok, decided := h.Check(); !ok {
			k.w.fail(CheckLinear, "the history of account %d, %d operations, is not linearizable", a, decided)
			return
		}
	}
}

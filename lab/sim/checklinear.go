package sim

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/lab/linear"
)

// accountsAreLinearizable checks with Porcupine that the reads and transfers of each founding
// account are linearizable. A committed transfer takes effect between its first submission and its
// first acknowledgement. If it was never acknowledged, it may take effect at any later time.
func (k *checker) accountsAreLinearizable() {
	if !k.w.o.checkEnabled(CheckLinear) {
		return
	}
	legs := k.postedLegs()
	for _, a := range k.w.load.accounts {
		h := linear.History{Account: a, Opening: linear.Sums{In: ledger.Units(k.w.plan.opening)}}
		for _, r := range k.reads {
			if r.account == a {
				h.Ops = append(h.Ops, linear.Op{Call: r.request.start, Return: r.end, Read: true, In: r.in, Out: r.out})
			}
		}
		if len(h.Ops) == 0 {
			continue
		}
		for _, l := range legs[a] {
			c, amount := l.content, l.amount
			op := linear.Op{Call: c.createdAt, Return: linear.Never, Out: amount}
			if l.credit {
				op.Sums = linear.Sums{In: amount}
			}
			if c.told == txn.DecidedCommitted {
				op.Return = c.toldAt
			}
			h.Ops = append(h.Ops, op)
		}
		if ok, decided := h.Check(); !ok {
			k.w.fail(CheckLinear, "the history of account %d (%d operations checked) is not linearizable", a, decided)
			return
		}
	}
}

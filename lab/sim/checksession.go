package sim

import "raftbank/internal/core/ledger"

// sessionsAreRight: within one client, which keeps what it was told through its own restarts, reads of an account never go back.
// That they show the client's own writes is a part of what readsAreRight demands: they show what anybody was told.
func (k *checker) sessionsAreRight() {
	for i, r := range k.reads { // in the order of their ends
		for _, p := range k.reads[:i] {
			if p.ask.client == r.ask.client && p.account == r.account && p.end < r.ask.start && (less(r.in, p.in) || less(r.out, p.out)) {
				k.w.fail(CheckSession, "%s read +%s -%s on account %d, after it had read +%s -%s", r.by, r.in, r.out, r.account, p.in, p.out)
				return
			}
		}
	}
}

func less(a, b ledger.Amount) bool { return a.Cmp(b) < 0 }

package sim

import "raftbank/internal/core/ledger"

// sessionsAreRight checks that reads are monotonic: a client never reads an older state of an
// account than it has read before, even across its own restarts. readsAreRight already checks that
// a client reads its own writes.
func (k *checker) sessionsAreRight() {
	for i, r := range k.reads { // sorted by end time
		for _, p := range k.reads[:i] {
			if p.request.client == r.request.client && p.account == r.account && p.end < r.request.start && (less(r.in, p.in) || less(r.out, p.out)) {
				k.w.fail(CheckSession, "%s read +%s -%s on account %d, after it had read +%s -%s; a later read must not show lower sums", r.by, r.in, r.out, r.account, p.in, p.out)
				return
			}
		}
	}
}

func less(a, b ledger.Amount) bool { return a.Cmp(b) < 0 }

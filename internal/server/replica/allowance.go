package replica

import "raftbank/internal/support/quota"

// grant is the work that one tick gives to a class of queries.
type grant struct {
	total int // for all token holders together
	share int // the part of it that one holder may use
	saved int // how much unused work can accumulate across ticks; 0 for none
}

// allowance tracks the work that a class of queries may still do, like a token bucket that can go
// into debt. A query may start as long as any work is left, and later ticks repay the excess.
//
// Each token holder (all tokens with one name) may use only a share of the total. A holder that
// keeps many queries waiting uses up its share at the start of every tick. The remainder is then
// still available to a holder that sends each query only after the previous reply.
type allowance struct {
	left  int                  // for all holders together; negative while in debt
	most  int                  // the most that may be left, from the current tick's grant
	share int                  // the most that one holder may use, from the current tick's grant
	used  map[quota.Holder]int // work that ticks have not repaid; has no zero values
}

// renew adds the grant of a new tick.
func (a *allowance) renew(g grant) {
	a.most = max(g.total, g.saved)
	a.left = min(a.left+g.total, a.most)
	for holder := range a.used { // order does not matter
		a.used[holder] -= a.share
		if a.used[holder] <= 0 {
			delete(a.used, holder)
		}
	}
	a.share = g.share
}

// permits reports whether a holder may start a query.
func (a *allowance) permits(h quota.Holder) bool { return a.left > 0 && a.used[h] < a.share }

func (a *allowance) charge(h quota.Holder, work int) {
	a.left -= work
	a.used[h] += work
}

// refund returns a part of an earlier charge. Ticks may have repaid that since, so it never leaves
// more than a tick would.
func (a *allowance) refund(h quota.Holder, work int) {
	a.left = min(a.left+work, a.most)
	a.used[h] -= work
	if a.used[h] <= 0 {
		delete(a.used, h)
	}
}

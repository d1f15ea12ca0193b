package replica

import "raftbank/internal/support/quota"

// grant is the work that one tick gives to a class of queries.
type grant struct {
	total int // for all token holders together
	share int // the part of it that one holder may use
	saved int // how much unused work can accumulate; 0: none
}

// allowance counts the work that a class of queries may still do. A query may start while any is
// left, and later ticks repay what it overdraws.
//
// A holder that keeps many queries waiting uses its share at the start of every tick. The rest of
// the total is then still there for one that sends each query after the previous reply.
type allowance struct {
	left  int
	share int
	used  map[quota.Holder]int // work that ticks have not repaid; has no zero values
}

// renew starts a tick.
func (a *allowance) renew(g grant) {
	a.left = min(a.left+g.total, max(g.total, g.saved))
	for holder := range a.used { // order does not show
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

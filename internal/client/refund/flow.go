package refund

import (
	"math/big"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// flow is a refund whose shares are being rounded. The parts that count towards the requested
// amount get their shares first. The parts that other accounts paid come next, in the order in
// which the money reached those accounts. The method balance then corrects what that order cannot
// get right, such as money that moved in a circle.
type flow struct {
	*graph
	wanted   []*big.Rat
	capacity []*big.Int
	shares   []*big.Int // nil until the edge has its share
	uneven   bool       // the earlier refunds were not proportional
}

// fit returns shares whose measure is exactly amount. Each is between zero and its capacity, and
// close to its ideal value in f.wanted.
func (f *flow) fit(amount *big.Int) []*big.Int {
	f.shares = make([]*big.Int, len(f.edges))
	gross := ratio(amount)
	for _, i := range f.where(func(e edge) bool { return e.sign < 0 }) {
		gross.Add(gross, ratio(clamp(round(f.wanted[i]), f.capacity[i])))
	}
	f.apportion(f.where(func(e edge) bool { return e.sign > 0 }), f.wanted, round(gross))
	for slices.Contains(f.shares, nil) {
		payer := f.nextPayer()
		in, out := f.traffic(payer)
		if f.uneven && in.Cmp(out) > 0 && !f.waits(payer) {
			f.followPayee(payer)
		} else {
			f.assignShares(payer)
		}
	}
	f.balance(amount)
	return f.shares
}

// waits reports whether a part that an account received has no share yet.
func (f *flow) waits(a shard.Account) bool {
	return slices.ContainsFunc(f.where(func(e edge) bool { return e.to == a }), func(i int) bool { return f.shares[i] == nil })
}

// nextPayer returns an account that paid a part without a share, preferring one whose incoming parts
// all have theirs.
func (f *flow) nextPayer() shard.Account {
	for i, e := range f.edges {
		if f.shares[i] == nil && !f.waits(e.from) {
			return e.from
		}
	}
	return f.edges[slices.Index(f.shares, nil)].from
}

// assignShares gives shares to the remaining parts that an account paid. If rounding makes the
// account return more or less than its ideal amount (f.wanted), what it gets back changes in
// proportion, but never by more than that difference.
func (f *flow) assignShares(a shard.Account) {
	extra := new(big.Rat)
	var group []int
	for i, e := range f.edges {
		if e.to == a && f.shares[i] != nil {
			extra.Add(extra, ratio(f.shares[i])).Sub(extra, f.wanted[i])
		} else if e.from == a && f.shares[i] == nil {
			group = append(group, i)
		}
	}
	in, out := f.traffic(a)
	larger := slices.MaxFunc([]*big.Int{in, out}, (*big.Int).Cmp)
	adjusted := slices.Clone(f.wanted)
	total := new(big.Rat)
	shortfall := new(big.Rat)
	for _, i := range group {
		w := new(big.Rat).SetFrac(f.edges[i].paid, larger)
		adjusted[i] = w.Mul(w, extra).Add(w, f.wanted[i])
		if over := new(big.Rat).Sub(w, ratio(f.capacity[i])); over.Sign() > 0 {
			shortfall.Add(shortfall, over)
		}
		total.Add(total, w)
	}
	// An account that paid out all it received must get back what it returns. If one of its parts
	// has too little left, its other parts cover the shortfall, unless earlier refunds have already
	// left that money in the account.
	if surplus := ratio(f.surplus(a)); f.passesOn(a) && surplus.Cmp(shortfall) < 0 {
		shortfall = surplus
	}
	f.apportion(group, adjusted, round(total.Sub(total, shortfall)))
}

// followPayee gives shares to the remaining parts that an account paid, if it kept some of what it
// received. Each part follows the fraction that this account has returned, and the account never
// gets back more than it returns.
func (f *flow) followPayee(a shard.Account) {
	before, now := new(big.Int), new(big.Int)
	for _, i := range f.where(func(e edge) bool { return e.to == a }) {
		before.Add(before, f.refunded(i))
		now.Add(now, f.shares[i])
	}
	in, _ := f.traffic(a)
	group := slices.DeleteFunc(f.where(func(e edge) bool { return e.from == a }), func(i int) bool { return f.shares[i] != nil })
	wanted := make([]*big.Rat, len(f.edges))
	total := new(big.Int)
	for _, i := range group {
		exactBefore := new(big.Rat).SetFrac(mul(f.edges[i].paid, before), in)
		exactAfter := new(big.Rat).SetFrac(mul(f.edges[i].paid, add(before, now)), in)
		// A difference that rounding can explain is made up for. A larger one was intended, and stays.
		start := round(exactBefore)
		if within(len(group), f.refunded(i), exactBefore) {
			start = f.refunded(i)
		}
		share := clamp(sub(round(exactAfter), start), f.capacity[i])
		wanted[i] = ratio(share)
		total.Add(total, share)
	}
	f.apportion(group, wanted, clamp(total, now))
}

// refunded returns what earlier refunds have returned of an edge.
func (f *flow) refunded(i int) *big.Int { return sub(f.edges[i].paid, f.capacity[i]) }

// apportion divides a total over a group of edges, within their capacities. Each edge first gets
// its ideal share in wanted, rounded down. A large difference from the total is spread in
// proportion to the amounts paid, and the last units go to the largest remainders.
func (f *flow) apportion(group []int, wanted []*big.Rat, total *big.Int) {
	rest, remainder := new(big.Int).Set(total), make([]*big.Rat, len(f.edges))
	for _, i := range group {
		f.shares[i] = clamp(floor(wanted[i]), f.capacity[i])
		remainder[i] = new(big.Rat).Sub(wanted[i], ratio(f.shares[i]))
		rest.Sub(rest, f.shares[i])
	}
	move := func(i int, by *big.Int) {
		share := clamp(add(f.shares[i], by), f.capacity[i])
		rest.Sub(rest, sub(share, f.shares[i]))
		f.shares[i] = share
	}
	for rest.Sign() != 0 {
		sign := rest.Sign()
		open := slices.DeleteFunc(slices.Clone(group), func(i int) bool { return f.slack(i, sign).Sign() == 0 })
		switch {
		case len(open) == 0:
			return
		case rest.CmpAbs(big.NewInt(int64(len(group)))) > 0:
			spread, weight := new(big.Int).Set(rest), new(big.Int)
			for _, i := range open {
				weight.Add(weight, f.edges[i].paid)
			}
			for _, i := range open {
				move(i, new(big.Int).Quo(mul(spread, f.edges[i].paid), weight))
			}
		default:
			i := slices.MaxFunc(open, func(i, j int) int { return sign * remainder[i].Cmp(remainder[j]) })
			move(i, big.NewInt(int64(sign)))
			remainder[i].Sub(remainder[i], big.NewRat(int64(sign), 1))
		}
	}
}

// slack returns by how much a share can grow, or shrink if sign is negative.
func (f *flow) slack(i, sign int) *big.Int {
	if sign < 0 {
		return f.shares[i]
	}
	return sub(f.capacity[i], f.shares[i])
}

// balance removes the accounts' deficits, as far as the capacities allow. It then adjusts the
// shares so that their measure equals amount.
func (f *flow) balance(amount *big.Int) {
	for _, e := range f.edges {
		for f.passesOn(e.to) && f.shift([]shard.Account{e.to}, f.deficit(e.to), func(e edge) bool { return e.sign <= 0 }, f.passesOn) {
		}
	}
	// The measure can be wrong only for a Request.Total, if a source received a part whose share
	// has just changed.
	var sources []shard.Account
	for _, e := range f.edges {
		if e.sign > 0 {
			sources = append(sources, e.from)
		} else if e.sign < 0 {
			sources = append(sources, e.to)
		}
	}
	outside := func(e edge) bool {
		return e.sign != 0 || !slices.Contains(sources, e.from) && !slices.Contains(sources, e.to)
	}
	for _, through := range []func(shard.Account) bool{f.passesOn, func(shard.Account) bool { return false }} {
		for f.shift(sources, sub(amount, f.measure(f.shares)), outside, through) {
		}
	}
	invariant.Check(f.measure(f.shares).Cmp(amount) == 0, "refund: the shares do not add up to the request")
}

// inflow returns the sum of numbers over the edges into an account, minus the sum over the edges
// out of it.
func (f *flow) inflow(a shard.Account, numbers []*big.Int) *big.Int {
	sum := new(big.Int)
	for i, e := range f.edges {
		if e.to == a {
			sum.Add(sum, numbers[i])
		} else if e.from == a {
			sum.Sub(sum, numbers[i])
		}
	}
	return sum
}

// surplus returns what an account that passed everything on has got back and not yet returned.
func (f *flow) surplus(a shard.Account) *big.Int { return clamp(f.inflow(a, f.capacity), nil) }

// deficit is for an account that paid out all it received. It returns how much of its own money the
// account would have to add to the refund. It is negative if the account gets back more than it
// returns.
func (f *flow) deficit(a shard.Account) *big.Int {
	net := f.inflow(a, f.shares)
	return sub(net, clamp(net, f.surplus(a)))
}

// hop is the last step of a path from shift's accounts.
type hop struct {
	account    shard.Account
	previous   *hop // nil at the start
	edge, sign int  // the share that changes, and in which direction
	most       *big.Int
}

// shift increases what the given accounts get back by at most need, or decreases it if need is
// negative. It reports whether it changed anything. It changes the shares along one shortest path
// of usable edges, and the path continues through accounts that must stay balanced. As in the
// Edmonds-Karp algorithm, using shortest paths bounds the number of times that a caller can repeat
// this.
func (f *flow) shift(accounts []shard.Account, need *big.Int, usable func(edge) bool, balanced func(shard.Account) bool) bool {
	var queue []*hop
	for _, a := range accounts {
		queue = append(queue, &hop{account: a, most: new(big.Int).Abs(need)})
	}
	for n := 0; n < len(queue) && need.Sign() != 0; n++ {
		at := queue[n]
		if at.previous != nil {
			// A balanced account ends the path only if it is off in the opposite direction.
			opposite := mul(f.deficit(at.account), big.NewInt(int64(-need.Sign())))
			if !balanced(at.account) {
				opposite = at.most
			}
			if by := clamp(opposite, at.most); by.Sign() > 0 {
				for h := at; h.previous != nil; h = h.previous {
					f.shares[h.edge] = add(f.shares[h.edge], mul(by, big.NewInt(int64(h.sign))))
				}
				return true
			}
		}
		for i, e := range f.edges {
			next := &hop{account: e.to, previous: at, edge: i, sign: need.Sign()}
			if e.to == at.account {
				next.account, next.sign = e.from, -next.sign
			} else if e.from != at.account {
				continue
			}
			next.most = clamp(f.slack(i, next.sign), at.most)
			if usable(e) && next.most.Sign() > 0 && !slices.ContainsFunc(queue, func(h *hop) bool { return h.account == next.account }) {
				queue = append(queue, next)
			}
		}
	}
	return false
}

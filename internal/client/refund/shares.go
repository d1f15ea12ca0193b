package refund

import (
	"cmp"
	"math/big"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// shares divides a refund over the given parts of a payment in one currency, so that m applied to
// the shares yields exactly amount. The amount must be positive, and at most m applied to what is
// left.
//
// Each part has a cumulative target: what would be refunded of it if all refunds had been
// proportional. Its share is the growth of that target, limited to what is left. If an earlier
// refund took less than its proportion of a part, later refunds therefore do not make up for it.
// Rounding errors do not add up. Once a refund was not proportional, the parts that a payee paid
// out of its money, such as its fees, follow what that payee returns instead of their targets.
func shares(p *Payment, scope []int, m measure, amount ledger.Amount) []ledger.Amount {
	g := newGraph(p, scope, m)
	before := g.numbers(make([]ledger.Amount, len(p.Parts)))
	sums := make([]ledger.Amount, len(p.Parts))
	for _, r := range p.Refunds {
		for i := range sums {
			sums[i] = sums[i].WideAdd(r[i])
		}
		before = g.targetsAfter(before, g.numbers(sums))
	}
	refunded := g.numbers(p.column(func(part *Part) ledger.Amount { return part.Refunded }))
	before = g.targetsAfter(before, refunded)
	after := g.advance(before, add(g.measure(before), amount.Big()))
	wanted := make([]*big.Rat, len(after))
	for i := range after {
		wanted[i] = ratio(sub(after[i], before[i]))
	}
	f := &flow{graph: g, wanted: wanted, capacity: g.numbers(p.Left())}
	f.uneven = slices.CompareFunc(before, refunded, (*big.Int).Cmp) != 0
	amounts := make([]ledger.Amount, len(p.Parts))
	for i, share := range f.fit(amount.Big()) {
		amounts[g.edges[i].part] = amountOf(share)
	}
	return amounts
}

// graph has the parts that the caller can refund as edges between accounts. All slices of numbers in
// this file and in flow.go are by edge, and no number is modified once it is in a slice.
type graph struct {
	edges []edge   // larger first, then by accounts, so that ties do not depend on the payment's order
	whole *big.Int // the measure of the payment itself; positive
}

type edge struct {
	part     int
	from, to shard.Account
	paid     *big.Int
	sign     int8 // in the measure
}

func newGraph(p *Payment, scope []int, m measure) *graph {
	g := &graph{whole: m.of(p.paid())}
	for _, i := range scope {
		g.edges = append(g.edges, edge{i, p.Parts[i].From, p.Parts[i].To, p.Parts[i].Amount.Big(), m[i]})
	}
	slices.SortStableFunc(g.edges, func(a, b edge) int {
		return cmp.Or(b.paid.Cmp(a.paid), cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to))
	})
	return g
}

// numbers converts amounts by part to numbers by edge.
func (g *graph) numbers(amounts []ledger.Amount) []*big.Int {
	numbers := make([]*big.Int, len(g.edges))
	for i, e := range g.edges {
		numbers[i] = amounts[e.part].Big()
	}
	return numbers
}

func (g *graph) measure(numbers []*big.Int) *big.Int {
	sum := new(big.Int)
	for i, e := range g.edges {
		sum.Add(sum, mul(numbers[i], big.NewInt(int64(e.sign))))
	}
	return sum
}

// exact returns the unrounded share of edge i in a proportional refund with the given measure.
func (g *graph) exact(i int, measured *big.Int) *big.Rat {
	return new(big.Rat).SetFrac(mul(g.edges[i].paid, measured), g.whole)
}

// targetsAfter advances the earlier targets to the point where the refunds add up to refunded. If
// those sums are proportional apart from rounding, they become the targets themselves, however a
// client rounded them.
func (g *graph) targetsAfter(earlier, refunded []*big.Int) []*big.Int {
	measured := g.measure(refunded)
	for i := range g.edges {
		if !within(1, refunded[i], g.exact(i, measured)) || refunded[i].Cmp(g.edges[i].paid) > 0 {
			return g.advance(earlier, measured)
		}
	}
	return refunded
}

// advance raises targets until they have the given measure. It starts from the earlier targets,
// because rounding from scratch would sometimes lower a target, and the unit would be refunded
// twice.
func (g *graph) advance(targets []*big.Int, measured *big.Int) []*big.Int {
	more := sub(measured, g.measure(targets))
	if more.Sign() <= 0 {
		return targets
	}
	next := make([]*big.Int, len(targets))
	capacity := make([]*big.Int, len(targets))
	wanted := make([]*big.Rat, len(targets))
	for i, e := range g.edges {
		next[i] = e.paid
		capacity[i] = sub(e.paid, targets[i])
		wanted[i] = new(big.Rat).Sub(g.exact(i, measured), ratio(targets[i]))
	}
	if measured.Cmp(g.whole) < 0 {
		f := &flow{graph: g, wanted: wanted, capacity: capacity}
		for i, share := range f.fit(more) {
			next[i] = add(targets[i], share)
		}
	}
	return next
}

// where returns the indexes of the edges that match.
func (g *graph) where(match func(edge) bool) (indexes []int) {
	for i, e := range g.edges {
		if match(e) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// traffic returns what an account received and what it paid.
func (g *graph) traffic(a shard.Account) (in, out *big.Int) {
	in, out = new(big.Int), new(big.Int)
	for _, e := range g.edges {
		if e.to == a {
			in.Add(in, e.paid)
		} else if e.from == a {
			out.Add(out, e.paid)
		}
	}
	return in, out
}

// passesOn reports whether an account paid exactly what it received.
func (g *graph) passesOn(a shard.Account) bool {
	in, out := g.traffic(a)
	return in.Cmp(out) == 0
}

func add(a, b *big.Int) *big.Int { return new(big.Int).Add(a, b) }
func sub(a, b *big.Int) *big.Int { return new(big.Int).Sub(a, b) }
func mul(a, b *big.Int) *big.Int { return new(big.Int).Mul(a, b) }
func ratio(n *big.Int) *big.Rat  { return new(big.Rat).SetInt(n) }
func floor(r *big.Rat) *big.Int  { return new(big.Int).Div(r.Num(), r.Denom()) }

// round rounds half up.
func round(r *big.Rat) *big.Int { return floor(new(big.Rat).Add(r, big.NewRat(1, 2))) }

// within reports whether n differs from exact by less than some units.
func within(units int, n *big.Int, exact *big.Rat) bool {
	off := new(big.Rat).Sub(exact, ratio(n))
	return off.Abs(off).Cmp(big.NewRat(int64(units), 1)) < 0
}

// clamp limits n to the range from zero to limit, which may be nil.
func clamp(n, limit *big.Int) *big.Int {
	switch {
	case n.Sign() < 0:
		return new(big.Int)
	case limit != nil && n.Cmp(limit) > 0:
		return limit
	}
	return n
}

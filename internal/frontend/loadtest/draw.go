package loadtest

import (
	"math/rand/v2"

	"raftbank/client"
	"raftbank/internal/core/shard"
)

// accounts describes the accounts to draw from. All generators of a run share it.
type accounts struct {
	ranges []shard.Range // by cluster
	total  uint64
	zipfs  []*zipf // by cluster; nil: uniform
	o      Options
	ids    *idSource

	topology *shard.Topology
}

func newAccounts(t *shard.Topology, o Options) *accounts {
	a := &accounts{o: o, ids: newIDSource(o.ids()), topology: t}
	for i := range t.Clusters {
		r := t.Clusters[i].Range
		a.ranges = append(a.ranges, r)
		a.total += r.Len()
		if o.Skew > 0 {
			a.zipfs = append(a.zipfs, newZipf(o.Skew, r.Len()))
		}
	}
	return a
}

// Generator draws the requests of one slot. It is not safe for concurrent use.
type Generator struct {
	a   *accounts
	rng *rand.Rand
}

// NewGenerator returns the generator of one slot of one client. The options must be valid.
func NewGenerator(t *shard.Topology, o Options, clientNumber, slot int) *Generator {
	return newAccounts(t, o).generator(clientNumber, slot)
}

func (a *accounts) generator(clientNumber, slot int) *Generator {
	return &Generator{a: a, rng: rand.New(rand.NewPCG(a.o.Seed, uint64(clientNumber)<<32|uint64(slot)))}
}

// IsRead draws whether the next request is a read.
func (g *Generator) IsRead() bool { return g.a.o.Reads > 0 && g.rng.IntN(100) < g.a.o.Reads }

// Account draws an account to read.
func (g *Generator) Account() client.Account {
	if g.a.o.Hot > 0 {
		_, a := g.hot()
		return a
	}
	return g.in(g.cluster())
}

// Fill draws transfers of the plain workload. Ordered ids are left to the target.
func (g *Generator) Fill(ts []client.Transfer) {
	for i := range ts {
		from, to := g.pair()
		ts[i] = client.Transfer{ID: g.a.ids.id(), From: from, To: to, Amount: client.Units(1 + g.rng.Uint64N(maxAmount))}
	}
}

// pair draws two different accounts. If there are hot accounts, at least one of the two is hot, and
// it is equally likely to be the payer or the payee.
func (g *Generator) pair() (from, to client.Account) {
	var home int
	if g.a.o.Hot > 0 {
		home, from = g.hot()
	} else {
		home = g.cluster()
		from = g.in(home)
	}
	other := g.partner(home)
	for to = g.in(other); to == from; to = g.in(other) {
	}
	if g.rng.Uint64()&1 == 0 {
		return to, from
	}
	return from, to
}

// partner draws the cluster of the second account.
func (g *Generator) partner(home int) int {
	n := len(g.a.ranges)
	switch {
	case g.a.o.Cross == AsPairsFall:
		return g.cluster()
	case g.rng.IntN(100) >= g.a.o.Cross:
		return home
	}
	other := g.rng.IntN(n - 1)
	if other >= home {
		other++
	}
	return other
}

// cluster draws a cluster with a probability proportional to its number of accounts.
func (g *Generator) cluster() int {
	n := g.rng.Uint64N(g.a.total)
	for i, r := range g.a.ranges {
		if n < r.Len() {
			return i
		}
		n -= r.Len()
	}
	panic("unreachable: the ranges hold all accounts")
}

// in draws an account of a cluster; under Zipf's law its first accounts are the popular ones.
func (g *Generator) in(cluster int) client.Account {
	r := g.a.ranges[cluster]
	if g.a.zipfs != nil {
		return client.Account(uint64(r.First) + g.a.zipfs[cluster].draw(g.rng))
	}
	return client.Account(uint64(r.First) + g.rng.Uint64N(r.Len()))
}

// hot draws one of the hot accounts, which are assigned to the clusters round-robin.
func (g *Generator) hot() (cluster int, a client.Account) {
	i := g.rng.IntN(g.a.o.Hot)
	cluster = i % len(g.a.ranges)
	r := g.a.ranges[cluster]
	return cluster, client.Account(uint64(r.First) + uint64(i/len(g.a.ranges))%r.Len())
}

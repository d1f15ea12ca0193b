package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/loadtest"
)

// readersPerCluster keep to their cluster. Otherwise all would end up waiting for the slowest one.
const readersPerCluster = 16

// coldClusters has the smallest caches, because its history is short.
var coldClusters = coldVariant{title: "Id checks in three clusters", shop: true, flags: []string{"--index-memory", "1", "--history-memory", "1"}}

var reuseRows = []struct {
	name           string
	callers, batch int
	interval       time.Duration
}{
	{"4 callers reuse an old id", 4, 1, 100 * time.Millisecond},
	{"1 caller reuses 1,000 old ids", 1, shopBatch, time.Second},
}

// coldIDs reuses old ids in three clusters whose disks are saturated by readers. All payments go
// through the client server.
func (s *sitting) coldIDs(ctx context.Context) error {
	const fewestCustomers = 100 // so that every cluster has two
	h := history{clusters: 3, customers: max(s.history().customers/10, fewestCustomers), payments: s.reads.history / 10}
	t := s.newColdTable(coldClusters.title, ">Statements per second (failed)", ">Reused ids: refused", ">Paid twice", ">No outcome")
	return s.onEachVersion(t, func(v build) error {
		b, err := s.startCold(ctx, v, h, coldClusters)
		if err != nil {
			return err
		}
		customers := map[shard.ID][]string{}
		for _, name := range b.old.customers {
			customers[b.home(name)] = append(customers[b.home(name)], name)
		}
		for _, row := range reuseRows {
			r := &idReuser{application: b.application, customers: customers, batch: row.batch}
			readers := b.clusterReaders(customers)
			reusers := &callers{count: row.callers, interval: row.interval, request: r.reuse}
			cells, err := b.payBeside(ctx, &loadtest.HTTP{Bank: b.target, URL: b.url}, append(readers, reusers)...)
			if err != nil {
				return fmt.Errorf("%s: %w", row.name, err)
			}
			cells = append(cells, joinCells(readers))
			cells = append(cells, r.cells()...)
			s.addRow(t, append([]string{fmt.Sprintf("%d readers per cluster, and %s", readersPerCluster, row.name), v.name}, cells...)...)
		}
		return b.checkRunning(ctx)
	})
}

func (a *application) clusterReaders(customers map[shard.ID][]string) (all []*callers) {
	for _, c := range a.servers.Topology.Clusters {
		read := func(ctx context.Context) error { return a.get(ctx, statementPath+"20", pick(customers[c.Shard])) }
		all = append(all, &callers{count: readersPerCluster, request: read})
	}
	return all
}

func joinCells(all []*callers) string {
	var cells []string
	for _, c := range all {
		cells = append(cells, c.cell())
	}
	return strings.Join(cells, "; ")
}

// idReuser sends new payments under old ids. Each has no cluster in common with the old payment, so
// only the id check can refuse it.
type idReuser struct {
	*application
	customers           map[shard.ID][]string
	batch               int
	sent, refused, paid atomic.Int64
}

func (r *idReuser) reuse(ctx context.Context) error {
	payments := r.nextOld(r.batch)
	for i, old := range payments {
		payments[i].Customer, payments[i].Shop = r.accountsAwayFrom(old)
	}
	r.sent.Add(int64(len(payments)))
	tally, err := r.payer.Pay(ctx, payments)
	if err != nil {
		return err
	}
	r.paid.Add(int64(len(payments) - len(tally.Others)))
	for _, other := range tally.Others {
		if result := other.Result; result.Cause == "id_conflict" || result.Outcome == client.Aborted {
			r.refused.Add(1)
		} else {
			err = fmt.Errorf("reuse an id: %s: %s", result.Cause, result.Detail)
		}
	}
	return err
}

// accountsAwayFrom returns two customers whose cluster took no part in a payment.
func (r *idReuser) accountsAwayFrom(p loadtest.Payment) (payer, payee string) {
	for home, names := range r.customers {
		if home != r.home(p.Customer) && home != r.home(p.Shop) {
			i := rand.IntN(len(names) - 1)
			return names[i], names[i+1]
		}
	}
	panic("unreachable: a payment has at most two of the three clusters")
}

// home returns the shard of a named account.
func (b *bank) home(name string) shard.ID {
	id, _ := b.servers.Topology.ShardOf(shard.InSeries(shard.SeriesOf(shard.OwnerOf(name)), 1)) // every series has one
	return id
}

func (r *idReuser) cells() []string {
	refused, paid := r.refused.Load(), r.paid.Load()
	return []string{fmt.Sprint(refused), fmt.Sprint(paid), fmt.Sprint(r.sent.Load() - refused - paid)}
}

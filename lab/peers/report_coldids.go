package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"sync/atomic"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/loadtest"
)

const saturatingReaders = 48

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
// through the client server, which counts the id checks that it skips.
func (s *sitting) coldIDs(ctx context.Context) error {
	const fewestCustomers = 100 // so that every cluster has two
	h := history{clusters: 3, customers: max(s.history().customers/10, fewestCustomers), payments: s.reads.history / 10}
	t := s.newColdTable(coldClusters.title, ">Statements per second (failed)", ">Skipped id checks", ">Reused ids: refused", ">Paid twice", ">No outcome")
	return s.onEachVersion(t, func(v build) error {
		b, err := s.startCold(ctx, v, h, coldClusters)
		if err != nil {
			return err
		}
		for _, row := range reuseRows {
			before, err := b.skippedIDChecks(ctx)
			if err != nil {
				return err
			}
			r := &idReuser{application: b.application, batch: row.batch}
			readers := &callers{count: saturatingReaders, request: b.readShortPage}
			reusers := &callers{count: row.callers, interval: row.interval, request: r.reuse}
			cells, err := b.payBeside(ctx, &loadtest.HTTP{Bank: b.target, URL: b.url}, readers, reusers)
			if err != nil {
				return fmt.Errorf("%s: %w", row.name, err)
			}
			after, err := b.skippedIDChecks(ctx)
			if err != nil {
				return err
			}
			cells = append(cells, readers.cell(), fmt.Sprint(after-before))
			cells = append(cells, r.cells()...)
			s.addRow(t, append([]string{fmt.Sprintf("%d readers, and %s", readers.count, row.name), v.name}, cells...)...)
		}
		return b.checkRunning(ctx)
	})
}

var skippedMetric = regexp.MustCompile(`(?m)^raftbank_client_id_checks_skipped_total\S* (\S+)$`)

// skippedIDChecks returns the client server's count so far, over all clusters.
func (b *bank) skippedIDChecks(ctx context.Context) (sum float64, err error) {
	body, err := request(ctx, http.MethodGet, b.url+"/metrics", "")
	if err != nil {
		return 0, err
	}
	matches := skippedMetric.FindAllStringSubmatch(string(body), -1)
	if len(matches) == 0 {
		return 0, errors.New("the client server's metrics lack the skipped id checks")
	}
	for _, match := range matches {
		n, err := strconv.ParseFloat(match[1], 64)
		if err != nil {
			return 0, err
		}
		sum += n
	}
	return sum, nil
}

// idReuser sends new payments under old ids. Each has no cluster in common with the old payment, so
// only the id check can refuse it.
type idReuser struct {
	*application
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

// accountsAwayFrom returns two customers whose clusters took no part in a payment.
func (r *idReuser) accountsAwayFrom(p loadtest.Payment) (payer, payee string) {
	for _, name := range r.old.customers {
		if home := r.home(name); home == r.home(p.Customer) || home == r.home(p.Shop) {
			continue
		}
		if payer != "" {
			return payer, name
		}
		payer = name
	}
	panic("unreachable: a cluster has fewer than two customers")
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

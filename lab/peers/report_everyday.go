package main

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/loadtest"
)

const (
	everydayPaymentRate = 300
	customersPerHold    = 10
)

// The paths of everyday reads. OWNER and ACCOUNT stand for the names of a customer or a shop.
const (
	ownerAccountsPath = "/v1/accounts?owner=OWNER"
	holdsPath         = "/v1/accounts/ACCOUNT/holds"
	ownerPaymentsPath = "/v1/transfers?owner=OWNER&limit=20"
)

// everydayRead is what an application requests for one screen, with the routes' default options.
type everydayRead struct {
	name    string
	account func(*sample) string
	paths   []string // requested one after the other, and counted as one read
}

var everydayReads = []everydayRead{
	{"Accounts of an owner", (*sample).customer, []string{ownerAccountsPath}},
	{"Holds of an account", (*sample).customer, []string{holdsPath}},
	{"An owner's last 20 payments", (*sample).customer, []string{ownerPaymentsPath}},
	// These are today's totals, so they find nothing in a bank that was aged on an earlier day.
	{"Daily totals of a shop", (*sample).shop, []string{"/v1/totals?owner=OWNER"}},
	{"A shop's statement, default page", (*sample).shop, []string{"/v1/accounts/ACCOUNT/entries"}},
	{"A customer's statement of a period", (*sample).customer, []string{"/v1/accounts/ACCOUNT/entries?from=2020-01-01T00:00:00Z"}},
	{"The same by effective date", (*sample).customer, []string{"/v1/accounts/ACCOUNT/entries?effective_from=2020-01-01"}},
	{"A balance by effective date", (*sample).customer, []string{"/v1/accounts/ACCOUNT/balance"}},
	{"Home screen, of three requests", (*sample).customer, []string{ownerAccountsPath, holdsPath, ownerPaymentsPath}},
}

// everydayRun adds up the rounds of one read on one version, and has the payments of each round.
type everydayRun struct {
	warmRun
	payments contender
}

// everyday prints the table of everydayReads. The first bank is the last release.
func (s *sitting) everyday(ctx context.Context, banks []*warmBank) error {
	for _, b := range banks {
		if err := b.during(ctx, func() error { return b.app.placeHolds(ctx) }); err != nil {
			return fmt.Errorf("place holds in %s: %w", b.name, err)
		}
	}
	t := newTable(fmt.Sprintf("Everyday reads: %d readers beside %d payments a second", warmReaders, everydayPaymentRate),
		"Read", "Version", ">Per second (failed)", ">Against "+lastVersion, ">Cores used", ">Payments: p50, ms", ">p99, ms", ">Failed payments")
	defer s.print(t)
	for _, read := range everydayReads {
		runs := make([]everydayRun, len(banks))
		for range warmRounds {
			for i, b := range banks {
				if err := s.everydayRound(ctx, b, read, &runs[i]); err != nil {
					return fmt.Errorf("%s, %s: %w", read.name, b.name, err)
				}
			}
		}
		for i, b := range banks {
			r := &runs[i]
			cores := quotient(r.serversUs+r.httpServerUs, float64(r.took.Microseconds()))
			p50 := number(r.payments.median((*result).p50Us) / 1000)
			p99 := number(r.payments.median((*result).p99Us) / 1000)
			s.addRow(t, read.name, b.name, r.cell(), quotient(r.rate(), runs[0].rate()), cores, p50, p99, fmt.Sprint(r.payments.failed()))
			if r.failed > 0 {
				s.fail(fmt.Errorf("%s, %s: %w", read.name, b.name, r.firstFailure))
			}
		}
	}
	return nil
}

// everydayRound resumes a bank for one round of reads beside single payments, and adds it to a run.
func (s *sitting) everydayRound(ctx context.Context, b *warmBank, read everydayRead, run *everydayRun) error {
	run.count = warmReaders
	run.request = func(ctx context.Context) error { return b.app.readEveryday(ctx, read) }
	load := loadtest.Options{
		Clients: 1, Batch: 1, InFlight: coldInFlight, Rate: everydayPaymentRate, Seed: s.o.seed + uint64(len(run.payments.Runs)),
		Duration: s.reads.phase / warmRounds,
		// A leader averages its load over about a second, and idle readers have saved an allowance.
		Warmup: 3 * s.o.warmup,
	}
	return b.round(ctx, func() error {
		session, err := b.app.target.With(load).Connect(ctx, 0)
		if err != nil {
			return err
		}
		var reading sync.WaitGroup
		defer reading.Wait()
		reading.Go(func() { run.measure(ctx, b.system, load.Warmup, load.Duration) })
		paid, err := runOn(ctx, connectedTarget{session}, b.app.servers.Topology, load)
		if err != nil {
			return err
		}
		run.payments.Runs = append(run.payments.Runs, paid)
		return nil
	})
}

// readEveryday makes the requests of a read, all about one random account and its owner.
func (a *application) readEveryday(ctx context.Context, read everydayRead) error {
	account := read.account(a.old)
	for _, path := range read.paths {
		path = strings.Replace(path, "ACCOUNT", account, 1)
		path = strings.Replace(path, "OWNER", shard.OwnerOf(account), 1)
		if err := a.send(ctx, http.MethodGet, path, ""); err != nil {
			return err
		}
	}
	return nil
}

// placeHolds gives one of every customersPerHold sampled customers a hold.
func (a *application) placeHolds(ctx context.Context) error {
	var placing errgroup.Group
	placing.SetLimit(warmReaders)
	for i := 0; i < len(a.old.customers); i += customersPerHold {
		body := fmt.Sprintf(`{"from":%q,"to":%q,"amount":"100","expires_at":"2099-01-01T00:00:00Z"}`, a.old.customers[i], a.old.shop())
		placing.Go(func() error { return a.send(ctx, http.MethodPut, fmt.Sprint("/v1/holds/hold-", i), body) })
	}
	return placing.Wait()
}

package bank

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"raftbank/client"
)

const (
	maxSummedAccounts = 1024 // of one owner
	payoutDays        = 30
	shortPeriod       = 2 * time.Minute
	maxCachedShops    = 1024
)

// ShopSums is the money of one owner.
type ShopSums struct {
	Currencies []ShopMoney `json:"currencies"`
	PayoutDays int         `json:"payout_days"` // today included
	// InDoubt is set if the sums leave out a transfer whose outcome is not known yet.
	InDoubt bool `json:"in_doubt,omitempty"`
	client.Coverage
}

// ShopMoney is an owner's money in one currency.
type ShopMoney struct {
	Currency client.Currency `json:"currency,omitempty"`
	Balance  string          `json:"balance,omitempty"` // absent above maxSummedAccounts
	// These two are absent until all of their periods have been added up.
	EarnedToday string `json:"earned_today,omitempty"` // the sum of ShopPayments
	PaidOut     string `json:"paid_out,omitempty"`     // the sum of ShopPayouts
}

// Sums adds up the shop's balances and lists. Days are in now's time zone.
// Errors: those of List, Accounts.List and Accounts.At.
func (s Shop) Sums(ctx context.Context, now time.Time) (ShopSums, error) {
	roles, err := s.roles(ctx)
	if err != nil {
		return ShopSums{}, err
	}
	accounts, err := s.accounts(ctx)
	if err != nil {
		return ShopSums{}, err
	}
	out := ShopSums{Currencies: []ShopMoney{}, PayoutDays: payoutDays}
	if len(accounts) == 0 {
		return out, nil
	}
	today, earlier := periodsUntil(now)
	summed, err := s.sumPeriods(ctx, &roles, accounts[0].Number(), slices.Concat(today, earlier))
	if err != nil {
		return ShopSums{}, err
	}
	balances, earned, paidOut := amounts{}, amounts{}, amounts{}
	for i := range accounts {
		balances.add(client.Currency(accounts[i].Currency), accounts[i].Balance)
	}
	for i, sums := range summed {
		out.InDoubt = out.InDoubt || sums.inDoubt
		out.Coverage = MergeCoverage(out.Coverage, sums.coverage)
		for currency, amount := range sums.earned {
			balances.add(currency, "0")
			if i < len(today) {
				earned.add(currency, amount)
			}
		}
		for currency, amount := range sums.paidOut {
			balances.add(currency, "0")
			paidOut.add(currency, amount)
		}
	}
	for _, currency := range slices.Sorted(maps.Keys(balances)) {
		m := ShopMoney{Currency: currency}
		if len(accounts) <= maxSummedAccounts {
			m.Balance = balances[currency]
		}
		if len(summed) >= len(today) {
			m.EarnedToday = Plus(earned[currency], "0")
		}
		if len(summed) == len(today)+len(earlier) {
			m.PaidOut = Plus(paidOut[currency], "0")
		}
		out.Currencies = append(out.Currencies, m)
	}
	return out, nil
}

// accounts returns the shop's accounts, but stops soon after maxSummedAccounts.
func (s Shop) accounts(ctx context.Context) (accounts []client.AccountInfo, err error) {
	q := client.AccountQuery{Limit: 256}
	for more := true; more && len(accounts) <= maxSummedAccounts; more = q.After != "" {
		page, next, err := s.bank.Accounts(s.who).List(ctx, q)
		if err != nil {
			return nil, err
		}
		accounts = append(accounts, page...)
		q.After = next
	}
	return accounts, nil
}

// amounts has a sum for each currency.
type amounts map[client.Currency]string

func (a amounts) add(currency client.Currency, amount string) {
	a[currency] = Plus(a[currency], amount)
}

// period is a range of commit times in UTC, without its end. A zero end leaves it open.
type period struct{ from, to time.Time }

// periodsUntil returns the pieces of today and the earlier days whose payouts count, newest first.
// The first piece is open. Every request reads it again, so the current hour has short pieces.
func periodsUntil(now time.Time) (today, earlier []period) {
	day := func(back int) time.Time {
		// Where clocks change at midnight, time.Date may return the evening before.
		noon := time.Date(now.Year(), now.Month(), now.Day()-back, 12, 0, 0, 0, now.Location())
		start := time.Date(noon.Year(), noon.Month(), noon.Day(), 0, 0, 0, 0, now.Location())
		if start.Day() != noon.Day() {
			_, start = start.ZoneBounds()
		}
		return start.UTC()
	}
	for from := day(0); !from.After(now); {
		to := from.Add(time.Hour)
		if to.After(now) {
			to = from.Add(shortPeriod)
		}
		today = append(today, period{from, to})
		from = to
	}
	slices.Reverse(today)
	today[0].to = time.Time{}
	for back := 1; back < payoutDays; back++ {
		earlier = append(earlier, period{day(back), day(back - 1)})
	}
	return today, earlier
}

// periodSums adds up a shop's lists over one period.
type periodSums struct {
	earned, paidOut amounts
	inDoubt         bool
	coverage        client.Coverage
}

// sumPeriods returns the sums of as many of the first periods as the budget allows. The servers'
// totals cannot tell a payout from a refund to a card, so it reads the payments. It reads a final
// period only once. account is any of the shop's accounts, which are all on one cluster.
func (s Shop) sumPeriods(ctx context.Context, roles *shopRoles, account client.Account, periods []period) ([]periodSums, error) {
	key := fmt.Sprint(s.bank.client.BankID(), *roles, periods[len(periods)-1].from.Format(time.TimeOnly))
	final := s.bank.shops.get(key, periods)
	pastIsFinal := sync.OnceValue(func() bool {
		then, err := s.bank.client.AccountAt(ctx, account, periods[0].from)
		return err == nil && !slices.ContainsFunc(then, func(a client.AccountInfo) bool { return a.Provisional })
	})
	deadline := time.Now().Add(s.bank.sumsBudget)
	var all []periodSums
	read := 0
	for _, p := range periods {
		if sums, known := final[p]; known {
			all = append(all, sums)
			continue
		}
		if read > 1 && time.Now().After(deadline) { // the open period alone would be no progress
			break
		}
		isFinal := !p.to.IsZero() && pastIsFinal() // it must be so before the payments are read
		sums, err := s.sumPeriod(ctx, roles, p)
		if err != nil {
			return nil, err
		}
		if isFinal && !sums.inDoubt && sums.coverage.Incomplete() == nil {
			final[p] = sums
		}
		all = append(all, sums)
		read++
	}
	s.bank.shops.put(key, final)
	return all, nil
}

func (s Shop) sumPeriod(ctx context.Context, roles *shopRoles, p period) (periodSums, error) {
	sums := periodSums{earned: amounts{}, paidOut: amounts{}}
	q := client.SearchQuery{From: p.from, To: p.to, Limit: client.MaxSearchLimit, AllowPartial: true}
	for more := true; more; more = q.Cursor != "" {
		page, err := s.search(ctx, q)
		if err != nil {
			return sums, err
		}
		for i := range page.Items {
			sums.add(roles, &page.Items[i])
		}
		sums.coverage = MergeCoverage(sums.coverage, page.Coverage)
		q.Cursor = page.Next
	}
	return sums, nil
}

func (s *periodSums) add(roles *shopRoles, p *Payment) {
	if p.Status != client.Committed {
		s.inDoubt = true
		return
	}
	for _, line := range roles.lines(ShopPayments, p) {
		s.earned.add(line.Currency, line.Net)
	}
	for _, line := range roles.lines(ShopPayouts, p) {
		s.paidOut.add(line.Currency, line.Net)
	}
}

// shopCache keeps the sums of final periods. Its maps are never modified once they are stored.
type shopCache struct {
	mu    sync.Mutex // guards shops
	shops map[string]map[period]periodSums
}

// get returns a new map with those of some periods that the cache has.
func (c *shopCache) get(key string, periods []period) map[period]periodSums {
	c.mu.Lock()
	defer c.mu.Unlock()
	final := map[period]periodSums{}
	for _, p := range periods {
		if sums, known := c.shops[key][p]; known {
			final[p] = sums
		}
	}
	return final
}

func (c *shopCache) put(key string, final map[period]periodSums) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.shops == nil || len(c.shops) > maxCachedShops {
		c.shops = map[string]map[period]periodSums{}
	}
	c.shops[key] = final
}

package client

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Interval is the length of the periods of PaymentTotals.
type Interval string

// The intervals. One query can have 366 days by day, 31 by hour, and 7 by quarter hour.
const (
	ByDay     Interval = "day"
	ByHour    Interval = "hour"
	ByQuarter Interval = "15m"
)

// maxTotalsAccounts is how many accounts an owner may have for PaymentTotals.
const maxTotalsAccounts = 16 * serverapi.MaxSearchAccounts

// TotalsQuery selects the periods of PaymentTotals. The zero value means today, in UTC.
type TotalsQuery struct {
	// From and To are the first and the last day, in the form 2026-12-31. To defaults to today, and
	// From to To.
	From, To string
	Location *time.Location // the time zone of the days; nil means UTC
	Interval Interval       // "" means ByDay
	Owner    string         // only this owner's accounts; "" means the whole bank
	// AllowPartial accepts totals that may lack payments, as their Coverage says.
	AllowPartial bool
}

// PeriodTotal adds up the payments that committed in one period, in one currency. Amounts are in
// minor units. Exchanges, and parts between two company accounts, do not count.
type PeriodTotal struct {
	Date     string    `json:"date"`  // the day, in the form 2026-12-31
	Start    time.Time `json:"start"` // of the period, in the query's time zone
	Currency Currency  `json:"currency,omitempty"`
	Payments uint64    `json:"payments"` // how many payments Paid includes
	Refunds  uint64    `json:"refunds"`  // how many refunds Refunded includes
	// Paid is what customers paid to other customers; for an owner, what it received from them.
	// Money that an account passes on within the same payment counts once, for the last recipient.
	Paid     string `json:"paid"`
	Refunded string `json:"refunded"` // what refunds returned of such payments
	Volume   string `json:"volume"`   // Paid minus Refunded; it can be negative
	Fees     string `json:"fees"`     // paid to @fees, minus what it returned; it can be negative
	TopUps   string `json:"top_ups"`  // received from @world
	Payouts  string `json:"payouts"`  // paid to @world
	// ToCompany is what customers paid to company accounts, and FromCompany what they received from
	// them, refunds included. They count @world and @fees too, but not @fx.
	ToCompany   TypeTotals `json:"to_company,omitzero"`
	FromCompany TypeTotals `json:"from_company,omitzero"`
}

// PaymentTotals has the totals by period and then by currency. Periods without any are left out.
type PaymentTotals struct {
	Totals []PeriodTotal
	Coverage
}

// PaymentTotals returns the volume, fees, top-ups and payouts of the bank or of one owner, by day or
// part of a day. Payments are dated by their commit time, and refunds by their own.
//
// Errors: as those of Search, which also returns an incomplete answer together with ErrUnavailable.
func (c *Client) PaymentTotals(ctx context.Context, q TotalsQuery) (out PaymentTotals, err error) {
	out, err = withCurrentTable(c, func(c *Client) (PaymentTotals, error) { return c.paymentTotals(ctx, q) })
	if err != nil {
		return PaymentTotals{}, err
	}
	return out, out.check(ctx, q.AllowPartial)
}

func (c *Client) paymentTotals(ctx context.Context, q TotalsQuery) (out PaymentTotals, err error) {
	q.Location = cmp.Or(q.Location, time.UTC)
	bounds, err := q.bounds(time.Now())
	if err != nil {
		return out, err
	}
	shares, err := c.totalsShares(ctx, q.Owner)
	if err != nil {
		return out, err
	}
	types, err := c.Books().types(ctx)
	if err != nil {
		return out, err
	}
	totals, errs := conn.Gather(ctx, shares, func(ctx context.Context, s totalsShare) (serverapi.PaymentTotals, error) {
		return s.read(ctx, c, serverapi.TotalsQuery{Bounds: bounds, Types: types}, q.AllowPartial)
	})
	var all []serverapi.PeriodTotal
	for i, s := range shares {
		if err := out.Coverage.add(s.shard, totals[i].Behind, errs[i]); err != nil {
			return out, err
		}
		all = append(all, totals[i].Totals...)
	}
	if len(shares) > 0 && len(out.Silent) == len(shares) {
		return out, errs[0]
	}
	out.Totals, err = sumPeriods(all, bounds, q.Location)
	return out, err
}

// totalsShare is what one cluster contributes to the totals.
type totalsShare struct {
	shard    shard.ID
	accounts [][]uint64 // of each request; one empty list asks for the bank's totals
}

// totalsShares returns the clusters to ask. An owner's cluster takes part in all of its payments.
func (c *Client) totalsShares(ctx context.Context, owner string) (shares []totalsShare, err error) {
	if owner == "" {
		for i := range c.topology.Clusters {
			shares = append(shares, totalsShare{shard: c.topology.Clusters[i].Shard, accounts: [][]uint64{nil}})
		}
		return shares, nil
	}
	accounts, err := c.ownerAccounts(ctx, owner, maxTotalsAccounts)
	if len(accounts) > maxTotalsAccounts {
		return nil, badQuery("%s has more than %d accounts, which is the limit for an owner's totals", owner, maxTotalsAccounts)
	}
	return []totalsShare{{shard: c.homeOf(owner), accounts: slices.Collect(slices.Chunk(accounts, serverapi.MaxSearchAccounts))}}, err
}

func (s *totalsShare) read(ctx context.Context, c *Client, q serverapi.TotalsQuery, allowPartial bool) (sum serverapi.PaymentTotals, err error) {
	for _, accounts := range s.accounts {
		q.Accounts = accounts
		got, err := indexRead[serverapi.PaymentTotals]{
			cluster: s.shard,
			request: query.PaymentTotals.With(query.TotalsArgs{Query: query.Encode(q)}),
			behind:  func(t *serverapi.PaymentTotals) bool { return t.Behind },
			partial: allowPartial || sum.Behind, // one wait is enough
		}.ask(ctx, c)
		if err != nil {
			return sum, err
		}
		sum = serverapi.PaymentTotals{Totals: append(sum.Totals, got.Totals...), Behind: sum.Behind || got.Behind}
	}
	return sum, nil
}

// bounds returns the start of each period and the end of the last, in Unix nanoseconds.
func (q *TotalsQuery) bounds(now time.Time) ([]int64, error) {
	interval := cmp.Or(q.Interval, ByDay)
	maxDays, known := map[Interval]int{ByDay: 366, ByHour: 31, ByQuarter: 7}[interval]
	if !known {
		return nil, badQuery("invalid interval %.40q: must be day, hour or 15m", interval)
	}
	to := cmp.Or(q.To, now.In(q.Location).Format(time.DateOnly))
	from := cmp.Or(q.From, to)
	var days [2]time.Time
	for i, text := range []string{from, to} {
		day, err := time.Parse(time.DateOnly, text)
		days[i] = day
		if err != nil || day.Year() < 1980 || day.Year() > 2200 {
			return nil, badQuery("invalid date %.40q: use the form 2026-12-31, with a year from 1980 to 2200", text)
		}
	}
	switch n := int(days[1].Sub(days[0])/(24*time.Hour)) + 1; {
	case from > to:
		return nil, badQuery("the period ends before it begins: from is %s, and to is %s", from, to)
	case n > maxDays:
		return nil, badQuery("the period has %d days, but the limit for the interval %s is %d", n, interval, maxDays)
	}
	// Stepping through every quarter hour avoids special cases for days that lack a midnight or
	// have 25 hours.
	var bounds []int64
	previous := ""
	for t := days[0].Add(-24 * time.Hour).In(q.Location); ; t = t.Add(15 * time.Minute) {
		day := t.Format(time.DateOnly)
		if day >= from && (day > previous || interval == ByQuarter || interval == ByHour && t.Minute() == 0) {
			bounds, previous = append(bounds, t.UnixNano()), day
		}
		if day > to {
			if len(bounds) == 1 { // the time zone skipped that day
				bounds = append(bounds, bounds[0])
			}
			return bounds, nil
		}
	}
}

// sumPeriods adds up the clusters' totals.
func sumPeriods(all []serverapi.PeriodTotal, bounds []int64, zone *time.Location) (totals []PeriodTotal, err error) {
	type key struct {
		period   int
		currency string
	}
	type sum struct {
		payments, refunds uint64
		amounts           [5]big.Int
		to, from          TypeTotals
	}
	sums := map[key]*sum{}
	for _, t := range all {
		k := key{t.Period, t.Currency}
		if sums[k] == nil {
			sums[k] = &sum{}
		}
		s := sums[k]
		s.payments, s.refunds = s.payments+t.Payments, s.refunds+t.Refunds
		s.to.add(t.ToCompany)
		s.from.add(t.FromCompany)
		for i, text := range []string{t.Paid, t.Refunded, t.Fees, t.TopUps, t.Payouts} {
			n, ok := new(big.Int).SetString(text, 10)
			if !ok || t.Period < 0 || t.Period >= len(bounds) {
				return nil, &Error{Code: CodeInternal, Phase: "read", Message: fmt.Sprintf("a server returned the invalid total %+v", t)}
			}
			s.amounts[i].Add(&s.amounts[i], n)
		}
	}
	for _, k := range slices.SortedFunc(maps.Keys(sums), func(a, b key) int {
		return cmp.Or(cmp.Compare(a.period, b.period), cmp.Compare(a.currency, b.currency))
	}) {
		s, start := sums[k], time.Unix(0, bounds[k.period]).In(zone)
		totals = append(totals, PeriodTotal{
			Date: start.Format(time.DateOnly), Start: start, Currency: Currency(k.currency), Payments: s.payments, Refunds: s.refunds,
			Paid: s.amounts[0].String(), Refunded: s.amounts[1].String(), Volume: new(big.Int).Sub(&s.amounts[0], &s.amounts[1]).String(),
			Fees: s.amounts[2].String(), TopUps: s.amounts[3].String(), Payouts: s.amounts[4].String(),
			ToCompany: s.to, FromCompany: s.from,
		})
	}
	return totals, nil
}

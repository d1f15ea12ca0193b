package console

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/text/zonename"
)

// This file computes every amount that the overview shows, so that the page needs no arithmetic.

// owed is the response of Owed.
type owed struct {
	Balances map[client.Currency]string `json:"balances"` // net
	// Gross is absent for a past time.
	Gross map[client.Currency]client.CustomerBalances `json:"gross,omitzero"`
	// Lends says that the chart has a group of assets, so the negative balances in Gross can be loans.
	Lends bool `json:"lends,omitempty"`
}

// Owed responds with what the company owes its customers, now or at the time in the parameter at.
func (c *Console) Owed(w http.ResponseWriter, r *http.Request) {
	var at time.Time
	if text := r.URL.Query().Get("at"); text != "" && at.UnmarshalText([]byte(text)) != nil {
		invalidParameter(w, "at must be an RFC 3339 time such as 2026-12-19T21:00:00Z")
		return
	}
	var out owed
	var err error
	out.Balances, err = c.Bank.Owed(r.Context(), at)
	if err == nil && at.IsZero() {
		out.Gross, err = c.Bank.Books().CustomerBalances(r.Context())
	}
	if err == nil && at.IsZero() {
		var chart client.Chart
		chart, err = c.Bank.Books().Chart(r.Context())
		out.Lends = slices.ContainsFunc(chart.Groups, func(g client.AccountGroup) bool { return g.Type == client.Asset })
	}
	if err != nil {
		unavailable(w, err)
		return
	}
	write(w, http.StatusOK, out)
}

// activityDays is how many days the overview covers, including today.
const activityDays = 30

// activities is the response of Activity.
type activities struct {
	Days       []string    `json:"days"`       // oldest first, in the form 2026-12-31
	Currencies []*activity `json:"currencies"` // busiest first, and the unnamed currency last
	client.Coverage
}

// activity is what happened in one currency.
type activity struct {
	Currency client.Currency `json:"currency"`
	// Figures are the amounts that were not zero on every day, with the most important first.
	Figures     []figure                      `json:"figures"`
	ToCompany   map[client.AccountType]string `json:"to_company"`
	FromCompany map[client.AccountType]string `json:"from_company"`

	activeDays int
	payments   uint64 // the number of payments between customers
}

// figure is one of the overview's amounts.
type figure struct {
	Name  figureName `json:"name"`
	Total string     `json:"total"`
	Days  []string   `json:"days"` // an amount for each of activities.Days
	// Change is today's amount minus yesterday's amount at the same time of day. It is absent if
	// yesterday had no payments in the currency.
	Change string `json:"change,omitempty"`
}

type figureName string

const (
	volume  figureName = "volume"
	fees    figureName = "fees"
	revenue figureName = "revenue"
	topUps  figureName = "top_ups"
)

// in returns the figure's amount in one period.
func (name figureName) in(p *client.PeriodTotal) string {
	switch name {
	case volume:
		return p.Volume
	case fees:
		return p.Fees
	case revenue:
		return bank.Minus(p.ToCompany.Revenue, p.FromCompany.Revenue)
	case topUps:
		return p.FromCompany.Asset // p.TopUps has only the top-ups from @world
	}
	panic("unreachable: unknown figure " + name)
}

// Activity responds with the totals of the last activityDays days in the parameter time_zone. It
// reads only the servers' totals by quarter hour, and no payment or account.
func (c *Console) Activity(w http.ResponseWriter, r *http.Request) {
	zone, err := zonename.Load(r.URL.Query().Get("time_zone"))
	if err != nil {
		invalidParameter(w, "time_zone must be an IANA name, such as Europe/Berlin")
		return
	}
	now := c.now().In(zone)
	days := daysThrough(now)
	daily, err := c.Bank.PaymentTotals(r.Context(), client.TotalsQuery{From: days[0], To: days[activityDays-1], Location: zone, AllowPartial: true})
	if err != nil {
		unavailable(w, err)
		return
	}
	yesterday := days[activityDays-2]
	quarters, err := c.Bank.PaymentTotals(r.Context(), client.TotalsQuery{From: yesterday, To: yesterday, Location: zone, Interval: client.ByQuarter, AllowPartial: true})
	if err != nil {
		unavailable(w, err)
		return
	}
	write(w, http.StatusOK, activitiesOf(&daily, &quarters, now))
}

// daysThrough returns the last activityDays dates up to and including the date of now, oldest
// first.
func daysThrough(now time.Time) []string {
	days := make([]string, activityDays)
	for i := range days {
		days[i] = time.Date(now.Year(), now.Month(), now.Day()+1-activityDays+i, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
	}
	return days
}

// activitiesOf adds up the totals of each day, and compares today with the quarter hours of yesterday.
func activitiesOf(daily, yesterday *client.PaymentTotals, now time.Time) activities {
	out := activities{Days: daysThrough(now), Currencies: []*activity{}, Coverage: daily.Coverage}
	quarters := byCurrency(yesterday)
	if yesterday.Incomplete() != nil {
		quarters = nil // today would look better than it is
	}
	for currency, days := range byCurrency(daily) {
		a := activityOf(currency, days)
		for _, name := range a.ranking(days) {
			f := figureOf(name, out.Days, days)
			f.compare(quarters[currency], now.AddDate(0, 0, -1))
			a.addFigure(f)
		}
		out.Currencies = append(out.Currencies, a)
	}
	slices.SortFunc(out.Currencies, func(a, b *activity) int {
		if a.Currency == "" || b.Currency == "" {
			return cmp.Compare(b.Currency, a.Currency)
		}
		return cmp.Or(cmp.Compare(b.activeDays, a.activeDays), cmp.Compare(b.payments, a.payments), cmp.Compare(a.Currency, b.Currency))
	})
	return out
}

func byCurrency(totals *client.PaymentTotals) map[client.Currency][]*client.PeriodTotal {
	periods := map[client.Currency][]*client.PeriodTotal{}
	for i := range totals.Totals {
		p := &totals.Totals[i]
		periods[p.Currency] = append(periods[p.Currency], p)
	}
	return periods
}

// activityOf returns an activity that has no figures yet.
func activityOf(currency client.Currency, days []*client.PeriodTotal) *activity {
	a := &activity{
		Currency: currency, Figures: []figure{}, activeDays: len(days),
		ToCompany: map[client.AccountType]string{}, FromCompany: map[client.AccountType]string{},
	}
	for _, p := range days {
		a.payments += p.Payments
		for t, amount := range p.ToCompany.All() {
			a.ToCompany[t] = bank.Plus(a.ToCompany[t], amount)
		}
		for t, amount := range p.FromCompany.All() {
			a.FromCompany[t] = bank.Plus(a.FromCompany[t], amount)
		}
	}
	return a
}

// ranking orders the figures by their importance to the business. A marketplace pays out about as
// much as its customers pay each other, whereas a card program's customers pay mostly to company
// accounts. A bank counts as a marketplace if its customers pay each other at least half as much as
// they pay to company accounts.
func (a *activity) ranking(days []*client.PeriodTotal) []figureName {
	margin := "0"
	for _, p := range days {
		margin = bank.Plus(margin, bank.Plus(p.Paid, p.Paid))
	}
	for _, amount := range a.ToCompany {
		margin = bank.Minus(margin, amount)
	}
	if a.payments > 0 && !strings.HasPrefix(margin, "-") {
		return []figureName{volume, fees, revenue, topUps}
	}
	return []figureName{revenue, topUps, volume, fees}
}

// addFigure appends f unless it is zero on every day. Fees are part of revenue, so if fees and
// revenue are equal on every day, only the figure that was added first is kept.
func (a *activity) addFigure(f figure) {
	isZero := !slices.ContainsFunc(f.Days, func(amount string) bool { return amount != "0" })
	isRepeated := f.Name.isIncome() && slices.ContainsFunc(a.Figures, func(earlier figure) bool {
		return earlier.Name.isIncome() && slices.Equal(earlier.Days, f.Days)
	})
	if !isZero && !isRepeated {
		a.Figures = append(a.Figures, f)
	}
}

func (name figureName) isIncome() bool { return name == fees || name == revenue }

func figureOf(name figureName, dates []string, days []*client.PeriodTotal) figure {
	amounts := map[string]string{}
	for _, p := range days {
		amounts[p.Date] = name.in(p)
	}
	f := figure{Name: name}
	for _, date := range dates {
		f.Days = append(f.Days, cmp.Or(amounts[date], "0"))
		f.Total = bank.Plus(f.Total, amounts[date])
	}
	return f
}

// compare sets Change. It includes the whole quarter hour of yesterday that contains sameTime.
func (f *figure) compare(yesterday []*client.PeriodTotal, sameTime time.Time) {
	if len(yesterday) == 0 {
		return
	}
	f.Change = f.Days[len(f.Days)-1]
	for _, p := range yesterday {
		if !p.Start.After(sameTime) {
			f.Change = bank.Minus(f.Change, f.Name.in(p))
		}
	}
}

func invalidParameter(w http.ResponseWriter, detail string) {
	write(w, http.StatusBadRequest, map[string]string{"title": "Invalid request", "detail": detail, "retry": "no"})
}

package console

import (
	"cmp"
	"errors"
	"maps"
	"net/http"
	"slices"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
)

// This file has every amount of the overview, so that the page adds up none.

// owed is the response of Owed.
type owed struct {
	Balances map[client.Currency]string `json:"balances"` // net
	// Gross is absent for a past time, and while a leader is too old for it.
	Gross map[client.Currency]client.CustomerBalances `json:"gross,omitzero"`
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
	out.Balances, err = c.Bank.Books().Owed(r.Context(), at)
	if err == nil && at.IsZero() {
		out.Gross, err = c.Bank.Books().CustomerBalances(r.Context())
		if errors.Is(err, client.ErrRefused) {
			err = nil
		}
	}
	if err != nil {
		unavailable(w, err)
		return
	}
	write(w, http.StatusOK, out)
}

// today is the response of Today.
type today struct {
	Currencies []*activity `json:"currencies"` // busiest first, and the unnamed one last
	Compared   bool        `json:"compared"`   // yesterday had payments
	client.Coverage
}

// activity is today's in one currency.
type activity struct {
	Currency    client.Currency               `json:"currency"`
	Volume      figure                        `json:"volume"`
	Fees        figure                        `json:"fees"`
	ToCompany   map[client.AccountType]string `json:"to_company"`
	FromCompany map[client.AccountType]string `json:"from_company"`
	Today       []volumeStep                  `json:"today,omitempty"`
	Yesterday   []volumeStep                  `json:"yesterday,omitempty"`

	payments uint64
}

// figure is today's amount, and how much more that is than yesterday's by the same time.
type figure struct {
	Amount string `json:"amount"`
	Change string `json:"change"`
}

// volumeStep is a day's volume through the quarter hour that begins at Start.
type volumeStep struct {
	Start  time.Time `json:"start"`
	Volume string    `json:"volume"`
}

// Today responds with the totals of the present day in the parameter time_zone.
func (c *Console) Today(w http.ResponseWriter, r *http.Request) {
	zone, err := time.LoadLocation(r.URL.Query().Get("time_zone"))
	if err != nil {
		invalidParameter(w, "time_zone must be an IANA name, such as Europe/Berlin")
		return
	}
	now := time.Now().In(zone)
	yesterday := time.Date(now.Year(), now.Month(), now.Day()-1, 0, 0, 0, 0, time.UTC)
	totals, err := c.Bank.PaymentTotals(r.Context(), client.TotalsQuery{
		From: yesterday.Format(time.DateOnly), To: now.Format(time.DateOnly), Location: zone, Interval: client.ByQuarter,
	})
	if err != nil {
		unavailable(w, err)
		return
	}
	write(w, http.StatusOK, todayOf(&totals, now))
}

// todayOf adds up the quarter hours of today and yesterday.
func todayOf(totals *client.PaymentTotals, now time.Time) today {
	out := today{Coverage: totals.Coverage}
	all := map[client.Currency]*activity{}
	for i := range totals.Totals {
		p := &totals.Totals[i]
		a := all[p.Currency]
		if a == nil {
			a = &activity{
				Currency: p.Currency, Volume: figure{"0", "0"}, Fees: figure{"0", "0"},
				ToCompany: map[client.AccountType]string{}, FromCompany: map[client.AccountType]string{},
			}
			all[p.Currency] = a
		}
		a.payments += p.Payments
		if p.Date == now.Format(time.DateOnly) {
			a.addToday(p)
		} else {
			a.addYesterday(p, now.AddDate(0, 0, -1))
			out.Compared = true
		}
	}
	out.Currencies = slices.AppendSeq([]*activity{}, maps.Values(all))
	slices.SortFunc(out.Currencies, func(a, b *activity) int {
		if a.Currency == "" || b.Currency == "" {
			return cmp.Compare(b.Currency, a.Currency)
		}
		return cmp.Or(cmp.Compare(b.payments, a.payments), cmp.Compare(a.Currency, b.Currency))
	})
	return out
}

func (a *activity) addToday(p *client.PeriodTotal) {
	a.Today = appendStep(a.Today, p)
	a.Volume = figure{bank.Plus(a.Volume.Amount, p.Volume), bank.Plus(a.Volume.Change, p.Volume)}
	a.Fees = figure{bank.Plus(a.Fees.Amount, p.Fees), bank.Plus(a.Fees.Change, p.Fees)}
	for t, amount := range p.ToCompany.All() {
		a.ToCompany[t] = bank.Plus(a.ToCompany[t], amount)
	}
	for t, amount := range p.FromCompany.All() {
		a.FromCompany[t] = bank.Plus(a.FromCompany[t], amount)
	}
}

// addYesterday includes in the comparison the whole quarter hour that contains sameTime.
func (a *activity) addYesterday(p *client.PeriodTotal, sameTime time.Time) {
	a.Yesterday = appendStep(a.Yesterday, p)
	if !p.Start.After(sameTime) {
		a.Volume.Change = bank.Minus(a.Volume.Change, p.Volume)
		a.Fees.Change = bank.Minus(a.Fees.Change, p.Fees)
	}
}

func appendStep(steps []volumeStep, p *client.PeriodTotal) []volumeStep {
	if len(steps) == 0 {
		return []volumeStep{{p.Start, p.Volume}}
	}
	return append(steps, volumeStep{p.Start, bank.Plus(steps[len(steps)-1].Volume, p.Volume)})
}

func invalidParameter(w http.ResponseWriter, detail string) {
	write(w, http.StatusBadRequest, map[string]string{"title": "Invalid request", "detail": detail, "retry": "no"})
}

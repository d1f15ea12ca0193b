package console

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

var noon = time.Date(2026, 5, 3, 12, 5, 0, 0, time.UTC)

// period returns the totals of a period in which customers paid each other and @fees.
func period(hoursAgo time.Duration, currency client.Currency, paid, fees string) client.PeriodTotal {
	start := noon.Add(-hoursAgo * time.Hour).Truncate(time.Hour)
	p := client.PeriodTotal{Date: start.Format(time.DateOnly), Start: start, Currency: currency, Paid: paid, Volume: paid, Fees: fees}
	if paid != "0" {
		p.Payments = 1
	}
	return p
}

func totalsOf(periods ...client.PeriodTotal) *client.PaymentTotals {
	return &client.PaymentTotals{Totals: periods}
}

func TestOverviewMetricsDependOnTheKindOfBusiness(t *testing.T) {
	type sums = client.TypeTotals
	for _, c := range []struct {
		business, paid, fees string
		to, from             sums
		want                 string
	}{
		{"marketplace", "100", "3", sums{Asset: "97", Revenue: "3"}, sums{Asset: "120"}, "volume 100, fees 3, top_ups 120"},
		{"marketplace with a revenue account", "100", "0", sums{Revenue: "3"}, sums{}, "volume 100, revenue 3"},
		{"marketplace with other revenue", "100", "3", sums{Revenue: "8"}, sums{}, "volume 100, fees 3, revenue 8"},
		{"credits", "0", "0", sums{Revenue: "40"}, sums{Asset: "50", Revenue: "4", Expense: "9"}, "revenue 36, top_ups 50"},
		{"credits refunded", "0", "0", sums{}, sums{Revenue: "4"}, "revenue -4"},
		{"cards", "10", "2", sums{Asset: "80", Revenue: "2"}, sums{Asset: "90"}, "revenue 2, top_ups 90, volume 10"},
		{"wallet that passes every top-up on", "50", "0", sums{}, sums{Asset: "50"}, "volume 50, top_ups 50"},
		{"promotions only", "0", "0", sums{}, sums{Expense: "9"}, ""},
	} {
		today := period(0, "EUR", c.paid, c.fees)
		today.ToCompany, today.FromCompany = c.to, c.from
		var got []string
		for _, f := range activitiesOf(totalsOf(today), totalsOf(), noon).Currencies[0].Figures {
			got = append(got, fmt.Sprint(f.Name, " ", f.Total, f.Change))
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: got %q, want %s", c.business, got, c.want)
		}
	}
}

func TestActivityHasEveryDayOfTheBusiestCurrencyFirst(t *testing.T) {
	got := activitiesOf(totalsOf(period(29*24, "USD", "5", "0"), period(48, "", "1", "0"), period(24, "", "1", "0"),
		period(0, "", "1", "0"), period(0, "EUR", "900", "0"), period(0, "USD", "-5", "0")), totalsOf(), noon)
	var currencies []client.Currency
	for _, a := range got.Currencies {
		currencies = append(currencies, a.Currency)
	}

	// The unnamed currency comes last, and there are 30 days.
	require.Equal(t, []client.Currency{"USD", "EUR", ""}, currencies)
	require.Equal(t, "2026-04-04", got.Days[0])
	require.Equal(t, "2026-05-03", got.Days[29])

	// Days without payments are 0.
	f := got.Currencies[0].Figures[0]
	require.Equal(t, "5"+strings.Repeat(" 0", 28)+" -5", strings.Join(f.Days, " "))
	require.Equal(t, "0", f.Total)
}

func TestTodayIsComparedWithYesterdayAtTheSameTime(t *testing.T) {
	daily := totalsOf(period(24, "EUR", "950", "0"), period(0, "EUR", "34", "0"))
	yesterday := totalsOf(period(24, "EUR", "50", "0"), period(23, "EUR", "900", "0"))
	change := func() string { return activitiesOf(daily, yesterday, noon).Currencies[0].Figures[0].Change }
	if got := change(); got != "-16" {
		t.Errorf("the change is %q, want -16", got)
	}
	yesterday.Silent = append(yesterday.Silent, "C2")
	if got := change(); got != "" {
		t.Errorf("the change is %q although yesterday is incomplete", got)
	}
}

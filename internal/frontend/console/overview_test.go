package console

import (
	"testing"
	"time"

	"raftbank/client"
)

func TestTodayIsComparedWithYesterdayAtTheSameTime(t *testing.T) {
	now := time.Date(2026, 5, 3, 12, 5, 0, 0, time.UTC)
	period := func(hoursAgo time.Duration, currency client.Currency, amount string) client.PeriodTotal {
		start := now.Add(-hoursAgo * time.Hour).Truncate(time.Hour)
		return client.PeriodTotal{Date: start.Format(time.DateOnly), Start: start, Currency: currency, Volume: amount, Fees: "1", ToCompany: client.TypeTotals{Asset: amount}}
	}
	got := todayOf(&client.PaymentTotals{Totals: []client.PeriodTotal{
		period(24, "EUR", "50"), period(23, "EUR", "900"), period(1, "", "7"), period(1, "EUR", "30"), period(0, "EUR", "4"),
	}}, now)
	a := got.Currencies[0]
	if !got.Compared || a.Volume != (figure{"34", "-16"}) || a.Fees != (figure{"2", "1"}) || a.ToCompany[client.Asset] != "34" || a.Yesterday[1].Volume != "950" {
		t.Errorf("got %+v", a)
	}
}

package httpapi

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestRetryIsNotRefusedWhenANewTimeZoneMovesItsDateIntoTheFuture(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(time.Date(2023, 11, 15, 1, 0, 0, 0, time.UTC)))
		m := newMarketplace(t)
		deposit := onDay("2023-11-15", orderOf("@world dora:eur 5000"))
		m.want("platform", "PUT /v1/transfers/paid", deposit, 200)
		m.want("platform", "PUT /v1/books/time-zone", `{"time_zone":"America/New_York"}`, 200)

		m.want("platform", "PUT /v1/transfers/paid", deposit, 503, `"applied":"unknown"`, "has committed")
		m.want("platform", "POST /v1/batches", withFields(deposit, `"id":"paid"`), 503, `"applied":"unknown"`)
		m.want("platform", "PUT /v1/transfers/new", deposit, 400, `"applied":"no"`, "in the future")
	})
}

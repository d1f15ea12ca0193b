package api

import (
	"time"

	"raftbank/internal/core/ledger"
)

// DateOf returns a day since 1970-01-01 as a date such as 2026-12-31, and "" for day 0.
func DateOf[Day ~uint16](day Day) string {
	if day == 0 {
		return ""
	}
	return time.Unix(0, int64(day)*ledger.DayNs).UTC().Format(time.DateOnly)
}

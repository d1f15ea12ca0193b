package client

import (
	"fmt"
	"math"
	"time"

	"raftbank/api"
	"raftbank/internal/client/chart"
	"raftbank/internal/core/ledger"
)

// badBooks is a usage error of a request about the company's books.
func badBooks(format string, args ...any) *Error {
	return &Error{Code: CodeUsage, Phase: "route", Message: fmt.Sprintf(format, args...)}
}

// parseDay reads a date such as 2026-12-31. An empty text is day 0. what names the date in an error.
func parseDay(what, text string) (ledger.Day, error) {
	if text == "" {
		return 0, nil
	}
	t, err := time.Parse(time.DateOnly, text)
	if err != nil {
		return 0, badBooks("invalid %s %.100q: must be a day of the calendar in the form 2026-12-31", what, text)
	}
	day := t.Unix() / int64(ledger.DayNs/time.Second)
	if day < 1 || day >= math.MaxUint16 {
		return 0, badBooks("invalid %s %s: must be from %s to %s", what, text, dateOf(1), dateOf(math.MaxUint16-1))
	}
	return ledger.Day(day), nil
}

func dateOf(day ledger.Day) string { return api.DateOf(day) }

// zone is the bank's time zone.
type zone struct{ *time.Location }

// zoneOf loads the time zone of a chart.
func zoneOf(c *ledger.Chart) (zone, error) {
	location, err := time.LoadLocation(chart.ZoneOf(c))
	if err != nil {
		return zone{}, badBooks("this machine does not know the bank's time zone %s: install its time zone data, or import time/tzdata", c.Zone)
	}
	return zone{location}, nil
}

func (z zone) offsetAt(ns int64) ledger.ZoneOffset {
	_, seconds := time.Unix(0, ns).In(z.Location).Zone()
	return ledger.ZoneOffset{SinceNs: ns, Seconds: int32(seconds)}
}

// calendar returns the offsets that apply between two times.
func (z zone) calendar(fromNs, toNs int64) (c ledger.Calendar) {
	for ns := fromNs; ; {
		if offset := z.offsetAt(ns); c == nil || offset.Seconds != c[len(c)-1].Seconds {
			c = append(c, offset)
		}
		_, end := time.Unix(0, ns).In(z.Location).ZoneBounds()
		if end.IsZero() || unixNs(end) > toNs {
			return c
		}
		ns = max(unixNs(end), ns+int64(time.Hour))
	}
}

// dayOf returns the day of a time.
func (z zone) dayOf(ns int64) ledger.Day { return ledger.Calendar{z.offsetAt(ns)}.DayOf(ns) }

// endOf returns the first moment from which no time is on a day or before it.
func (z zone) endOf(day ledger.Day) int64 {
	midnight := (int64(day) + 1) * ledger.DayNs
	before := midnight - int64(z.offsetAt(midnight-ledger.DayNs).Seconds)*1e9
	after := midnight - int64(z.offsetAt(midnight+ledger.DayNs).Seconds)*1e9
	if later := max(before, after); z.dayOf(later-1) <= day { // the two differ if the offset changes that night
		return later
	}
	return min(before, after)
}

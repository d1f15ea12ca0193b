package client

import (
	"fmt"
	"math"
	"regexp"
	"strings"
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

// ianaName matches the names of the IANA database. A machine's zone directory also has files such as
// localtime, posixrules and right/UTC, which other machines lack or read differently.
var ianaName = regexp.MustCompile(`^((Africa|America|Antarctica|Arctic|Asia|Atlantic|Australia|Brazil|Canada|Chile|Etc|Europe|Indian|Mexico|Pacific|US)/([A-Z][\w-]*/)?)?[A-Z][\w+-]*$`)

// checkZoneName checks the name of a zone that a bank is to get. Error: usage.
func checkZoneName(name string) error {
	if ianaName.MatchString(name) && name != "Local" && name != "Factory" {
		if _, err := time.LoadLocation(name); err == nil {
			return nil
		}
	}
	return badBooks("unknown time zone %.100q: use an IANA name, such as Europe/Berlin or UTC", name)
}

// zone is the bank's time zone: the offsets that its closes have recorded, and then this machine's.
type zone struct {
	name     string
	recorded *ledger.RecordedOffsets
	local    *time.Location
}

// zoneOf loads the time zone of a chart.
func zoneOf(c *ledger.Chart) (zone, error) {
	name := chart.ZoneOf(c)
	local, err := time.LoadLocation(name)
	if err != nil { // release 0.3.0 accepted these copies of the database
		local, err = time.LoadLocation(strings.TrimPrefix(strings.TrimPrefix(name, "posix/"), "right/"))
	}
	if err != nil {
		return zone{}, badBooks("this machine does not know the bank's time zone %s: install its time zone data, or import time/tzdata", name)
	}
	return zone{name, &c.Offsets, local}, nil
}

// zoneThrough is zoneOf for a caller that does not distinguish the days after last, unless that is 0.
// It needs no zone data for a closed day.
func zoneThrough(c *ledger.Chart, last ledger.Day) (zone, error) {
	z, err := zoneOf(c)
	if err != nil && last != 0 && !c.NeedsZoneData(last) {
		return zone{chart.ZoneOf(c), &c.Offsets, time.UTC}, nil
	}
	return z, err
}

func (z zone) String() string { return z.name }

// lookUp returns the offset of a time, and a later time until which it does not change.
func (z zone) lookUp(ns int64) (seconds int32, untilNs int64) {
	if z.recorded.Entries != nil && ns < z.recorded.UntilNs {
		return z.recorded.At(ns)
	}
	t := time.Unix(0, ns).In(z.local)
	_, offset := t.Zone()
	switch _, end := t.ZoneBounds(); {
	case end.IsZero():
		return int32(offset), math.MaxInt64
	case unixNs(end) > ns:
		return int32(offset), unixNs(end)
	}
	return int32(offset), ns + int64(time.Hour) // ZoneBounds ends a leap year a day early
}

func (z zone) offsetAt(ns int64) ledger.ZoneOffset {
	seconds, _ := z.lookUp(ns)
	return ledger.ZoneOffset{SinceNs: ns, Seconds: seconds}
}

// calendar returns the offsets that apply between two times.
func (z zone) calendar(fromNs, toNs int64) (c ledger.Calendar) {
	for ns := fromNs; ; {
		seconds, untilNs := z.lookUp(ns)
		if c == nil || seconds != c[len(c)-1].Seconds {
			c = append(c, ledger.ZoneOffset{SinceNs: ns, Seconds: seconds})
		}
		if untilNs > toNs {
			return c
		}
		ns = untilNs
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

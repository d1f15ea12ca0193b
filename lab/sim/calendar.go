package sim

import (
	"slices"

	"raftbank/internal/client/chart"
	"raftbank/internal/core/ledger"
)

// Reports assign payments to days in the bank's time zone. Machines with different versions of the
// time zone database could disagree on when a day ends, and so report different totals for a closed
// day. A client therefore records the zone's UTC offsets in the ledger before it closes the books
// (docs/internals/protocol/books.md). This file simulates the zones, and machines that disagree
// about them.
//
// With Options.Books, true time starts shortly before the end of firstDay, so that the run crosses
// midnight. Otherwise it starts at Unix time 0, where no effective date is plausible.

const (
	firstDay ledger.Day = 20_000 // in days since 1 January 1970
	dayUs               = 24 * 3600 * second
)

// zoneSeconds holds the UTC offsets of the simulated time zones. The offsets are only a few
// seconds, so that each zone's midnight falls within the run. A bank without a time zone uses the
// empty name.
var zoneSeconds = map[string]int32{"": 0, "Sim/East": 2, "Sim/West": -2}

// calendarPlan is how a run's clocks relate to the calendar.
type calendarPlan struct {
	startUs int64 // Unix time at the start of the run
	// skewUnitNs is the unit in which the servers' clock skew is drawn, normally an hour. Clocks
	// that are hours apart keep most times from becoming final, so most runs with Options.Books use
	// a second or less.
	skewUnitNs int64
}

func drawCalendar(o Options, durationUs int64) calendarPlan {
	if !o.Books {
		return calendarPlan{skewUnitNs: 3600e9}
	}
	rng := newRandom(o.Seed, "calendar")
	return calendarPlan{
		startUs:    int64(firstDay+1)*dayUs - rng.between(durationUs/5, durationUs*4/5),
		skewUnitNs: pick(rng, []int64{1e7, 1e8, 1e9, 3600e9}),
	}
}

// wallUs returns the true Unix time.
func (w *world) wallUs() int64 { return w.plan.calendar.startUs + w.now }

// dayIn returns the day on which a time falls in a zone. Day 0 means "no date", so all times before
// day 1 count as day 1.
func dayIn(zone string, timeNs int64) ledger.Day { return dayAt(zoneSeconds[zone], timeNs) }

func dayAt(offsetSeconds int32, timeNs int64) ledger.Day {
	return ledger.Day(max(1, (timeNs/1e9+int64(offsetSeconds))/(dayUs/second)))
}

// zoneData implements view.ZoneData for a server. Every fourth server imitates a different version
// of the time zone database, so a report must not use the sums that this server has cached.
func (s *server) zoneData(zone string, _ *ledger.RecordedOffsets, _ int64) ledger.Calendar {
	seconds := zoneSeconds[zone]
	if s.id%4 == 0 {
		seconds++
	}
	return ledger.Calendar{{Seconds: seconds}}
}

// setZone sets an update's zone data and the time at which its day ends. Every second client
// imitates a different version of the time zone database, unless the bank was founded at an older
// format level, where a close may record no offsets.
func (l *workload) setZone(c *clientProc, u *chart.Update, longest *ledger.Chart) {
	seconds := zoneSeconds[longest.Zone]
	if l.clerks.upgrade.from == 0 && slices.Index(l.w.clients, c)%2 == 1 {
		seconds = -seconds
	}
	u.Calendar = ledger.Calendar{{Seconds: seconds}}
	midnightNs := int64(u.Entry.Day+1) * ledger.DayNs
	if midnightNs < longest.Offsets.UntilNs { // recorded offsets override the zone data
		// The UTC offset can change exactly at midnightNs. Use the smaller of the two offsets,
		// which ends the day later.
		before, _ := longest.Offsets.At(midnightNs - 1)
		after, _ := longest.Offsets.At(midnightNs)
		seconds = min(before, after)
	}
	u.EndNs = midnightNs - int64(seconds)*1e9
}

package zone

import (
	"math"
	"strings"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/text/zonename"
)

// Zone is the bank's time zone. For closed periods it uses the UTC offsets that were recorded at
// the close, and for later times this machine's time zone data.
type Zone struct {
	name     string
	recorded *ledger.RecordedOffsets
	local    *time.Location
}

// Load returns the zone with a name. If this machine does not know it, ok is false, and the zone is
// UTC after the recorded offsets.
func Load(name string, recorded *ledger.RecordedOffsets) (z Zone, ok bool) {
	local, err := zonename.Load(name)
	if err != nil { // a chart of 0.3.0 can name these copies of the database
		local, err = zonename.Load(strings.TrimPrefix(strings.TrimPrefix(name, "posix/"), "right/"))
	}
	if err != nil {
		local = time.UTC
	}
	return Zone{name, recorded, local}, err == nil
}

// CalendarOf returns the offsets up to untilNs of the zone that Load returns, even if this machine
// does not know the zone.
func CalendarOf(name string, recorded *ledger.RecordedOffsets, untilNs int64) ledger.Calendar {
	z, _ := Load(name, recorded)
	return z.Calendar(0, untilNs)
}

// String returns the zone's name.
func (z Zone) String() string { return z.name }

// lookUp returns the offset of a time, and a later time until which it does not change.
func (z Zone) lookUp(ns int64) (seconds int32, untilNs int64) {
	if z.recorded.Entries != nil && ns < z.recorded.UntilNs {
		return z.recorded.At(ns)
	}
	t := time.Unix(0, ns).In(z.local)
	_, offset := t.Zone()
	switch _, end := t.ZoneBounds(); {
	case end.IsZero() || end.After(time.Unix(0, math.MaxInt64)):
		return int32(offset), math.MaxInt64
	case end.UnixNano() > ns:
		return int32(offset), end.UnixNano()
	}
	return int32(offset), ns + int64(time.Hour) // ZoneBounds ends a leap year a day early
}

func (z Zone) offsetAt(ns int64) ledger.ZoneOffset {
	seconds, _ := z.lookUp(ns)
	return ledger.ZoneOffset{SinceNs: ns, Seconds: seconds}
}

// Calendar returns the offsets that apply between two times.
func (z Zone) Calendar(fromNs, toNs int64) (c ledger.Calendar) {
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

// DayOf returns the day of a time.
func (z Zone) DayOf(ns int64) ledger.Day { return ledger.Calendar{z.offsetAt(ns)}.DayOf(ns) }

// EndOf returns the end of a day: the earliest instant such that it and all later instants fall on
// later days.
func (z Zone) EndOf(day ledger.Day) int64 {
	midnight := (int64(day) + 1) * ledger.DayNs
	before := midnight - int64(z.offsetAt(midnight-ledger.DayNs).Seconds)*1e9
	after := midnight - int64(z.offsetAt(midnight+ledger.DayNs).Seconds)*1e9
	if later := max(before, after); z.DayOf(later-1) <= day { // the two differ if the offset changes that night
		return later
	}
	return min(before, after)
}

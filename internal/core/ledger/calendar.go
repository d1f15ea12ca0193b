package ledger

import "math"

// ZoneOffset is a time zone's offset from UTC, which applies from SinceNs on.
type ZoneOffset struct {
	SinceNs int64 `json:"since_ns"`
	Seconds int32 `json:"seconds"` // east of UTC
}

// Calendar maps times to days in the bank's time zone. The client that runs a report computes it
// once and sends it to every shard, because servers can have different zone data. The offsets are
// sorted by time, and the first one also applies to all earlier times. An empty Calendar is UTC.
type Calendar []ZoneOffset

// DayOf returns the day of a time. Times outside the range of Day get the first or the last one.
func (c Calendar) DayOf(timeNs int64) Day {
	if i := len(c) - 1; i >= 0 {
		for i > 0 && c[i].SinceNs > timeNs {
			i--
		}
		timeNs += int64(c[i].Seconds) * 1e9
	}
	return Day(min(max(timeNs/DayNs, 1), math.MaxUint16))
}

// OffsetAt returns the offset that applies at a time, and when the next offset begins. untilNs is
// math.MaxInt64 if there is no later offset.
func (c Calendar) OffsetAt(timeNs int64) (seconds int32, untilNs int64) {
	for i, offset := range c {
		if i > 0 && offset.SinceNs > timeNs {
			return seconds, offset.SinceNs
		}
		seconds = offset.Seconds
	}
	return seconds, math.MaxInt64
}

// Between returns the offsets that apply from firstNs to lastNs, both included. If the results of
// two calendars are equal, both map every time in that range to the same day.
func (c Calendar) Between(firstNs, lastNs int64) Calendar {
	part := Calendar{{}}
	for i, offset := range c {
		if i == 0 || offset.SinceNs <= firstNs {
			part = append(part[:0], ZoneOffset{Seconds: offset.Seconds})
		} else if offset.SinceNs <= lastNs {
			part = append(part, offset)
		}
	}
	return part
}

// Span selects the payments of a report: those that count from one day to another, both included, and
// were committed at or before KnownNs.
type Span struct {
	From     Day      `json:"from"`
	To       Day      `json:"to"`
	KnownNs  int64    `json:"known_ns"`
	Calendar Calendar `json:"calendar,omitempty"`
}

// DayOf returns the day on which a payment counts: its effective date, or else the day of its commit.
func (p *Span) DayOf(b *Booked) Day {
	if day := b.Parts.Terms().Day; day != 0 {
		return day
	}
	return p.Calendar.DayOf(b.CommitNs)
}

// After reports whether a payment is too late for the span: its day is after To, or it was
// committed after KnownNs. day is the result of DayOf.
func (p *Span) After(b *Booked, day Day) bool { return day > p.To || b.CommitNs > p.KnownNs }

package ledger

import "encoding/binary"

// Day is a calendar date, as the number of days since 1970-01-01. The zero Day is no date.
type Day uint16

// DayNs is the length of a day in nanoseconds.
const DayNs = 24 * 60 * 60 * 1_000_000_000

// Limits of effective dates. Leaders enforce them with their clocks; apply does not.
const (
	// MaxDaysBack is how far in the past an effective date can be: about 30 years.
	MaxDaysBack = 11_000
	// maxAheadNs is how long before its start in UTC a day can be used. No time zone is more than 14
	// hours ahead of UTC, and the last hour allows for a client's clock.
	maxAheadNs = DayNs * 15 / 24
)

// Plausible reports whether a leader accepts the effective date at a time.
func (d Day) Plausible(nowNs int64) bool {
	return int64(d)*DayNs <= nowNs+maxAheadNs && int64(d) >= nowNs/DayNs-MaxDaysBack-1
}

// EarliestNs returns a lower bound for the times of all rows whose payments belong to this day or a
// later one, in any time zone.
func (d Day) EarliestNs() int64 { return (int64(d) - 2) * DayNs }

// Terms are the choices that apply to a whole payment. Every part has them, so the digest covers
// them. They need LevelNames.
type Terms struct {
	// Day is the effective date. It takes the place of the parts' codes. Without one, the payment
	// counts on the day of its commit.
	Day Day
	// Overdraw skips the check of the payers' funds, and no other.
	Overdraw bool
	// Force skips the checks of funds, freezes and maximum balances. It needs LevelCorrections.
	// With FlagAll it needs LevelControls, and never overdraws.
	Force bool
}

// termFlags are the flags that Terms set.
const termFlags = FlagDated | FlagOverdraw | FlagForce

// codeOffset is where a record has its code.
const codeOffset = 60

// Terms returns the terms of a part.
func (r *Record) Terms() (t Terms) {
	flags := Flags(r[62])
	if flags&FlagDated != 0 {
		t.Day = Day(binary.LittleEndian.Uint16(r[codeOffset:]))
	}
	t.Overdraw = flags&FlagOverdraw != 0
	t.Force = r.Forced()
	return t
}

// Forced reports whether the record has Terms.Force.
func (r *Record) Forced() bool { return Flags(r[62])&FlagForce != 0 }

// setTerms gives terms to a part that has none.
func (r *Record) setTerms(t Terms) {
	if t.Day != 0 {
		r[62] |= byte(FlagDated)
		binary.LittleEndian.PutUint16(r[codeOffset:], uint16(t.Day))
	}
	if t.Overdraw {
		r[62] |= byte(FlagOverdraw)
	}
	if t.Force {
		r[62] |= byte(FlagForce)
	}
}

// Terms returns the terms of a well-formed operation.
func (o Operation) Terms() Terms { return o[0].Terms() }

// SetTerms gives terms to all parts of an operation that has none.
func (o Operation) SetTerms(t Terms) {
	for i := range o.Parts() {
		o[i].setTerms(t)
	}
}

// termsFit reports whether a part that has one of the termFlags may have it.
func (r *Record) termsFit() bool {
	t := r.Terms()
	if Flags(r[62])&FlagDated != 0 && t.Day == 0 {
		return false
	}
	if r.kind() == KindHold || r.kind() == KindIncrease {
		return t == Terms{Force: true}
	}
	if t.Overdraw || t.Force {
		return r.kind().transfers() && !(r.all() && t.Overdraw)
	}
	return r.kind().transfers() || r.kind() == KindCapture
}

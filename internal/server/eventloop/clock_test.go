package eventloop

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSteadyClock(t *testing.T) {
	const s, h, epoch = time.Second, time.Hour, 1_800_000_000 * time.Second
	// A phase is a period during which the wall clock is off by the duration wall. The server's
	// time must then be off by the duration want.
	type phase struct{ length, wall, want, every time.Duration }
	settled := phase{length: 70 * s}
	for name, c := range map[string]struct {
		saved  bool
		phases []phase
	}{
		"brief jumps": {phases: []phase{settled, {length: 2 * s, wall: h}, {length: s}, {length: 59 * s, wall: -h}, {length: 59 * s, wall: h}, settled}},
		"lasting jumps": {phases: []phase{
			settled, {length: 60 * s, wall: h}, {length: 9 * s, wall: h, want: h}, {length: 60 * s, want: h}, settled,
		}},
		"only the lasting part of a jump": {phases: []phase{
			settled, {length: 59 * s, wall: h}, {length: s, wall: 900 * h}, {length: 2 * s, wall: 900 * h, want: h}, {length: 70 * s, wall: h, want: h},
		}},
		"small corrections":       {phases: []phase{settled, {length: s, wall: s / 5, want: s / 5}, {length: s, wall: 2 * s / 5, want: 2 * s / 5}}},
		"a stall between jumps":   {phases: []phase{settled, {length: s, wall: h}, {length: 600 * s, wall: h, every: 300 * s}, settled}},
		"restart during a jump":   {saved: true, phases: []phase{{length: 5 * s, wall: h}, settled}},
		"reboot during a jump":    {phases: []phase{{length: 5 * s, wall: h, want: h}, {length: 200 * s}}},
		"a jump soon after start": {phases: []phase{{length: s}, {length: 5 * s, wall: h}, settled}},
		"suspend that the monotonic clock does not count": {phases: []phase{
			settled, {length: 60 * s, wall: 8 * h}, {length: s, wall: 8 * h, want: 8 * h},
		}},
	} {
		var o ClockOptions
		offset := int64(epoch)
		if c.saved {
			o.OffsetNs = &offset
		}
		clock, now := newSteadyClock(o), h
		for i, p := range c.phases {
			for end := now + p.length; now < end; now += max(p.every, 50*time.Millisecond) {
				got := time.Duration(clock.read(ClockReading{WallNs: int64(epoch + now + p.wall), MonotonicNs: int64(now)})) - epoch - now
				require.Equal(t, p.want, got, "%s, %v before the end of phase %d", name, end-now, i)
			}
		}
	}
}

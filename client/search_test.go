package client

import (
	"slices"
	"testing"
	"time"
	_ "time/tzdata" // the machine may have no time zones

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func TestPeriodsFollowTheTimeZone(t *testing.T) {
	for _, c := range []struct {
		zone, day string
		interval  Interval
		start     string
		periods   int
		hours     float64
	}{
		{"Europe/Berlin", "2026-03-29", ByDay, "2026-03-29T00:00:00+01:00", 1, 23},
		{"Europe/Berlin", "2026-10-25", ByHour, "2026-10-25T00:00:00+02:00", 25, 25},
		{"Asia/Kathmandu", "2026-12-21", ByHour, "2026-12-21T00:00:00+05:45", 24, 24},
		{"America/Santiago", "2026-09-06", ByQuarter, "2026-09-06T01:00:00-03:00", 92, 23}, // this day has no midnight
		{"Pacific/Apia", "2011-12-30", ByDay, "2011-12-31T00:00:00+14:00", 1, 0},           // this zone skipped the day
	} {
		zone, err := time.LoadLocation(c.zone)
		require.NoError(t, err)
		bounds, err := (&TotalsQuery{To: c.day, Location: zone, Interval: c.interval}).bounds(time.Time{})
		require.NoError(t, err, "%+v", c)
		require.Len(t, bounds, c.periods+1, "%+v", c)
		require.True(t, slices.IsSorted(bounds), "%+v", c)
		start, hours := time.Unix(0, bounds[0]).In(zone).Format(time.RFC3339), time.Duration(bounds[c.periods]-bounds[0]).Hours()
		require.Equal(t, c.start, start, "%+v", c)
		require.Equal(t, c.hours, hours, "%+v", c)
	}
}

func FuzzParseSearchCursor(f *testing.F) {
	f.Add((&searchCursor{Owner: "shop", Before: map[shard.ID]uint64{2: 7}}).String())
	f.Fuzz(func(t *testing.T, text string) {
		if c, err := parseSearchCursor(text); err == nil {
			again, err := parseSearchCursor(c.String())
			require.NoError(t, err, "%q does not survive encoding", text)
			require.Equal(t, c.String(), again.String(), "%q does not survive encoding", text)
		}
	})
}

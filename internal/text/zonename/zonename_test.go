package zonename

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // the machine may have no time zones

	"github.com/stretchr/testify/require"
)

func TestFormerNamesLoadTheCurrentZone(t *testing.T) {
	require.Equal(t, "America/Vancouver", Current("Canada/Pacific"))
	for line := range strings.Lines(former) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		old, current, _ := strings.Cut(strings.TrimSpace(line), " ")

		// The advised name is itself current, and is the one that is read.
		require.Equal(t, current, Current(current))
		zone, err := Load(old)
		require.NoError(t, err)
		require.Equal(t, current, zone.String())

		// Both names had the same offsets before any rules that a machine may lack.
		was, err := time.LoadLocation(old)
		require.NoError(t, err)
		for _, month := range []time.Month{time.January, time.July} {
			at := time.Date(2025, month, 15, 0, 0, 0, 0, time.UTC)
			require.Equal(t, at.In(was).Format(time.RFC3339), at.In(zone).Format(time.RFC3339), old)
		}
	}
}

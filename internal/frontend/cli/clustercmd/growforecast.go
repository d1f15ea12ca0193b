package clustercmd

import (
	"fmt"
	"math"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/text/human"
)

// capacityChange returns the forecast change of capacity in percent. It rounds to a multiple of 5,
// because the forecast is only an estimate.
func capacityChange(s *api.SplitForecast) int { return 5 * int(math.Round(20*(s.Capacity-1))) }

// forecastCells returns the last two columns of the list of clusters. s may be nil.
func forecastCells(s *api.SplitForecast, format output.Format) []string {
	switch {
	case s == nil && format == output.Table:
		return []string{"", "cannot tell"}
	case s == nil:
		return []string{"", ""}
	case format == output.Table:
		return []string{fmt.Sprintf("%.0f%%", 100*s.CrossShare), fmt.Sprintf("%+d%%", capacityChange(s))}
	}
	return []string{fmt.Sprintf("%.2f", s.CrossShare), fmt.Sprintf("%.2f", s.Capacity)}
}

// forecastText explains what a forecast is based on.
func forecastText(f *client.Forecast) string {
	if f.CannotTell != "" {
		return "The forecast cannot tell how a split would change the capacity: " + f.CannotTell + "."
	}
	text := fmt.Sprintf("The forecast assumes batches, new machines, and payments like the last %s, since %s. Of those, %.0f%% cross clusters now.",
		human.Count(f.Sample), f.Since.UTC().Format("2006-01-02 15:04 UTC"), 100*f.CrossShare)
	if f.All != nil {
		text += fmt.Sprintf("\nThe busiest cluster limits the bank. Splitting every cluster would change the capacity by about %+d%%.", capacityChange(f.All))
	}
	return text
}

// splitForecastText says what splitting one cluster would give, and whether the capacity would fall.
func splitForecastText(f *client.Forecast, parent shard.ID) (text string, falls bool) {
	s := f.Of(parent.String())
	if s == nil {
		return forecastText(f), false
	}
	change := capacityChange(s)
	if change >= 0 {
		return fmt.Sprintf("%s\nAfter this split, %.0f%% would cross clusters, and the capacity would change by about %+d%%.",
			forecastText(f), 100*s.CrossShare, change), false
	}
	return fmt.Sprintf("%s\nWarning: this split would lower the bank's capacity by about %d%%, because %.0f%% of payments would cross clusters. "+
		"To avoid that, see docs/operate/sizing.md.", forecastText(f), -change, 100*s.CrossShare), true
}

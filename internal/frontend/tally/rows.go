package tally

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// KindColumns are the columns for one kind of transfer, except in the table format.
const KindColumns = "kind #committed #aborted #unavailable #unknown #mean_us #p50_us #p95_us #p99_us #p999_us #max_us"

// KindRow has the cells of KindColumns.
func KindRow(k report.KindPerformance) []string {
	row := []string{k.Kind, fmt.Sprint(k.Committed), fmt.Sprint(Sum(k.Aborted)), fmt.Sprint(k.Unavailable), fmt.Sprint(k.Unknown)}
	l := k.LatencyUs
	return append(row, LatencyCells(l, func(us float64) string { return fmt.Sprintf("%.0f", us) }, l.P50, l.P95, l.P99, l.P999, l.Max)...)
}

// LatencyCells formats the mean of l, followed by figures. The cells are empty if no latency was
// measured, as for transfers that were refused before they were sent.
func LatencyCells(l report.LatencyUs, text func(us float64) string, figures ...int64) []string {
	cells := make([]string, len(figures)+1)
	if l != (report.LatencyUs{}) {
		cells[0] = text(l.Mean)
		for i, us := range figures {
			cells[i+1] = text(float64(us))
		}
	}
	return cells
}

// ReasonsText lists why transfers aborted, the most frequent reason first.
func ReasonsText(aborted map[string]int) string {
	reasons := slices.SortedFunc(maps.Keys(aborted), func(x, y string) int {
		if aborted[x] != aborted[y] {
			return aborted[y] - aborted[x]
		}
		return strings.Compare(x, y)
	})
	for i, r := range reasons {
		reasons[i] = human.Count(aborted[r]) + " " + human.Words(r)
	}
	return strings.Join(reasons, ", ")
}

// Sum adds up counts.
func Sum(counts map[string]int) int {
	total := 0
	for _, n := range counts {
		total += n
	}
	return total
}

package benchcmd

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/frontend/report"
	"raftbank/internal/frontend/tally"
	"raftbank/internal/text/human"
)

// benchTables prints a result in any format other than JSON.
func benchTables(a *app.App, w io.Writer, r *report.Bench) {
	var rows [][]string
	for _, k := range r.Kinds {
		row := tally.KindRow(k)
		if a.Format == output.Table {
			row = kindTableRow(k.Kind, k)
		}
		rows = append(rows, slices.Insert(row, 1, fmt.Sprintf("%.0f", k.TPS)))
	}
	if a.Format == output.Table {
		_, _ = fmt.Fprintf(w, "%s: %s\n", r.System, loadText(&r.Config))
		a.Grid(w, "kind #per_second #committed #refused #no_answer >mean >p50 >p95 >p99 >max", "mean max", rows)
		_, _ = fmt.Fprintf(w, "%s transfers/s over %.3g s; %s committed, %s unavailable, %s unknown\n",
			human.Count(int(r.TPS)), r.Seconds, human.Count(r.Committed), human.Count(r.Unavailable), human.Count(r.Unknown))
		if len(r.Aborted) > 0 {
			_, _ = fmt.Fprintf(w, "refused: %s\n", tally.ReasonsText(r.Aborted))
		}
		if len(r.Causes) > 0 {
			_, _ = fmt.Fprintf(w, "no answer: %s; the first: %s\n", tally.ReasonsText(r.Causes), r.FirstFailure)
		}
		if len(r.Stretches) > 1 {
			a.Grid(w, "#committed #per_second #failed >slowest_ms >server_cpu_us >peak_mib", "", stretchRows(r.Stretches))
		}
	} else {
		a.Grid(w, strings.Replace(tally.KindColumns, " ", " #tps ", 1), "", rows)
	}
	a.Grid(w, "figure >value unit", "", benchFigures(r))
}

// stretchRows returns a row for each stretch of a run.
func stretchRows(stretches []report.BenchStretch) (rows [][]string) {
	for _, s := range stretches {
		cpu, peak := "", ""
		if s.ServerCPUUs != nil {
			cpu = fmt.Sprintf("%.2f", *s.ServerCPUUs)
		}
		if s.PeakRSSBytes != nil {
			peak = fmt.Sprint(*s.PeakRSSBytes >> 20)
		}
		rows = append(rows, []string{fmt.Sprint(s.Committed), fmt.Sprintf("%.0f", s.TPS), fmt.Sprint(s.Failed), fmt.Sprint(s.MaxUs / 1000), cpu, peak})
	}
	return rows
}

// benchFigures returns a row of name, value and unit for each metric other than throughput and
// latency.
func benchFigures(r *report.Bench) [][]string {
	var rows [][]string
	number := func(name string, v *float64, format, unit string) {
		text := "not measured"
		if v != nil {
			text = fmt.Sprintf(format, *v)
		}
		rows = append(rows, []string{name, text, unit})
	}
	mib := func(name string, v *uint64) {
		if v == nil {
			number(name, nil, "", "MiB")
			return
		}
		n := float64(*v) / (1 << 20)
		number(name, &n, "%.0f", "MiB")
	}
	if r.Config.Queue > 0 && r.Config.ReadsPercent < 100 {
		n := float64(r.Shed)
		number("dropped by the load generator", &n, "%.0f", "transfers")
	}
	if r.Undrained > 0 {
		n := float64(r.Undrained)
		number(fmt.Sprintf("without an answer %g s after the window", float64(r.Config.DrainMs)/1000), &n, "%.0f", "transfers")
	}
	number("CPU per transfer, servers", r.CPUUsPerTransfer.Servers, "%.2f", "us")
	number("CPU per transfer, client", r.CPUUsPerTransfer.Client, "%.2f", "us")
	mib("resident, servers", r.RSSBytes)
	mib("resident, client", r.ClientRSSBytes)
	number("log per transfer", r.LogBytesPerTransfer, "%.0f", "bytes")
	number("disk per transfer", r.DiskBytesPerTransfer, "%.0f", "bytes")
	number("syncs per transfer", r.SyncsPerTransfer, "%.4f", "")
	rows = append(rows, []string{"conservation", output.Verdict(r.ConservationOK, "ok", "violation"), r.CheckNote})
	rows = append(rows, []string{"replicas' hashes", output.Verdict(r.HashesOK, "ok", "violation"), r.CheckNote})
	if r.PeakRSSBytes != nil {
		mib("peak resident, largest server", r.PeakRSSBytes)
	}
	if r.StoredBytesPerTransfer != nil {
		number("stored per transfer", r.StoredBytesPerTransfer, "%.0f", "bytes")
	}
	if r.NameMissShare != nil {
		number("name lookups that missed the cache", new(100**r.NameMissShare), "%.1f", "%")
	}
	if r.RestartMs != nil {
		number("restart of all servers", r.RestartMs, "%.0f", "ms")
	}
	return rows
}

// loadText describes a load, such as "4 clients, batches of 100, 1 in flight each".
func loadText(c *report.BenchConfig) string {
	text := fmt.Sprintf("%s, batches of %d, %d in flight each", human.Plural(c.Clients, "client"), c.Batch, c.InFlight)
	if loadtest.Workload(c.Workload).Named() {
		text += ", " + c.Workload + " workload with " + human.Plural(c.Customers, "customer") + ", " + c.NameCache + " name cache"
	}
	if c.IDs != "" && c.IDs != string(loadtest.OrderedIDs) {
		text += ", " + c.IDs + " ids"
	}
	if c.HTTP {
		text += ", over HTTP"
	}
	if c.Rate > 0 {
		text += fmt.Sprintf(", target rate %g/s", c.Rate)
	}
	if c.CrossPercent != nil {
		text += fmt.Sprintf(", %d %% cross-shard", *c.CrossPercent)
	}
	switch {
	case c.Hot > 0:
		text += fmt.Sprintf(", %s", human.Plural(c.Hot, "hot account"))
	case c.Skew > 0:
		text += fmt.Sprintf(", Zipf %g", c.Skew)
	}
	if c.ReadsPercent > 0 {
		text += fmt.Sprintf(", %d %% reads", c.ReadsPercent)
	}
	return fmt.Sprintf("%s; %s x %s, %s accounts; seed %d", text, human.Plural(c.Shards, "shard"), human.Plural(c.Replicas, "replica"),
		human.Count(c.Accounts), c.Seed)
}

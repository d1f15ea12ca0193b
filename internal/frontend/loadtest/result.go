package loadtest

import (
	"cmp"
	"runtime"
	"strconv"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/report"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/support/buildinfo"
)

// quantiles are the points of the latency distribution.
var quantiles = []float64{0, 1, 5, 10, 20, 25, 30, 40, 50, 60, 70, 75, 80, 85, 90, 92.5, 95, 97, 98, 99, 99.5, 99.9, 99.95, 99.99, 99.999, 100}

// ConfigOf returns the configuration of a run for its result; the caller adds what it knows of the
// servers.
func ConfigOf(t *shard.Topology, o Options, deadline time.Duration) report.BenchConfig {
	c := report.BenchConfig{
		Clients: o.Clients, Batch: o.Batch, InFlight: o.InFlight, DurationMs: o.Duration.Milliseconds(), WarmupMs: o.Warmup.Milliseconds(),
		Skew: o.Skew, Hot: o.Hot, ReadsPercent: o.Reads, Rate: o.Rate, Queue: o.Queue, DrainMs: cmp.Or(o.Drain, defaultDrain).Milliseconds(), Seed: o.Seed, DeadlineMs: deadline.Milliseconds(),
		Shards: len(t.Clusters), OpeningBalance: t.OpeningBalance,
		Workload: string(cmp.Or(o.Workload, Plain)), IDs: string(o.ids()), Transfers: o.Transfers,
	}
	if o.Workload.Named() {
		c.Customers, c.NameCache = o.customers(), string(o.nameCache())
	}
	if o.Cross != AsPairsFall {
		cross := o.Cross
		c.CrossPercent = &cross
	}
	for i := range t.Clusters {
		c.Accounts += t.Clusters[i].Range.Len()
		c.Replicas = max(c.Replicas, len(t.Clusters[i].Servers))
	}
	return c
}

// Versions returns the versions of this program and of Go, and the source revision if the build has
// one.
func Versions(program string) map[string]string {
	v := map[string]string{"raftbank": program, "go": runtime.Version()}
	if revision := buildinfo.Revision(); revision != "" {
		v["revision"], v["modified"] = revision, strconv.FormatBool(buildinfo.Modified())
	}
	return v
}

// Result converts the measurements to a report. The caller fills in System, Config, Versions and
// the result of the conservation check.
func (m *Measured) Result() report.Bench {
	window := m.recorder.w.to.Sub(m.recorder.w.from)
	out := report.Bench{
		Started: m.started.UTC().Format(time.RFC3339), Machine: Machine(), Seconds: window.Seconds(), Interrupted: m.Interrupted,
		Kinds: []report.KindPerformance{}, Timeline: []report.BenchSlice{}, Distribution: []report.BenchQuantile{},
	}
	out.Machine.Load1m = m.load
	all, inWindow := NewFigures(), 0
	for i := range m.recorder.kinds {
		f := &m.recorder.kinds[i]
		if f.Answered()+f.unavailable+f.unknown == 0 {
			continue
		}
		k := f.Performance(kindNames[i])
		k.TPS = perSecond(f.inWindow, window)
		out.Kinds = append(out.Kinds, k)
		if i == kindIntra || i == kindCross {
			all.Merge(f.Figures)
			inWindow += f.inWindow
		}
	}
	sum := all.Performance("")
	out.Committed, out.Aborted, out.Unavailable, out.Unknown, out.LatencyUs = sum.Committed, sum.Aborted, sum.Unavailable, sum.Unknown, sum.LatencyUs
	out.Shed, out.Undrained = m.recorder.shed, m.recorder.late+m.recorder.cut
	out.Unavailable += m.recorder.shed + m.recorder.late
	out.TPS = perSecond(inWindow, window)
	out.Distribution = append(out.Distribution, distributionOf(all.latency)...)
	out.ReadDistribution = distributionOf(m.recorder.kinds[kindRead].latency)
	m.usage(&out, inWindow)
	m.timeline(&out)
	out.Stretches = m.stretches.report(m.recorder.w.from, m.before)
	out.Causes, out.FirstFailure = m.stretches.causes, m.stretches.firstFailure
	return out
}

// distributionOf returns the latency at each of quantiles, or nil for an empty histogram.
func distributionOf(h *hdrhistogram.Histogram) []report.BenchQuantile {
	if h.TotalCount() == 0 {
		return nil
	}
	var out []report.BenchQuantile
	for _, q := range quantiles {
		out = append(out, report.BenchQuantile{Percent: q, Us: h.ValueAtQuantile(q)})
	}
	return out
}

func perSecond(n int, d time.Duration) float64 { return float64(n) / d.Seconds() }

// usage fills in what servers and client used, per committed transfer.
func (m *Measured) usage(out *report.Bench, committed int) {
	per := func(before, after map[string]uint64, name string) *float64 {
		return perTransfer(before, after, name, committed)
	}
	out.CPUUsPerTransfer.Servers = per(m.before, m.after, UsageCPU)
	out.CPUUsPerTransfer.Client = per(m.own[0], m.own[1], UsageCPU)
	out.DiskBytesPerTransfer = per(m.before, m.after, UsageDisk)
	out.LogBytesPerTransfer = per(m.before, m.after, UsageLog)
	out.SyncsPerTransfer = per(m.before, m.after, UsageSync)
	out.StoredBytesPerTransfer = per(m.before, m.after, UsageStored)
	if misses := per(m.before, m.after, UsageNameMisses); misses != nil {
		// A payment names two accounts. Payments in flight at the window's ends make this inexact.
		out.NameMissShare = new(min(*misses/2, 1))
	}
	samples := []map[string]uint64{m.before, m.after}
	for _, s := range m.stretches.ended {
		samples = append(samples, s.usage)
	}
	out.PeakRSSBytes = peakOf(samples...)
	if rss, ok := m.after[UsageRSS]; ok {
		out.RSSBytes = &rss
	}
	if rss, ok := m.own[1][UsageRSS]; ok {
		out.ClientRSSBytes = &rss
	}
}

func (m *Measured) timeline(out *report.Bench) {
	w := m.recorder.w
	for i := range m.recorder.slices {
		s := &m.recorder.slices[i]
		from := time.Duration(i) * w.slice
		if from >= w.to.Sub(w.from) {
			return // the run was interrupted
		}
		to := min(from+w.slice, w.to.Sub(w.from))
		t := report.BenchSlice{AtMs: to.Milliseconds(), TPS: perSecond(s.committed, to-from), Committed: s.committed, Failed: s.failed,
			Reads: s.reads, ReadsFailed: s.readsFailed}
		if s.latency != nil {
			t.P50Us, t.P99Us = s.latency.ValueAtQuantile(50), s.latency.ValueAtQuantile(99)
		}
		if s.readLatency != nil {
			t.ReadP50Us, t.ReadP99Us = s.readLatency.ValueAtQuantile(50), s.readLatency.ValueAtQuantile(99)
		}
		out.Timeline = append(out.Timeline, t)
	}
}

// Checked puts the verdict of a conservation check into a result.
func Checked(out *report.Bench, c opsapi.Check) {
	out.ConservationOK, out.CheckNote = c.OK, c.Note
	ok, known := true, len(c.Shards) > 0
	for i := range c.Shards {
		h := c.Shards[i].HashesOK
		known = known && h != nil
		ok = ok && (h == nil || *h)
	}
	if known || !ok {
		out.HashesOK = &ok
	}
}

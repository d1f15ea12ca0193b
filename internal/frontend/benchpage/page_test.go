package benchpage

import (
	"encoding/xml"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/report"
)

func sample() *report.Bench {
	cpu, ok := 2.5, true
	return &report.Bench{
		System: "raftbank", Started: "2026-01-02T03:04:05Z", Seconds: 2, Committed: 2468, TPS: 1234,
		Aborted:          map[string]int{"insufficient_funds": 3},
		LatencyUs:        report.LatencyUs{Mean: 400, P50: 350, P95: 700, P99: 9000, P999: 20_000, Max: 30_000},
		Kinds:            []report.KindPerformance{{Kind: "intra", Committed: 2468, TPS: 1234}},
		Config:           report.BenchConfig{Clients: 3, Batch: 7, InFlight: 1, Shards: 1, Replicas: 3},
		Versions:         map[string]string{"raftbank": "0.1.0 <b>"},
		Machine:          report.BenchMachine{CPU: "a processor", Cores: 2},
		CPUUsPerTransfer: report.BenchCPU{Servers: &cpu}, ConservationOK: &ok,
		Timeline:     []report.BenchSlice{{AtMs: 1000, TPS: 1000, Committed: 1000, P50Us: 300, P99Us: 900}, {AtMs: 2000, TPS: 1468, Committed: 1468}},
		Distribution: []report.BenchQuantile{{Percent: 0, Us: 100}, {Percent: 50, Us: 350}, {Percent: 100, Us: 30_000}},
	}
}

func TestReport(t *testing.T) {
	page, err := Report(sample())
	require.NoError(t, err)
	text := string(page)

	// The page has the figures and charts, and loads nothing from elsewhere.
	for _, want := range []string{"1,234", "0.35", "2.50", "insufficient funds", "0.1.0 &lt;b&gt;", "not measured", "a processor", "until 1.0 s: p99 900 us"} {
		require.Contains(t, text, want)
	}
	for _, bad := range []string{"http:", "https:", "src=", "href=", "@import", "url(", "<script", "NaN", "Inf"} {
		require.NotContains(t, text, bad)
	}
	require.Equal(t, 3, strings.Count(text, "<svg"))
	checkCharts(t, text)
	require.NotContains(t, text, "The run failed", "a whole run is shown as a failed one")

	// A failed run is shown with its cause.
	failed := sample()
	failed.Error = &client.Error{Message: "server 2 ended"}
	page, err = Report(failed)
	require.NoError(t, err)
	require.Contains(t, string(page), "The run failed")
	require.Contains(t, string(page), "server 2 ended")
	_, err = Report(&report.Bench{})
	require.NoError(t, err, "an empty result")
}

// TestReportShowsWhatTheLoadWas renders loads with only reads, with reads and transfers, with
// failures, and without any response.
func TestReportShowsWhatTheLoadWas(t *testing.T) {
	reads := func(b *report.Bench, percent int) {
		b.Config.ReadsPercent = percent
		b.Kinds = append(b.Kinds, report.KindPerformance{Kind: "read", Committed: 77, TPS: 38, LatencyUs: report.LatencyUs{P50: 111, P99: 222, Max: 333}})
		b.Timeline[0].Reads, b.Timeline[0].ReadP50Us, b.Timeline[0].ReadP99Us = 77, 111, 222
		b.ReadDistribution = []report.BenchQuantile{{Percent: 0, Us: 90}, {Percent: 99, Us: 222}}
	}
	for _, test := range []struct {
		name       string
		change     func(*report.Bench)
		charts     int
		want, lack []string
	}{
		{"transfers", func(*report.Bench) {}, 3, []string{"Committed transfers per second", "no: a closed loop"}, []string{"Answered reads", "Failures per", "shed"}},
		{"reads", func(b *report.Bench) {
			reads(b, 100)
			b.Timeline[0].Committed, b.Timeline[1].Committed, b.Timeline[0].P50Us, b.Timeline[0].P99Us = 0, 0, 0, 0
			b.Distribution = nil
		}, 3, []string{"Answered reads per second", "until 1.0 s: p99 222 us", "99 % of the reads within 222 us", "0.11", "reads answered"},
			[]string{"Committed transfers per second", "transfers committed"}},
		{"mixed", func(b *report.Bench) { reads(b, 50) }, 5, []string{"Answered reads per second", "Committed transfers per second", ">reads</text>", ">transfers</text>"}, nil},
		{"failures", func(b *report.Bench) {
			b.Timeline[1].Failed, b.Shed, b.Undrained = 12_345, 12_000, 345
			b.Config.Rate, b.Config.Queue, b.Config.DeadlineMs, b.Config.DrainMs, b.Config.LogSegmentMiB = 1000, 7, 10_000, 2000, 64
		}, 4, []string{"Failures per second", "until 2.0 s: 12,345 transfers/s failed", "7 requests at most", "12,000", "64 MiB", "10 s", "answer 2 s after the window"}, nil},
		{"nothing", func(b *report.Bench) { *b = report.Bench{} }, 0, []string{"Nothing was answered"}, nil},
	} {
		b := sample()
		test.change(b)
		page, err := Report(b)
		if err != nil {
			t.Fatal(err)
		}
		text := string(page)
		if n := strings.Count(text, "<svg"); n != test.charts {
			t.Errorf("%s: %d charts, want %d", test.name, n, test.charts)
		}
		for _, want := range test.want {
			if !strings.Contains(text, want) {
				t.Errorf("%s: the page lacks %q", test.name, want)
			}
		}
		for _, lack := range test.lack {
			if strings.Contains(text, lack) {
				t.Errorf("%s: the page holds %q", test.name, lack)
			}
		}
		checkCharts(t, text)
	}
}

// checkCharts checks that every chart of a page is well-formed XML.
func checkCharts(t *testing.T, text string) {
	t.Helper()
	if strings.Contains(text, "NaN") {
		t.Error("the page contains NaN")
	}
	for strings.Contains(text, "<svg") {
		_, after, _ := strings.Cut(text, "<svg")
		svg, next, _ := strings.Cut(after, "</svg>")
		wellFormed(t, "<svg"+svg+"</svg>")
		text = next
	}
}

func wellFormed(t *testing.T, text string) {
	t.Helper()
	d := xml.NewDecoder(strings.NewReader(text))
	for {
		if _, err := d.Token(); err == io.EOF {
			return
		} else if err != nil {
			t.Fatalf("%v in %.200s", err, text)
		}
	}
}

package daemon

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// fullDisk is a file system that reports a nearly full disk while full is set.
type fullDisk struct {
	vfs.FS
	full *atomic.Bool
}

func (d fullDisk) GetDiskUsage(path string) (vfs.DiskUsage, error) {
	if d.full.Load() {
		return vfs.DiskUsage{AvailBytes: 1 << 20, TotalBytes: 1 << 30}, nil
	}
	return vfs.DiskUsage{AvailBytes: 1 << 30, TotalBytes: 1 << 30}, nil
}

// metricValues returns a server's metrics. A key is the name followed by the label values, such as
// "raftbank_server_alarm lost_data". The value of a histogram is its number of samples.
func metricValues(t *testing.T, m *Monitor) map[string]float64 {
	t.Helper()
	r := prometheus.NewPedanticRegistry()
	r.MustRegister(m)
	families, err := r.Gather()
	require.NoError(t, err)
	all := map[string]float64{}
	for _, f := range families {
		for _, v := range f.Metric {
			name := f.GetName()
			for _, l := range v.Label {
				name += " " + l.GetValue()
			}
			all[name] = v.GetGauge().GetValue() + v.GetCounter().GetValue() + float64(v.GetHistogram().GetSampleCount())
		}
	}
	return all
}

// A running server must export every metric that the alerts and the docs name. Its metrics must
// also show a full disk and a stopped peer.
func TestMetricsMatchTheDocsAndShowFaults(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.monitors = map[shard.ServerID]*Monitor{}
	for _, s := range c.topology.Clusters[0].Servers {
		c.monitors[s.ID] = NewMonitor()
		c.start(s.ID)
	}
	leader := c.transfer(payment{id: 1, amount: 10})

	// A healthy leader reports its role, its disk and the transfer.
	var shown map[string]float64
	c.waitFor("the disk and the followers to be seen", func() (bool, string) {
		shown = metricValues(t, c.monitors[leader])
		clocks := 0
		for name := range shown {
			if strings.HasPrefix(name, "raftbank_server_clock_ahead_seconds ") {
				clocks++
			}
		}
		return clocks == 2 && shown["raftbank_server_disk_size_bytes"] > 0, ""
	})
	for name, want := range map[string]float64{
		"raftbank_server_serving": 1, "raftbank_server_leads": 1, "raftbank_server_has_leader": 1, "raftbank_server_alarm lost_data": 0,
		"raftbank_server_transfers_total intra committed ": 1, "raftbank_server_disk_free_bytes": 1 << 30, "raftbank_server_events_total transfers": 1,
		"raftbank_server_id_filter_limit_bytes": 128 << 20, "raftbank_server_id_filter_needed_bytes": 0,
	} {
		got, ok := shown[name]
		require.True(t, ok, name)
		require.Equal(t, want, got, name)
	}
	require.NotZero(t, shown["raftbank_server_log_write_seconds"])
	require.NotZero(t, shown["raftbank_server_commit_index"])

	// One full disk makes only its own server unready.
	c.running[leader].full.Store(true)
	c.waitFor("only the full server to be unready", func() (bool, string) {
		full, other := c.monitors[leader].Ready(), c.monitors[leader%3+1].Ready()
		return strings.Contains(fmt.Sprint(full), "MiB free") && other == nil, fmt.Sprint(full, other)
	})

	// When all disks are full, transfers are refused.
	for _, p := range c.running {
		p.full.Store(true)
	}
	next := uint16(0)
	c.waitFor("transfers to be refused", func() (bool, string) {
		record := ledger.Transfer{ID: ledger.TransferID{2, byte(next >> 8), byte(next)}, Debit: 1, Credit: 2, Amount: ledger.Units(1)}.Record()
		next++
		reply, err := c.ask(leader, &wire.TransferRequest{Records: []ledger.Record{record}})
		return err == nil && reply.Status == wire.StatusBusy && strings.Contains(reply.Text, "has only 1 of 1024 MiB free"), ""
	})
	c.waitFor("the alarm, while the server serves on", func() (bool, string) {
		v := metricValues(t, c.monitors[leader])
		return v["raftbank_server_alarm disk_nearly_full"] == 1 && v["raftbank_server_serving"] == 1, fmt.Sprint(v)
	})

	// A stopped follower is reported as unreachable.
	follower := leader%3 + 1
	c.wipe(follower)
	c.waitFor("the stopped follower to be unreachable", func() (bool, string) {
		v := metricValues(t, c.monitors[leader])
		maps.Copy(shown, v)
		return slices.ContainsFunc(slices.Collect(maps.Keys(v)), func(name string) bool {
			return strings.HasPrefix(name, "raftbank_server_peer_unreachable_seconds ") && strings.HasSuffix(name, " "+follower.String())
		}), fmt.Sprint(v)
	})

	// By now, the server has shown every metric that the docs name.
	for _, page := range []string{"docs/alerts.yml", "lab/alerts/alerts_test.yml", "docs/reference/metrics.md"} {
		text, err := os.ReadFile("../../../" + page)
		require.NoError(t, err)
		named := regexp.MustCompile(`raftbank_server_[a-z_]+`).FindAllString(string(text), -1)
		require.GreaterOrEqual(t, len(named), 8, "metrics in %s", page)
		for _, name := range named {
			name = strings.TrimSuffix(name, "_bucket")
			exported := slices.ContainsFunc(slices.Collect(maps.Keys(shown)), func(s string) bool {
				return s == name || strings.HasPrefix(s, name+" ")
			})
			require.True(t, exported, "%s names %s, which a running server does not have", page, name)
		}
	}
	wantDocumented(t, c.monitors[leader])
}

// wantDocumented checks that docs/reference/metrics.md has every metric of a server's registry, with its
// type, labels and help.
func wantDocumented(t *testing.T, m *Monitor) {
	t.Helper()
	page, err := os.ReadFile("../../../docs/reference/metrics.md")
	require.NoError(t, err)
	r := prometheus.NewPedanticRegistry()
	r.MustRegister(m)
	families, err := r.Gather()
	require.NoError(t, err)
	for _, f := range families {
		var labels []string
		for _, l := range f.Metric[0].Label {
			labels = append(labels, l.GetName())
		}
		row := fmt.Sprintf("| `%s` | %s | %s | %s |", f.GetName(), strings.ToLower(f.GetType().String()), strings.Join(labels, ", "), f.GetHelp())
		assert.True(t, strings.Contains(string(page), row), "docs/reference/metrics.md lacks the row %s", row)
	}
}

// The monitor of a server that does not respond reports that it is not ready and not serving.
func TestUnresponsiveServerIsNotReady(t *testing.T) {
	t.Parallel()
	m := NewMonitor()
	err := m.Ready()
	require.ErrorContains(t, err, "has not responded for 2s")
	v := metricValues(t, m)
	require.Len(t, v, 2)
	require.Zero(t, v["raftbank_server_serving"])
}

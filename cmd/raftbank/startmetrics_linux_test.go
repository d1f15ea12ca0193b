package main

import (
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

var prometheusPath = flag.String("prometheus", "", "the `PROGRAM` with which TestPrometheusWatchesStart runs, as in .ci/alerts")

// metricsAddrs returns free addresses for the client server and the three servers.
func metricsAddrs(t *testing.T) (addrs []string) {
	first, err := freeport.TakeRange(4)
	require.NoError(t, err)
	for i := range 4 {
		addrs = append(addrs, fmt.Sprint("127.0.0.1:", first+i))
	}
	return addrs
}

// awaitPage requests a page until it contains a text.
func awaitPage(t *testing.T, address, text string) {
	t.Helper()
	_, err := process.Await(wait, address+" has "+text, func() (bool, string) {
		r, err := http.Get(address)
		if err != nil {
			return false, err.Error()
		}
		defer func() { _ = r.Body.Close() }()
		page, _ := io.ReadAll(r.Body)
		return strings.Contains(string(page), text), string(page)
	})
	require.NoError(t, err)
}

func TestStartServesMetrics(t *testing.T) {
	n, port := newLocalNetwork(t)
	addrs := metricsAddrs(t)
	flags := []string{"--port", port, "--metrics", addrs[0], "--listen", "0.0.0.0"}

	// A port that cannot be used fails the start before it writes anything.
	l, err := net.Listen("tcp", addrs[2])
	require.NoError(t, err)
	n.want(2, append([]string{"start"}, flags...), "cannot serve metrics", addrs[2], "--metrics HOST:PORT")
	require.NoError(t, l.Close())
	n.want(2, []string{"start", "--metrics", "127.0.0.1:65533"}, "the port must be between 1 and 65532")
	require.NoDirExists(t, filepath.Join(n.dir, "raftbank-data"))

	// The ports need no token, although the bank is protected.
	s := n.startBank(flags...)
	require.Contains(t, s.output, "Metrics on http://"+addrs[0]+"/metrics")
	awaitPage(t, "http://"+addrs[0]+"/metrics", "raftbank_client_ready 1")
	for id := 1; id <= 3; id++ {
		awaitPage(t, "http://"+addrs[id]+"/metrics", fmt.Sprintf(`raftbank_server_serving{server="%d",shard="C1"} 1`, id))
	}
	s.stop(syscall.SIGTERM, 0)
}

// The variable is meant for other commands, and would open ports that need no token.
func TestStartIgnoresTheVariableOfMetrics(t *testing.T) {
	n, port := newLocalNetwork(t)
	start := n.command("start", "--port", port)
	start.Env = append(start.Env, "RAFTBANK_METRICS="+metricsAddrs(t)[0])
	s := n.awaitBanner(start)
	require.NotContains(t, s.output, "Metrics on")
	s.stop(syscall.SIGTERM, 0)
}

// The rules are those of docs/alerts.yml, without their waiting times.
func TestPrometheusWatchesStart(t *testing.T) {
	if *prometheusPath == "" {
		t.Skip("needs -prometheus")
	}
	n, port := newLocalNetwork(t)
	addrs := metricsAddrs(t)
	disk := n.startOnSmallDisk("--port", port, "--metrics", addrs[0])
	query := startPrometheus(t, addrs)
	const firing = `ALERTS{alertstate="firing", alertname=~"RaftbankServerDown|RaftbankDiskFillsUp|RaftbankDiskFullSoon"}`

	// A healthy bank has none of these alerts.
	awaitPage(t, query(`sum(up) == 4 and count(raftbank_server_disk_free_bytes) == 3 unless count(`+firing+`)`), `"4"`)

	// The disk fills up until a tenth is free.
	var space syscall.Statfs_t
	require.NoError(t, syscall.Statfs(disk, &space))
	filler := make([]byte, (space.Bavail-space.Blocks/10)*uint64(space.Bsize))
	require.NoError(t, os.WriteFile(filepath.Join(disk, "filler"), filler, 0o600))
	awaitPage(t, query(firing), "RaftbankDiskFillsUp")
	awaitPage(t, query(firing), "RaftbankDiskFullSoon")

	// A server that has lost its directory stays down.
	require.NoError(t, os.Rename(filepath.Join(disk, "data", "2"), filepath.Join(disk, "lost")))
	awaitPage(t, query(`ALERTS{alertstate="firing", alertname="RaftbankServerDown"}`), addrs[2])
}

// startOnSmallDisk starts the bank on a tmpfs in a mount namespace of its own. It returns a path by
// which this process reaches that disk.
func (n *network) startOnSmallDisk(flags ...string) (disk string) {
	require.NoError(n.t, os.Mkdir(filepath.Join(n.dir, "disk"), 0o700))
	start := n.command(append([]string{"start", "--data-dir", "disk/data"}, flags...)...)
	const mount = `mount -t tmpfs -o size=256m none disk && exec "$@"`
	cmd := exec.Command("unshare", append([]string{"--map-root-user", "--mount", "sh", "-c", mount, "sh"}, start.Args...)...)
	cmd.Dir, cmd.Env = start.Dir, start.Env
	n.awaitBanner(cmd)
	return fmt.Sprintf("/proc/%d/cwd/disk", cmd.Process.Pid)
}

// startPrometheus starts a Prometheus that scrapes the targets. query returns the URL of a query.
func startPrometheus(t *testing.T, targets []string) (query func(string) string) {
	dir := t.TempDir()
	rules, err := os.ReadFile("../../docs/alerts.yml")
	require.NoError(t, err)
	rules = regexp.MustCompile(`(?m)^ +for: .*\n`).ReplaceAll(rules, nil)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "alerts.yml"), rules, 0o600))
	config := fmt.Sprintf(`global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [alerts.yml]
scrape_configs: [{job_name: raftbank, static_configs: [{targets: ["%s"]}]}]
`, strings.Join(targets, `", "`))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(config), 0o600))

	ports, err := freeport.Take(1)
	require.NoError(t, err)
	addr := fmt.Sprint("127.0.0.1:", ports[0])
	p, err := process.Start(*prometheusPath, filepath.Join(dir, "log"), nil,
		"--config.file="+filepath.Join(dir, "prometheus.yml"), "--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address="+addr)
	require.NoError(t, err)
	t.Cleanup(p.Kill)
	return func(q string) string { return "http://" + addr + "/api/v1/query?query=" + url.QueryEscape(q) }
}

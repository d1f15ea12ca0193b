//go:build e2e

package e2e

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/process"
)

var (
	historyUnordered = flag.Bool("history.unordered", false, "BenchmarkMigration pays the history with --unordered")
	historyClusters  = flag.Int("history.clusters", 1, "clusters of the bank in BenchmarkMigration, up to 3")
)

// BenchmarkMigration measures the step of the import guide that pays the history.
func BenchmarkMigration(t *testing.B) {
	old := newOldSystem(t, *historyLines)
	m := newMigration(t, newEmptyBank(t, *historyClusters).Config, old.export())
	m.measure("account import")
	var flags []string
	if *historyUnordered {
		// A few lines overtake the ones that fund them, and are refused.
		flags = []string{"--unordered", "--fail-on-abort=false"}
	}
	took, peakKiB := m.measure("file-transfer", flags...)
	t.ReportMetric(float64(old.lines)/took.Seconds(), "lines/s")
	t.ReportMetric(float64(peakKiB)/1024, "MiB")
}

var peakMemory = regexp.MustCompile(`VmHWM:\s*(\d+)`)

// measure runs the script's first use of a command. It polls the peak memory, because the one that a
// process reports at its exit includes that of its parent.
func (m *migration) measure(command string, flags ...string) (took time.Duration, peakKiB int) {
	line := regexp.MustCompile(command + ` .*`).FindString(m.script)
	require.NotEmpty(m.t, line, "the guide's script has no %s", command)
	cmd := exec.Command(binary, slices.Concat(strings.Fields(line), flags, []string{"--config", m.config})...)
	cmd.Dir = m.dir
	p, err := process.StartCommand(cmd, filepath.Join(m.dir, "log"))
	require.NoError(m.t, err)
	defer p.Kill()
	took, err = process.Await(time.Hour, command, func() (bool, string) {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.Pid())) // the process may have ended
		if match := peakMemory.FindSubmatch(status); match != nil {
			peakKiB, _ = strconv.Atoi(string(match[1]))
		}
		return !p.Running(), ""
	})
	require.NoError(m.t, err)
	require.Zero(m.t, p.ExitCode(), p.Log())
	return took, peakKiB
}

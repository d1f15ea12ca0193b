package runcmd_test

import (
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/runcmd"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/clitest"
)

// takePort listens on a port until the test ends.
func takePort(t *testing.T) int {
	ports, err := freeport.Take(1)
	require.NoError(t, err)
	l, err := net.Listen("tcp", deploy.LocalAddr(ports[0]))
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return ports[0]
}

// lastCommand returns the arguments of the command on the last line of a text.
func lastCommand(t *testing.T, text string) []string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	words, err := shell.SplitWords(lines[len(lines)-1])
	require.NoError(t, err)
	require.Equal(t, "raftbank", words[0], text)
	return words[1:]
}

func TestStartAdvisesTheSameCommandOnFreePorts(t *testing.T) {
	taken, dir := strconv.Itoa(takePort(t)), filepath.Join(t.TempDir(), "my bank")
	flags := []string{"start", "--clusters", "1", "--data-dir", dir, "--decimals", "PTS=0", "--empty", "--plain-http=false"}

	// The first server's port and the HTTP port are both taken.
	code, _, errs := clitest.Run(nil, "", nil, append(flags, "--first-port", taken, "--port", taken)...)
	require.Equal(t, exit.Usage, code)
	require.NoDirExists(t, dir)

	// The advice keeps every other flag, and moves both.
	advice := lastCommand(t, errs)
	first, err := strconv.Atoi(advice[len(advice)-3])
	require.NoError(t, err)
	require.Equal(t, append(flags, "--first-port", strconv.Itoa(first), "--port", strconv.Itoa(first-1)), advice)
	require.NotEqual(t, taken, strconv.Itoa(first))
}

func TestFirstPortLeavesAGivenConfigurationAlone(t *testing.T) {
	file := clitest.NewFile(t, "bank.toml", config.Format(deploy.LocalBank(1)))
	code, _, errs := clitest.Run(nil, "", nil, "start", "--config", file, "--data-dir", t.TempDir(), "--first-port", "9101")
	require.Equal(t, exit.Usage, code)
	require.Contains(t, errs, "--first-port 9101 contradicts the configuration")
}

func TestFirstPortMustLeaveRoomForAllServers(t *testing.T) {
	for _, port := range []string{"0", "65528"} {
		code, _, errs := clitest.Run(nil, "", nil, "config", "--first-port", port)
		require.Equal(t, exit.Usage, code)
		require.Contains(t, errs, "must be between 1 and 65527")
	}
}

func TestServerAdvisesHowToMakeAConfiguration(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("ports.toml", nil, 0o600))
	a := &app.App{Topology: deploy.LocalBank(3)}
	require.NoError(t, runcmd.MovePorts(a, takePort(t)))
	steps := strings.Split(exit.From(runcmd.DefaultPortTaken(a, a.Topology.Servers()[0])).Err.Hint, "\n")

	// The advice does not overwrite a file.
	command, file, _ := strings.Cut(steps[2], " > ")
	require.Equal(t, "ports-2.toml", file)
	require.Equal(t, "  raftbank server 1 --config ports-2.toml", steps[3])

	// Its first command prints a configuration with other ports.
	args := lastCommand(t, command)
	code, out, _ := clitest.Run(nil, "", nil, args...)
	require.Equal(t, exit.OK, code)
	require.Contains(t, out, "127.0.0.1:"+args[2])
	require.NotContains(t, out, a.Topology.Servers()[0].Addr)
}

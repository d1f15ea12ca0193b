//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/process"
	"raftbank/lab/fixtures/transcript"
)

// TestREADME follows the README from top to bottom in one directory. It changes only the ports, and
// uses a program that is already built.
func TestREADME(t *testing.T) {
	root, err := filepath.Abs("../../..")
	require.NoError(t, err)
	page := filepath.Join(root, "README.md")
	text, err := os.ReadFile(page)
	require.NoError(t, err)
	v := &visitor{t: t, start: newDesk(t)}
	v.bash = v.start("exec bash", transcript.SyncBash)
	v.succeed(fmt.Sprintf("mkdir sdk && cp -rL %q sdk", filepath.Join(root, "sdk/python")))

	printed := ""
	for _, block := range regexp.MustCompile("(?s)```(\\w*)\n(.*?)```").FindAllStringSubmatch(string(text), -1) {
		switch language, code := block[1], block[2]; language {
		case "console":
			typeSteps(v.start, transcript.Read(t, page))
		case "sh":
			for line := range strings.Lines(code) {
				command, _, _ := strings.Cut(line, "#")
				v.run(strings.TrimSpace(command))
			}
		case "python":
			program := strings.Replace(code, ":9000", fmt.Sprint(":", v.httpPort), 1)
			for range 2 {
				printed += v.succeed("python <<'END'\n" + program + "END")
			}
		}
	}
	require.Equal(t, "5000\n5000\n", printed, "the program pays only once")
	v.stopAll()
}

// A visitor types the README's commands.
type visitor struct {
	t        *testing.T
	start    desk
	bash     *transcript.Terminal
	clients  []*transcript.Terminal
	httpPort int // of raftbank start
}

// run carries out one line of a sh block, as the text around it says.
func (v *visitor) run(command string) {
	switch {
	case command == "go test ./..." || command == "go install ./cmd/raftbank": // these have stages of their own
	case command == "go run ./cmd/raftbank demo":
		v.followTour()
	case command == "raftbank server 1 9001":
		v.succeed("for n in 1 2 3 4 5 6 7 8 9; do raftbank server $n 900$n >$n.log 2>&1 & done; raftbank status --wait")
	case strings.HasPrefix(command, "raftbank client"):
		shell := v.start("exec "+command, transcript.SyncRaftbank)
		v.clients = append(v.clients, shell)
		require.Contains(v.t, strings.Join(shell.Run("Transfer 1 1001 1"), "\n"), "COMMITTED")
	case strings.HasPrefix(command, "raftbank start"):
		v.stopAll()
		v.startBank(command)
	case strings.HasPrefix(command, "rm "):
		v.stopAll()
		v.succeed(command)
	default:
		v.succeed(command)
	}
}

// succeed runs a command in bash, requires exit code 0, and returns the output.
func (v *visitor) succeed(command string) string {
	v.t.Helper()
	out := strings.Join(v.bash.Run(command+"\necho exit code $?"), "\n")
	printed, succeeded := strings.CutSuffix(out, "exit code 0")
	require.True(v.t, succeeded, "%s:\n%s", command, out)
	return printed
}

// followTour watches the tour, and then types its suggestions in order.
func (v *visitor) followTour() {
	demo := v.start("exec raftbank demo --stop-on-error", transcript.SyncRaftbank)
	defer demo.Exit()
	tour := strings.Join(demo.Run(""), "\n")
	require.NotContains(v.t, tour, "FAILED")
	require.Regexp(v.t, `C1 .* commit +committed +1-3`, tour)
	require.Regexp(v.t, `C2 .* commit +committed +4-6`, tour)

	// The tour has three single transfers, and 988 valid lines in its file.
	const throughput = "transfers per second (991 answered"
	require.Contains(v.t, tour, throughput)
	require.Contains(v.t, strings.Join(demo.Run("Performance"), "\n"), throughput)

	// The address of Consensus comes first, and again where the tour ends.
	consensus := regexp.MustCompile(`http://\S+/#/consensus`).FindString(tour)
	require.NotEmpty(v.t, consensus, tour)
	require.Contains(v.t, tour, consensus+"\nTry:")

	_, suggestions, found := strings.Cut(tour, "Try:")
	require.True(v.t, found, tour)
	for _, line := range regexp.MustCompile(`\s{2,}`).Split(strings.TrimSpace(suggestions), -1) {
		demo.Run(line) // a failure ends the demo, which fails the test
	}
}

// startBank runs raftbank start in the background, and waits until it is ready.
func (v *visitor) startBank(command string) {
	// It needs four consecutive ports. Neither package freeport nor Linux hands out any above 61000.
	v.httpPort = 61000 + 4*(os.Getpid()%1000)
	v.succeed(fmt.Sprintf("touch start.log; RAFTBANK_CONFIG= %s --port %d --first-port %d >start.log 2>&1 &", command, v.httpPort, v.httpPort+1))
	_, err := process.Await(demoBound, command, func() (bool, string) {
		log := v.succeed("cat start.log")
		return strings.Contains(log, " is ready at "), log
	})
	require.NoError(v.t, err)
}

// stopAll ends the clients, and the processes in the background.
func (v *visitor) stopAll() {
	for _, shell := range v.clients {
		shell.Exit()
	}
	v.bash.Run("kill $(jobs -p); wait")
}

//go:build laptop

package laptop

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/process"
)

var program = flag.String("program", "", "the raftbank to test (default: build it)")

// bound is generous, so that a test fails if a command hangs but not if the machine is busy.
const bound = 5 * time.Minute

// moneyIsThere ends the output of Check if the bank is sound.
const moneyIsThere = "all  30,000  none lost, none added"

func TestMain(m *testing.M) {
	flag.Parse()
	if err := runTests(m); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func runTests(m *testing.M) error {
	if *program == "" {
		dir, err := os.MkdirTemp("", "laptop-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		if *program, err = process.Build(dir, "raftbank"); err != nil {
			return err
		}
	}
	m.Run()
	return nil
}

// desk is a user's directory, with the default bank configured on free ports.
type desk struct {
	*process.Bank
	t *testing.T
}

func newDesk(t *testing.T) desk {
	dir := filepath.Join(t.TempDir(), "Zoë's documents")
	require.NoError(t, os.Mkdir(dir, 0o700))
	b, err := process.NewBank(*program, dir, nil)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, b.Close()) })
	return desk{b, t}
}

// command prepares a run of raftbank that prints as it does on a terminal.
func (d desk) command(args ...string) *exec.Cmd {
	cmd := exec.Command(*program, args...)
	cmd.Dir = d.Dir
	cmd.Env = append(process.CleanEnviron(), "RAFTBANK_CONFIG="+d.Config, "RAFTBANK_OUTPUT=table")
	return cmd
}

// run runs raftbank, and returns all that it printed.
func (d desk) run(wantCode int, args ...string) string {
	d.t.Helper()
	cmd := d.command(args...)
	out, _ := cmd.CombinedOutput()
	require.Equal(d.t, wantCode, cmd.ProcessState.ExitCode(), "%v printed:\n%s", args, out)
	return string(out)
}

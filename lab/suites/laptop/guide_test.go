//go:build laptop

package laptop

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/process"
	"raftbank/lab/fixtures/transcript"
)

// TestNineServerGuide types the guide's commands, and compares their output with the page. It does in
// Go what the page does with sh, which Windows lacks.
func TestNineServerGuide(t *testing.T) {
	d := newDesk(t)
	var shell *transcript.Terminal
	for _, s := range transcript.Read(t, "../../../docs/guide/nine-server-bank.md") {
		args := strings.Fields(s.Line)[1:]
		switch {
		case s.OpensShell():
			cmd := d.command(args...)
			cmd.Env = append(cmd.Env, fmt.Sprint("RAFTBANK_PORT=", d.Ports[0]))
			shell = transcript.Start(t, cmd, transcript.SyncRaftbank)
			shell.Check(transcript.Step{Want: s.Want})
		case s.Line == "exit":
			shell.Exit()
		case s.Prompt == ">":
			shell.Check(s)
		case strings.HasPrefix(s.Line, "raftbank "):
			d.wantShown(s)
		case strings.HasPrefix(s.Line, "for n in"):
			require.NoError(t, d.Start(d.All()...))
		case strings.HasPrefix(s.Line, "printf"):
			text := strings.ReplaceAll(strings.Trim(args[0], "'"), `\n`, "\r\n")
			require.NoError(t, os.WriteFile(filepath.Join(d.Dir, args[2]), []byte(text), 0o600))
		case strings.HasPrefix(s.Line, "cat first.txt"):
			d.raceTwoClients()
		case strings.HasPrefix(s.Line, "kill -9"):
			require.NoError(t, d.Kill(1))
		default:
			require.Regexp(t, `^(echo 'Transfer 30|kill )`, s.Line, "the page has a new kind of command")
		}
	}
}

// wantShown runs a command until it prints what the page shows, because a replica may lag. Only a
// balance is read again.
func (d desk) wantShown(s transcript.Step) {
	args := strings.Fields(s.Line)[1:]
	var got []string
	_, _ = process.Await(bound, s.Line, func() (bool, string) { // a timeout is reported below
		got = strings.Split(strings.TrimSuffix(d.run(0, append(args, "--quiet")...), "\n"), "\n")
		return transcript.Matches(s.Want, got) || args[0] != "balance", ""
	})
	require.True(d.t, transcript.Matches(s.Want, got), "%s printed %q", s.Line, got)
}

// raceTwoClients lets two clients spend the same balance at once.
func (d desk) raceTwoClients() {
	var outputs [2][]byte
	var clients sync.WaitGroup
	for i, line := range []string{"Transfer 30 31 10", "Transfer 30 2030 10"} {
		cmd := d.command("client", "--port", fmt.Sprint(d.Ports[i]))
		cmd.Stdin = strings.NewReader(line)
		clients.Go(func() { outputs[i], _ = cmd.CombinedOutput() })
	}
	clients.Wait()
	both := string(outputs[0]) + string(outputs[1])
	require.Equal(d.t, 1, strings.Count(both, "COMMITTED"), both)
	require.Equal(d.t, 1, strings.Count(both, "ABORTED"), both)
}

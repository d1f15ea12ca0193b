//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"raftbank/lab/fixtures/process"
	"raftbank/lab/fixtures/transcript"
)

// TestTranscripts types the commands in the console blocks of the nine-server guide, and compares the
// output. With -v it prints the output, from which the page can be updated.
func TestTranscripts(t *testing.T) {
	typeSteps(newDesk(t), transcript.Read(t, "../../../docs/guide/nine-server-bank.md"))
}

// typeSteps types a transcript in a new terminal.
func typeSteps(start desk, steps []transcript.Step) {
	bash := start("exec bash", transcript.SyncBash)
	var shell *transcript.Terminal
	for _, s := range steps {
		switch {
		case s.OpensShell():
			shell = start("exec "+strings.Replace(s.Line, "go run ./cmd/raftbank", "raftbank", 1), transcript.SyncRaftbank)
			shell.Check(transcript.Step{Want: s.Want})
		case s.Prompt == "$":
			bash.Check(s)
		case s.Line == "exit":
			shell.Exit()
		default:
			shell.Check(s)
		}
	}
}

// portWrapper is the raftbank that the pages' commands find. It replaces the default ports by free
// ones, and lets background servers end with the test even if it is killed.
const portWrapper = `#!/bin/bash
case "$*" in
  server*) [ "$3" = "900$2" ] && exec %[1]q server "$2" --exit-with-stdin <%[2]q ;;
  client*--second) exec %[1]q "${@:1:$#-1}" --port %[4]d ;;
  client*) exec %[1]q "$@" --port %[3]d ;;
  *) exec %[1]q "$@" ;;
esac
`

// A desk starts terminals in one directory. sync is a command of the program in that terminal that
// prints one recognizable line.
type desk func(command, sync string) *transcript.Terminal

// newDesk returns a desk with an empty directory.
func newDesk(t *testing.T) desk {
	files, err := process.NewBank(binary, t.TempDir(), nil)
	b := &bank{files, t}
	b.must(err)
	t.Cleanup(func() { b.must(b.Close()) })
	lifeline := filepath.Join(b.Dir, "lifeline")
	b.must(syscall.Mkfifo(lifeline, 0o600))
	held, err := os.OpenFile(lifeline, os.O_RDWR, 0)
	b.must(err)
	t.Cleanup(func() { b.must(held.Close()) })
	wrapper := b.write("raftbank", fmt.Sprintf(portWrapper, binary, lifeline, b.Ports[0], b.Ports[1]))
	b.must(os.Chmod(wrapper, 0o700))
	dir := t.TempDir()
	return func(command, sync string) *transcript.Terminal {
		cmd := exec.Command("bash", "-c", command)
		cmd.Dir = dir
		cmd.Env = append(process.CleanEnviron(), "PATH="+b.Dir+":"+os.Getenv("PATH"),
			"RAFTBANK_CONFIG="+b.Config, "RAFTBANK_OUTPUT=table", "TMPDIR="+dir)
		return transcript.Start(t, cmd, sync)
	}
}

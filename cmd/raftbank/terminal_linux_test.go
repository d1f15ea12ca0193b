package main

import (
	"bufio"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

// TestDemoEndsWithItsTerminal closes the terminal while the servers start, and at the prompt. In
// both cases the demo must exit and remove its temporary directory.
func TestDemoEndsWithItsTerminal(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	for _, until := range []string{"RAFTBANK_CONFIG=", "raftbank> "} {
		user, program, err := process.Terminal()
		if err != nil {
			t.Skip(err)
		}
		dir := t.TempDir()
		cmd := exec.Command(os.Args[0], "demo", "--acts=false")
		cmd.Env = append(os.Environ(), asProgram+"=1", "TMPDIR="+dir, "HOME="+t.TempDir(), "XDG_CACHE_HOME=", "TERM=xterm")
		process.OnTerminal(cmd, program)
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		_ = program.Close()
		late := time.AfterFunc(wait, func() { _ = cmd.Process.Kill() })
		var said strings.Builder
		for in := bufio.NewReader(user); !strings.Contains(said.String(), until); {
			b, err := in.ReadByte()
			if err != nil {
				t.Fatalf("the demo ended: %v\n%s", err, said.String())
			}
			said.WriteByte(b)
		}
		_ = user.Close()
		_ = cmd.Wait() // the exit status does not matter
		if !late.Stop() {
			t.Errorf("the demo kept running after its terminal was closed at %q", until)
		}
		if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
			t.Errorf("closed at %q, the demo left %v %v", until, left, err)
		}
	}
}

//go:build unix

package supervisor

import (
	"bufio"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

const helperEnv = "CLI_TEST_HELPER"

// TestHelperProcess is not a test. The other tests run it as their child process.
func TestHelperProcess(t *testing.T) {
	switch os.Getenv(helperEnv) {
	case "":
		t.Skip("only as a child")
	case "server": // ends with its pipe, like a server of the demo
		_, _ = io.Copy(io.Discard, os.Stdin)
		os.Exit(0)
	case "demo": // starts two servers, pauses one, prints their ids, and waits to be killed
		s := helperSupervisor(os.Getenv("CLI_TEST_DIR"))
		for n := 1; n <= 2; n++ {
			if err := s.Start(n); err != nil {
				panic(err)
			}
		}
		if err := s.Pause(2); err != nil {
			panic(err)
		}
		println(s.children[1].cmd.Process.Pid, s.children[2].cmd.Process.Pid)
		select {}
	}
}

func helperSupervisor(dir string) *Supervisor {
	return &Supervisor{
		Executable: os.Args[0],
		Args:       func(int) []string { return []string{"-test.run=^TestHelperProcess$"} },
		Env:        append(EnvironWithout(os.Environ(), helperEnv), helperEnv+"=server"),
		LogDir:     dir,
	}
}

func TestSupervisor(t *testing.T) {
	s := helperSupervisor(t.TempDir())
	defer s.StopAll()
	for n := 1; n <= 3; n++ {
		if err := s.Start(n); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Start(1); err == nil {
		t.Error("server 1 was started twice")
	}
	if err := s.Kill(1); err != nil || s.Running(1) {
		t.Errorf("kill: %v, serving %v; want no error and not serving", err, s.Running(1))
	}
	if err := s.Kill(1); !errors.Is(err, errNotRunning) {
		t.Errorf("second kill: %v, want errNotRunning", err)
	}
	if err := s.Start(1); err != nil || !s.Running(1) {
		t.Errorf("restart: %v, serving %v; want no error and serving", err, s.Running(1))
	}
	if err := s.Pause(2); err != nil || s.Running(2) {
		t.Errorf("pause: %v, serving %v; want no error and not serving", err, s.Running(2))
	}
	if err := s.Pause(2); err == nil {
		t.Error("paused twice")
	}
	if err := s.Resume(2); err != nil || !s.Running(2) {
		t.Errorf("resume: %v, serving %v; want no error and serving", err, s.Running(2))
	}
	if err := s.Resume(2); err == nil {
		t.Error("resumed twice")
	}
	if err := s.Pause(3); err != nil {
		t.Error(err)
	}
	s.StopAll() // a paused one too
	for n := 1; n <= 3; n++ {
		if s.Running(n) {
			t.Errorf("server %d outlives stopAll", n)
		}
	}
}

// A kill -9 of the parent leaves no server, not even a paused one.
func TestChildrenEndWithTheirParent(t *testing.T) {
	cmd := exec.Command(os.Args[0], "-test.run=^TestHelperProcess$")
	cmd.Env = append(os.Environ(), helperEnv+"=demo", "CLI_TEST_DIR="+t.TempDir())
	out, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatalf("cannot read the process ids from %q: %v", line, err)
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait()
	for word := range strings.FieldsSeq(line) {
		pid, err := strconv.Atoi(word)
		if err != nil {
			t.Fatalf("cannot read the process ids from %q: %v", line, err)
		}
		deadline := time.Now().Add(10 * time.Second)
		tick := time.NewTicker(10 * time.Millisecond)
		for !processEnded(pid) {
			<-tick.C
			if time.Now().After(deadline) {
				t.Fatalf("process %d outlives its parent", pid)
			}
		}
		tick.Stop()
	}
}

// processEnded reports whether a process is gone, or a zombie whose parent has not noticed.
func processEnded(pid int) bool {
	p, err := os.FindProcess(pid)
	if err != nil || p.Signal(syscall.Signal(0)) != nil {
		return true
	}
	stat, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "stat"))
	return err == nil && strings.Contains(string(stat), ") Z ")
}

func TestEnvironWithout(t *testing.T) {
	if got := EnvironWithout([]string{"A=1", "RAFTBANK_X=2"}, "RAFTBANK_"); !slices.Equal(got, []string{"A=1"}) {
		t.Errorf("got %q, want only A=1", got)
	}
}

func TestSupervisorReportsTheExit(t *testing.T) {
	s := &Supervisor{Executable: "/bin/sh", LogDir: t.TempDir(), Args: func(int) []string { return []string{"-c", "echo last; read x; kill -9 $$"} }}
	if how, _ := s.Ended(1); how != "" {
		t.Error("a server that was never started has ended")
	}
	if err := s.Start(1); err != nil {
		t.Skip(err) // no shell here
	}
	if how, _ := s.Ended(1); how != "" {
		t.Error("a server that runs has ended")
	}
	c, err := s.child(1)
	if err != nil {
		t.Fatal(err)
	}
	s.StopAll()
	<-c.done
	if how, at := s.Ended(1); at.IsZero() || !strings.Contains(how, "killed") {
		t.Errorf("Ended returned %q at %s; want killed, with a time", how, at)
	}
}

package supervisor

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"raftbank/internal/support/platform"
)

// stopWait is how long a child may take to exit after its pipe is closed, before it is killed.
const stopWait = 3 * time.Second

// Supervisor runs servers as child processes. A child's standard input is a pipe, and the child
// exits when that closes, so no child outlives this process. Each child has its own process group,
// so Ctrl-C on the terminal does not reach it. Set the exported fields before the first Start.
type Supervisor struct {
	Executable string
	// Args returns the arguments of server n.
	Args func(n int) []string
	// Env is the children's environment.
	Env []string
	// LogDir is the directory for the children's output.
	LogDir string
	// Output, if set, returns where a new process of server n prints, instead of a file in LogDir.
	Output func(n int) (stdout, stderr io.Writer)

	mu sync.Mutex // guards starts and children
	// starts passes work to the thread that creates the children. Linux signals a child when the
	// thread that created it ends, so that thread has to outlive all children.
	starts chan func()
	// children has the latest process of each server.
	children map[int]*child
}

// State is the state of a server's process.
type State int

// The states of a process.
const (
	Running State = iota
	Dead          // exited, or never started
	Paused
)

// child is one process of a server.
type child struct {
	cmd      *exec.Cmd
	pipe     io.Closer
	paused   bool          // guarded by Supervisor.mu
	exitedAt time.Time     // set before done is closed
	done     chan struct{} // closed when the process has ended
}

func (c *child) hasExited() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

var errNotRunning = errors.New("is not running")

// Start starts server n. It fails if the server is already running.
func (s *Supervisor) Start(n int) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c := s.children[n]; c != nil && !c.hasExited() {
		return fmt.Errorf("server %d is running", n)
	}
	cmd := exec.Command(s.Executable, s.Args(n)...)
	cmd.Env = s.Env
	if s.Output != nil {
		cmd.Stdout, cmd.Stderr = s.Output(n)
	} else {
		log, err := os.OpenFile(LogPath(s.LogDir, n), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			return fmt.Errorf("log of server %d: %w", n, err)
		}
		defer func() { _ = log.Close() }() // the child has its own handle
		cmd.Stdout, cmd.Stderr = log, log
	}
	cmd.SysProcAttr = platform.Supervised()
	pipe, err := cmd.StdinPipe()
	if err != nil {
		return fmt.Errorf("pipe to server %d: %w", n, err)
	}
	if err := s.onOwnThread(cmd.Start); err != nil {
		_ = pipe.Close()
		return fmt.Errorf("start server %d: %w", n, err)
	}
	c := &child{cmd: cmd, pipe: pipe, done: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // the exit status is in ProcessState
		c.exitedAt = time.Now()
		close(c.done)
	}()
	if s.children == nil {
		s.children = map[int]*child{}
	}
	s.children[n] = c
	return nil
}

// onOwnThread calls start on the supervisor's thread. The caller holds mu.
func (s *Supervisor) onOwnThread(start func() error) error {
	if s.starts == nil {
		s.starts = make(chan func())
		go func(starts <-chan func()) {
			runtime.LockOSThread() // never unlocked: the thread ends with the goroutine
			for f := range starts {
				f()
			}
		}(s.starts)
	}
	result := make(chan error)
	s.starts <- func() { result <- start() }
	return <-result
}

// Kill kills server n and waits until it has exited.
func (s *Supervisor) Kill(n int) error {
	c, err := s.child(n)
	if err != nil {
		return err
	}
	if err := c.cmd.Process.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("kill server %d: %w", n, err)
	}
	<-c.done
	_ = c.pipe.Close()
	return nil
}

// Pause suspends server n.
func (s *Supervisor) Pause(n int) error { return s.signal(n, true) }

// Resume continues a paused server.
func (s *Supervisor) Resume(n int) error { return s.signal(n, false) }

func (s *Supervisor) signal(n int, pause bool) error {
	c, err := s.child(n)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.paused == pause {
		return fmt.Errorf("server %d is %s", n, map[bool]string{true: "already paused", false: "not paused"}[pause])
	}
	send := platform.Resume
	if pause {
		send = platform.Pause
	}
	if err := send(c.cmd.Process); err != nil {
		return fmt.Errorf("server %d: %w", n, err)
	}
	c.paused = pause
	return nil
}

// child returns the running process of server n.
func (s *Supervisor) child(n int) (*child, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.children[n]
	if c == nil || c.hasExited() {
		return nil, fmt.Errorf("server %d %w", n, errNotRunning)
	}
	return c, nil
}

// State returns the state of server n.
func (s *Supervisor) State(n int) State {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch c := s.children[n]; {
	case c == nil || c.hasExited():
		return Dead
	case c.paused:
		return Paused
	}
	return Running
}

// Ended returns how and when the latest process of server n exited. how is empty if the process is
// still running or was never started.
func (s *Supervisor) Ended(n int) (how string, at time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c := s.children[n]; c != nil && c.hasExited() {
		return c.cmd.ProcessState.String(), c.exitedAt
	}
	return "", time.Time{}
}

// exited returns a channel that is closed when the latest process of server n has ended. The server
// must have been started.
func (s *Supervisor) exited(n int) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.children[n].done
}

// Running reports whether server n is running and not paused.
func (s *Supervisor) Running(n int) bool { return s.State(n) == Running }

// StopAll stops every server and waits for it. A server that does not exit in time is killed.
func (s *Supervisor) StopAll() {
	s.mu.Lock()
	running := make([]*child, 0, len(s.children))
	for _, c := range s.children {
		if c.paused && !c.hasExited() {
			_ = platform.Resume(c.cmd.Process) // killed below if this failed
		}
		_ = c.pipe.Close()
		running = append(running, c)
	}
	s.mu.Unlock()
	late := time.AfterFunc(stopWait, func() {
		for _, c := range running {
			_ = c.cmd.Process.Kill() // fails if it has already exited
		}
	})
	defer late.Stop()
	for _, c := range running {
		<-c.done
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.starts != nil {
		close(s.starts)
		s.starts = nil
	}
}

// LogPath returns the file that has the output of server n, if dir is the LogDir.
func LogPath(dir string, n int) string {
	return filepath.Join(dir, fmt.Sprintf("server-%d.log", n))
}

// LogTail returns the last lines of server n's log file.
func (s *Supervisor) LogTail(n, lines int) string {
	b, err := os.ReadFile(LogPath(s.LogDir, n))
	if err != nil {
		return err.Error()
	}
	all := strings.Split(strings.TrimSpace(string(b)), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}

// EnvironWithout returns an environment without the variables that begin with prefix.
func EnvironWithout(environ []string, prefix string) []string {
	return slices.DeleteFunc(slices.Clone(environ), func(v string) bool { return strings.HasPrefix(v, prefix) })
}

// PID returns the process id of server n, and false if the server is dead.
func (s *Supervisor) PID(n int) (int, bool) {
	c, err := s.child(n)
	if err != nil {
		return 0, false
	}
	return c.cmd.Process.Pid, true
}

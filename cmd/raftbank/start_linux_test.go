package main

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
	"raftbank/lab/fixtures/skip"
)

// started is a running raftbank start.
type started struct {
	n      *network
	cmd    *exec.Cmd
	lines  chan string // lines of stdout and stderr; closed when the output ends
	output string      // the lines read so far
}

// newLocalNetwork returns a bank on loopback addresses and a free port for HTTP.
func newLocalNetwork(t *testing.T) (n *network, port string) {
	n = newNetwork(t)
	n.useLoopback()
	ports, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	return n, strconv.Itoa(ports[0])
}

// startBank runs raftbank start without standard input and waits for its banner.
func (n *network) startBank(flags ...string) *started {
	n.t.Helper()
	return n.awaitBanner(n.command(append([]string{"start"}, flags...)...))
}

// awaitBanner is startBank for a prepared command.
func (n *network) awaitBanner(cmd *exec.Cmd) *started {
	n.t.Helper()
	s := &started{n: n, cmd: cmd, lines: make(chan string, 1000)}
	r, w, err := os.Pipe()
	if err != nil {
		n.t.Fatal(err)
	}
	s.cmd.Stdout, s.cmd.Stderr = w, w
	if err := s.cmd.Start(); err != nil {
		n.t.Fatal(err)
	}
	_ = w.Close()
	n.t.Cleanup(func() { _ = s.cmd.Process.Kill(); _ = s.cmd.Wait(); _ = r.Close() })
	go func() {
		defer close(s.lines)
		for lines := bufio.NewScanner(r); lines.Scan(); {
			s.lines <- lines.Text()
		}
	}()
	s.await("Press Ctrl-C to stop.")
	return s
}

// await reads the output up to a line that contains text.
func (s *started) await(text string) {
	s.n.t.Helper()
	for timeout := time.After(wait); ; {
		select {
		case line, open := <-s.lines:
			if !open {
				s.n.t.Fatalf("start ended without printing %q:\n%s", text, s.output)
			}
			s.output += line + "\n"
			if strings.Contains(line, text) {
				return
			}
		case <-timeout:
			s.n.t.Fatalf("start did not print %q:\n%s", text, s.output)
		}
	}
}

// paste runs the command that the banner prints under a heading, and checks its output.
func (s *started) paste(heading, want string) {
	s.n.t.Helper()
	if _, err := exec.LookPath("curl"); err != nil {
		s.n.t.Skip(err)
	}
	m := regexp.MustCompile(heading + `:\n((?:  .*\n)+)`).FindStringSubmatch(s.output)
	if m == nil {
		s.n.t.Fatalf("no command under %q:\n%s", heading, s.output)
	}
	cmd := exec.CommandContext(s.n.t.Context(), "sh", "-c", m[1])
	cmd.Dir, cmd.Env = s.n.dir, append(os.Environ(), "no_proxy=127.0.0.1")
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
		s.n.t.Fatalf("%s: %v, want %s in:\n%s", m[1], err, want, out)
	}
}

// servers returns the process ids of the three servers.
func (s *started) servers() (pids []int) {
	s.n.t.Helper()
	all, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range all {
		pid, _ := strconv.Atoi(filepath.Base(dir))
		if _, parent := processState(pid); parent == s.cmd.Process.Pid {
			pids = append(pids, pid)
		}
	}
	if len(pids) != 3 {
		s.n.t.Fatalf("start has the children %v, want 3", pids)
	}
	return pids
}

// processState returns the state letter and the parent of a process, or "" if there is none.
func processState(pid int) (state string, parent int) {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	_, _ = fmt.Sscan(string(stat[strings.LastIndexByte(string(stat), ')')+1:]), &state, &parent)
	return state, parent
}

// stop sends a signal and checks the exit code, and that no server is left.
func (s *started) stop(signal syscall.Signal, code int) {
	s.n.t.Helper()
	pids := s.servers()
	if err := s.cmd.Process.Signal(signal); err != nil {
		s.n.t.Fatal(err)
	}
	s.wantExit(code)

	// start waits for its servers, unless it is killed. Then they need a moment to notice.
	var bound time.Duration
	if signal == syscall.SIGKILL {
		bound = wait
	}
	for _, pid := range pids {
		_, err := process.Await(bound, "the server ends", func() (bool, string) {
			state, _ := processState(pid)
			return state == "" || state == "Z", state
		})
		require.NoError(s.n.t, err, "server process %d outlives start", pid)
	}
}

func (s *started) wantExit(code int) {
	s.n.t.Helper()
	defer time.AfterFunc(wait, func() { _ = s.cmd.Process.Kill() }).Stop()
	_ = s.cmd.Wait()
	if s.cmd.ProcessState.ExitCode() != code {
		s.n.t.Fatalf("start ended with %v, want exit code %d:\n%s", s.cmd.ProcessState, code, s.output)
	}
}

// TestStartKeepsItsData checks that a bank's data survives restarts, and that "raftbank start" and
// "raftbank server" can take turns running the same bank.
func TestStartKeepsItsData(t *testing.T) {
	n, port := newLocalNetwork(t)
	s := n.startBank("--port", port)
	s.paste("Make a payment", `"status":"committed"`)
	n.want(2, []string{"start", "--port", port}, "data directory raftbank-data is in use by another raftbank start")
	s.stop(syscall.SIGTERM, 0)

	n.startAll()
	n.wantTransfer()
	n.want(2, []string{"start", "--port", port}, "of server 1 is already in use")
	for id := range n.servers {
		n.kill(id)
	}

	n.want(2, []string{"start", "--port", port, "--listen", "0.0.0.0"}, "the bank in raftbank-data is open", `"open = true"`)
	n.token = "a token of another bank is ignored"
	s = n.startBank("--port", port)
	s.paste("Read an account", `"balance":"8"`)
	if strings.Contains(s.output, "Make a payment") {
		t.Errorf("the banner suggests a payment in an existing bank:\n%s", s.output)
	}
	s.stop(syscall.SIGINT, 0)
	n.startBank("--port", port).stop(syscall.SIGKILL, -1)
}

func TestStartBeyondLoopbackIsProtected(t *testing.T) {
	skip.Slow(t)
	n, port := newLocalNetwork(t)
	s := n.startBank("--port", port, "--listen", "0.0.0.0", "--data-dir", "my bank")
	file := filepath.Join(n.dir, "my bank", "admin.token")
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("the first token: %v, %v", info, err)
	}
	token, err := os.ReadFile(file)
	if err != nil || strings.Contains(s.output, strings.TrimSpace(string(token))) {
		t.Fatalf("the token is unreadable (%v) or was printed:\n%s", err, s.output)
	}
	s.paste("Make a payment", `"status":"committed"`)
	n.want(6, []string{"balance", "1"}, "not authorised")
	s.stop(syscall.SIGTERM, 0)

	// The bank stays protected on loopback, and the first token stays valid.
	s = n.startBank("--port", port, "--data-dir", "my bank", "--plain-http")
	s.paste("Read an account", `"balance":"9"`)
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	s.paste("Read an account", `"status":401`)
	s.stop(syscall.SIGTERM, 0)

	s = n.startBank("--port", port, "--data-dir", "my bank")
	if _, err := os.Stat(file); err == nil || !strings.Contains(s.output, "raftbank token create") {
		t.Errorf("a deleted token came back, or the banner does not say how to create one:\n%s", s.output)
	}
}

func TestStartRestartsServers(t *testing.T) {
	n, port := newLocalNetwork(t)
	s := n.startBank("--port", port)
	for _, pid := range s.servers() {
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
	}
	for range 3 {
		s.await("exited unexpectedly (signal: killed)")
	}
	n.wantTransfer()

	// Without their data the servers must not come back as a new bank.
	data := filepath.Join(n.dir, "raftbank-data")
	if err := os.Rename(data, data+".away"); err != nil {
		t.Fatal(err)
	}
	s.await("stopping, because cluster C1 has lost its majority: data directory raftbank-data/")
	s.wantExit(1)
	if _, err := os.Stat(data); err == nil {
		t.Error("the data directory was created again")
	}
}

func TestStartReportsWhyItCannotRun(t *testing.T) {
	n, port := newLocalNetwork(t)
	data := filepath.Join(n.dir, "raftbank-data")
	l, err := net.Listen("tcp", "127.0.0.1:"+port)
	if err != nil {
		t.Fatal(err)
	}
	n.want(2, []string{"start", "--port", port}, "HTTP port "+port+" is already in use", "--port N")
	_ = l.Close()
	n.want(2, []string{"start", "--port", "0"}, "--port must be between 1 and 65535")
	n.want(2, []string{"start", "--port", port, "--data-dir", "bank.toml"}, "cannot use data directory bank.toml")
	if _, err := os.Stat(data); err == nil {
		t.Error("a failed start left a data directory")
	}

	// One server refuses its directory, though the other two would be a majority.
	n.startBank("--port", port).stop(syscall.SIGTERM, 0)
	if err := os.RemoveAll(filepath.Join(data, "3")); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(filepath.Join(data, "3"), os.DirFS(filepath.Join(data, "2"))); err != nil {
		t.Fatal(err)
	}
	code, own := n.run("server", "3")
	_, own, _ = strings.Cut(own, "raftbank: ")
	if code != 2 || own == "" {
		t.Fatalf("server 3 exits with %d: %s", code, own)
	}
	n.want(2, []string{"start", "--port", port}, own)
}

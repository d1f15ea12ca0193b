//go:build kube && linux

package kube

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

const (
	// imageVariable passes the old and the new image archive to the process that runs the tests.
	imageVariable = "KUBE_TEST_IMAGES"
	// stepBound is how long any one step may take, also on a busy machine.
	stepBound = 5 * time.Minute
)

// TestMain plays one of three roles: it creates the namespaces, runs the tests in them, or becomes
// a container.
func TestMain(m *testing.M) {
	var err error
	switch {
	case os.Args[0] == launcher:
		err = launchContainer(os.Args[1])
	case os.Getpid() == 1 && os.Getenv(imageVariable) != "":
		os.Exit(m.Run())
	default:
		flag.Parse()
		err = runInNamespaces()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "kube:", err)
		os.Exit(1)
	}
}

// runInNamespaces builds the images, which needs the network, and then runs this program again as
// the first process of new namespaces. Every process, mount and link of the test ends with it.
func runInNamespaces() error {
	dir, err := os.MkdirTemp("", "kube")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	images, err := buildImages(dir)
	if err != nil {
		return err
	}
	const setUp = `mount -t tmpfs -o mode=755 tmpfs /run
		ip link set lo up
		ip link add pods address 02:00:00:00:00:01 type bridge
		ip addr add ` + nodeAddress + `/16 dev pods
		ip link set pods up
		exec "$@"`
	cmd := exec.Command("unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child", "sh", "-euc", setUp, "sh")
	cmd.Args = append(cmd.Args, os.Args...)
	// Nothing of the user's own Kubernetes, Helm or proxy settings is passed on.
	cmd.Env = []string{
		imageVariable + "=" + strings.Join(images, ":"), "PATH=" + os.Getenv("PATH"),
		"HOME=/run", "TMPDIR=/run", "KUBECONFIG=" + kubeconfig,
	}
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	runtime.LockOSThread() // Pdeathsig is tied to this thread
	return cmd.Run()
}

// run runs a program. Its error includes the output.
func run(program string, args ...string) error {
	out, err := exec.Command(program, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s %s: %w: %s", program, strings.Join(args, " "), err, out)
	}
	return nil
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// await repeats a check until it returns no error.
func await(t *testing.T, what string, check func() error) {
	t.Helper()
	tick := time.Tick(200 * time.Millisecond)
	_, err := process.Await(stepBound, what, func() (bool, string) {
		err := check()
		if err == nil {
			return true, ""
		}
		if t.Failed() {
			t.Fatalf("%s: %v", what, err)
		}
		<-tick
		return false, err.Error()
	})
	must(t, err)
}

// tail returns the last lines of a log file.
func tail(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	lines := strings.SplitAfter(string(text), "\n")
	return strings.Join(lines[max(0, len(lines)-12):], "")
}

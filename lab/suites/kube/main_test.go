//go:build kube && linux

package kube

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

const (
	clusterScript = "testdata/cluster.sh"
	// hostAddress is the address at which pods reach the tests.
	hostAddress = "198.18.0.1"
	// stepBound is how long any one step may take, also on a busy machine.
	stepBound = 10 * time.Minute
)

var inCluster = flag.Bool("in-cluster", false, "set by the test program when it runs itself in the cluster")

func TestMain(m *testing.M) {
	flag.Parse()
	if *inCluster {
		os.Exit(m.Run())
	}
	if err := runInCluster(); err != nil {
		fmt.Fprintln(os.Stderr, "kube:", err)
		os.Exit(1)
	}
}

// runInCluster builds what needs the network, and then runs this program again in a new cluster.
func runInCluster() error {
	dir, err := os.MkdirTemp("", "kube")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if err := buildReleases(dir); err != nil {
		return err
	}
	cmd := exec.Command(clusterScript, "run", dir, os.Args[0], "-in-cluster")
	cmd.Args = append(cmd.Args, os.Args[1:]...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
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
	tick := time.Tick(500 * time.Millisecond)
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

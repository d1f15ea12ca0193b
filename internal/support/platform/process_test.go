package platform

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// roleVariable makes the test program play one of roles, instead of running the tests.
const roleVariable = "PLATFORM_TEST_ROLE"

var roles = map[string]func(){
	"echo": func() { _, _ = io.Copy(os.Stdout, os.Stdin) },
	"kill": KillSelf,
	"fail": func() { os.Exit(1) },
	// It passes its standard output to a child, pauses that, and is killed.
	"pause and die": func() {
		c := startChild("echo", Supervised(), os.Stdout)
		c.answers()
		if Pause(c.Process) == nil {
			fmt.Println("paused")
		}
		KillSelf()
	},
}

func TestMain(m *testing.M) {
	if role := roles[os.Getenv(roleVariable)]; role != nil {
		role()
		return
	}
	m.Run()
}

// child is a running copy of the test program.
type child struct {
	*exec.Cmd
	in  io.WriteCloser
	out *bufio.Reader
}

// startChild panics on failure, because roles call it too.
func startChild(role string, attributes *syscall.SysProcAttr, stderr io.Writer) *child {
	c := &child{Cmd: exec.Command(must(os.Executable()))}
	c.Env = append(os.Environ(), roleVariable+"="+role)
	c.SysProcAttr = attributes
	c.Stderr = stderr
	c.in = must(c.StdinPipe())
	c.out = bufio.NewReader(must(c.StdoutPipe()))
	must(0, c.Start())
	return c
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// answers reports whether an "echo" child is alive.
func (c *child) answers() bool {
	_, _ = io.WriteString(c.in, "ping\n") // if it has ended, the read fails
	_, err := c.out.ReadString('\n')
	return err == nil
}

func TestWasKilled(t *testing.T) {
	for role, want := range map[string]bool{"kill": true, "fail": false} {
		c := startChild(role, nil, nil)
		require.Error(t, c.Wait(), role)
		require.Equal(t, want, WasKilled(c.ProcessState), role)
	}
}

func TestPausedChildResumes(t *testing.T) {
	c := startChild("echo", OwnGroup(), nil)
	for range 2 {
		require.NoError(t, Pause(c.Process))
		require.NoError(t, Resume(c.Process))
		require.True(t, c.answers())
	}
	require.NoError(t, c.in.Close())
	require.NoError(t, c.Wait())
}

func TestPausedChildEndsWithItsParent(t *testing.T) {
	parent := startChild("pause and die", nil, nil)

	// The output ends only when the parent and its child have both ended.
	out, err := io.ReadAll(parent.out)
	require.NoError(t, err)
	require.Equal(t, "paused\n", string(out))
	require.Error(t, parent.Wait())
}

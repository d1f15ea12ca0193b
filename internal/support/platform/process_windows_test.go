package platform

import (
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/windows"
)

// pressCtrlC sends Ctrl-C to the console of two children, and prints whether the supervised one
// outlives the other.
func pressCtrlC() {
	// A process may inherit that Ctrl-C is ignored, as under some CI runners.
	_, _, _ = windows.NewLazySystemDLL("kernel32.dll").NewProc("SetConsoleCtrlHandler").Call(0, 0)
	signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	supervised := startChild("echo", Supervised(), nil)
	ordinary := startChild("echo", nil, nil)
	supervised.answers()
	ordinary.answers()
	must(0, windows.GenerateConsoleCtrlEvent(windows.CTRL_C_EVENT, 0))
	_ = ordinary.Wait()
	fmt.Print("survived: ", supervised.answers())
}

func init() { roles["press Ctrl-C"] = pressCtrlC }

func TestCtrlCSparesASupervisedChild(t *testing.T) {
	ownConsole := &syscall.SysProcAttr{CreationFlags: windows.CREATE_NO_WINDOW}
	c := startChild("press Ctrl-C", ownConsole, os.Stderr)
	out, err := io.ReadAll(c.out)
	require.NoError(t, err)
	require.NoError(t, c.Wait())
	require.Equal(t, "survived: true", string(out))
}
